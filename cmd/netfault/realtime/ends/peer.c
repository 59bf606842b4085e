/* peer: see peer.h */
#include "cmd/netfault/realtime/ends/peer.h"
#include "cmd/netfault/realtime/ends/tunnel.h"
#include "cmd/netfault/realtime/port/lookup.h"
#include "cmd/netfault/realtime/port/port.h"

#include <assert.h>
#include <errno.h>
#include <netdb.h>

enum {
	WAIT_MS_MIN = 50, WAIT_MS_MAX = 1000,   /* between attempts */
	ATTEMPT_MS = 2000,                      /* the timeout of one attempt */
	TLS_ERROR_WAIT_MS = 2000,
	CONFIRM_MS = 500,                       /* a TLS connection that ends sooner counts as a failed attempt */
	FIRST_MS = 500,                         /* the start of the nodes waits so long for the first attempts */
};

struct peer {
	struct port port;               /* up while it is connected */
	struct peers *all;
	uint64_t id;
	char name[WIRE_NAME_BYTES_MAX + 1];
	const char *next;               /* in `given`: the address of the next attempt */
	char text[ADDRESS_BYTES_MAX + 1];       /* of `address` */
	struct address address;         /* of the last attempt */
	bool warned;                    /* the outage has been logged */
	struct once errors;             /* of this outage */
	struct watch *connecting;
	struct negotiation *negotiation;
	struct timer *timer;            /* ends an attempt, confirms it, or starts the next one */
	uint64_t wait_ms;               /* before the next attempt */
	uint64_t since_ms;              /* when it was connected */
	struct lookup *lookup;
	struct tunnel tunnel;
	size_t attempts;
	bool closed;                    /* no attempt follows */
	bool forgotten;                 /* it has also left the list */
	char given[];                   /* its address; a group has several, with commas */
};

static const struct port_kind peer_kind;
static void attempt(void *peer);

static struct peer *peer_of(struct port *p)
{
	assert(p->kind == &peer_kind);
	return (struct peer *)p;
}

/* --- Failures --- */

/* True if the last attempt has used the last of its addresses. */
static bool tried_all(const struct peer *p)
{
	return p->next == p->given;
}

static void wait_for_next(struct peer *p)
{
	timer_set(&p->timer, p->all->ports->loop, tried_all(p) ? p->wait_ms : 0, false, attempt, p);
	if (tried_all(p))
		p->wait_ms = least(2 * p->wait_ms, WAIT_MS_MAX);
}

/* With TLS, each new cause is logged, because "refused" may give way to a wrong certificate. */
static void fail_attempt(struct peer *p, const char *why)
{
	if (p->closed)
		return;
	if (p->address.is_tls ? once_is_new(&p->errors, why, uv_now(p->all->ports->loop)) : !p->warned)
		warn("%s: cannot connect to '%s': %s", p->port.end.label, p->address.text, why);
	p->warned = true;
	watch_free(&p->connecting);
	wait_for_next(p);
}

/* `error` is as for negotiation_done.  The other host has to compute each failed handshake too. */
static void fail_tls(struct peer *p, const char *error)
{
	if (error)
		p->wait_ms = TLS_ERROR_WAIT_MS;
	fail_attempt(p, error ? error : "the other host has closed the connection: its log may give the reason");
}

/* A write can fail before the alert that explains the failure was read. */
static const char *read_tls_error(const struct port *p)
{
	if (!p->io.tls)
		return NULL;
	if (p->broken)
		(void)channel_read(&p->io, p->all->chunk, PORT_READ_BYTES);
	return tls_error(p->io.tls);
}

static void on_lost(struct port *port, int why)
{
	struct peer *p = peer_of(port);
	struct peers *all = p->all;
	const char *tls_failure = read_tls_error(port);

	if (!p->port.end.up)    /* its input and its output may both fail */
		return;
	p->port.end.up = false;
	tunnel_close(&p->tunnel);
	port_lose_queue(&p->port, LOSS_DOWN);
	port_close(&p->port);
	p->port.broken = 0;
	ends_keep_own_name(&all->cluster->router.ends, &p->port.end);
	if (all->run->over)
		return;
	cluster_announce_down(all->cluster, &p->port.end);
	if (p->timer || tls_failure) {
		fail_tls(p, tls_failure);
		return;
	}
	if (uv_now(all->ports->loop) - p->since_ms >= WAIT_MS_MAX)
		p->wait_ms = WAIT_MS_MIN;
	warn("%s: the connection to '%s' is lost: %s", p->port.end.label, p->address.text,
	     why ? strerror(why) : "it was closed there");
	p->warned = true;
	wait_for_next(p);
}

static void fail_over(struct router_end *e)
{
	struct peer *p = peer_of((struct port *)e);

	if (!strchr(p->given, ',') || p->port.broken)
		return;
	warn("%s: the node at '%s' is not a member: using the next address", e->label, p->address.text);
	p->port.broken = ECONNABORTED;
	port_touch(&p->port);
}

/* --- Removal --- */

static void free_forgotten(struct peer *p)
{
	if (p->port.dirty)
		return;
	free(p->port.end.label);
	free(p);
}

static void stop_trying(struct peer *p)
{
	p->closed = true;
	negotiation_cancel(&p->negotiation);
	watch_free(&p->connecting);
	timer_free(&p->timer);
	lookup_cancel(&p->lookup);
	tunnel_close(&p->tunnel);
}

static void forget(struct peer *p)
{
	struct peers *all = p->all;

	if (p->port.end.up)
		cluster_announce_down(all->cluster, &p->port.end);
	port_lose_queue(&p->port, LOSS_DOWN);
	ends_remove_peer(&all->cluster->router.ends, &p->port.end);
	stop_trying(p);
	linked_queue_remove(&all->ports->peers, &p->port.link);
	all->count--;
	p->port.end.up = false;
	p->port.broken = ECONNABORTED;          /* nothing is read or written any more */
	if (p->port.io.in)
		watch_for(p->port.io.in, 0);
	p->forgotten = true;
	port_touch(&p->port);
}

static void on_turn_ended(struct port *port)
{
	struct peer *p = peer_of(port);
	struct peers *all = p->all;

	if (!p->forgotten) {
		if (p->port.broken)
			on_lost(port, p->port.broken);
		return;
	}
	names_forget(&all->cluster->router.ends.names, &p->port.end, 0);
	port_close(&p->port);
	free_forgotten(p);
}

static const struct port_kind peer_kind = {
	.end = { .put = port_put, .fail_over = fail_over },
	.input_ended = on_lost, .turn_ended = on_turn_ended, .throttles_senders = true,
};

/* --- An attempt --- */

static void on_confirmed(void *peer)
{
	struct peer *p = peer;

	if (p->warned)
		warn("%s: connected to '%s'", p->port.end.label, p->address.text);
	p->warned = false;
	p->errors = (struct once){ 0 };
}

static void set_up(struct peer *p, struct socket socket)
{
	p->since_ms = uv_now(p->all->ports->loop);
	p->port.end.up = true;
	port_open(&p->port, socket, -1);
}

/* In TLS 1.3, the other host checks this one's certificate only after the handshake has ended here. */
static void on_negotiated(void *peer, struct socket socket, const char *error)
{
	struct peer *p = peer;

	p->negotiation = NULL;
	if (!socket.tls) {
		fail_tls(p, error);
		return;
	}
	set_up(p, socket);
	tunnel_open(&p->tunnel);
	timer_set(&p->timer, p->all->ports->loop, CONFIRM_MS, false, on_confirmed, p);
}

static void on_connected(void *peer)
{
	struct peer *p = peer;
	const int fd = p->connecting->fd, why = address_error(fd);

	if (why || listeners_are_target(p->all->listeners, fd)) {
		fail_attempt(p, why ? strerror(why) : "this netfault itself listens there");
		return;
	}
	watch_release(&p->connecting);
	timer_free(&p->timer);
	if (p->address.is_tls) {
		p->negotiation = negotiation_start(&p->all->ports->negotiations, fd, TLS_HOSTS, p->name, on_negotiated, p);
	} else {
		on_confirmed(p);
		set_up(p, (struct socket){ .fd = fd });
	}
}

static void on_timeout(void *owner)
{
	fail_attempt(owner, strerror(ETIMEDOUT));
}

/* A host may have several addresses: each attempt is made at the next one. */
static void connect_to(struct peer *p, const struct addrinfo *host)
{
	size_t hosts = 0;
	int fd;

	for (const struct addrinfo *at = host; at; at = at->ai_next)
		hosts++;
	for (size_t skip = hosts ? p->attempts++ % hosts : 0; skip; skip--)
		host = host->ai_next;
	fd = address_connect_begin(&p->address, host);
	if (fd < 0) {
		fail_attempt(p, strerror(errno));
		return;
	}
	address_keep_alive(fd, true);
	p->connecting = watch_new(p->all->ports->loop, fd, on_connected, p);
	watch_for(p->connecting, UV_WRITABLE);
	timer_set(&p->timer, p->all->ports->loop, ATTEMPT_MS, false, on_timeout, p);
}

static void on_resolved(void *peer, const struct addrinfo *hosts, const char *error)
{
	struct peer *p = peer;

	p->lookup = NULL;
	if (error)
		fail_attempt(p, error);
	else
		connect_to(p, hosts);
}

static void parse_next_address(struct peer *p)
{
	size_t len = strcspn(p->next, p->port.end.is_group ? "," : "");
	const char *why;

	snprintf(p->text, sizeof(p->text), "%.*s", (int)len, p->next);
	if (address_parse_tls(&p->address, p->text, &why))
		assert(!"the address is valid");
	p->next = p->next[len] ? p->next + len + 1 : p->given;
}

/* A name is looked up each time: a host may have moved. */
static void attempt(void *peer)
{
	struct peer *p = peer;

	parse_next_address(p);
	if (p->address.is_unix) {
		connect_to(p, NULL);
		return;
	}
	p->lookup = lookup_start(p->all->ports->loop, &p->address, on_resolved, p);
	if (!p->lookup)
		fail_attempt(p, strerror(errno));
}

/* --- All peers --- */

/* The address must be valid. */
static struct peer *peer_new(struct peers *all, const struct net_peer *is)
{
	size_t bytes = strlen(is->address) + 1;
	struct peer *p = must_calloc(1, sizeof(*p) + bytes);

	snprintf(p->name, sizeof(p->name), "%s", is->name);
	p->next = memcpy(p->given, is->address, bytes);
	p->wait_ms = WAIT_MS_MIN;
	p->all = all;
	p->id = ++all->last_id;
	p->port.account.holder = &all->ports->budget.peers;
	port_init(&p->port, all->ports, &peer_kind, (struct router_end){ .role = ROUTER_PEER, .name = p->name, .is_group = is->group });
	tunnel_init(&p->tunnel, all->relays, &p->port);
	linked_queue_append(&all->ports->peers, &p->port.link);
	all->count++;
	return p;
}

static struct peer *find(const struct peers *all, const char *name)
{
	struct port *p;

	LINKED_EACH(p, &all->ports->peers, link)
		if (!strcmp(p->end.name, name))
			return peer_of(p);
	return NULL;
}

uint64_t peers_identify(const struct peers *all, const struct tls_stream *stream)
{
	struct port *p;

	LINKED_EACH(p, &all->ports->peers, link)
		if (!p->end.is_group && tls_has_name(stream, p->end.name))
			return peer_of(p)->id;
	return 0;
}

bool peers_has_id(const struct peers *all, uint64_t id)
{
	struct port *p;

	LINKED_EACH(p, &all->ports->peers, link)
		if (peer_of(p)->id == id)
			return true;
	return false;
}

void peers_drop_revoked(const struct peers *all)
{
	struct port *p;

	LINKED_EACH(p, &all->ports->peers, link)
		if (p->end.up && p->io.tls && tls_is_revoked(p->io.tls, all->ports->negotiations.credentials))
			on_lost(p, EKEYREVOKED);
}

const char *peers_obstacle(const struct net_peer *is, const struct net_options *o)
{
	struct address address;
	const char *why;

	if (!is->address || is->group)
		return NULL;
	return address_parse_tls(&address, is->address, &why) ? why : negotiation_obstacle(&address, o);
}

const char *peers_set(struct peers *all, const struct net_peer *is)
{
	struct peer *p = find(all, is->name);
	const char *why = peers_obstacle(is, all->run->options);

	if (why)
		return why;
	if (p ? is->address && p->port.end.is_group == is->group && !strcmp(p->given, is->address) : !is->address)
		return NULL;
	if (!p && all->count == NET_PEERS_MAX)
		return "there are 1023 peers already";
	if (p)
		forget(p);
	if (!is->address)
		return NULL;
	p = peer_new(all, is);
	if (!ends_add_peer(&all->cluster->router.ends, &p->port.end)) {
		linked_queue_remove(&all->ports->peers, &p->port.link);
		all->count--;
		free(p);
		return "there are too many names";
	}
	attempt(p);
	return NULL;
}

static bool has_first_attempt(const struct peers *all)
{
	struct port *port;

	LINKED_EACH(port, &all->ports->peers, link) {
		const struct peer *p = peer_of(port);

		if (p->lookup || p->connecting || p->negotiation || (!port->end.up && !tried_all(p)))
			return true;
	}
	return false;
}

void peers_open(struct peers *all, struct cluster *cluster, struct ports *ports, const struct listeners *listeners, struct relays *relays)
{
	const struct net_topology *topology = &cluster->run->options->topology;
	struct timer *timer = NULL;
	struct port *p;

	*all = (struct peers){ .run = cluster->run, .cluster = cluster, .ports = ports, .listeners = listeners, .relays = relays };
	for (size_t i = 0; i < topology->peers; i++)
		ends_add(&cluster->router.ends, &peer_new(all, &topology->peer[i])->port.end);
	if (!all->count)
		return;
	LINKED_EACH(p, &ports->peers, link)
		attempt(peer_of(p));
	timer_set(&timer, ports->loop, FIRST_MS, false, NULL, NULL);
	while (has_first_attempt(all) && timer && !all->run->signal)
		uv_run(ports->loop, UV_RUN_ONCE);
	timer_free(&timer);
}

void peers_close(struct peers *all)
{
	struct port *p;

	LINKED_EACH(p, &all->ports->peers, link) {
		if (p->end.up)
			port_flush(p, false);
		stop_trying(peer_of(p));
		port_close(p);
	}
}

void peers_free(struct peers *all)
{
	for (struct port *p = LINKED_FIRST(&all->ports->peers, struct port, link), *next; p; p = next) {
		next = LINKED_NEXT(p, link);
		assert(!peer_of(p)->lookup);
		free(peer_of(p));
	}
}
