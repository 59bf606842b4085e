/*
 * Ends of the traffic: bytes in, cut into lines; lines out, gathered for one write.
 *
 * All ends read into the same memory, which so stays in the cache; only a line that has not ended is kept
 * by its end.
 *
 * Invariant: `queue` never has more than queue_bytes_max and one read or one line.
 */
#include "lib/netfault/realtime/inside.h"
#include "lib/base/write.h"
#include "lib/netfault/realtime/ends/hand_over.h"
#include "lib/netfault/realtime/ends/restricted.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

enum {
	DIRECT_BYTES = 1 << 14,         /* so many for one end are written from where they were read */
	BURST_BYTES = 1 << 16,          /* so many that wait for one end are written before the turn is over */
	KEEP_BYTES = 1 << 20,           /* memory that an empty queue may keep; that of a connection BURST_BYTES */
};

void port_touch(struct port *p)
{
	if (p->dirty)
		return;
	p->dirty = true;
	p->next_dirty = p->net->dirty;
	p->net->dirty = p;
}

/* --- In --- */

static void route(struct port *p, const char *lines, const char *end)
{
	if (p->restricted)
		restricted_receive(p, lines, end);
	else
		router_lines(&p->net->cluster.router, &p->end, lines, end);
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

/* Bytes after what is in `partial`. */
static void take(struct port *p, char *bytes, size_t len)
{
	char *end = bytes + len, *newline;

	if (p->dismissed || (!p->known && bounds_foreign(p, bytes, len)))
		return;
	if (p->partial.len || p->skipping) {
		newline = memchr(bytes, '\n', len);
		if (!p->skipping)
			bounds_add_partial(p, bytes, newline ? (size_t)(newline + 1 - bytes) : len);
		if (!p->skipping && p->partial.len > WIRE_LINE_BYTES_MAX + 1) {
			router_too_long(&p->net->cluster.router, &p->end);
			p->skipping = true;
			bounds_drop(p, 0);
		}
		if (!newline || p->dismissed)
			return;
		if (!p->skipping)
			route_partial(p);
		p->skipping = false;
		bounds_drop(p, KEEP_BYTES);
		bytes = newline + 1;
	}
	newline = memrchr(bytes, '\n', (size_t)(end - bytes));
	if (newline) {
		route(p, bytes, newline + 1);
		bytes = newline + 1;
	}
	if (bytes < end)
		bounds_add_partial(p, bytes, (size_t)(end - bytes));
}

/* What follows the last newline is a line too, unless its writer was ended within it. */
static void take_last(struct port *p)
{
	struct wire_line line;

	if (p->partial.len && (p->net->cluster.router.filter.end || !wire_parse(&line, p->partial.at, p->partial.len))) {
		losses_warn_partial_line(&p->net->cluster.router.losses, &p->end);
		take(p, (char[]){ '\n' }, 1);
	} else if (p->partial.len) {
		losses_incomplete(&p->net->cluster.router.losses, &p->end);
	}
	bounds_drop(p, 0);
	p->skipping = false;
}

/* One read; false: there is nothing more, and *why is 0 or errno. */
static bool read_some(struct port *p, int *why)
{
	size_t bytes = intake_read_bytes(p);
	ssize_t got;

	if (!bytes)
		return true;
	got = read(p->in->fd, p->net->chunk, bytes);
	*why = got < 0 ? errno : 0;
	if (got > 0)
		take(p, p->net->chunk, (size_t)got);
	if (got > 0 || *why == EINTR || *why == EAGAIN)
		return true;
	take_last(p);
	return false;
}

/* A client that does not read its answers is not read either. */
static bool held(struct port *p)
{
	struct net *n = p->net;

	if (port_is_node(p))
		return false;
	if (p->queue.len > n->hold_bytes)
		p->held_by = p;
	if (n->cluster.network.traffic->bytes > n->crowd_bytes)
		n->crowded = true;
	if (p->held_by && p->held_by->queue.len <= n->hold_bytes / 2) {
		p->held_by = NULL;
		return false;
	}
	if (p->held_by)
		p->held_by->holds = true;
	else if (!n->crowded)
		return false;
	watch_for(p->in, 0);
	return true;
}

static void on_readable(void *owner)
{
	struct port *p = owner;
	int why = 0;

	if (!p->known && !p->partial.len && !p->dismissed && hand_over_receive(p))
		return;
	if (restricted_lacks_name(p)) {
		client_ended(p, 0);
		return;
	}
	if (held(p) || (!client_is_behind(p) && read_some(p, &why)))
		return;
	if (p->end.role == ROUTER_NODE)
		child_closed((struct child *)p);
	else if (p->end.role == ROUTER_PEER)
		peer_lost((struct peer *)p, why);
	else
		client_ended(p, why);
}

void port_read_rest(struct port *p)
{
	int why = 0;

	/* As much as the pipe holds: some process that the node left behind may write on and on. */
	for (size_t bytes = 0; p->in && bytes <= NET_PIPE_BYTES && why != EAGAIN; bytes += NET_READ_BYTES)
		if (!read_some(p, &why))
			return;
	take_last(p);
}

/* Clients that were held back for this port go on, if they may. */
static void release_held(struct port *to)
{
	if (!to->holds || to->queue.len > to->net->hold_bytes / 2)
		return;
	to->holds = false;
	for (struct port *p = to->net->clients; p; p = p->next)
		if (p->held_by == to && p->in)
			watch_for(p->in, UV_READABLE);
}

void port_release_all(struct port *to)
{
	to->holds = false;
	for (struct port *p = to->net->clients; p; p = p->next) {
		if (p->held_by != to)
			continue;
		p->held_by = NULL;
		if (p->in)
			watch_for(p->in, UV_READABLE);
	}
}

/* --- Out --- */

/* Returns how many bytes could be written without waiting. */
static size_t write_now(struct port *p, const char *bytes, size_t len)
{
	size_t done = write_some(p->out->fd, bytes, len);

	if (done < len && errno != EAGAIN) {
		p->broken = errno;
		port_touch(p);
	}
	return done;
}

/* Nobody waits for a node that cannot read. */
static bool paused(const struct port *p)
{
	return p->end.role == ROUTER_NODE && ((const struct child *)p)->paused;
}

enum router_loss port_put(struct router_end *to, struct router_end *from, const char *bytes, size_t len)
{
	struct port *p = (struct port *)to;
	struct wire_text lines = { bytes, len };

	if (p->restricted)
		lines = restricted_filter(p, bytes, bytes + len);
	return port_send(p, from, lines.p, lines.len);
}

void port_throttle(struct router_end *sender, struct router_end *receiver)
{
	((struct port *)sender)->held_by = (struct port *)receiver;
}

enum router_loss port_send(struct port *p, struct router_end *from, const char *bytes, size_t len)
{
	struct net *n = p->net;
	size_t at_once = 0;

	if (!p->out || p->broken)
		return p == n->own ? LOSS_REPORTED : port_is_node(p) ? LOSS_DOWN : LOSS_LEFT;
	if ((p->queue.len >= n->options->queue_bytes_max || !budget_admits(p, from)) && !n->cluster.router.filter.end) {
		if (!p->overflowed)
			warn("%s does not read: %zu bytes wait, and what is sent to it meanwhile is lost",
			     p == n->own ? "stdout" : p->end.label, p->queue.len);
		p->overflowed = true;
		return LOSS_QUEUE;
	}
	if (!p->queue.len && len >= DIRECT_BYTES)
		at_once = write_now(p, bytes, len);
	if (at_once < len) {
		port_touch(p);
		if (!budget_append(p, &p->queue, bytes + at_once, len - at_once))
			return LOSS_QUEUE;
	}
	if (p->queue.len >= BURST_BYTES && !p->full)
		port_flush(p, false);
	if (from && from->ops->throttle && port_is_node(p) && p->queue.len > n->hold_bytes && !paused(p))
		from->ops->throttle(from, &p->end);
	return ROUTER_DELIVERED;
}

void port_flush(struct port *p, bool wait)
{
	while (p->queue.len && p->out && !p->broken) {
		struct pollfd room = { .fd = p->out->fd, .events = POLLOUT };

		buf_drop(&p->queue, write_now(p, p->queue.at, p->queue.len));
		if (p->queue.len && !p->broken && !wait) {
			p->full = true;
			p->full_ms = uv_now(&p->net->loop);
			budget_update(p);
			watch_for(p->out, UV_WRITABLE);
			return;
		}
		if (p->queue.len && !p->broken)
			poll(&room, 1, -1);
	}
	if (p->broken || !p->out)
		buf_release(&p->queue);
	else
		buf_clear(&p->queue, p->end.access ? BURST_BYTES : KEEP_BYTES);
	budget_update(p);
	if (p->out)
		watch_for(p->out, 0);
}

static void on_writable(void *owner)
{
	struct port *p = owner;

	p->full = false;
	send_buffers_enlarge(p);
	port_touch(p);
}

void port_turn(struct net *n)
{
	struct port *p;

	while ((p = n->dirty)) {
		n->dirty = p->next_dirty;
		p->dirty = false;
		if (!p->full)
			port_flush(p, false);
		release_held(p);
		if (p->end.role == ROUTER_NODE && p->broken) {
			watch_free(&p->out);    /* it reads no more, and may still speak */
		} else if (p->end.role == ROUTER_PEER) {
			peer_turn((struct peer *)p);
		} else if (!port_is_node(p)) {
			client_turn(p);
		}
	}
}

/* --- Both --- */

void port_open(struct port *p, struct net *n, int in, int out)
{
	p->net = n;
	p->in = watch_new(&n->loop, in, on_readable, p);
	p->out = watch_new(&n->loop, out, on_writable, p);
	p->broken = 0;
	p->full = p->overflowed = p->skipping = p->dismissed = false;
	p->known = p->end.role != ROUTER_CLIENT || !p->end.access;
	p->pace_ms = uv_now(&n->loop);
	send_buffers_attach(p);
	watch_for(p->in, UV_READABLE);
}

void port_lose_queue(const struct port *p, enum router_loss why)
{
	for (size_t i = 0; i < p->queue.len; i++)
		p->net->cluster.router.losses.count[why] += p->queue.at[i] == '\n';
}

void port_close(struct port *p)
{
	size_t had = p->queue.room;

	send_buffers_detach(p);
	watch_free(&p->in);
	watch_free(&p->out);
	p->full = false;
	buf_release(&p->queue);
	bounds_drop(p, 0);
	bounds_trim_heap(had);
	port_release_all(p);
}
