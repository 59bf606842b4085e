/*
 * carrier: a worker process that forwards connections: see tcp.h.
 *
 * Invariant: a connection is freed only when none of its pieces is queued.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/netfault/tcp/inside.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { EVENTS = 256, PIPE_BYTES = 1 << 20 };    /* events per turn; the pipe's capacity */

struct tcp_process tcp_process;

/* --- Connections to servers --- */

static void give_up(struct connection *c, int why)
{
	tcp_tell(&c->dir[TCP_DOWN], TCP_FAILED, 0, NULL, 0, why);
	tcp_finish(c, true);
}

/* Tries the server's next address. If none is left, resets the client. */
static void connect_next(struct connection *c)
{
	struct server *s = c->server;
	struct end *e = &c->end[TCP_DOWN];
	int why = errno;

	tcp_close_end(e, false);
	for (;;) {
		c->host = c->host ? c->host->ai_next : s->hosts;
		if (!c->host && s->hosts)
			break;
		e->fd = address_connect_begin(&s->address, c->host);
		if (e->fd >= 0)
			return;
		why = errno;
		if (!s->hosts)
			break;
	}
	give_up(c, why);
}

static void is_connected(struct end *e)
{
	int why = address_error(e->fd);

	if (why) {
		errno = why;
		connect_next(e->c);
	} else {
		e->connected = true;
	}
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
	tcp_watch_both(c);
}

/* --- Orders --- */

static void take(const struct tcp_order *o, int fd)
{
	struct connection *c = must_calloc(1, sizeof(*c));
	const char *server = tcp_process.server[o->server].options->name;
	char name[2 * WIRE_NAME_BYTES_MAX];
	size_t len = (size_t)snprintf(name, sizeof(name), "%s.%ju", server, (uintmax_t)o->connection);

	c->server = &tcp_process.server[o->server];
	c->number = o->connection;
	c->began_ns = tcp_process.now_ns;
	for (int i = 0; i < TCP_DIRS; i++) {
		c->end[i] = (struct end){ .c = c, .fd = -1 };
		c->dir[i].c = c;
		c->dir[i].from = &c->end[i];
		c->dir[i].to = &c->end[!i];
	}
	c->drawn = fault_unit(fault_stream(tcp_process.options->options->fault.seed, "share", name, len, server, strlen(server)), 0);
	fault_link_init(&c->dir[TCP_UP].link, tcp_process.options->options->fault.seed,
			name, len, server, strlen(server));
	fault_link_init(&c->dir[TCP_DOWN].link, tcp_process.options->options->fault.seed,
			server, strlen(server), name, len);
	c->end[TCP_UP].fd = fd;
	c->end[TCP_UP].connected = true;
	c->next = c->server->first;
	if (c->next)
		c->next->before = c;
	c->server->first = c;
	address_no_delay(fd);
	tcp_tell(&c->dir[TCP_UP], TCP_CONNECTED, 0, NULL, 0, 0);
	if (fd >= 0)
		connect_next(c);
	else
		give_up(c, EMFILE);     /* no descriptor was free to receive it */
	if (!c->over)
		tcp_plan_reset(c);
	tcp_watch_both(c);
}

static void change(struct server *s, const struct tcp_state *state)
{
	s->state = *state;
	for (int i = 0; i < TCP_DIRS; i++)
		s->quiet[i] = fault_settings_none(&state->dir[i]);
	for (struct connection *c = s->first, *next; c; c = next) {
		next = c->next;
		if (state->down) {
			tcp_reset(&c->dir[TCP_DOWN], TCP_BY_CRASH);
			continue;
		}
		tcp_plan_reset(c);
		tcp_watch_both(c);
	}
}

/* The main process has gone. Reset all connections: after a normal close, a partial reply would look complete. */
_Noreturn static void end(void)
{
	for (size_t i = 0; i < tcp_process.options->options->tcps; i++)
		while (tcp_process.server[i].first)
			tcp_finish(tcp_process.server[i].first, true);
	_exit(EXIT_DONE);
}

/* Executes one order. Returns false if none is waiting. */
static bool obey(void)
{
	struct tcp_order o;
	struct iovec part = { &o, sizeof(o) };
	union { struct cmsghdr header; char room[CMSG_SPACE(sizeof(int))]; } control;
	struct msghdr message = { .msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof(control) };
	ssize_t got = recvmsg(tcp_process.options->orders, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
	const struct cmsghdr *with = CMSG_FIRSTHDR(&message);
	int fd = -1;

	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	if (got != sizeof(o))
		end();
	if (with && with->cmsg_type == SCM_RIGHTS)
		memcpy(&fd, CMSG_DATA(with), sizeof(fd));
	if (o.what == TCP_STATE)
		change(&tcp_process.server[o.server], &o.state);
	else
		take(&o, fd);
	return true;
}

/* --- The loop --- */

static void open_servers(const struct net_options *o)
{
	const char *why;

	tcp_process.server = must_calloc(o->tcps, sizeof(*tcp_process.server));
	for (size_t i = 0; i < o->tcps; i++) {
		struct server *s = &tcp_process.server[i];

		s->options = &o->tcp[i];
		s->hosts = tcp_process.options->hosts[i];
		s->quiet[TCP_UP] = s->quiet[TCP_DOWN] = true;
		if (address_parse(&s->address, o->tcp[i].server, &why))
			assert(!"it was right before");
	}
}

static int await(struct epoll_event *events)
{
	uint64_t due = traffic_queue_next(&tcp_process.queue), wait = due > tcp_process.now_ns ? due - tcp_process.now_ns : 0;
	struct timespec timeout = { (time_t)(wait / 1000000000), (long)(wait % 1000000000) };
	struct pollfd ready = { .fd = tcp_process.epoll, .events = POLLIN };
	int got;

	/* epoll_wait has only millisecond resolution. */
	if (due != UINT64_MAX)
		ppoll(&ready, 1, &timeout, NULL);
	got = epoll_wait(tcp_process.epoll, events, EVENTS, due == UINT64_MAX ? -1 : 0);
	if (got < 0 && errno != EINTR)
		die(EXIT_SYSTEM, "cannot wait for connections: %s", strerror(errno));
	tcp_process.now_ns = monotonic_ns();
	return got;
}

_Noreturn void tcp_carry(const struct tcp_carrier *options)
{
	struct epoll_event events[EVENTS], orders = { .events = EPOLLIN };

	tcp_process.options = options;
	tcp_process.epoll = epoll_create1(EPOLL_CLOEXEC);
	open_servers(options->options);
	if (tcp_process.epoll < 0 || epoll_ctl(tcp_process.epoll, EPOLL_CTL_ADD, options->orders, &orders))
		die(EXIT_SYSTEM, "cannot watch connections: %s", strerror(errno));
	if (pipe2(tcp_process.pipe, O_CLOEXEC))
		die(EXIT_SYSTEM, "cannot make a pipe: %s", strerror(errno));
	fcntl(tcp_process.pipe[1], F_SETPIPE_SZ, PIPE_BYTES);
	for (;;) {
		int got = await(events);

		for (int i = 0; i < got; i++) {
			if (events[i].data.ptr)
				ready(events[i].data.ptr, events[i].events);
			else
				while (obey())
					;
		}
		while (traffic_queue_next(&tcp_process.queue) <= tcp_process.now_ns)
			tcp_arrive(traffic_queue_take(&tcp_process.queue));
		tcp_free_finished();
	}
}
