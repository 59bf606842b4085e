/*
 * direction: forwards the bytes of one direction of a connection, and applies faults to them: see inside.h.
 *
 * Bytes are forwarded immediately if no fault is active and nothing is queued. Otherwise they are queued as pieces,
 * ordered by due time. A direction is not read while its receiver is slow or too much is queued. TCP's flow control
 * then slows the sender, so nothing is lost.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/netfault/tcp/inside.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	HELD_BYTES = 16 << 20,          /* the most that one direction queues */
	HELD_ALL_BYTES = 512 << 20,     /* per process; above it, a direction queues one small read */
	HELD_READ_BYTES = 16 << 10,
	BULK_BYTES = 64 << 10,          /* after a read this large, use splice */
	RATE_PIECES = 100,              /* per second */
	RATE_BYTES_MIN = 64,            /* of a piece */
	RESENDS_MAX = 8,
};

static const uint64_t queue_ns = 40000000;      /* minimum rate queue: a shorter one drains between wake-ups */
static const uint64_t resend_ns = 200000000;    /* retransmission timeout; doubles each time */

/* Returns the direction's fault settings, or none if the connection is outside their `share`. */
static const struct fault_settings *settings_of(const struct direction *d)
{
	static const struct fault_settings none;
	const struct fault_settings *s = &d->c->server->state.dir[d - d->c->dir];

	return s->set & FAULT_SET_SHARE && d->c->drawn >= s->share ? &none : s;
}

/* --- Flow control --- */

static bool is_silent(const struct direction *d)
{
	const struct fault_settings *s = settings_of(d);

	return d->c->server->state.silent[d - d->c->dir] || (s->set & FAULT_SET_LOSS && s->loss.p >= 1);
}

/* Returns the capacity of the rate limiter's queue as a time, or 0 if there is no rate limit. */
static uint64_t rate_queue_ns(const struct fault_settings *s)
{
	if (!(s->set & FAULT_SET_RATE) || !s->rate_bits)
		return 0;
	return later((uint64_t)((double)s->queue_bytes * 8e9 / (double)s->rate_bits), queue_ns);
}

/* Returns how many bytes the rate limiter accepts: none until half of its queue is free. */
static size_t rate_room(const struct direction *d, const struct fault_settings *s)
{
	uint64_t may_ns = rate_queue_ns(s);
	uint64_t waits_ns = d->link.free_ns > tcp_process.now_ns ? d->link.free_ns - tcp_process.now_ns : 0;
	double bytes = (double)(may_ns - waits_ns) * (double)s->rate_bits / 8e9;

	if (!may_ns)
		return SIZE_MAX;
	if (waits_ns > may_ns / 2)
		return 0;
	return bytes > RATE_BYTES_MIN ? (size_t)bytes : RATE_BYTES_MIN;
}

/* Returns how many bytes may be read now. */
static size_t room(const struct direction *d)
{
	const struct fault_settings *s = settings_of(d);
	bool much = tcp_process.held >= HELD_ALL_BYTES;
	size_t most = much ? HELD_READ_BYTES : sizeof(tcp_process.chunk), by_rate;

	if (!d->to->connected || d->ended || is_silent(d) || d->out.len || d->queued >= HELD_BYTES ||
	    (much && d->queued))
		return 0;
	by_rate = rate_room(d, s);
	return by_rate < most ? by_rate : most;
}

static void count_held(struct connection *c)
{
	size_t held = 0;

	for (int i = 0; i < TCP_DIRS; i++)
		held += c->dir[i].out.len + c->dir[i].queued + c->dir[i].pieces * sizeof(struct piece);
	tcp_process.held += held - c->held;
	c->held = held;
}

void tcp_watch_both(struct connection *c)
{
	count_held(c);
	for (int i = 0; i < TCP_DIRS && !c->over; i++) {
		const struct direction *from = &c->dir[i], *to = &c->dir[!i];

		tcp_watch(&c->end[i], (room(from) ? EPOLLIN : 0) | (to->out.len || !c->end[i].connected ? EPOLLOUT : 0));
	}
}

/* --- Bytes --- */

static struct direction *opposite(const struct direction *d)
{
	return &d->c->dir[d == &d->c->dir[TCP_UP]];
}

/* False: the receiver has gone. */
static bool write_some(struct direction *d, const char *bytes, size_t len, size_t *put)
{
	ssize_t got = send(d->to->fd, bytes, len, MSG_NOSIGNAL);

	*put = got > 0 ? (size_t)got : 0;
	return got >= 0 || errno == EAGAIN || errno == EINTR;
}

/* Passes the end of the stream on, once the receiver has all bytes. */
static void shut_if_done(struct direction *d)
{
	struct connection *c = d->c;

	if (!d->ended || d->shut || d->out.len || d->pieces || c->over)
		return;
	d->shut = true;
	tcp_tell(d, TCP_CLOSED, 0, NULL, 0, (int)d->by);
	if (c->dir[TCP_UP].shut && c->dir[TCP_DOWN].shut)
		tcp_finish(c, false);
	else
		shutdown(d->to->fd, SHUT_WR);
}

void tcp_flush(struct direction *d)
{
	size_t put;

	if (!d->out.len)
		return;
	if (!write_some(d, d->out.at, d->out.len, &put)) {
		tcp_reset(opposite(d), TCP_BY_SENDER);
		return;
	}
	buf_drop(&d->out, put);
	if (!d->out.len)
		buf_release(&d->out);
	shut_if_done(d);
}

static void deliver(struct direction *d, const char *bytes, size_t len)
{
	size_t put = 0;

	if (!d->out.len && !write_some(d, bytes, len, &put)) {
		tcp_reset(opposite(d), TCP_BY_SENDER);
		return;
	}
	if (put < len)
		buf_add(&d->out, bytes + put, len - put);
}

/* --- Faults --- */

static struct piece *put_piece(struct direction *d, enum piece_kind kind, uint64_t due_ns, const char *bytes,
			       size_t len)
{
	struct piece *p = must_malloc(sizeof(*p) + len);

	*p = (struct piece){ .dir = d, .kind = kind, .seq = d->seq, .len = len };
	if (len)
		memcpy(p->bytes, bytes, len);
	d->pieces += kind != RESET;
	d->queued += len;
	traffic_queue_put(&tcp_process.queue, due_ns, p);
	return p;
}

/* Returns the delay of a piece. A loss adds a retransmission timeout, as in TCP. */
static uint64_t delay(struct direction *d, const struct fault_settings *settings, size_t len, struct fault_copy *copy)
{
	struct fault_settings s = *settings;
	struct fault_fate fate;
	uint64_t lost_ns = 0;

	s.set &= ~(unsigned)(FAULT_SET_DUPLICATE | FAULT_SET_TRUNCATE);
	s.queue_bytes = 0;              /* a full queue slows the sender and drops nothing */
	for (int i = 0; i < RESENDS_MAX; i++) {
		fault_fate(&d->link, &s, tcp_process.now_ns + lost_ns, len, &fate);
		if (fate.why == FAULT_PASSES)
			break;
		lost_ns += resend_ns << i;
	}
	*copy = fate.copy[0];
	return lost_ns + copy->delay_ns;
}

static size_t piece_bytes(const struct fault_settings *s)
{
	size_t most = tcp_process.options->tells ? TCP_EVENT_BYTES_MAX : SIZE_MAX;

	if (s->set & FAULT_SET_RATE && s->rate_bits && s->rate_bits / 8 / RATE_PIECES < most)
		most = s->rate_bits / 8 / RATE_PIECES < RATE_BYTES_MIN ? RATE_BYTES_MIN : s->rate_bits / 8 / RATE_PIECES;
	if (s->set & FAULT_SET_CHUNK && s->chunk_bytes && s->chunk_bytes < most)
		most = s->chunk_bytes;
	return most;
}

/* If the rate limiter is full, schedules a wake-up for when it has room. */
static void look_later(struct direction *d, const struct fault_settings *s)
{
	if (d->looks || rate_room(d, s))
		return;
	d->looks = true;
	put_piece(d, LOOK, d->link.free_ns - rate_queue_ns(s) / 2, NULL, 0);
}

static void send_on(struct direction *d, const struct fault_settings *s, char *bytes, size_t len)
{
	size_t most = piece_bytes(s);

	for (size_t n; len && !d->c->over; bytes += n, len -= n) {
		struct fault_copy copy;
		uint64_t due;

		n = len < most ? len : most;
		tcp_tell(d, TCP_SENT, ++d->seq, bytes, n, 0);
		due = tcp_process.now_ns + delay(d, s, n, &copy);
		d->due_ns = later(due, d->due_ns + (s->set & FAULT_SET_CHUNK ? s->chunk_ns : 0));
		if (copy.corrupt)
			fault_damage(&(struct fault_copy){ .corrupt = copy.corrupt }, bytes, n);
		put_piece(d, BYTES, d->due_ns, bytes, n);
	}
	if (!d->c->over)
		look_later(d, s);
}

/* Ends the direction. The close (END) or reset (LEFT) follows the queued pieces. */
static void end_direction(struct direction *d, enum piece_kind kind, enum tcp_by by)
{
	const struct fault_settings *s = settings_of(d);
	struct fault_copy copy;
	uint64_t after_ns;

	if (d->ended)
		return;
	d->ended = true;
	d->by = by;
	after_ns = delay(d, s, 0, &copy) + (s->set & FAULT_SET_CLOSE && kind == END ? s->close_ns : 0);
	if (after_ns || d->pieces)
		put_piece(d, kind, later(d->due_ns, tcp_process.now_ns + after_ns), NULL, 0);
	else if (kind == LEFT)
		tcp_reset(d, by);
	else
		shut_if_done(d);
}

/* True if bytes can bypass the queue: it is empty, no fault is active, and there is no trace. */
static bool is_free(const struct direction *d)
{
	return !d->pieces && d->c->server->quiet[d - d->c->dir] && !tcp_process.options->tells;
}

/* Forwards bytes that were just read. */
static void pass(struct direction *d, char *bytes, size_t len)
{
	const struct fault_settings *s = settings_of(d);
	bool last = s->set & FAULT_SET_LIMIT && s->limit_bytes && d->passed + len >= s->limit_bytes;

	if (last)
		len = d->passed < s->limit_bytes ? s->limit_bytes - d->passed : 0;
	d->passed += len;
	if (is_free(d))
		deliver(d, bytes, len);
	else
		send_on(d, s, bytes, len);
	for (int i = 0; i < TCP_DIRS && last; i++)
		end_direction(&d->c->dir[i], END, TCP_BY_LIMIT);
}

/* Returns when the connection is to be reset because of its age, or UINT64_MAX. */
static uint64_t reset_due(const struct direction *d)
{
	const struct fault_settings *s = settings_of(d);

	return s->set & FAULT_SET_RESET && s->reset_ns ? d->c->began_ns + s->reset_ns : UINT64_MAX;
}

/* Checks the settings again, because the fault may have ended. */
static void reset_by_age(struct connection *c)
{
	c->reset = NULL;
	for (int i = 0; i < TCP_DIRS && !c->over; i++)
		if (reset_due(&c->dir[i]) <= tcp_process.now_ns)
			tcp_reset(&c->dir[i], TCP_BY_RESET);
}

static void arrive(struct direction *d, const struct piece *p)
{
	d->pieces--;
	d->queued -= p->len;
	d->looks &= p->kind != LOOK;
	if (d->c->over)
		return;
	if (p->kind == LEFT)
		tcp_reset(d, d->by);
	if (p->kind == BYTES) {
		tcp_tell(d, TCP_DELIVERED, p->seq, NULL, 0, 0);
		deliver(d, p->bytes, p->len);
	}
	shut_if_done(d);
}

void tcp_arrive(struct piece *p)
{
	struct connection *c = p->dir ? p->dir->c : NULL;

	if (c && p->kind == RESET)
		reset_by_age(c);
	else if (c)
		arrive(p->dir, p);
	if (c)
		tcp_watch_both(c);
	free(p);
	if (c)
		tcp_free_if_over(c);
}

void tcp_plan_reset(struct connection *c)
{
	uint64_t due_ns = earlier(reset_due(&c->dir[TCP_UP]), reset_due(&c->dir[TCP_DOWN]));

	if (c->reset && c->reset_ns == due_ns)
		return;
	tcp_forget_reset(c);
	c->reset_ns = due_ns;
	if (due_ns != UINT64_MAX)
		c->reset = put_piece(&c->dir[TCP_UP], RESET, later(due_ns, tcp_process.now_ns), NULL, 0);
}

/*
 * Forwards bulk data through a pipe, and copies only what the receiver does not accept immediately. Returns false if
 * nothing was read; the caller's recv then finds the reason.
 */
static bool splice_on(struct direction *d, size_t most)
{
	ssize_t got = splice(d->from->fd, NULL, tcp_process.pipe[1], NULL, most, SPLICE_F_NONBLOCK), put = 0;
	size_t left = got > 0 ? (size_t)got : 0;

	d->passed += left;
	d->in_bulk = left >= BULK_BYTES;
	while (left && (put = splice(tcp_process.pipe[0], NULL, d->to->fd, NULL, left, SPLICE_F_NONBLOCK)) > 0)
		left -= (size_t)put;
	/* Drain the pipe. deliver detects a receiver that has gone. */
	for (; left; left -= (size_t)put) {
		put = read(tcp_process.pipe[0], tcp_process.chunk,
			   left < sizeof(tcp_process.chunk) ? left : sizeof(tcp_process.chunk));
		assert(put > 0);
		if (!d->c->over)
			deliver(d, tcp_process.chunk, (size_t)put);
	}
	return got > 0;
}

void tcp_read(struct direction *d)
{
	size_t most = room(d);
	ssize_t got;

	if (!most)
		return;
	if (d->in_bulk && is_free(d) && splice_on(d, most))
		return;
	got = recv(d->from->fd, tcp_process.chunk, most, 0);
	d->in_bulk = got >= BULK_BYTES;
	if (got > 0)
		pass(d, tcp_process.chunk, (size_t)got);
	else if (!got)
		end_direction(d, END, TCP_BY_SENDER);
	else if (errno != EAGAIN && errno != EINTR)
		end_direction(d, LEFT, TCP_BY_SENDER);
}
