/* channel: see channel.h */
#include "cmd/netfault/realtime/port/channel.h"
#include "lib/base/os/headroom.h"
#include "lib/base/write.h"

#include <assert.h>
#include <unistd.h>

enum { CLOSES_PER_TURN = 64 };

void channel_open(struct channel *c, uv_loop_t *loop, struct socket s, int out, watch_ready *on_readable, watch_ready *on_writable,
		  void *owner)
{
	assert(!c->in);
	assert(!c->out);
	c->in = watch_new(loop, s.fd, on_readable, owner);
	c->out = out < 0 ? watch_share(c->in, on_writable, owner) : watch_new(loop, out, on_writable, owner);
	c->tls = s.tls;
	c->is_narrowed = false;
}

void channel_close(struct channel *c, struct closer *closer)
{
	assert(c->out || !c->tls);
	watch_free(&c->in);
	if (c->out)
		closer_discard(closer, (struct socket){ watch_release(&c->out), c->tls });
	c->tls = nullptr;
}

ssize_t channel_read(const struct channel *c, char *bytes, size_t len)
{
	return c->tls ? tls_read(c->tls, bytes, len) : sharing_read(c->in->fd, c->in_sharing, bytes, len);
}

size_t channel_write(const struct channel *c, const char *bytes, size_t len)
{
	if (c->tls)
		return tls_write(c->tls, bytes, len);
	if (c->is_narrowed)
		return headroom_write_some(c->out->fd, c->out_sharing, bytes, len);
	return write_shared(c->out->fd, c->out_sharing, bytes, len);
}

/* --- Closing --- */

static void close_backlog(struct closer *closer, size_t most)
{
	for (; closer->backlog.len && closer->closed < most; closer->closed++) {
		struct socket s;

		memcpy(&s, closer->backlog.at, sizeof(s));
		buf_drop(&closer->backlog, sizeof(s));
		if (s.tls)
			tls_shutdown(s.tls);
		tls_stream_free(s.tls);
		close(s.fd);
	}
}

void closer_discard(struct closer *closer, struct socket s)
{
	buf_add(&closer->backlog, &s, sizeof(s));
	close_backlog(closer, CLOSES_PER_TURN);
}

void closer_turn(struct closer *closer)
{
	close_backlog(closer, CLOSES_PER_TURN);
	closer->closed = 0;
	if (closer->backlog.len && !closer->next_turn)
		timer_set(&closer->next_turn, closer->loop, 0, false, nullptr, nullptr);
}

void closer_finish(struct closer *closer)
{
	close_backlog(closer, SIZE_MAX);
	buf_release(&closer->backlog);
	timer_free(&closer->next_turn);
}
