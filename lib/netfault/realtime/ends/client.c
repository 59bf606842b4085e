/*
 * Clients: netfault's own stdin and stdout, and connections.
 *
 * A client whose input has ended is kept until its requests are answered or `drain_ms` is over.  netfault
 * itself has nothing left to do when its own client is done and nothing listens.
 */
#include "lib/netfault/realtime/inside.h"
#include "lib/base/os/own.h"
#include "lib/netfault/realtime/ends/restricted.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
	ACCEPTS_MAX = 64,               /* in a turn */
	DRAIN_LOOK_MS = 5,              /* between looks whether all is done */
	ADMIT_MS = 500,                 /* between looks whether there is a place for one more */
};

static struct port *client_new(struct net *n, const char *label, struct listener *l, int in, int out)
{
	static const struct end_ops ops = { .put = port_put, .throttle = port_throttle };
	struct port *p = must_calloc(1, sizeof(*p));
	enum access access = l ? l->access : ACCESS_NONE;

	p->end = (struct router_end){ .ops = &ops, .role = ROUTER_CLIENT, .access = access,
				      .label = must_strdup(label), .up = true, .manages = l && l->manages };
	p->listener = l;
	port_open(p, n, in, out);
	p->next = n->clients;
	n->clients = p;
	n->client_count++;
	if (l) {
		l->connections++;
		p->account.holder = &l->holder;
	}
	if (l && *l->client && strcmp(l->client, RESTRICTED_ANY_CLIENT) != 0)
		restricted_attach(p, l->client);
	return p;
}

/* --- Its end --- */

/* A connection that waited may be taken now. */
static void accept_more(void *net)
{
	struct net *n = net;

	for (size_t i = 0; i < n->listeners; i++)
		watch_for(n->listener[i].watch, UV_READABLE);
}

/* What the nodes do that may be the reason. */
static void tell_unanswered(struct net *n)
{
	for (size_t i = 0; i < n->children; i++)
		if (n->child[i].port.partial.len)
			losses_warn_partial_line(&n->cluster.router.losses, &n->child[i].port.end);
	advice_on_silence(&n->cluster.advice);
}

static void close_client(struct port *p)
{
	struct net *n = p->net;

	if (p->gone)
		return;
	p->gone = true;
	if (!p->broken && p->end.requests > p->end.replies)
		tell_unanswered(n);
	timer_free(&p->drain);
	alias_forget(&n->cluster.router.aliases, &p->end);
	port_close(p);
	port_touch(p);
	n->client_count--;
	if (p->listener)
		p->listener->connections--;
	accept_more(n);
	if (p != n->own)
		return;
	n->own = NULL;
	n->cluster.router.losses.closing = n->run.over;
	if (!n->listeners)
		run_end(&n->run);
}

static void client_free(struct port *p)
{
	struct port **at = &p->net->clients;

	while (*at != p)
		at = &(*at)->next;
	*at = p->next;
	restricted_detach(p);
	free(p->end.label);
	free(p);
}

/* Has some node not read yet what it was sent? */
static bool unread(const struct net *n)
{
	for (size_t i = 0; i < n->peers; i++)
		if (n->peer[i]->port.queue.len)
			return true;
	for (size_t i = 0; i < n->children; i++) {
		const struct port *p = &n->child[i].port;
		int waits = 0;

		if (!p->end.up || !p->out || n->child[i].paused)
			continue;
		if (p->queue.len || (!ioctl(p->out->fd, FIONREAD, &waits) && waits))
			return true;
	}
	return false;
}

/* Is there nobody who could answer any more? */
static bool nobody(const struct net *n)
{
	return !n->up && !n->peers && !n->options->cluster.restart;
}

/* Its requests are answered, and what it said besides has been read. */
static bool settled(const struct port *p)
{
	const struct traffic *t = p->net->cluster.network.traffic;

	if (p->queue.len || traffic_clients_under_way(t) || p->net->cluster.handshake.held.len)
		return false;
	if (p->net->cluster.router.filter.end)
		return !t->queue.count;
	return nobody(p->net) || (p->end.replies >= p->end.requests && (p != p->net->own || !unread(p->net)));
}

static void on_drain(void *owner)
{
	struct port *p = owner;
	bool in_time = uv_now(&p->net->loop) < p->drain_ends_ms || !p->drain_late;

	/* What could not be asked yet: the nodes have their time to begin, and then there is as much for the answers. */
	if (p->net->cluster.handshake.held.len) {
		p->drain_ends_ms = uv_now(&p->net->loop) + p->net->options->drain_ms;
		return;
	}
	/* Where we were kept from running, answers may have come in time: they are read before the next look. */
	p->drain_late = uv_now(&p->net->loop) >= p->drain_ends_ms;
	/* stdout is waited for as long as it takes, as by any filter, and by a wire so is what is under way. */
	if (!settled(p) && (in_time || p->net->cluster.router.filter.end || (p == p->net->own && p->queue.len)))
		return;
	/* What another client misses it knows itself: it may have asked again, by another number or connection, and been answered. */
	if (p == p->net->own && p->end.requests > p->end.replies)
		warn("stdin: %ju of %ju requests have no answer after %ju ms",
		     (uintmax_t)(p->end.requests - p->end.replies), (uintmax_t)p->end.requests,
		     (uintmax_t)p->net->options->drain_ms);
	close_client(p);
}

void client_ended(struct port *p, int why)
{
	struct net *n = p->net;

	watch_free(&p->in);
	if (why && p == n->own) {
		warn("cannot read 'stdin': %s", strerror(why));
		n->run.status = EXIT_SYSTEM;
	}
	/* A connection that was reset gets no more answers. */
	if ((why && p != n->own) || settled(p)) {
		close_client(p);
		return;
	}
	timer_set(&p->drain, &n->loop, DRAIN_LOOK_MS, true, on_drain, p);
	p->drain_ends_ms = uv_now(&n->loop) + n->options->drain_ms;
}

/* Output failed: nobody reads it any more, or the disk is full. */
static void broken(struct port *p)
{
	struct net *n = p->net;

	if (p == n->own && p->broken == EPIPE && !n->listeners) {
		n->run.signal = SIGPIPE;
	} else if (p == n->own && p->broken != EPIPE) {
		warn("cannot write 'stdout': %s", strerror(p->broken));
		n->run.status = EXIT_SYSTEM;
	}
	close_client(p);
}

void client_turn(struct port *p)
{
	if (!p->gone && p->restricted)
		restricted_turn(p);
	if (!p->gone && p->broken)
		broken(p);
	if (!p->gone && !p->in && settled(p))
		close_client(p);
	if (p->gone && !p->dirty)
		client_free(p);
}

void listener_close(struct listener *l)
{
	struct stat st;

	watch_free(&l->watch);
	if (l->address.is_unix && !lstat(l->address.path, &st) && st.st_dev == l->dev && st.st_ino == l->ino)
		unlink(l->address.path);
}

static void listen_no_more(struct net *n)
{
	for (size_t i = 0; i < n->listeners; i++)
		listener_close(&n->listener[i]);
	n->listeners = 0;
	timer_free(&n->admit);
}

void client_close_all(struct net *n)
{
	/* A wire that is ended before its input waits for no reader. */
	if (n->own)
		port_flush(n->own, !n->run.signal && !n->cluster.router.filter.end);
	for (struct port *p = n->clients; p; p = p->next)
		close_client(p);
	listen_no_more(n);
}

/* --- Its beginning --- */

bool client_is_behind(const struct port *p)
{
	pid_t front;

	if (p != p->net->own || !p->net->listeners)
		return false;
	front = tcgetpgrp(p->in->fd);
	return front >= 0 && front != getpgrp();
}

void client_own(struct net *n)
{
	int in, out, null;

	accept_more(n);
	/* A workload asks instead, and there is nobody who could be asked but through the connections of --tcp. */
	if (n->options->cluster.workload || (!n->children && !n->peers && n->options->topology.proxies))
		return;
	in = own_descriptor(STDIN_FILENO);
	out = own_descriptor(STDOUT_FILENO);
	null = open("/dev/null", O_RDWR | O_CLOEXEC);
	if (in < 0 || out < 0)
		die(EXIT_SYSTEM, "cannot use '%s': %s", in < 0 ? "stdin" : "stdout", strerror(errno));
	n->own = client_new(n, "stdin", NULL, in, out);
	if (isatty(STDIN_FILENO) && !client_is_behind(n->own))
		warn("reading %slines from the terminal; ^D ends", n->peers || n->children ? "JSON " : "");
	if (!n->peers && !n->children)
		n->cluster.router.filter.end = &n->own->end;
	/* The client's are the only ones: when it is over, who is at the other end knows. */
	if (null >= 0) {
		dup2(null, STDIN_FILENO);
		dup2(null, STDOUT_FILENO);
		close(null);
	}
}

/* Until another one ends, or has said nothing for too long. */
static void wait_for_place(struct listener *l)
{
	watch_for(l->watch, 0);
	if (!l->net->admit)
		timer_set(&l->net->admit, &l->net->loop, ADMIT_MS, false, accept_more, l->net);
}

static void on_connection(void *owner)
{
	struct listener *l = owner;
	struct net *n = l->net;
	char label[sizeof("a client of ''") + ADDRESS_HOST_BYTES_MAX + sizeof(l->address.path)];

	snprintf(label, sizeof(label), "a client of '%s'", l->address.text);
	for (int i = 0; i < ACCEPTS_MAX; i++) {
		bool admitted = bounds_admit(n, l);
		int in, out;

		if (!admitted && l->access == ACCESS_ALL) {
			wait_for_place(l);
			return;
		}
		in = accept4(l->watch->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
		if (in < 0 && (errno == EMFILE || errno == ENFILE))
			watch_for(l->watch, 0); /* until a client closes */
		if (in < 0)
			return;
		if (!admitted) {
			close(in);
			bounds_refused(l);
			continue;
		}
		out = fcntl(in, F_DUPFD_CLOEXEC, 0);
		if (out < 0) {
			close(in);
			watch_for(l->watch, 0);
			return;
		}
		address_no_delay(in);
		address_keep_alive(in, l->access == ACCESS_PEERS);  /* a netfault reads at any time; a client may not */
		client_new(n, label, l, in, out);
	}
}

const char *listener_open(struct listener *l, struct net *n, void (*on_ready)(void *owner), void *owner)
{
	const struct address *a = &l->address;
	const char *why;
	struct stat st;
	int fd;

	errno = 0;
	fd = address_listen(a, &why);
	if (fd < 0)
		return errno ? strerror(errno) : why;
	if (a->is_unix && !lstat(a->path, &st)) {
		l->dev = st.st_dev;
		l->ino = st.st_ino;
	}
	snprintf(l->bound, sizeof(l->bound),
		 a->is_unix ? "unix:%s" : strchr(a->host, ':') ? "tcp:[%s]:%u" : "tcp:%s:%u",
		 a->is_unix ? a->path : a->host, address_port(fd));
	l->net = n;
	watch_free(&l->watch);
	l->watch = watch_new(&n->loop, fd, on_ready, owner);
	return NULL;
}

/* Accepts from client_own on. */
static void listen_at(struct net *n, struct listener *l)
{
	const char *text = l->address.text, *why = listener_open(l, n, on_connection, l);

	if (why) {
		listen_no_more(n);
		if (l->access != ACCESS_ALL)
			die_usage("%s '%s': cannot listen there: %s", access_option(l->access), text, why);
		die(EXIT_USAGE, "cannot listen at '%s': %s", text, why);
	}
	if (!strcmp(l->address.port, "0"))
		warn("listening at '%s'", l->bound);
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

void client_listen(struct net *n)
{
	const struct net_options *o = n->options;
	bool names_client = false;

	for (size_t i = 0; i < o->real_time.listens; i++) {
		parse_listener(&n->listener[i], &o->real_time.listen[i], o->real_time.rights);
		names_client |= *n->listener[i].client != '\0';
	}
	if (o->real_time.rights && !names_client)
		die_usage("--rights restricts nobody: name a client, as in --listen-clients shop=unix:PATH");
	for (; n->listeners < o->real_time.listens; n->listeners++)
		listen_at(n, &n->listener[n->listeners]);
}
