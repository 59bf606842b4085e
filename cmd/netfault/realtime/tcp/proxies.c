/* proxies: see proxies.h */
#include "cmd/netfault/realtime/tcp/proxies.h"
#include "lib/core/fault/lookup.h"
#include "lib/base/os/spawn.h"
#include "cmd/netfault/realtime/tcp/tcp.h"
#include "lib/base/os/descriptor.h"

#include <assert.h>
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
	struct proxies *all;
	struct watch *events;           /* the socket, for commands too */
};

struct server {
	struct router_proxy is;
	struct proxies *all;
	struct listener listener;       /* without a watch, the slot is free */
	struct tcp_state state;
	uint64_t connections;
	bool paused, warned;
};

struct proxies {
	struct run *run;
	struct cluster *cluster;
	struct ends *ends;
	const struct ports *ports;
	struct server server[NET_TCPS_MAX];
	struct tcp_worker_options worker_options;
	struct worker worker[WORKERS_MAX];
	size_t workers, next;
	uint64_t numbered;              /* the last connection of a removed proxy; a trace needs unique names */
	char bytes[TCP_EVENT_BYTES_MAX];
	char why[2 * ADDRESS_BYTES_MAX];
};

static const struct end_ops server_ops;

static struct server *server_of(struct router_end *e)
{
	assert(e->ops == &server_ops);
	return (struct server *)e;
}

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
	struct proxies *all = s->all;

	for (int i = 0; i < ACCEPTS_MAX; i++) {
		int fd = accept4(s->listener.watch->fd, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
		struct tcp_command o = {
			.what = TCP_ADD, .server = (uint32_t)(s - all->server), .connection = s->connections + 1,
		};

		if (fd < 0)
			return;
		s->connections++;
		send_command(&all->worker[all->next++ % all->workers], &o, fd);
		close(fd);
	}
}

/* --- Events from the workers --- */

static void record(struct proxies *all, const struct tcp_event *e, const char *bytes)
{
	static const char *const by[] = { nullptr, [TCP_BY_LIMIT] = "limit", "reset", "crash" };
	struct trace *trace = network_trace(&all->cluster->network);
	char name[2 * WIRE_NAME_BYTES_MAX];
	size_t len = (size_t)snprintf(name, sizeof(name), "%s.%ju", e->server, (uintmax_t)e->connection);
	struct wire_text client = { name, len }, server = wire_text_of(e->server);
	struct trace_link link = e->dir == TCP_UP ? (struct trace_link){ client, server } :
						    (struct trace_link){ server, client };
	uint64_t at = e->at_ns > all->run->started_ns ? e->at_ns - all->run->started_ns : 0;

	/* Events of different workers can arrive out of order, but the trace's time must not decrease. */
	run_advance(all->run, at);
	if (e->kind == TCP_SENT)
		trace_send(trace, all->run->now_ns, link, e->seq, bytes, e->len);
	else if (e->kind == TCP_DELIVERED)
		trace_deliver(trace, all->run->now_ns, link, e->seq, 1);
	else if (e->kind == TCP_CONNECTED)
		trace_connection(trace, all->run->now_ns, TRACE_CONNECT, link, nullptr);
	else
		trace_connection(trace, all->run->now_ns, e->kind == TCP_CLOSED ? TRACE_CLOSE : TRACE_RESET, link,
				 e->kind == TCP_FAILED ? tcp_error_text(e->why) : by[e->why]);
}

static struct server *find(struct proxies *all, const char *name)
{
	struct router_end *e = names_find(&all->ends->names, name, strlen(name));

	return e && e->ops == &server_ops ? server_of(e) : nullptr;
}

/* Reads up to EVENTS_MAX waiting events. Returns false if the worker has exited. */
static bool receive_events(struct worker *w)
{
	struct proxies *all = w->all;
	struct tcp_event e;
	struct iovec part[2] = { { &e, sizeof(e) }, { all->bytes, TCP_EVENT_BYTES_MAX } };
	struct msghdr message = { .msg_iov = part, .msg_iovlen = 2 };

	for (int i = 0; i < EVENTS_MAX; i++) {
		ssize_t got = recvmsg(w->events->fd, &message, MSG_DONTWAIT);
		struct server *s;

		if (got <= 0)
			return got < 0 && (errno == EAGAIN || errno == EINTR);
		s = e.kind == TCP_FAILED ? find(all, e.server) : nullptr;
		if (s && !s->warned) {
			s->warned = true;
			warn("server '%s': cannot connect to '%s': %s", e.server, s->is.server, tcp_error_text(e.why));
		}
		if (all->cluster->network.trace)
			record(all, &e, all->bytes);
	}
	return true;
}

static void on_events(void *owner)
{
	struct worker *w = owner;

	if (receive_events(w))
		return;
	watch_for(w->events, 0);
	if (w->all->run->over)
		return;
	warn("a proxy worker has exited");
	w->all->run->status = EXIT_SYSTEM;
	run_end(w->all->run);
}

/* --- Faults --- */

static void broadcast(struct server *s, struct tcp_command o)
{
	struct proxies *all = s->all;

	o.server = (uint32_t)(s - all->server);
	for (size_t i = 0; i < all->workers; i++)
		send_command(&all->worker[i], &o, -1);
}

/* Merging keeps the work of the workers constant while a plan adds thousands of orders to one link. */
static void send_faults(struct server *s, enum tcp_direction dir, const struct fault_out *out)
{
	const struct tcp_command none = { .what = TCP_FAULT, .fault.dir = dir };
	struct tcp_command merged = none;
	uint64_t started_ns = s->all->run->started_ns;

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
	struct fault_net *faults = s->all->cluster->network.traffic->net;
	const char *const ends[TCP_DIRS] = { "client", s->state.name };         /* all clients have one name */
	struct fault_out out;

	for (enum tcp_direction dir = TCP_UP; dir < TCP_DIRS; dir++) {
		const char *from = ends[dir], *to = ends[!dir];

		s->state.silent[dir] = s->paused || fault_net_cut(faults, fault_net_node(faults, from, strlen(from)),
								  fault_net_node(faults, to, strlen(to)));
		fault_net_list_effective(faults, from, to, &out);
		send_faults(s, dir, &out);
	}
	s->state.down = s->is.refuses;
	broadcast(s, (struct tcp_command){ .what = TCP_STATE, .state = s->state });
}

void proxies_send_faults(struct proxies *all)
{
	for (size_t i = 0; i < all->ends->proxies; i++)
		send_state(server_of(&all->ends->proxy[i]->end));
}

/* Returns nullptr, or why the proxy cannot listen. */
static const char *open_listener(struct server *s)
{
	const char *why = listener_open(&s->listener, s->all->ports->loop, on_connection, s);

	if (!why)
		s->state.own = tcp_place_of(&s->listener.address, s->listener.watch->fd);
	return why;
}

/* Stops or resumes listening. After shutdown a socket keeps its address, but only a TCP socket can listen again. */
static void refuse(struct server *s, bool down)
{
	struct proxies *all = s->all;
	const char *why = nullptr;

	if (down == s->is.refuses)
		return;
	s->is.refuses = down;
	if (all->cluster->network.trace && down)
		trace_death(network_trace(&all->cluster->network), all->run->now_ns, s->state.name, SIGKILL, true);
	else if (all->cluster->network.trace)
		trace_start(network_trace(&all->cluster->network), all->run->now_ns, s->state.name);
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

static void apply_fault(struct router_end *e, const struct fault_order *o)
{
	struct server *s = server_of(e);

	/* As for a process, a crash ends a pause, and a server that is down cannot be paused. */
	if (o->kind != FAULT_ORDER_RESTART)
		s->paused = o->kind == FAULT_ORDER_PAUSE && !s->is.refuses;
	/* The restart that ends a timed crash must not crash a server that was restarted in the meantime. */
	if (o->kind == FAULT_ORDER_CRASH || (o->kind == FAULT_ORDER_RESTART && !o->ends))
		refuse(s, true);
	if (o->kind == FAULT_ORDER_RESTART)
		refuse(s, false);
}

static const struct end_ops server_ops = { .apply_fault = apply_fault };

/* --- Adding and removing proxies --- */

/* Applies tcp_forbidden early, for a clear error, if the server's addresses are known without waiting for DNS. */
static int forbidden(const struct tcp_worker_options *c, const struct tcp_state *s)
{
	const struct addrinfo want = { .ai_flags = strcmp(s->server.host, "localhost") ? AI_NUMERICHOST : 0 };
	struct addrinfo *all;
	int why = s->server.is_unix ? tcp_forbidden(c, s, nullptr) : 0;

	if (s->server.is_unix || getaddrinfo(s->server.host, s->server.port, &want, &all))
		return why;
	for (const struct addrinfo *host = all; host && !why; host = host->ai_next)
		why = tcp_forbidden(c, s, host);
	freeaddrinfo(all);
	return why;
}

/* Returns nullptr, or why the proxy cannot listen. */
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
	error = why ? 0 : forbidden(&s->all->worker_options, &s->state);
	return error ? tcp_error_text(error) : why;
}

#define REFUSAL(all, ...) (snprintf((all)->why, sizeof((all)->why), __VA_ARGS__), (all)->why)

/* Opens a proxy in a free slot. Returns nullptr, or the reason for a refusal and its code. */
static const char *add(struct proxies *all, const struct net_tcp *o, enum wire_code *code)
{
	struct server *s = all->server;
	char listen[ADDRESS_BYTES_MAX + 1];
	const char *why;

	while (s->listener.watch)
		s++;
	*s = (struct server){ .all = all, .is.listen = s->listener.bound, .connections = all->numbered };
	snprintf(listen, sizeof(listen), o->listen[strspn(o->listen, "0123456789")] ? "%s" : "127.0.0.1:%s", o->listen);
	snprintf(s->is.server, sizeof(s->is.server), "%s", o->server);
	*code = WIRE_MALFORMED;
	if (snprintf(s->state.name, sizeof(s->state.name), "%s", o->name) > TCP_NAME_BYTES_MAX)
		return REFUSAL(all, "'%s': the name of a server has %d bytes at most", o->name, TCP_NAME_BYTES_MAX);
	if (address_parse(&s->state.server, s->is.server, &why) || !strcmp(s->state.server.port, "0"))
		return REFUSAL(all, "'%s': must be HOST:PORT, [IPV6]:PORT or unix:PATH, and the port from 1 to 65535",
			       o->server);
	if (address_parse(&s->listener.address, listen, &why))
		return REFUSAL(all, "'%s': must be a port, HOST:PORT or unix:PATH", o->listen);
	*code = WIRE_PRECONDITION;
	why = start_listening(s);
	s->is.end = (struct router_end){ .ops = &server_ops, .role = ROUTER_TCP, .name = s->state.name };
	if (why || !ends_add_proxy(all->ends, &s->is)) {
		listener_close(&s->listener);
		return REFUSAL(all, "cannot listen at '%s': %s", listen, why ? why : "there are too many names");
	}
	watch_for(s->listener.watch, UV_READABLE);
	return nullptr;
}

/* Resets its connections: after a normal close, a partial reply would look complete. */
static void remove_proxy(struct proxies *all, struct server *s)
{
	listener_close(&s->listener);
	s->is.refuses = true;
	send_state(s);
	all->numbered = later(all->numbered, s->connections);
	ends_remove_proxy(all->ends, &s->is);
}

const char *proxies_set(struct proxies *all, const struct net_tcp *o, enum wire_code *code)
{
	const struct router_end *was = names_find(&all->ends->names, o->name, strlen(o->name));
	const char *why = wire_name_wrong(o->name);

	*code = why ? WIRE_MALFORMED : WIRE_PRECONDITION;
	if (why)
		return REFUSAL(all, "'%s': %s", o->name, why);
	if (o->server ? was && end_owns(was, wire_text_of(o->name)) : !find(all, o->name))
		return REFUSAL(all, o->server ? "the name '%s' is in use" : "there is no proxy '%s'", o->name);
	if (o->server && all->ends->proxies == NET_TCPS_MAX)
		return REFUSAL(all, "there are %d proxies already, which is the limit", NET_TCPS_MAX);
	run_update_clock(all->run);
	faults_apply_due(&all->cluster->faults);               /* brings the time of the faults up to date */
	if (!o->server)
		remove_proxy(all, find(all, o->name));
	else if ((why = add(all, o, code)) ||
		 !traffic_add_node(all->cluster->network.traffic, find(all, o->name)->state.name, fault_net_add_server))
		return why;             /* the traffic has room for NET_TCPS_MAX servers */
	if (all->cluster->network.trace)
		trace_peer(network_trace(&all->cluster->network), all->run->now_ns, o->name, !o->server);
	faults_apply_due(&all->cluster->faults);               /* traces the faults that ended, and updates the workers */
	return nullptr;
}

/* --- Opening and closing --- */

static void become_worker(void *proxies)
{
	const struct proxies *all = proxies;
	static const int ignored[] = { SIGHUP, SIGINT, SIGTERM, SIGPIPE };

	/* A worker ignores the terminal's signals. It exits when the main process closes the socket. */
	prctl(PR_SET_NAME, "netfault-tcp");
	for (size_t i = 0; i < sizeof(ignored) / sizeof(*ignored); i++)
		signal(ignored[i], SIG_IGN);
	for (int fd = TCP_COMMANDS_FD + 1; fd < DESCRIPTORS; fd++)
		close(fd);
	tcp_worker_run(&all->worker_options);
}

static void start_worker(struct proxies *all)
{
	struct worker *w = &all->worker[all->workers++];
	struct spawn s = {
		.function = become_worker, .with = all, .inherited_as = TCP_COMMANDS_FD, .keep_signals = true,
	};
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
		die(EXIT_SYSTEM, "cannot start a process: %s", strerror(errno));
	w->all = all;
	s.inherited = pair[1];
	spawn_must_start(&s, "start a process");
	close(pair[1]);
	w->events = watch_new(all->ports->loop, pair[0], on_events, w);
	watch_for(w->events, UV_READABLE);
}

/* One worker per processor, or more if the descriptor limit is low: each connection needs two descriptors. */
static size_t worker_count(const struct proxies *all)
{
	size_t cpus = (size_t)sysconf(_SC_NPROCESSORS_ONLN), full = CONNECTIONS / (all->ports->descriptors / 2 + 1) + 1;

	return least(later(later(cpus, full), WORKERS_MIN), WORKERS_MAX);
}

struct proxies *proxies_open(struct cluster *cluster, const struct ports *ports)
{
	struct proxies *all = must_calloc(1, sizeof(*all));
	enum wire_code code;

	all->run = cluster->run;
	all->cluster = cluster;
	all->ends = &cluster->router.ends;
	all->ports = ports;
	for (size_t i = 0; i < all->run->options->topology.tcps; i++) {
		const char *why = add(all, &all->run->options->topology.tcp[i], &code);

		if (!why)
			continue;
		while (i--)
			listener_close(&all->server[i].listener);
		if (code == WIRE_MALFORMED)
			die_usage("--tcp %s", why);
		die(EXIT_USAGE, "%s", why);
	}
	return all;
}

void proxies_start(struct proxies *all, const struct listeners *listeners)
{
	struct tcp_worker_options *c = &all->worker_options;

	*c = (struct tcp_worker_options){ .seed = all->cluster->network.seed, .traces = all->run->options->faults.trace };
	c->held_bytes_max = least(all->ports->budget.in_flight_bytes / worker_count(all), WORKER_HELD_BYTES_MAX);
	for (size_t i = 0; i < listeners->count && net_is_for_proxies(all->run->options); i++)
		if (listeners->listener[i].manages)
			c->control[c->controls++] = tcp_place_of(&listeners->listener[i].address, listeners->listener[i].watch->fd);
	for (size_t wanted = worker_count(all); all->workers < wanted;)
		start_worker(all);
	proxies_send_faults(all);
}

void proxies_close(struct proxies *all)
{
	for (size_t i = 0; i < all->ends->proxies; i++)
		listener_close(&server_of(&all->ends->proxy[i]->end)->listener);
	for (size_t i = 0; i < all->workers; i++) {
		struct pollfd ready = { .fd = all->worker[i].events->fd, .events = POLLIN };

		/* Make the worker exit, and record its remaining events. */
		shutdown(ready.fd, SHUT_WR);
		while (poll(&ready, 1, END_MS) > 0 && receive_events(&all->worker[i]))
			;
		watch_free(&all->worker[i].events);
	}
	all->ends->proxies = 0;
	free(all);
}
