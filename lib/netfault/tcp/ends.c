/* ends: the sockets of a carrier's connections: see tcp/inside.h */
#include "lib/base/err.h"
#include "lib/netfault/tcp/inside.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

void tcp_tell(const struct direction *d, enum tcp_event_kind kind, uint64_t seq, const char *bytes, size_t len, int why)
{
	const struct connection *c = d->c;
	struct tcp_event event = {
		.kind = kind, .dir = (enum tcp_direction)(d - c->dir),
		.server = (uint32_t)(c->server - tcp_process.server),
		.connection = c->number,
		.seq = seq, .at_ns = tcp_process.now_ns, .why = why, .len = len,
	};
	struct iovec part[2] = { { &event, sizeof(event) }, { (void *)(uintptr_t)bytes, len } };
	struct msghdr message = { .msg_iov = part, .msg_iovlen = 2 };

	if (!tcp_process.options->tells && kind != TCP_FAILED)
		return;
	while (sendmsg(tcp_process.options->orders, &message, MSG_NOSIGNAL) < 0 && errno == EINTR)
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

void tcp_forget_reset(struct connection *c)
{
	if (c->reset)
		c->reset->dir = NULL;
	c->reset = NULL;
}

void tcp_finish(struct connection *c, bool reset)
{
	if (c->over)
		return;
	c->over = c->listed = true;
	tcp_forget_reset(c);
	for (int i = 0; i < TCP_DIRS; i++) {
		tcp_close_end(&c->end[i], reset);
		buf_release(&c->dir[i].out);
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
	tcp_tell(d, TCP_RESET, 0, NULL, 0, (int)by);
	tcp_finish(d->c, true);
}

void tcp_free_if_over(struct connection *c)
{
	if (!c->over || c->listed || c->dir[TCP_UP].pieces || c->dir[TCP_DOWN].pieces)
		return;
	tcp_process.held -= c->held;
	free(c);
}

void tcp_free_finished(void)
{
	for (struct connection *c; (c = tcp_process.over);) {
		tcp_process.over = c->next;
		c->listed = false;
		tcp_free_if_over(c);
	}
}
