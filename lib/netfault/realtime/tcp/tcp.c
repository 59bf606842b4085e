/* tcp: see tcp.h. The main process: accepts and distributes connections, sends out faults, and writes the trace. */
#include "lib/base/os/spawn.h"
#include "lib/netfault/realtime/inside.h"
#include "lib/netfault/realtime/tcp/tcp.h"
#include "lib/base/os/descriptor.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

enum { WORKERS_MIN = 2, WORKERS_MAX = 8, CONNECTIONS = 10000, END_MS = 1000 };
enum { ACCEPTS_MAX = 64, EVENTS_MAX = 512 };    /* per turn */
enum { WORKER_HELD_BYTES_MAX = 512 << 20 };
enum { DESCRIPTORS = 1024 };    /* more than are open at startup */

struct worker {
	struct net *net;
	struct watch *events;           /* the socket, for commands too */
};

struct server {
	struct router_proxy is;         /* must be first: the router casts it */
	struct listener listener;       /* without a watch, the slot is free */
	struct tcp_state state;
	uint64_t connections;
	bool paused, warned;
};

struct proxy_set {
	struct server server[NET_TCPS_MAX];
	struct tcp_worker_options options;
	struct worker worker[WORKERS_MAX];
	size_t workers, next;
	uint64_t numbered;              /* the last connection of a removed proxy; a trace needs unique names */
	char bytes[TCP_EVENT_BYTES_MAX];
	char why[2 * ADDRESS_BYTES_MAX];
};

/* --- To the workers --- */

static bool receive_events(struct worker *);

/* Sends a command. Reads events while the socket is full, because the worker may be blocked on sending them. */
static void send_command(struct worker *w, const struct tcp_command *o, int fd)
{
	struct pollfd ready = { .fd = w->events->fd, .events = POLLIN | POLLOUT };

	while (descriptor_send(w->events->fd, o, sizeof(*o), MSG_DONTWAIT, fd) < 0 && (errno == EAGAIN || errno == EINTR)) {
		if (!receive_events(w))
			return;
		poll(&ready, 1, -1);
	}
}

static void on_connection(void *owner)
{
	struct server *s = owner;
	struct proxy_set *t = s->listener.net->tcp;

	for (int i = 0; i < ACCEPTS_MAX; i++) {
		int fd = accept4(s->listener.watch->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
		struct tcp_command o = {
			.what = TCP_ADD, .server = (uint32_t)(s - t->server), .connection = s->connections + 1,
		};

		if (fd < 0)
			return;
		s->connections++;
		send_command(&t->worker[t->next++ % t->workers], &o, fd);
		close(fd);
	}
}

/* --- Events from the workers --- */

static void record(struct net *n, const struct tcp_event *e, const char *bytes)
{
	static const char *const by[] = { NULL, [TCP_BY_LIMIT] = "limit", "reset", "crash" };
	struct trace *trace = network_trace(&n->cluster.network);
	char name[2 * WIRE_NAME_BYTES_MAX];
	size_t len = (size_t)snprintf(name, sizeof(name), "%s.%ju", e->server, (uintmax_t)e->connection);
	struct wire_text client = { name, len }, server = wire_text_of(e->server);
	struct trace_link link = e->dir == TCP_UP ? (struct trace_link){ client, server } :
						    (struct trace_link){ server, client };
	uint64_t at = e->at_ns > n->run.started_ns ? e->at_ns - n->run.started_ns : 0;

	/* Events of different workers can arrive out of order, but the trace's time must not decrease. */
	n->run.now_ns = later(n->run.now_ns, at);
	if (e->kind == TCP_SENT)
		trace_send(trace, n->run.now_ns, link, e->seq, bytes, e->len);
	else if (e->kind == TCP_DELIVERED)
		trace_deliver(trace, n->run.now_ns, link, e->seq, 1);
	else if (e->kind == TCP_CONNECTED)
		trace_connection(trace, n->run.now_ns, TRACE_CONNECT, link, NULL);
	else
		trace_connection(trace, n->run.now_ns, e->kind == TCP_CLOSED ? TRACE_CLOSE : TRACE_RESET, link,
				 e->kind == TCP_FAILED ? tcp_error_text(e->why) : by[e->why]);
}

static struct server *find(struct net *n, const char *name)
{
	struct router_end *e = names_find(&n->cluster.router.ends.names, name, strlen(name));

	return e && e->role == ROUTER_TCP ? (struct server *)e : NULL;
}

/* Reads up to EVENTS_MAX waiting events. Returns false if the worker has exited. */
static bool receive_events(struct worker *w)
{
	struct net *n = w->net;
	struct tcp_event e;
	struct iovec part[2] = { { &e, sizeof(e) }, { n->tcp->bytes, TCP_EVENT_BYTES_MAX } };
	struct msghdr message = { .msg_iov = part, .msg_iovlen = 2 };

	for (int i = 0; i < EVENTS_MAX; i++) {
		ssize_t got = recvmsg(w->events->fd, &message, MSG_DONTWAIT);
		struct server *s;

		if (got <= 0)
			return got < 0 && (errno == EAGAIN || errno == EINTR);
		s = e.kind == TCP_FAILED ? find(n, e.server) : NULL;
		if (s && !s->warned) {
			s->warned = true;
			warn("server '%s': cannot connect to '%s': %s", e.server, s->is.server, tcp_error_text(e.why));
		}
		if (n->cluster.network.trace)
			record(n, &e, n->tcp->bytes);
	}
	return true;
}

static void on_events(void *owner)
{
	struct worker *w = owner;

	if (receive_events(w))
		return;
	watch_for(w->events, 0);
	if (w->net->run.over)
		return;
	warn("a proxy worker has exited");
	w->net->run.status = EXIT_SYSTEM;
	run_end(&w->net->run);
}

/* --- Faults --- */

static void broadcast(struct server *s, struct tcp_command o)
{
	struct proxy_set *t = s->listener.net->tcp;

	o.server = (uint32_t)(s - t->server);
	for (size_t i = 0; i < t->workers; i++)
		send_command(&t->worker[i], &o, -1);
}

/* Merging keeps the work of the workers constant while a plan adds thousands of orders to one link. */
static void send_faults(struct server *s, enum tcp_direction dir, const struct fault_out *out)
{
	const struct tcp_command none = { .what = TCP_FAULT, .fault.dir = dir };
	struct tcp_command merged = none;
	uint64_t started_ns = s->listener.net->run.started_ns;

	for (size_t i = 0; i < out->count; i++) {
		const struct fault_order *o = &out->orders[i];
		struct tcp_fault f = { dir, o->id, started_ns + o->at_ns, o->at_ns + o->id, o->settings };

		if (!(f.settings.set & FAULT_SET_SHARE_ONLY)) {
			tcp_fault_add(&merged.fault, &f);
			continue;
		}
		broadcast(s, merged);
		broadcast(s, (struct tcp_command){ .what = TCP_FAULT, .fault = f });
		merged = none;
	}
	broadcast(s, merged);
}

/* Sends the workers the faults that currently apply to the server's connections. */
static void send_state(struct server *s)
{
	struct fault_net *faults = s->listener.net->cluster.network.traffic->net;
	const char *const ends[TCP_DIRS] = { "client", s->state.name };         /* all clients have one name */
	struct fault_out out;

	for (enum tcp_direction dir = TCP_UP; dir < TCP_DIRS; dir++) {
		const char *from = ends[dir], *to = ends[!dir];

		s->state.silent[dir] = s->paused || fault_net_cut(faults, fault_net_node(faults, from, strlen(from)),
								  fault_net_node(faults, to, strlen(to)));
		fault_net_list(faults, 0, from, to, &out);
		send_faults(s, dir, &out);
	}
	s->state.down = s->is.refuses;
	broadcast(s, (struct tcp_command){ .what = TCP_STATE, .state = s->state });
}

void tcp_faults_changed(void *owner, const struct fault_out *applied)
{
	struct net *n = owner;

	(void)applied;
	for (size_t i = 0; i < n->cluster.router.ends.proxies; i++)
		send_state((struct server *)n->cluster.router.ends.proxy[i]);
}

/* Returns NULL, or why the proxy cannot listen. */
static const char *open_listener(struct server *s)
{
	const char *why = listener_open(&s->listener, s->listener.net, on_connection, s);

	if (!why)
		s->state.own = tcp_place_of(&s->listener.address, s->listener.watch->fd);
	return why;
}

/* Stops or resumes listening. After shutdown a socket keeps its address, but only a TCP socket can listen again. */
static void refuse(struct server *s, bool down)
{
	struct net *n = s->listener.net;
	const char *why = NULL;

	if (down == s->is.refuses)
		return;
	s->is.refuses = down;
	if (n->cluster.network.trace && down)
		trace_death(network_trace(&n->cluster.network), n->run.now_ns, s->state.name, SIGKILL, true);
	else if (n->cluster.network.trace)
		trace_start(network_trace(&n->cluster.network), n->run.now_ns, s->state.name);
	if (down)
		shutdown(s->listener.watch->fd, SHUT_RD);
	else if (s->listener.address.is_unix)
		why = open_listener(s);
	else if (listen(s->listener.watch->fd, SOMAXCONN))
		why = strerror(errno);
	if (why)
		warn("cannot listen at '%s' again: %s", s->is.listen, why);
	watch_for(s->listener.watch, down || why ? 0 : UV_READABLE);
	send_state(s);
}

void tcp_apply_fault(struct router_end *e, const struct fault_order *o)
{
	struct server *s = (struct server *)e;

	/* As for a process, a crash ends a pause, and a server that is down cannot be paused. */
	if (o->kind != FAULT_ORDER_RESTART)
		s->paused = o->kind == FAULT_ORDER_PAUSE && !s->is.refuses;
	/* The restart that ends a timed crash must not crash a server that was restarted in the meantime. */
	if (o->kind == FAULT_ORDER_CRASH || (o->kind == FAULT_ORDER_RESTART && !o->ends))
		refuse(s, true);
	if (o->kind == FAULT_ORDER_RESTART)
		refuse(s, false);
}

/* --- Adding and removing proxies --- */

/* Applies tcp_forbidden early, for a clear error, if the server's addresses are known without waiting for DNS. */
static int forbidden(const struct tcp_worker_options *c, const struct tcp_state *s)
{
	const struct addrinfo want = { .ai_flags = strcmp(s->server.host, "localhost") ? AI_NUMERICHOST : 0 };
	struct addrinfo *all;
	int why = s->server.is_unix ? tcp_forbidden(c, s, NULL) : 0;

	if (s->server.is_unix || getaddrinfo(s->server.host, s->server.port, &want, &all))
		return why;
	for (const struct addrinfo *host = all; host && !why; host = host->ai_next)
		why = tcp_forbidden(c, s, host);
	freeaddrinfo(all);
	return why;
}

/* Returns NULL, or why the proxy cannot listen. */
static const char *start_listening(struct server *s)
{
	struct listener *l = &s->listener;
	const char *why = open_listener(s);
	int error;

	/* Bind a free port again by number: shutdown releases a port that the kernel chose, but not an explicit one. */
	if (!why && !strcmp(l->address.port, "0")) {
		snprintf(l->address.port, sizeof(l->address.port), "%u", address_port(l->watch->fd) & 0xffff);
		listener_close(l);
		if (!(why = open_listener(s)))
			warn("server '%s': listening at '%s'", s->state.name, l->bound);
	}
	error = why ? 0 : forbidden(&l->net->tcp->options, &s->state);
	return error ? tcp_error_text(error) : why;
}

#define REFUSAL(t, ...) (snprintf((t)->why, sizeof((t)->why), __VA_ARGS__), (t)->why)

/* Opens a proxy in a free slot. Returns NULL, or the reason for a refusal and its code. */
static const char *add(struct net *n, const struct net_tcp *o, enum wire_code *code)
{
	static const struct end_ops ops = { .apply_fault = tcp_apply_fault };
	struct proxy_set *t = n->tcp;
	struct server *s = t->server;
	char listen[ADDRESS_BYTES_MAX + 1];
	const char *why;

	while (s->listener.watch)
		s++;
	*s = (struct server){ .listener.net = n, .is.listen = s->listener.bound, .connections = t->numbered };
	snprintf(listen, sizeof(listen), o->listen[strspn(o->listen, "0123456789")] ? "%s" : "127.0.0.1:%s", o->listen);
	snprintf(s->is.server, sizeof(s->is.server), "%s", o->server);
	*code = WIRE_MALFORMED;
	if (snprintf(s->state.name, sizeof(s->state.name), "%s", o->name) > TCP_NAME_BYTES_MAX)
		return REFUSAL(t, "'%s': the name of a server has %d bytes at most", o->name, TCP_NAME_BYTES_MAX);
	if (address_parse(&s->state.server, s->is.server, &why) || !strcmp(s->state.server.port, "0"))
		return REFUSAL(t, "'%s': must be HOST:PORT, [IPV6]:PORT or unix:PATH, and the port from 1 to 65535",
			       o->server);
	if (address_parse(&s->listener.address, listen, &why))
		return REFUSAL(t, "'%s': must be a port, HOST:PORT or unix:PATH", o->listen);
	*code = WIRE_PRECONDITION;
	why = start_listening(s);
	s->is.end = (struct router_end){ .ops = &ops, .role = ROUTER_TCP, .name = s->state.name };
	if (why || !ends_add_proxy(&n->cluster.router.ends, &s->is)) {
		listener_close(&s->listener);
		return REFUSAL(t, "cannot listen at '%s': %s", listen, why ? why : "there are too many names");
	}
	watch_for(s->listener.watch, UV_READABLE);
	return NULL;
}

/* Resets its connections: after a normal close, a partial reply would look complete. */
static void remove_proxy(struct net *n, struct server *s)
{
	listener_close(&s->listener);
	s->is.refuses = true;
	send_state(s);
	n->tcp->numbered = later(n->tcp->numbered, s->connections);
	ends_remove_proxy(&n->cluster.router.ends, &s->is);
}

const char *tcp_set_proxy(void *owner, const struct net_tcp *o, enum wire_code *code)
{
	struct net *n = owner;
	const struct router_end *was = names_find(&n->cluster.router.ends.names, o->name, strlen(o->name));
	const char *why = wire_name_wrong(o->name);

	*code = why ? WIRE_MALFORMED : WIRE_PRECONDITION;
	if (why)
		return REFUSAL(n->tcp, "'%s': %s", o->name, why);
	if (o->server ? was && end_owns(was, wire_text_of(o->name)) : !find(n, o->name))
		return REFUSAL(n->tcp, o->server ? "the name '%s' is in use" : "there is no proxy '%s'", o->name);
	if (o->server && n->cluster.router.ends.proxies == NET_TCPS_MAX)
		return REFUSAL(n->tcp, "there are %d proxies already, which is the limit", NET_TCPS_MAX);
	run_update_clock(&n->run);
	faults_apply_due(&n->cluster.faults);               /* brings the time of the faults up to date */
	if (!o->server)
		remove_proxy(n, find(n, o->name));
	else if ((why = add(n, o, code)) || !traffic_add_node(n->cluster.network.traffic, find(n, o->name)->state.name, true))
		return why;             /* the traffic has room for NET_TCPS_MAX servers */
	if (n->cluster.network.trace)
		trace_peer(network_trace(&n->cluster.network), n->run.now_ns, o->name, !o->server);
	faults_apply_due(&n->cluster.faults);               /* traces the faults that ended, and updates the workers */
	return NULL;
}

/* --- Opening and closing --- */

static void become_worker(void *net)
{
	const struct net *n = net;
	static const int ignored[] = { SIGHUP, SIGINT, SIGTERM, SIGPIPE };

	/* A worker ignores the terminal's signals. It exits when the main process closes the socket. */
	prctl(PR_SET_NAME, "netfault-tcp");
	for (size_t i = 0; i < sizeof(ignored) / sizeof(*ignored); i++)
		signal(ignored[i], SIG_IGN);
	for (int fd = TCP_COMMANDS_FD + 1; fd < DESCRIPTORS; fd++)
		close(fd);
	tcp_worker_run(&n->tcp->options);
}

static void start_worker(struct net *n)
{
	struct worker *w = &n->tcp->worker[n->tcp->workers++];
	struct spawn s = {
		.function = become_worker, .with = n, .inherited_as = TCP_COMMANDS_FD, .keep_signals = true,
	};
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
		die(EXIT_SYSTEM, "cannot start a process: %s", strerror(errno));
	w->net = n;
	s.inherited = pair[1];
	spawn_must_start(&s, "start a process");
	close(pair[1]);
	w->events = watch_new(&n->loop, pair[0], on_events, w);
	watch_for(w->events, UV_READABLE);
}

/* One worker per processor, or more if the descriptor limit is low: each connection needs two descriptors. */
static size_t worker_count(const struct net *n)
{
	size_t cpus = (size_t)sysconf(_SC_NPROCESSORS_ONLN), full = CONNECTIONS / (n->descriptors / 2 + 1) + 1;

	return least(later(later(cpus, full), WORKERS_MIN), WORKERS_MAX);
}

void tcp_open(struct net *n)
{
	enum wire_code code;

	n->tcp = must_calloc(1, sizeof(*n->tcp));
	for (size_t i = 0; i < n->options->topology.tcps; i++) {
		const char *why = add(n, &n->options->topology.tcp[i], &code);

		if (!why)
			continue;
		while (i--)
			listener_close(&n->tcp->server[i].listener);
		if (code == WIRE_MALFORMED)
			die_usage("--tcp %s", why);
		die(EXIT_USAGE, "%s", why);
	}
}

void tcp_start(struct net *n)
{
	struct tcp_worker_options *c = &n->tcp->options;

	*c = (struct tcp_worker_options){ .seed = n->cluster.network.seed, .traces = n->options->faults.trace };
	c->held_bytes_max = least(n->budget.in_flight_bytes / worker_count(n), WORKER_HELD_BYTES_MAX);
	for (size_t i = 0; i < n->listeners && net_is_for_proxies(n->options); i++)
		if (n->listener[i].manages)
			c->control[c->controls++] = tcp_place_of(&n->listener[i].address, n->listener[i].watch->fd);
	for (size_t wanted = worker_count(n); n->tcp->workers < wanted;)
		start_worker(n);
	tcp_faults_changed(n, NULL);
}

void tcp_close(struct net *n)
{
	struct proxy_set *t = n->tcp;

	if (!t)
		return;
	for (size_t i = 0; i < n->cluster.router.ends.proxies; i++)
		listener_close(&((struct server *)n->cluster.router.ends.proxy[i])->listener);
	for (size_t i = 0; i < t->workers; i++) {
		struct pollfd ready = { .fd = t->worker[i].events->fd, .events = POLLIN };

		/* Make the worker exit, and record its remaining events. */
		shutdown(ready.fd, SHUT_WR);
		while (poll(&ready, 1, END_MS) > 0 && receive_events(&t->worker[i]))
			;
		watch_free(&t->worker[i].events);
	}
	n->cluster.router.ends.proxies = 0;
	free(t);
	n->tcp = NULL;
}
