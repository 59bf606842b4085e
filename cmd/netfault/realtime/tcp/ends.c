/* ends: the sockets and timers of a worker's connections: see tcp/inside.h */
#include "lib/base/err.h"
#include "lib/core/kit/heap.h"
#include "cmd/netfault/realtime/tcp/inside.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

void tcp_report_event(const struct direction *d, enum tcp_event_kind kind, uint64_t seq, const char *bytes, size_t len,
		      int why)
{
	const struct connection *c = d->c;
	struct tcp_event event = {
		.kind = kind, .dir = (enum tcp_direction)(d - c->dir),
		.connection = c->number,
		.seq = seq, .at_ns = tcp_process.now_ns, .why = why, .len = len,
	};
	struct iovec part[2] = { { &event, sizeof(event) }, { (void *)(uintptr_t)bytes, len } };
	struct msghdr message = { .msg_iov = part, .msg_iovlen = 2 };

	if (!tcp_process.options->traces && kind != TCP_FAILED)
		return;
	memcpy(event.server, c->server->state.name, sizeof(event.server));
	while (sendmsg(TCP_COMMANDS_FD, &message, MSG_NOSIGNAL) < 0 && errno == EINTR)
		;
}

void tcp_watch(struct end *e, uint32_t events)
{
	struct epoll_event event = { .events = events, .data.ptr = e };
	int what = !events ? EPOLL_CTL_DEL : e->events ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;

	if (events == e->events || e->fd < 0)
		return;
	e->events = events;
	if (epoll_ctl(tcp_process.epoll, what, e->fd, &event))
		die(EXIT_SYSTEM, "cannot watch a connection: %s", strerror(errno));
}

void tcp_close_end(struct end *e, bool reset)
{
	const struct linger at_once = { .l_onoff = 1 };

	if (e->fd < 0)
		return;
	tcp_watch(e, 0);
	if (reset)
		setsockopt(e->fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
	close(e->fd);
	e->fd = -1;
}

static bool wakes_earlier(const void *context, const void *a, const void *b)
{
	(void)context;
	return (*(struct connection *const *)a)->wake_ns < (*(struct connection *const *)b)->wake_ns;
}

static void moved(const void *item, size_t place)
{
	(*(struct connection *const *)item)->place = place;
}

static const struct heap_order by_wake = { sizeof(struct connection *), wakes_earlier, moved };

void tcp_wake_at(struct connection *c, uint64_t at_ns)
{
	c->wake_ns = at_ns;
	heap_put(&by_wake, nullptr, tcp_process.timers, tcp_process.connections, c->place, &c);
}

void tcp_register_connection(struct connection *c)
{
	MUST_RESERVE(tcp_process.timers, tcp_process.room, tcp_process.connections + 1);
	c->place = tcp_process.connections++;
	tcp_wake_at(c, UINT64_MAX);
	c->next = c->server->first;
	if (c->next)
		c->next->before = c;
	c->server->first = c;
}

void tcp_drop_held(struct direction *d)
{
	for (struct piece *p; (p = d->first); free(p))
		d->first = p->next;
	d->queued = 0;
	buf_release(&d->out);
}

void tcp_finish(struct connection *c, bool reset)
{
	if (c->over)
		return;
	c->over = true;
	heap_remove(&by_wake, nullptr, tcp_process.timers, tcp_process.connections--, c->place);
	tcp_process.held -= c->held;
	for (int i = 0; i < TCP_DIRS; i++) {
		tcp_close_end(&c->end[i], reset);
		tcp_drop_held(&c->dir[i]);
	}
	*(c->before ? &c->before->next : &c->server->first) = c->next;
	if (c->next)
		c->next->before = c->before;
	c->next = tcp_process.over;
	tcp_process.over = c;
}

void tcp_reset(struct direction *d, enum tcp_by by)
{
	if (d->c->over)
		return;
	tcp_report_event(d, TCP_RESET, 0, nullptr, 0, (int)by);
	tcp_finish(d->c, true);
}

void tcp_free_finished(void)
{
	for (struct connection *c; (c = tcp_process.over); free(c))
		tcp_process.over = c->next;
}
