/*
 * worker: a process that forwards connections: see tcp.h.
 *
 * The server's name is resolved for each new connection. A lookup runs in its own thread, so a slow name delays nothing
 * else. Connections that arrive during a lookup share its result. "localhost" cannot move (RFC 6761), so its addresses
 * are kept.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "cmd/netfault/realtime/tcp/inside.h"
#include "lib/base/os/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { EVENTS = 256, PIPE_BYTES = 1 << 20 };    /* events per turn; the pipe's capacity */

struct lookup {
	struct server *server;          /* the thread does not use it */
	struct address address;
	struct addrinfo *hosts;
	int why;                        /* 0, or for tcp_error_text */
};

struct tcp_process tcp_process;

/* --- Connections to servers --- */

static void fail_connection(struct connection *c, int why)
{
	tcp_report_event(&c->dir[TCP_DOWN], TCP_FAILED, 0, nullptr, 0, why);
	tcp_finish(c, true);
}

/* Tries the server's next address. If none is left, resets the client. */
static void connect_next(struct connection *c, int why)
{
	const struct server *s = c->server;
	const struct addrinfo *host = s->hosts;
	struct end *e = &c->end[TCP_DOWN];

	tcp_close_end(e, false);
	for (size_t i = 0; host && i < c->tried; i++)
		host = host->ai_next;
	for (; host || (s->state.server.is_unix && !c->tried); host = host ? host->ai_next : nullptr) {
		c->tried++;
		why = tcp_forbidden(tcp_process.options, &s->state, host);
		if (!why && (e->fd = address_connect_begin(&s->state.server, host)) >= 0) {
			tcp_watch(e, EPOLLOUT);
			return;
		}
		why = why ? why : errno;
	}
	fail_connection(c, why);
}

/* A server that accepted the connection and has already reset it may have sent a reply first. */
static void is_connected(struct end *e)
{
	int why = address_error(e->fd);

	e->c->dir[TCP_DOWN].resets = why == ECONNRESET;
	e->connected = !why || why == ECONNRESET || why == EPIPE;
	if (!e->connected)
		connect_next(e->c, why);
}

static void resolve(struct lookup *l, int flags)
{
	const struct addrinfo want = { .ai_socktype = SOCK_STREAM, .ai_flags = flags };

	l->why = l->address.is_unix ? 0 : getaddrinfo(l->address.host, l->address.port, &want, &l->hosts);
	if (l->why == EAI_SYSTEM)
		l->why = errno;
}

static void *resolve_in_thread(void *lookup)
{
	resolve(lookup, 0);
	(void)!write(tcp_process.found[1], &lookup, sizeof(lookup));
	return nullptr;
}

/* Connects those that wait for the lookup, and frees it.  None waits if the server went down in the meantime. */
static void use_lookup(struct lookup *l)
{
	struct server *s = l->server;
	struct addrinfo *unused = l->hosts;

	if (s->lookup == l) {
		unused = s->hosts;
		s->hosts = l->hosts;
		s->lookup = nullptr;
		s->fixed = !l->why && !strcmp(l->address.host, "localhost");
		for (struct connection *c = s->first, *next; c && !c->tried; c = next) {
			next = c->next;
			connect_next(c, l->why);
		}
	}
	if (unused)
		freeaddrinfo(unused);
	free(l);
}

static void start_lookup(struct server *s)
{
	struct lookup *l = s->lookup = must_malloc(sizeof(*l));
	pthread_t thread;
	int why = 0;

	*l = (struct lookup){ .server = s, .address = s->state.server };
	resolve(l, AI_NUMERICHOST);
	if (l->why && !(why = pthread_create(&thread, nullptr, resolve_in_thread, l))) {
		pthread_detach(thread);
		return;
	}
	l->why = why;
	use_lookup(l);
}

static void ready(struct end *e, uint32_t events)
{
	struct connection *c = e->c;
	size_t side = (size_t)(e - c->end);

	if (!c->over && !e->connected)
		is_connected(e);
	else if (!c->over && events & EPOLLOUT)
		tcp_flush(&c->dir[!side]);
	if (!c->over && e->connected && events & (EPOLLIN | EPOLLHUP | EPOLLERR))
		tcp_read(&c->dir[side]);
	tcp_advance(c);
}

/* --- Commands --- */

static void apply_faults(struct connection *c)
{
	for (int i = 0; i < TCP_DIRS; i++)
		tcp_apply_faults(&c->dir[i]);
	tcp_advance(c);
}

static void add_connection(struct server *s, uint64_t number, int fd)
{
	struct connection *c = must_calloc(1, sizeof(*c));
	const char *server = s->state.name;
	char name[2 * WIRE_NAME_BYTES_MAX];
	size_t len = (size_t)snprintf(name, sizeof(name), "%s.%ju", server, (uintmax_t)number);
	uint64_t seed = tcp_process.options->seed;

	c->server = s;
	c->number = number;
	c->opened_ns = tcp_process.now_ns;
	for (int i = 0; i < TCP_DIRS; i++) {
		c->end[i] = (struct end){ .c = c, .fd = -1 };
		c->dir[i] = (struct direction){ .c = c, .from = &c->end[i], .to = &c->end[!i], .reset_ns = UINT64_MAX };
	}
	c->share = fault_stream(seed, "share", name, len, server, strlen(server));
	fault_link_init(&c->dir[TCP_UP].link, seed, name, len, server, strlen(server));
	fault_link_init(&c->dir[TCP_DOWN].link, seed, server, strlen(server), name, len);
	c->end[TCP_UP].fd = fd;
	c->end[TCP_UP].connected = true;
	tcp_register_connection(c);
	address_no_delay(fd);
	tcp_report_event(&c->dir[TCP_UP], TCP_CONNECTED, 0, nullptr, 0, 0);
	if (fd < 0)
		fail_connection(c, EMFILE);     /* no descriptor was free to receive it */
	apply_faults(c);
	if (!c->over && s->fixed)
		connect_next(c, 0);
	else if (!c->over && !s->lookup)
		start_lookup(s);
}

static void change(struct server *s, const struct tcp_state *state)
{
	s->state = *state;
	buf_release(&s->faults);
	s->faults = s->next_faults;
	s->next_faults = (struct buf){};
	if (state->down) {              /* another proxy may take the slot */
		s->lookup = nullptr;
		s->fixed = false;
	}
	for (struct connection *c = s->first, *next; c; c = next) {
		next = c->next;
		if (state->down)
			tcp_reset(&c->dir[TCP_DOWN], TCP_BY_CRASH);
		else
			apply_faults(c);
	}
}

/* The main process has gone. Reset all connections: after a normal close, a partial reply would look complete. */
[[noreturn]] static void exit_worker(void)
{
	while (tcp_process.connections)
		tcp_finish(tcp_process.timers[0], true);
	_exit(EXIT_DONE);
}

/* Executes one command. Returns false if none is waiting. */
static bool handle_command(void)
{
	struct tcp_command o;
	int fd;
	ssize_t got = descriptor_receive(TCP_COMMANDS_FD, &o, sizeof(o), MSG_DONTWAIT, &fd);

	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	if (got != sizeof(o))
		exit_worker();
	tcp_process.now_ns = monotonic_ns();    /* the command may be newer than this turn */
	if (o.what == TCP_STATE)
		change(&tcp_process.server[o.server], &o.state);
	else if (o.what == TCP_FAULT)
		buf_add(&tcp_process.server[o.server].next_faults, &o.fault, sizeof(o.fault));
	else
		add_connection(&tcp_process.server[o.server], o.connection, fd);
	return true;
}

/* Executes the waiting commands. Later ones wait for the next turn, so that they cannot starve the connections. */
static void handle_commands(void)
{
	int bytes = 0;

	ioctl(TCP_COMMANDS_FD, FIONREAD, &bytes);
	while (handle_command() && bytes > (int)sizeof(struct tcp_command))
		bytes -= (int)sizeof(struct tcp_command);
}

/* --- The loop --- */

static uint64_t next_wake(void)
{
	return tcp_process.connections ? tcp_process.timers[0]->wake_ns : UINT64_MAX;
}

static int await(struct epoll_event *events)
{
	uint64_t due = next_wake(), wait = due > tcp_process.now_ns ? due - tcp_process.now_ns : 0;
	struct timespec timeout = { (time_t)(wait / 1000000000), (long)(wait % 1000000000) };
	struct pollfd ready = { .fd = tcp_process.epoll, .events = POLLIN };
	int got;

	/* epoll_wait has only millisecond resolution. */
	if (due != UINT64_MAX)
		ppoll(&ready, 1, &timeout, nullptr);
	got = epoll_wait(tcp_process.epoll, events, EVENTS, due == UINT64_MAX ? -1 : 0);
	if (got < 0 && errno != EINTR)
		die(EXIT_SYSTEM, "cannot wait for connections: %s", strerror(errno));
	tcp_process.now_ns = monotonic_ns();
	return got;
}

[[noreturn]] void tcp_worker_run(const struct tcp_worker_options *options)
{
	struct epoll_event events[EVENTS];
	struct end commands = { .fd = TCP_COMMANDS_FD }, found = {};
	void *lookup;

	tcp_process.options = options;
	tcp_process.epoll = epoll_create1(EPOLL_CLOEXEC);
	if (tcp_process.epoll < 0 || pipe2(tcp_process.pipe, O_CLOEXEC) || pipe2(tcp_process.found, O_CLOEXEC))
		die(EXIT_SYSTEM, "cannot watch connections: %s", strerror(errno));
	fcntl(tcp_process.pipe[1], F_SETPIPE_SZ, PIPE_BYTES);
	found.fd = tcp_process.found[0];
	tcp_watch(&commands, EPOLLIN);
	tcp_watch(&found, EPOLLIN);
	for (;;) {
		int got = await(events);

		/* Commands come first: a fault that kv has confirmed must apply to the bytes that are sent after it. */
		for (int i = 0; i < got; i++)
			if (events[i].data.ptr == &commands)
				handle_commands();
		for (int i = 0; i < got; i++) {
			if (events[i].data.ptr == &found && read(found.fd, &lookup, sizeof(lookup)) > 0)
				use_lookup(lookup);
			if (events[i].data.ptr != &found && events[i].data.ptr != &commands)
				ready(events[i].data.ptr, events[i].events);
		}
		while (next_wake() <= tcp_process.now_ns)
			tcp_advance(tcp_process.timers[0]);
		tcp_free_finished();
	}
}
