/* acceptor: see acceptor.h */
#include "cmd/netfault/realtime/ends/acceptor.h"
#include "lib/base/os/headroom.h"
#include "cmd/netfault/realtime/ends/accepted.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	ACCEPTS_MAX = 64,               /* per turn */
	CALLERS_MAX = 1024,
	CALLER_BYTES = 32 << 10,        /* that a handshake frees at its end */
	DESCRIPTORS_PER_CALLER = 24,    /* three ports then use an eighth, which access_quota keeps from clients */
	SILENT_MS_WITHOUT_MEMORY = 250, /* few handshakes run then, and silent ones must not keep a peer waiting */
	SILENT_MS = 2000, REBIND_MS = 1000,
};

/* An accepted socket whose handshake is not finished. */
struct caller {
	struct linked_node link;
	struct listener *listener;
	struct negotiation *negotiation;
	struct address_host host;
};

static bool has_waiting_connection(const struct listener *l)
{
	return poll(&(struct pollfd){ .fd = l->watch->fd, .events = POLLIN }, 1, 0) == 1;
}

static int accept_next(struct acceptor *a, struct listener *l)
{
	const int fd = accept4(l->watch->fd, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);

	if (fd < 0 && (errno == EMFILE || errno == ENFILE))
		listeners_postpone(a->listeners, l, a->ports->loop);
	return fd;
}

/* A listener for one client overrides the name in a certificate. */
static struct tenant *tenant_of(const struct acceptor *a, const struct listener *l, const char *certified)
{
	if (*l->client && !listener_is_for_any_client(l))
		return tenants_get(a->slots->tenants, l->client);
	return tenants_get(a->slots->tenants, l->access == ACCESS_CLIENTS ? certified : "");
}

/* --- With TLS --- */

/* A refused peer or client retries continually. */
static void log_refusal(const struct caller *c, const char *name, const char *why)
{
	const struct acceptor *a = c->listener->owner;
	struct buf text = {};

	if (name)
		buf_printf(&text, "refused '%s'", name);
	else
		buf_puts(&text, "refused a connection");
	buf_printf(&text, " from %s at '%s': %s%c", c->host.text, c->listener->address.text, why, '\0');
	if (once_is_new(&c->listener->errors, text.at, uv_now(a->ports->loop)))
		warn("%s", text.at);
	buf_release(&text);
}

/* Returns why the holder of a valid client certificate is refused, or nullptr. */
static const char *check_client(const struct acceptor *a, const struct listener *l, const struct tls_identity *identity)
{
	if (revocations_cover(&tls_summary(a->ports->negotiations.credentials)->revocations[TLS_CLIENTS], identity))
		return "its certificate is revoked";
	if (!listener_is_for_any_client(l) || !a->clients->restrictions->checksum)
		return nullptr;
	if (strchr(identity->name, '?') || wire_name_wrong(identity->name))
		return "its certificate has no valid name: see NAMES in faultline-rights(7)";
	return nullptr;
}

/* Returns false if the socket is to be closed. */
static bool admit_certified(struct acceptor *a, const struct caller *caller, struct socket socket)
{
	struct listener *l = caller->listener;
	const uint64_t peer_id = l->access == ACCESS_PEERS ? peers_identify(a->clients->peers, socket.tls) : 0;
	const char *why = nullptr;
	struct tls_identity identity;
	struct tenant *tenant;
	struct client *c;

	tls_identify(socket.tls, &identity);
	if (!identity.is_common_name)
		rules_respell(&a->clients->restrictions->rules, identity.name);
	tenant = tenant_of(a, l, identity.name);
	if (l->access == ACCESS_CLIENTS)
		why = check_client(a, l, &identity);
	else if (!peer_id)
		why = "the settings list no other host of that name";
	if (why) {
		tenant->refused_connections += l->access == ACCESS_CLIENTS;
		log_refusal(caller, identity.name, why);
		return false;
	}
	if (!slots_make_room(a->slots, l, tenant)) {
		slots_refuse(a->slots, l, tenant);
		return false;
	}
	if (l->relay) {
		relay_open(a->relays, l, socket, tenant, &identity);
		return true;
	}
	c = accepted_open(a->clients, l, socket, -1, tenant);
	c->slot.identity = identity;
	c->peer_id = peer_id;
	return true;
}

static void caller_free(struct caller *c)
{
	negotiation_cancel(&c->negotiation);
	linked_queue_remove(&c->listener->callers, &c->link);
	c->listener->caller_count--;
	watch_for(c->listener->watch, UV_READABLE);
	free(c);
	headroom_note_freed(CALLER_BYTES);
}

/* A caller that only connects and disconnects is a probe, and is not reported. */
static void on_negotiated(void *caller, struct socket socket, const char *error)
{
	struct caller *c = caller;
	struct acceptor *a = c->listener->owner;

	c->negotiation = nullptr;
	if (error) {
		tenants_get(a->slots->tenants, "_unverified")->refused_connections++;
		log_refusal(c, nullptr, error);
	}
	if (socket.tls && !admit_certified(a, c, socket))
		closer_discard(&a->ports->closer, socket);
	unread_input_watch(&a->unread_input);
	caller_free(c);
}

static bool make_room_for_caller(struct acceptor *a, struct listener *l)
{
	const bool lacks_memory = slots_lack_memory(l->caller_count);
	struct caller *c;

	if (l->caller_count < earlier(a->ports->descriptors / DESCRIPTORS_PER_CALLER + 1, CALLERS_MAX) && !lacks_memory)
		return true;
	if (!has_waiting_connection(l))
		return false;
	LINKED_EACH(c, &l->callers, link) {
		if (negotiation_waited_ms(c->negotiation) >= (lacks_memory ? SILENT_MS_WITHOUT_MEMORY : SILENT_MS)) {
			a->ports->closings[CLOSED_SILENT]++;
			caller_free(c);
			return true;
		}
	}
	listeners_postpone(a->listeners, l, a->ports->loop);
	return false;
}

static bool accept_tls(struct acceptor *a, struct listener *l)
{
	const enum tls_authority authority = l->access == ACCESS_PEERS ? TLS_HOSTS : TLS_CLIENTS;
	const int fd = make_room_for_caller(a, l) ? accept_next(a, l) : -1;
	struct caller *c;

	if (fd < 0)
		return false;
	c = must_malloc(sizeof(*c));
	*c = (struct caller){ .listener = l, .host = address_remote_host(fd) };
	c->negotiation = negotiation_start(&a->ports->negotiations, fd, authority, nullptr, on_negotiated, c);
	linked_queue_append(&l->callers, &c->link);
	l->caller_count++;
	return true;
}

/* --- Without TLS --- */

static bool make_room(struct acceptor *a, const struct listener *l, const struct tenant *tenant)
{
	if (slots_has_room(a->slots, l) || !has_waiting_connection(l))
		return true;
	if (listener_is_for_any_client(l) ? slots_can_await_name(a->slots, l) : slots_make_room(a->slots, l, tenant))
		return true;
	return accepted_dismiss_silent(a->clients, l);
}

static bool open_plain(struct acceptor *a, struct listener *l, int fd, struct tenant *tenant)
{
	int out;

	if (l->relay) {
		address_tune_remote(fd, false);
		relay_open(a->relays, l, (struct socket){ .fd = fd }, tenant, &(struct tls_identity){});
		return true;
	}
	out = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	if (out < 0) {
		close(fd);
		listeners_postpone(a->listeners, l, a->ports->loop);
		return false;
	}
	address_no_delay(fd);
	address_keep_alive(fd, l->access == ACCESS_PEERS);      /* a netfault reads at any time; a client may not */
	accepted_open(a->clients, l, (struct socket){ .fd = fd }, out, tenant);
	return true;
}

static bool accept_plain(struct acceptor *a, struct listener *l)
{
	struct tenant *tenant = tenant_of(a, l, "");
	const bool has_room = make_room(a, l, tenant);
	int fd;

	if (!has_room && (l->access == ACCESS_ALL || l->relay)) {
		slots_note_wait(a->slots, l);
		listeners_postpone(a->listeners, l, a->ports->loop);
		return false;
	}
	fd = accept_next(a, l);
	if (fd < 0)
		return false;
	unread_input_watch(&a->unread_input);
	if (has_room)
		return open_plain(a, l, fd, tenant);
	close(fd);
	slots_refuse(a->slots, l, tenant);
	return true;
}

/* --- Listeners --- */

static void on_connection(void *listener)
{
	struct listener *l = listener;

	for (int i = 0; i < ACCEPTS_MAX; i++)
		if (!(l->address.is_tls ? accept_tls(l->owner, l) : accept_plain(l->owner, l)))
			return;
}

static void on_rebind(void *acceptor)
{
	struct acceptor *a = acceptor;

	for (struct listener *l = a->listeners->listener; l < a->listeners->listener + a->listeners->count; l++) {
		if (l->watch)
			continue;
		if (listener_open(l, a->ports->loop, on_connection, l)) {
			timer_set(&a->rebind, a->ports->loop, REBIND_MS, false, on_rebind, a);
		} else {
			warn("listening at '%s'", l->bound);
			watch_for(l->watch, UV_READABLE);
		}
	}
}

static const char *option_of(const struct listener *l)
{
	return l->relay ? "--relay" : access_option(l->access);
}

static void listen_at(struct acceptor *a, struct listener *l)
{
	const char *text = l->address.text, *why = listener_open(l, a->ports->loop, on_connection, l);

	/* After a boot, the machine may get its address or its name late. */
	if (why && l->address.is_tls && (!errno || errno == EADDRNOTAVAIL)) {
		warn("cannot listen at '%s' yet: %s; retrying", text, why);
		timer_set(&a->rebind, a->ports->loop, REBIND_MS, false, on_rebind, a);
		return;
	}
	if (why) {
		listeners_close_all(a->listeners);
		if (l->access != ACCESS_ALL)
			die_usage("%s '%s': cannot listen there: %s", option_of(l), text, why);
		die(EXIT_USAGE, "cannot listen at '%s': %s", text, why);
	}
	if (!strcmp(l->address.port, "0"))
		warn("listening at '%s'", l->bound);
	l->manages = (l->access == ACCESS_ALL || l->access == ACCESS_CONTROL) && address_is_own(l->watch->fd);
	if (l->access == ACCESS_ALL && !l->manages)
		warn("at '%s' whoever reaches it reads and writes all data, changes the members, speaks as any node and kills nodes; "
		     "--listen-clients, --listen-control and --listen-peers each take a part of that", text);
}

static void parse_listener(struct listener *l, const struct net_listen *given, const struct net_options *o)
{
	const char *address = given->address, *why;

	*l = (struct listener){ .access = given->access, .relay = given->relay };
	if (l->access == ACCESS_CLIENTS && !l->relay)
		address = restricted_split_address(option_of(l), address, l->client);
	if (l->relay && strstr(l->relay, NET_CLIENT_PLACEHOLDER))
		snprintf(l->client, sizeof(l->client), LISTENER_ANY_CLIENT);
	if (address_parse_tls(&l->address, address, &why) || (why = negotiation_obstacle(&l->address, o)))
		die_usage("%s '%s': %s", option_of(l), given->address, why);
	if (*l->client && !o->real_time.rights)
		die_usage("%s '%s': a client's name needs --rights FILE", option_of(l), given->address);
	if (l->address.is_tls && l->access != ACCESS_CLIENTS && l->access != ACCESS_PEERS)
		die_usage("%s '%s': TLS needs --listen-clients or --listen-peers, which selects the authority", option_of(l), address);
	if (l->relay && *l->client && !l->address.is_tls)
		die_usage("--relay '%s': " NET_CLIENT_PLACEHOLDER " needs a tls: address, whose certificates name the clients", address);
}

void acceptor_open(struct acceptor *a, struct clients *clients, struct relays *relays)
{
	const struct net_options *o = clients->run->options;
	struct listeners *listeners = clients->listeners;
	bool names_client = false;

	*a = (struct acceptor){
		.ports = clients->ports, .listeners = listeners, .slots = clients->slots, .clients = clients, .relays = relays,
		.unread_input.slots = clients->slots,
	};
	for (size_t i = 0; i < o->real_time.listens; i++) {
		parse_listener(&listeners->listener[i], &o->real_time.listen[i], o);
		listeners->listener[i].owner = a;
		names_client |= *listeners->listener[i].client != '\0';
	}
	if (o->real_time.rights && !names_client)
		die_usage("--rights restricts nobody: name a client, as in --listen-clients shop=unix:PATH");
	for (; listeners->count < o->real_time.listens; listeners->count++)
		listen_at(a, &listeners->listener[listeners->count]);
}

void acceptor_forget_errors(struct acceptor *a)
{
	for (size_t i = 0; i < a->listeners->count; i++)
		a->listeners->listener[i].errors = (struct once){};
}

void acceptor_close(struct acceptor *a)
{
	timer_free(&a->rebind);
	unread_input_close(&a->unread_input);
	for (size_t i = 0; i < a->listeners->count; i++) {
		for (struct caller *c = LINKED_FIRST(&a->listeners->listener[i].callers, struct caller, link), *next; c; c = next) {
			next = LINKED_NEXT(c, link);
			caller_free(c);
		}
	}
}
