/*
 * Peers: nodes elsewhere, each behind a connection that we make, and make again whenever it is lost, for ever.
 *
 * At the other end there is a netfault that listens there, or the node itself, behind socat(1) say.  Lines for the
 * peer's name go out on its connection, and are lost while there is none.  What comes back is routed as
 * what any node prints: the answers to our clients come this way.
 *
 *     looking up a host's name -> connecting -> up -> (lost) -> waiting, 50 ms to 1 s -> ...
 *
 * One that is forgotten may be in the midst of any of these, and may itself be who asks for it: it is out of everything at once, but its
 * connection is closed at the end of the turn, and its memory freed when no lookup leads to it.
 */
#include "lib/netfault/realtime/inside.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
	WAIT_MS_MIN = 50, WAIT_MS_MAX = 1000,   /* from one attempt to the next */
	ATTEMPT_MS = 2000,                      /* that one may take */
	FIRST_MS = 500,                         /* that the first ones are waited for */
};

static void attempt(void *peer);

/* --- Up and down --- */

/* Has the last attempt been made at the last of its addresses? */
static bool tried_all(const struct peer *p)
{
	return p->next == p->given;
}

static void wait_for_next(struct peer *p)
{
	timer_set(&p->timer, &p->port.net->loop, tried_all(p) ? p->wait_ms : 0, false, attempt, p);
	if (tried_all(p))
		p->wait_ms = least(2 * p->wait_ms, WAIT_MS_MAX);
}

/* Told once, however many attempts fail. */
static void failed(struct peer *p, const char *why)
{
	if (p->closed)
		return;
	if (!p->told)
		warn("%s: cannot connect to '%s': %s", p->port.end.label, p->address.text, why);
	p->told = true;
	watch_free(&p->connecting);
	wait_for_next(p);
}

/* Lines would go round for ever. */
static bool leads_here(const struct net *n, int fd)
{
	for (size_t i = 0; i < n->listeners; i++)
		if (address_leads_to(fd, n->listener[i].watch->fd))
			return true;
	return false;
}

/* Clients that were behind it may be elsewhere by now. */
static void keep_own_name(struct peer *p)
{
	struct names *names = &p->port.net->cluster.router.ends.names;
	struct router_end *e = &p->port.end;

	names_forget(names, e, 0);
	if (!names_put(names, e->name, strlen(e->name), e))
		assert(!"there was room for it");
}

void peer_lost(struct peer *p, int why)
{
	struct net *n = p->port.net;

	if (!p->port.end.up)    /* its input and its output may both tell */
		return;
	p->port.end.up = false;
	port_lose_queue(&p->port, LOSS_DOWN);
	port_close(&p->port);
	p->port.broken = 0;
	keep_own_name(p);
	if (n->run.over)
		return;
	if (uv_now(&n->loop) - p->since_ms >= WAIT_MS_MAX)
		p->wait_ms = WAIT_MS_MIN;
	warn("%s: the connection to '%s' is lost: %s", p->port.end.label, p->address.text,
	     why ? strerror(why) : "it was closed there");
	p->told = true;
	cluster_announce_down(&n->cluster, &p->port.end);
	wait_for_next(p);
}

/* --- Its end --- */

static void free_forgotten(struct peer *p)
{
	if (p->looking || p->port.dirty)
		return;
	free(p->port.end.label);
	free(p);
}

/* No more attempts. */
static void stop_trying(struct peer *p)
{
	p->closed = true;
	watch_free(&p->connecting);
	timer_free(&p->timer);
	uv_freeaddrinfo(p->hosts);
	p->hosts = NULL;
}

static void forget(struct peer *p)
{
	struct net *n = p->port.net;
	size_t i = 0;

	if (p->port.end.up)
		cluster_announce_down(&n->cluster, &p->port.end);
	port_lose_queue(&p->port, LOSS_DOWN);
	ends_remove_peer(&n->cluster.router.ends, &p->port.end);
	stop_trying(p);
	while (n->peer[i] != p)
		i++;
	n->peers--;
	memmove(&n->peer[i], &n->peer[i + 1], (n->peers - i) * sizeof(struct peer *));
	p->port.end.up = false;
	p->port.broken = ECONNABORTED;          /* nothing is read or written any more */
	if (p->port.in)
		watch_for(p->port.in, 0);
	p->forgotten = true;
	port_touch(&p->port);
}

void peer_turn(struct peer *p)
{
	struct net *n = p->port.net;

	if (!p->forgotten) {
		if (p->port.broken)
			peer_lost(p, p->port.broken);
		return;
	}
	names_forget(&n->cluster.router.ends.names, &p->port.end, 0);
	port_close(&p->port);
	free_forgotten(p);
}

/* --- An attempt --- */

static void on_connected(void *owner)
{
	struct peer *p = owner;
	struct net *n = p->port.net;
	int fd = p->connecting->fd, why = address_error(fd), in, out;

	if (why || leads_here(n, fd)) {
		failed(p, why ? strerror(why) : "this netfault itself listens there");
		return;
	}
	in = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	out = in < 0 ? -1 : fcntl(in, F_DUPFD_CLOEXEC, 0);
	if (out < 0) {
		failed(p, strerror(errno));
		if (in >= 0)
			close(in);
		return;
	}
	watch_free(&p->connecting);
	timer_free(&p->timer);
	if (p->told)
		warn("%s: connected to '%s'", p->port.end.label, p->address.text);
	p->told = false;
	p->since_ms = uv_now(&n->loop);
	p->port.end.up = true;
	port_open(&p->port, n, in, out);
}

static void on_too_long(void *owner)
{
	failed(owner, strerror(ETIMEDOUT));
}

/* A host may have several addresses: each attempt is made at the next one. */
static void connect_to(struct peer *p)
{
	const struct addrinfo *host = p->hosts;
	size_t hosts = 0;
	int fd;

	for (const struct addrinfo *at = p->hosts; at; at = at->ai_next)
		hosts++;
	for (size_t skip = hosts ? p->attempts++ % hosts : 0; skip; skip--)
		host = host->ai_next;
	fd = address_connect_begin(&p->address, host);
	if (fd < 0) {
		failed(p, strerror(errno));
		return;
	}
	address_keep_alive(fd, true);
	p->connecting = watch_new(&p->port.net->loop, fd, on_connected, p);
	watch_for(p->connecting, UV_WRITABLE);
	timer_set(&p->timer, &p->port.net->loop, ATTEMPT_MS, false, on_too_long, p);
}

static void on_found(uv_getaddrinfo_t *lookup, int status, struct addrinfo *hosts)
{
	struct peer *p = lookup->data;

	p->looking = false;
	if (p->closed) {
		uv_freeaddrinfo(hosts);
		if (p->forgotten)
			free_forgotten(p);
		return;
	}
	uv_freeaddrinfo(p->hosts);
	p->hosts = hosts;
	if (status)
		failed(p, uv_strerror(status));
	else
		connect_to(p);
}

/* Those of a group one after the other.  They were looked at before. */
static void take_next_address(struct peer *p)
{
	size_t len = strcspn(p->next, p->port.end.is_group ? "," : "");
	const char *why;

	snprintf(p->text, sizeof(p->text), "%.*s", (int)len, p->next);
	if (address_parse(&p->address, p->text, &why))
		assert(!"it was right");
	p->next = p->next[len] ? p->next + len + 1 : p->given;
}

/* A name is looked up each time: a host may have moved. */
static void attempt(void *peer)
{
	struct peer *p = peer;
	struct addrinfo want = { .ai_socktype = SOCK_STREAM };
	int rc;

	take_next_address(p);
	if (p->address.is_unix) {
		connect_to(p);
		return;
	}
	p->lookup.data = p;
	rc = uv_getaddrinfo(&p->port.net->loop, &p->lookup, on_found, p->address.host, p->address.port, &want);
	p->looking = !rc;
	if (rc)
		failed(p, uv_strerror(rc));
}

/* --- The beginning and the end --- */

/* The address was looked at before. */
static struct peer *peer_new(struct net *n, const struct net_peer *is)
{
	static const struct end_ops ops = { .put = port_put };
	size_t bytes = strlen(is->address) + 1;
	struct peer *p = must_calloc(1, sizeof(*p) + bytes);

	snprintf(p->name, sizeof(p->name), "%s", is->name);
	p->next = memcpy(p->given, is->address, bytes);
	p->wait_ms = WAIT_MS_MIN;
	p->port.net = n;
	p->port.account.holder = &n->budget.peers;
	p->port.end = (struct router_end){ .ops = &ops, .role = ROUTER_PEER, .name = p->name, .is_group = is->group };
	return n->peer[n->peers++] = p;
}

const char *peer_set(void *owner, const struct net_peer *is)
{
	struct net *n = owner;
	struct peer *p = NULL;

	for (size_t i = 0; i < n->peers; i++)
		if (!strcmp(n->peer[i]->name, is->name))
			p = n->peer[i];
	if (p ? is->address && p->port.end.is_group == is->group && !strcmp(p->given, is->address) : !is->address)
		return NULL;
	if (!p && n->peers == NET_PEERS_MAX)
		return "there are 1023 peers already";
	if (p)
		forget(p);
	if (!is->address)
		return NULL;
	p = peer_new(n, is);
	if (!ends_add_peer(&n->cluster.router.ends, &p->port.end)) {
		n->peers--;
		free(p);
		return "there are too many names";
	}
	attempt(p);
	return NULL;
}

/* Is some first attempt under way? */
static bool trying(const struct net *n)
{
	for (size_t i = 0; i < n->peers; i++)
		if (n->peer[i]->looking || n->peer[i]->connecting || (!n->peer[i]->port.end.up && !tried_all(n->peer[i])))
			return true;
	return false;
}

void peer_open_all(struct net *n)
{
	struct timer *timer = NULL;

	for (size_t i = 0; i < n->options->topology.peers; i++)
		ends_add(&n->cluster.router.ends, &peer_new(n, &n->options->topology.peer[i])->port.end);
	if (!n->peers)
		return;
	for (size_t i = 0; i < n->peers; i++)
		attempt(n->peer[i]);
	timer_set(&timer, &n->loop, FIRST_MS, false, NULL, NULL);
	while (trying(n) && timer && !n->run.signal)
		uv_run(&n->loop, UV_RUN_ONCE);
	timer_free(&timer);
}

void peer_close_all(struct net *n)
{
	for (size_t i = 0; i < n->peers; i++) {
		struct peer *p = n->peer[i];

		if (p->port.end.up)
			port_flush(&p->port, false);
		stop_trying(p);
		port_close(&p->port);
	}
}
