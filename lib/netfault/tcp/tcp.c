/* tcp: see tcp.h. The main process: accepts and distributes connections, sends out faults, and writes the trace. */
#include "lib/base/clock.h"
#include "lib/base/spawn.h"
#include "lib/netfault/realtime/inside.h"
#include "lib/netfault/tcp/tcp.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CARRIERS_MIN = 2, CARRIERS_MAX = 8, CONNECTIONS = 10000, ACCEPTS_MAX = 64, END_MS = 1000 };
enum { ORDERS_FD = 3 };         /* in a carrier */
enum { DESCRIPTORS = 1024 };    /* more than are open at startup */

struct carrier {
	struct net *net;
	struct watch *events;           /* the socket, for orders too */
};

struct server {
	struct router_end end;          /* must be first: the router casts it */
	struct net *net;
	struct address at, proxy;       /* the server's address; the listener's address */
	struct stat file;               /* of the listener, if it is a Unix socket */
	struct watch *listener;
	uint64_t connections;
	bool paused, told;
	bool cut[TCP_DIRS];             /* by a partition */
};

struct tcps {
	struct server *server;
	struct addrinfo **hosts;
	struct carrier carrier[CARRIERS_MAX];
	size_t carriers, next;
	uint64_t version;               /* of the fault settings last sent to the carriers */
};

/* --- To the carriers --- */

static bool take_events(struct carrier *);

/* Sends an order. Reads events while the socket is full, because the carrier may be blocked on sending them. */
static void say(struct carrier *c, const struct tcp_order *o, int fd)
{
	struct iovec part = { (void *)(uintptr_t)o, sizeof(*o) };
	union { struct cmsghdr header; char room[CMSG_SPACE(sizeof(int))]; } control;
	struct msghdr message = { .msg_iov = &part, .msg_iovlen = 1 };
	struct pollfd ready = { .fd = c->events->fd, .events = POLLIN | POLLOUT };

	if (fd >= 0) {
		message.msg_control = &control;
		message.msg_controllen = sizeof(control);
		control.header = (struct cmsghdr){ .cmsg_len = CMSG_LEN(sizeof(fd)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS };
		memcpy(CMSG_DATA(&control.header), &fd, sizeof(fd));
	}
	while (sendmsg(c->events->fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 && (errno == EAGAIN || errno == EINTR)) {
		if (!take_events(c))
			return;
		poll(&ready, 1, -1);
	}
}

static void on_connection(void *owner)
{
	struct server *s = owner;
	struct tcps *t = s->net->tcp;

	for (int i = 0; i < ACCEPTS_MAX; i++) {
		int fd = accept4(s->listener->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
		struct tcp_order o = { .what = TCP_TAKE, .server = (uint32_t)(s - t->server), .connection = s->connections + 1 };

		if (fd < 0)
			return;
		s->connections++;
		say(&t->carrier[t->next++ % t->carriers], &o, fd);
		close(fd);
	}
}

/* --- Events from the carriers --- */

static void record_end(struct net *n, const struct tcp_event *e, struct trace_link link)
{
	static const char *const why[] = { [TCP_BY_LIMIT] = "limit", [TCP_BY_RESET] = "reset", [TCP_BY_CRASH] = "crash" };
	const char *because = e->kind == TCP_FAILED ? strerror(e->why) : why[e->why];

	trace_connection(traffic_trace(n->router.faults.traffic), n->router.now_ns, e->kind == TCP_CLOSED ? TRACE_CLOSE : TRACE_RESET,
			 link, because);
}

static void record(struct net *n, const struct tcp_event *e, const char *bytes)
{
	const struct server *s = &n->tcp->server[e->server];
	struct trace *trace = traffic_trace(n->router.faults.traffic);
	char name[2 * WIRE_NAME_BYTES_MAX];
	struct wire_text client = { name, (size_t)snprintf(name, sizeof(name), "%s.%ju", s->end.name, (uintmax_t)e->connection) };
	struct wire_text server = router_text(s->end.name);
	struct trace_link link = e->dir == TCP_UP ? (struct trace_link){ client, server } :
						    (struct trace_link){ server, client };
	uint64_t at = e->at_ns > n->started_ns ? e->at_ns - n->started_ns : 0;

	/* Events of different carriers can arrive out of order, but the trace's time must not decrease. */
	n->router.now_ns = later(n->router.now_ns, at);
	if (e->kind == TCP_SENT)
		trace_send(trace, n->router.now_ns, link, e->seq, bytes, e->len);
	else if (e->kind == TCP_DELIVERED)
		trace_deliver(trace, n->router.now_ns, link, e->seq, 1);
	else if (e->kind == TCP_CONNECTED)
		trace_connection(trace, n->router.now_ns, TRACE_CONNECT, link, NULL);
	else
		record_end(n, e, link);
}

/* Reads all waiting events. Returns false if the carrier has exited. */
static bool take_events(struct carrier *c)
{
	struct net *n = c->net;
	struct tcp_event e;
	struct iovec part[2] = { { &e, sizeof(e) }, { n->chunk, TCP_EVENT_BYTES_MAX } };
	struct msghdr message = { .msg_iov = part, .msg_iovlen = 2 };
	ssize_t got;

	while ((got = recvmsg(c->events->fd, &message, MSG_DONTWAIT)) > 0) {
		struct server *s = &n->tcp->server[e.server];

		if (e.kind == TCP_FAILED && !s->told) {
			s->told = true;
			warn("%s: cannot connect to '%s': %s", s->end.label, s->at.text, strerror(e.why));
		}
		if (n->router.faults.trace)
			record(n, &e, n->chunk);
	}
	return got < 0 && (errno == EAGAIN || errno == EINTR);
}

static void on_events(void *owner)
{
	struct carrier *c = owner;

	if (take_events(c))
		return;
	watch_for(c->events, 0);
	if (c->net->ending)
		return;
	warn("a process that carries connections has ended");
	c->net->status = EXIT_SYSTEM;
	net_end(c->net);
}

/* --- Faults --- */

static const char client[] = "client";          /* in faults, the name of all TCP clients */

/* Returns the faults that currently apply to the server's connections. */
static struct tcp_state state_of(const struct net *n, const struct server *s)
{
	const struct fault_net *faults = traffic_faults(n->router.faults.traffic);
	const char *name = s->end.name;
	int server = fault_net_node(faults, name, strlen(name)), other = fault_net_node(faults, client, strlen(client));
	struct tcp_state state;

	memset(&state, 0, sizeof(state));
	fault_net_settings(faults, client, strlen(client), other, name, strlen(name), server, &state.dir[TCP_UP]);
	fault_net_settings(faults, name, strlen(name), server, client, strlen(client), other, &state.dir[TCP_DOWN]);
	for (int i = 0; i < TCP_DIRS; i++)
		state.silent[i] = s->paused || s->cut[i];
	state.down = s->end.refuses;
	return state;
}

/* Updates s->cut, and returns true if it changed. A partition does not change the version of the settings. */
static bool cut_changes(struct server *s)
{
	const struct fault_net *faults = traffic_faults(s->net->router.faults.traffic);
	int server = fault_net_node(faults, s->end.name, strlen(s->end.name)), other = fault_net_node(faults, client, strlen(client));
	bool up = fault_net_cut(faults, other, server), down = fault_net_cut(faults, server, other);

	if (up == s->cut[TCP_UP] && down == s->cut[TCP_DOWN])
		return false;
	s->cut[TCP_UP] = up;
	s->cut[TCP_DOWN] = down;
	return true;
}

static void tell_state(struct server *s)
{
	struct tcps *t = s->net->tcp;
	struct tcp_order o = { .what = TCP_STATE, .server = (uint32_t)(s - t->server), .state = state_of(s->net, s) };

	for (size_t i = 0; i < t->carriers; i++)
		say(&t->carrier[i], &o, -1);
}

void tcp_turn(struct net *n)
{
	struct tcps *t = n->tcp;
	uint64_t version = t ? fault_net_version(traffic_faults(n->router.faults.traffic)) : 0;

	for (size_t i = 0; t && i < n->options->tcps; i++)
		if (cut_changes(&t->server[i]) || version != t->version)
			tell_state(&t->server[i]);
	if (t)
		t->version = version;
}

/* A Unix socket cannot listen again after shutdown, so this replaces it. Returns false with errno set. */
static bool listen_anew(struct server *s)
{
	const char *why;
	int fd = address_listen(&s->proxy, &why);

	if (fd < 0)
		return false;
	watch_free(s->listener);
	s->listener = watch_new(&s->net->loop, fd, on_connection, s);
	lstat(s->proxy.path, &s->file);
	return true;
}

/* Stops or resumes listening. A socket that was shut down keeps its address, and refuses connections. */
static void refuse(struct server *s, bool down)
{
	if (down == s->end.refuses)
		return;
	s->end.refuses = down;
	if (s->net->router.faults.trace && down)
		trace_death(traffic_trace(s->net->router.faults.traffic), s->net->router.now_ns, s->end.name, SIGKILL, true);
	else if (s->net->router.faults.trace)
		trace_start(traffic_trace(s->net->router.faults.traffic), s->net->router.now_ns, s->end.name);
	watch_for(s->listener, 0);
	if (down)
		shutdown(s->listener->fd, SHUT_RD);
	else if (s->proxy.is_unix ? !listen_anew(s) : listen(s->listener->fd, SOMAXCONN))
		warn("cannot listen at '%s' again: %s", s->net->options->tcp[s - s->net->tcp->server].listen, strerror(errno));
	if (!down)
		watch_for(s->listener, UV_READABLE);
}

/* Simulates the death of the server's process. */
static void crash(struct server *s)
{
	refuse(s, true);
	tell_state(s);
}

void tcp_apply_fault(struct router_end *e, const struct fault_order *o)
{
	struct server *s = (struct server *)e;

	if (o->kind == FAULT_ORDER_PAUSE || o->kind == FAULT_ORDER_RESUME)
		s->paused = o->kind == FAULT_ORDER_PAUSE;
	/* The restart that ends a timed crash must not crash a server that was restarted in the meantime. */
	else if (o->kind == FAULT_ORDER_CRASH || (o->kind == FAULT_ORDER_RESTART && !o->ends))
		crash(s);
	if (o->kind == FAULT_ORDER_RESTART)
		refuse(s, false);
	tell_state(s);
}

/* --- Opening and closing --- */

/* Also removes a Unix socket's file, unless another file has replaced it. */
static void listen_no_more(struct server *s)
{
	struct stat now;

	watch_free(s->listener);
	if (s->proxy.is_unix && !lstat(s->proxy.path, &now) && now.st_dev == s->file.st_dev &&
	    now.st_ino == s->file.st_ino)
		unlink(s->proxy.path);
}

/* Binds the free port again by number: shutdown releases a port that the kernel chose, but not an explicit one. */
static int listen_at_free_port(struct server *s, const char **why)
{
	int fd = address_listen(&s->proxy, why);

	if (fd < 0)
		return fd;
	snprintf(s->proxy.port, sizeof(s->proxy.port), "%u", address_port(fd) & 0xffff);
	close(fd);
	return address_listen(&s->proxy, why);
}

/* A proxy to its own address would create connections endlessly. */
static bool leads_to_itself(const struct server *s, int fd)
{
	struct sockaddr_storage own;
	socklen_t len = sizeof(own);

	if (getsockname(fd, (struct sockaddr *)&own, &len))
		return false;
	for (const struct addrinfo *a = s->net->tcp->hosts[s - s->net->tcp->server]; a; a = a->ai_next)
		if (a->ai_addrlen == len && !memcmp(a->ai_addr, &own, len))
			return true;
	return false;
}

static int listen_for(struct server *s, const char *text)
{
	const char *why;
	bool any;
	int fd;

	if (address_parse(&s->proxy, text, &why))
		die_usage("--tcp '%s': must be a port, HOST:PORT or unix:PATH", text);
	errno = 0;
	any = !s->proxy.is_unix && !strcmp(s->proxy.port, "0");
	fd = any ? listen_at_free_port(s, &why) : address_listen(&s->proxy, &why);
	if (fd >= 0 && leads_to_itself(s, fd)) {
		close(fd);
		fd = -1;
		errno = 0;
		why = "this is the server's own address";
	}
	if (fd < 0) {
		why = errno ? strerror(errno) : why;
		for (struct server *other = s->net->tcp->server; other < s; other++)
			listen_no_more(other);
		die(EXIT_USAGE, "cannot listen at '%s': %s", text, why);
	}
	if (s->proxy.is_unix)
		lstat(s->proxy.path, &s->file);
	else if (any)
		warn(strchr(s->proxy.host, ':') ? "%s: listening at 'tcp:[%s]:%s'" : "%s: listening at 'tcp:%s:%s'",
		     s->end.label, s->proxy.host, s->proxy.port);
	return fd;
}

static struct addrinfo *find_host(const struct address *a)
{
	const struct addrinfo want = { .ai_socktype = SOCK_STREAM };
	struct addrinfo *all = NULL;
	int why = a->is_unix ? 0 : getaddrinfo(a->host, a->port, &want, &all);

	if (why)
		die(EXIT_USAGE, "cannot find '%s': %s", a->host, why == EAI_SYSTEM ? strerror(errno) : gai_strerror(why));
	return all;
}

static void find_server(struct net *n, size_t i)
{
	const struct net_tcp *o = &n->options->tcp[i];
	struct server *s = &n->tcp->server[i];
	const char *why;

	if (strlen(o->name) > TCP_NAME_BYTES_MAX)
		die_usage("--tcp '%s': the name of a server has %d bytes at most", o->name, TCP_NAME_BYTES_MAX);
	if (address_parse(&s->at, o->server, &why) || !strcmp(s->at.port, "0"))
		die_usage("--tcp '%s': must be HOST:PORT, [IPV6]:PORT or unix:PATH, and the port from 1 to 65535", o->server);
	n->tcp->hosts[i] = find_host(&s->at);
	s->net = n;
	s->end = (struct router_end){ .router = &n->router, .kind = ROUTER_TCP, .name = o->name, .label = router_label("server", o->name) };
	if (!names_put(&n->router.names, o->name, strlen(o->name), &s->end))
		die(EXIT_USAGE, "'%s' cannot be the name of a server", o->name);
}

static void become_carrier(void *net)
{
	const struct net *n = net;
	static const int ignored[] = { SIGHUP, SIGINT, SIGTERM, SIGPIPE };
	struct tcp_carrier c = {
		.options = n->options, .hosts = n->tcp->hosts, .orders = ORDERS_FD, .tells = n->router.faults.trace,
	};

	/* A carrier ignores the terminal's signals. It exits when the main process closes the socket. */
	prctl(PR_SET_NAME, "netfault-tcp");
	for (size_t i = 0; i < sizeof(ignored) / sizeof(*ignored); i++)
		signal(ignored[i], SIG_IGN);
	for (int fd = c.orders + 1; fd < DESCRIPTORS; fd++)
		close(fd);
	tcp_carry(&c);
}

static void start_carrier(struct net *n)
{
	struct carrier *c = &n->tcp->carrier[n->tcp->carriers++];
	struct spawn s = { .function = become_carrier, .with = n, .inherited_as = ORDERS_FD, .keep_signals = true };
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
		die(EXIT_SYSTEM, "cannot start a process: %s", strerror(errno));
	c->net = n;
	s.inherited = pair[1];
	spawn_must_start(&s, "start a process");
	close(pair[1]);
	c->events = watch_new(&n->loop, pair[0], on_events, c);
	watch_for(c->events, UV_READABLE);
}

/* One carrier per processor, or more if the descriptor limit is low: each connection needs two descriptors. */
static size_t carriers_wanted(const struct net *n)
{
	size_t cpus = (size_t)sysconf(_SC_NPROCESSORS_ONLN), full = CONNECTIONS / (n->descriptors / 2 + 1) + 1;
	size_t wanted = cpus > full ? cpus : full;

	if (wanted > CARRIERS_MAX)
		return CARRIERS_MAX;
	return wanted < CARRIERS_MIN ? CARRIERS_MIN : wanted;
}

void tcp_open(struct net *n)
{
	const struct net_options *o = n->options;

	n->tcp = must_calloc(1, sizeof(*n->tcp));
	n->tcp->server = must_calloc(o->tcps, sizeof(*n->tcp->server));
	n->tcp->hosts = must_calloc(o->tcps, sizeof(*n->tcp->hosts));
	n->tcp->version = UINT64_MAX;
	for (size_t i = 0; i < o->tcps; i++)
		find_server(n, i);
	for (size_t i = 0; i < o->tcps; i++) {
		struct server *s = &n->tcp->server[i];

		s->listener = watch_new(&n->loop, listen_for(s, o->tcp[i].listen), on_connection, s);
		watch_for(s->listener, UV_READABLE);
	}
	for (size_t wanted = carriers_wanted(n); n->tcp->carriers < wanted;)
		start_carrier(n);
}

/* Makes the carrier exit, and records its remaining events. */
static void hear_out(struct carrier *c)
{
	struct pollfd ready = { .fd = c->events->fd, .events = POLLIN };

	shutdown(ready.fd, SHUT_WR);
	while (poll(&ready, 1, END_MS) > 0 && take_events(c))
		;
}

void tcp_close(struct net *n)
{
	struct tcps *t = n->tcp;

	if (!t)
		return;
	for (size_t i = 0; i < n->options->tcps; i++)
		listen_no_more(&t->server[i]);
	for (size_t i = 0; i < t->carriers; i++) {
		hear_out(&t->carrier[i]);
		watch_free(t->carrier[i].events);
	}
	for (size_t i = 0; i < n->options->tcps; i++) {
		free(t->server[i].end.label);
		if (t->hosts[i])
			freeaddrinfo(t->hosts[i]);
	}
	free(t->server);
	free(t->hosts);
	free(t);
	n->tcp = NULL;
}
