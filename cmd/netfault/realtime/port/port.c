/* port: see port.h */
#include "cmd/netfault/realtime/port/port.h"
#include "lib/base/os/headroom.h"
#include "cmd/netfault/realtime/port/backpressure.h"
#include "cmd/netfault/realtime/port/bounds.h"
#include "cmd/netfault/realtime/port/reclaim.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>

enum {
	DIRECT_BYTES = 1 << 14,         /* a batch of this size is written without a copy */
	BURST_BYTES = 1 << 16,          /* a queue of this size is written before the turn ends */
	KEEP_BYTES = 1 << 20,           /* the capacity that an empty buffer keeps; a connection's queue keeps BURST_BYTES */
	PIECE_BYTES = 1 << 16,          /* a line's progress is measured in such pieces */
};

struct port *port_of(struct router_end *end)
{
	assert(end->ops->put == port_put);
	return (struct port *)end;
}

/* --- Input --- */

static void route(struct port *p, const char *lines, const char *end)
{
	if (p->kind->receive)
		p->kind->receive(p, lines, end);
	else
		router_lines(p->all->router, &p->end, lines, end);
}

/* The line leaves the port first, because routing it may close any connection or shrink its buffers. */
static void route_partial(struct port *p)
{
	struct buf line = p->partial;

	p->partial = (struct buf){ 0 };
	budget_update(p);
	route(p, line.at, line.at + line.len);
	p->partial = line;
}

static void add_partial(struct port *p, const char *bytes, size_t len)
{
	size_t all = p->partial.len + len;

	if (!p->partial.len || all - p->pace_len >= PIECE_BYTES) {
		p->pace_ms = uv_now(p->all->loop);
		p->pace_len = all;
	}
	reclaim_append(p, &p->partial, bytes, len);
}

/* Routes the lines that these bytes complete, and keeps the rest. */
static void split_lines(struct port *p, char *bytes, size_t len)
{
	char *end = bytes + len, *newline;

	if (p->dismissed || (!p->known && bounds_foreign(p, bytes, len)))
		return;
	if (p->partial.len || p->skipping) {
		newline = memchr(bytes, '\n', len);
		if (!p->skipping)
			add_partial(p, bytes, newline ? (size_t)(newline + 1 - bytes) : len);
		if (!p->skipping && p->partial.len > WIRE_LINE_BYTES_MAX + 1) {
			router_too_long(p->all->router, &p->end);
			p->skipping = true;
			bounds_drop_partial(p, 0);
		}
		if (!newline || p->dismissed)
			return;
		if (!p->skipping)
			route_partial(p);
		p->skipping = false;
		bounds_drop_partial(p, KEEP_BYTES);
		bytes = newline + 1;
	}
	newline = memrchr(bytes, '\n', (size_t)(end - bytes));
	if (newline) {
		route(p, bytes, newline + 1);
		bytes = newline + 1;
	}
	if (bytes < end)
		add_partial(p, bytes, (size_t)(end - bytes));
}

/* The bytes after the last newline are a line too, unless their writer was interrupted. */
static void finish_input(struct port *p)
{
	struct wire_line line;

	if (p->partial.len && (p->all->router->filter.end || !wire_parse(&line, p->partial.at, p->partial.len))) {
		losses_warn_partial_line(&p->all->router->losses, &p->end);
		split_lines(p, (char[]){ '\n' }, 1);
	} else if (p->partial.len) {
		losses_incomplete(&p->all->router->losses, &p->end);
	}
	bounds_drop_partial(p, 0);
	p->skipping = false;
}

/* Reads once, and returns the number of bytes.  Returns -1 if the input has ended; *why is then 0 or an errno value. */
static ssize_t read_some(struct port *p, int *why)
{
	size_t bytes = intake_read_bytes(p);
	ssize_t got;

	if (!bytes)
		return 0;
	if (p->end.access == ACCESS_CLIENTS && headroom_sheds(p->io.in->fd)) {
		bounds_dismiss(p, CLOSED_MEMORY, NULL);
		return 0;
	}
	got = channel_read(&p->io, p->all->chunk, bytes);
	*why = got < 0 ? errno : 0;
	if (got > 0) {
		split_lines(p, p->all->chunk, (size_t)got);
		return got;
	}
	if (*why == EINTR || *why == EAGAIN)
		return 0;
	finish_input(p);
	return -1;
}

/* A node's events alternate between its watchers.  If one turn reads its whole pipe, each watcher is woken up only once. */
static void on_readable(void *owner)
{
	struct port *p = owner;
	int why = 0, reads = PORT_PIPE_BYTES / PORT_READ_BYTES;
	ssize_t got;

	if (p->kind->before_read && !p->kind->before_read(p))
		return;
	do
		got = read_some(p, &why);
	while (got == PORT_READ_BYTES && p->end.role == ROUTER_NODE && p->io.in && p->io.in->events && --reads);
	if (got < 0)
		p->kind->input_ended(p, why);
}

void port_read_rest(struct port *p)
{
	int why = 0;

	/* A process that the node has left behind may write for ever. */
	for (size_t bytes = 0; p->io.in && bytes <= PORT_PIPE_BYTES && why != EAGAIN; bytes += PORT_READ_BYTES)
		if (read_some(p, &why) < 0)
			return;
	finish_input(p);
}

/* --- Output --- */

/* Returns how many bytes could be written without waiting. */
static size_t write_now(struct port *p, const char *bytes, size_t len)
{
	size_t done;

	send_buffers_before_write(p, len);
	done = channel_write(&p->io, bytes, len);
	if (done < len && errno != EAGAIN) {
		p->broken = errno;
		port_touch(p);
	}
	return done;
}

enum router_loss port_put(struct router_end *to, struct router_end *from, const char *bytes, size_t len)
{
	struct port *p = port_of(to);
	struct wire_text lines = { bytes, len };

	if (p->kind->filter)
		lines = p->kind->filter(p, bytes, bytes + len);
	return port_send(p, from, lines.p, lines.len);
}

void port_throttle(struct router_end *sender, struct router_end *receiver)
{
	backpressure_hold(port_of(sender), port_of(receiver));
}

enum router_loss port_send(struct port *p, struct router_end *from, const char *bytes, size_t len)
{
	struct ports *all = p->all;
	size_t written = 0;

	if (!p->io.out || p->broken)
		return p == all->stdio ? LOSS_REPORTED : end_loss(&p->end);
	if ((p->queue.len >= all->run->options->queue_bytes_max || !budget_admits(p, from)) && !all->router->filter.end) {
		if (!p->overflowed)
			warn("%s does not read: %zu bytes wait, and what is sent to it meanwhile is lost",
			     p == all->stdio ? "stdout" : p->end.label, p->queue.len);
		p->overflowed = true;
		return LOSS_QUEUE;
	}
	if (!p->queue.len && len >= DIRECT_BYTES)
		written = write_now(p, bytes, len);
	if (written < len) {
		port_touch(p);
		if (!reclaim_append(p, &p->queue, bytes + written, len - written))
			return LOSS_QUEUE;
	}
	if (p->queue.len >= BURST_BYTES && !p->full)
		port_flush(p, false);
	if (p->queue.len > all->hold_bytes && p->kind->throttles_senders && !p->is_paused && from && from->ops->throttle)
		from->ops->throttle(from, &p->end);
	return ROUTER_DELIVERED;
}

void port_flush(struct port *p, bool wait)
{
	while (p->queue.len && p->io.out && !p->broken) {
		struct pollfd room = { .fd = p->io.out->fd, .events = POLLOUT };

		buf_drop(&p->queue, write_now(p, p->queue.at, p->queue.len));
		if (p->queue.len && !p->broken && !wait) {
			p->full = true;
			p->full_ms = uv_now(p->all->loop);
			budget_update(p);
			watch_for(p->io.out, UV_WRITABLE);
			return;
		}
		if (p->queue.len && !p->broken)
			poll(&room, 1, -1);
	}
	if (p->broken || !p->io.out)
		buf_release(&p->queue);
	else
		buf_clear(&p->queue, p->end.access ? BURST_BYTES : KEEP_BYTES);
	budget_update(p);
	if (p->io.out)
		watch_for(p->io.out, 0);
}

static void on_writable(void *owner)
{
	struct port *p = owner;

	p->full = false;
	send_buffers_enlarge(p);
	port_touch(p);
}

void ports_end_turn(struct ports *all)
{
	struct port *p;

	while ((p = all->dirty)) {
		all->dirty = p->next_dirty;
		p->dirty = false;
		if (!p->full)
			port_flush(p, false);
		backpressure_relax(p);
		p->kind->turn_ended(p);
	}
	closer_turn(&all->closer);
}

/* --- Opening and closing --- */

void port_open(struct port *p, struct socket socket, int out)
{
	channel_open(&p->io, p->all->loop, socket, out, on_readable, on_writable, p);
	p->broken = 0;
	p->full = p->overflowed = p->skipping = p->dismissed = false;
	p->known = !p->kind->is_accepted;
	p->pace_ms = uv_now(p->all->loop);
	send_buffers_attach(p);
	watch_for(p->io.in, UV_READABLE);
}

void port_close(struct port *p)
{
	size_t had = p->queue.room;

	send_buffers_detach(p);
	channel_close(&p->io, &p->all->closer);
	p->full = false;
	buf_release(&p->queue);
	bounds_drop_partial(p, 0);
	bounds_trim_heap(had);
	backpressure_release(p);
}
