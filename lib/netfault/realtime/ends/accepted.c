/* accepted: see accepted.h */
#include "lib/netfault/realtime/ends/accepted.h"
#include "lib/netfault/realtime/ends/hand_over.h"
#include "lib/netfault/realtime/ends/slots.h"
#include "lib/netfault/realtime/port/backpressure.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ACCEPTS_MAX = 64 };      /* per turn */

/* A connection that was reset can receive no replies. */
static void on_input_ended(struct port *p, int why)
{
	if (why)
		client_close(client_of(p));
	else
		client_drain(client_of(p));
}

/* --- Restricted connections --- */

static void receive_restricted(struct port *p, const char *lines, const char *end)
{
	restricted_receive(client_of(p)->restricted, lines, end);
}

static struct wire_text filter_restricted(struct port *p, const char *lines, const char *end)
{
	return restricted_filter(client_of(p)->restricted, lines, end);
}

static void end_restricted_turn(struct port *p)
{
	const struct client *c = client_of(p);

	if (!c->gone)
		restricted_turn(c->restricted);
	client_end_turn(p);
}

static const struct port_kind restricted_kind = {
	.end = CLIENT_END_OPS, .before_read = backpressure_may_read, .receive = receive_restricted, .filter = filter_restricted,
	.input_ended = on_input_ended, .turn_ended = end_restricted_turn, .is_accepted = true,
};

static void restrict_client(struct client *c, const char *name)
{
	c->restricted = restricted_new(c->all->restrictions, &c->port, name);
	port_set_kind(&c->port, &restricted_kind);
}

const char *accepted_reload_rights(struct clients *all)
{
	const uint32_t former = all->restrictions->checksum;
	const char *fault = restrictions_load(all->restrictions);
	struct port *p;

	if (fault)
		return fault;
	LINKED_EACH(p, &all->ports->clients, link) {
		struct client *c = client_of(p);

		if (c->restricted)
			restricted_update(c->restricted);
		/* See "The first rule" in lib/netfault/rights/README.md. */
		if (!former && all->restrictions->checksum && p->in && c->listener && *c->listener->client)
			client_drain(c);
	}
	if (all->restrictions->checksum != former)
		restrictions_announce(all->restrictions);
	return NULL;
}

/* --- Plain connections --- */

static bool is_for_any_client(const struct listener *l)
{
	return !strcmp(l->client, RESTRICTED_ANY_CLIENT);
}

/* Returns true if another process has replaced the connection with one of its own. */
static bool receive_hand_over(struct client *c)
{
	const struct listener *l = c->listener;
	const bool needs_name = is_for_any_client(l);
	char name[WIRE_NAME_BYTES_MAX + 1];

	if (!l->address.is_unix || (l->access != ACCESS_PEERS && !needs_name) || !hand_over_receive(&c->port, needs_name, name))
		return false;
	if (needs_name)
		restrict_client(c, name);
	return true;
}

static bool before_plain_read(struct port *p)
{
	struct client *c = client_of(p);

	if (!p->known && !p->partial.len && !p->dismissed && receive_hand_over(c))
		return false;
	if (*c->listener->client && c->all->restrictions->checksum) {
		client_drain(c);
		return false;
	}
	return backpressure_may_read(p);
}

static const struct port_kind plain_kind = {
	.end = CLIENT_END_OPS, .before_read = before_plain_read, .input_ended = on_input_ended, .turn_ended = client_end_turn,
	.is_accepted = true,
};

/* --- Listeners --- */

static void open_connection(struct clients *all, struct listener *l, int in, int out)
{
	char label[sizeof("a client of ''") + ADDRESS_HOST_BYTES_MAX + sizeof(l->address.path)];
	struct client *c;

	snprintf(label, sizeof(label), "a client of '%s'", l->address.text);
	address_no_delay(in);
	address_keep_alive(in, l->access == ACCESS_PEERS);      /* a netfault reads at any time; a client may not */
	c = client_new(all, &plain_kind, l, label, in, out);
	if (*l->client && !is_for_any_client(l))
		restrict_client(c, l->client);
}

static void on_connection(void *owner)
{
	struct listener *l = owner;
	struct clients *all = l->owner;

	for (int i = 0; i < ACCEPTS_MAX; i++) {
		bool admitted = slots_admit(all, l);
		int in, out;

		if (!admitted && l->access == ACCESS_ALL) {
			listeners_postpone(all->listeners, l, all->ports->loop);
			return;
		}
		in = accept4(l->watch->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
		if (in < 0 && (errno == EMFILE || errno == ENFILE))
			watch_for(l->watch, 0); /* until a client closes */
		if (in < 0)
			return;
		if (!admitted) {
			close(in);
			slots_refuse(all, l);
			continue;
		}
		out = fcntl(in, F_DUPFD_CLOEXEC, 0);
		if (out < 0) {
			close(in);
			watch_for(l->watch, 0);
			return;
		}
		open_connection(all, l, in, out);
	}
}

static void listen_at(struct clients *all, struct listener *l)
{
	const char *text = l->address.text, *why = listener_open(l, all->ports->loop, on_connection, l);

	if (why) {
		listeners_close_all(all->listeners);
		if (l->access != ACCESS_ALL)
			die_usage("%s '%s': cannot listen there: %s", access_option(l->access), text, why);
		die(EXIT_USAGE, "cannot listen at '%s': %s", text, why);
	}
	if (!strcmp(l->address.port, "0"))
		warn("listening at '%s'", l->bound);
	l->owner = all;
	l->manages = (l->access == ACCESS_ALL || l->access == ACCESS_CONTROL) && address_is_own(l->watch->fd);
	if (l->access == ACCESS_ALL && !l->manages)
		warn("at '%s' whoever reaches it reads and writes all data, changes the members, speaks as any node and kills nodes; "
		     "--listen-clients, --listen-control and --listen-peers each take a part of that", text);
}

static void parse_listener(struct listener *l, const struct net_listen *given, bool has_rights)
{
	const char *option = access_option(given->access), *address = given->address, *why;

	l->access = given->access;
	if (l->access == ACCESS_CLIENTS)
		address = restricted_split_address(option, address, l->client);
	if (*l->client && !has_rights)
		die_usage("%s '%s': a client's name needs --rights FILE", option, given->address);
	if (address_parse(&l->address, address, &why))
		die_usage("%s '%s': %s", option, given->address, why);
}

void accepted_listen(struct clients *all)
{
	const struct net_options *o = all->run->options;
	struct listeners *listeners = all->listeners;
	bool names_client = false;

	for (size_t i = 0; i < o->real_time.listens; i++) {
		parse_listener(&listeners->listener[i], &o->real_time.listen[i], o->real_time.rights);
		names_client |= *listeners->listener[i].client != '\0';
	}
	if (o->real_time.rights && !names_client)
		die_usage("--rights restricts nobody: name a client, as in --listen-clients shop=unix:PATH");
	for (; listeners->count < o->real_time.listens; listeners->count++)
		listen_at(all, &listeners->listener[listeners->count]);
}
