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
static const struct fault_settings *settings_of(const struct way *w)
{
	static const struct fault_settings none;
	const struct fault_settings *s = &w->c->server->state.way[w - w->c->way];

	return s->set & FAULT_SET_SHARE && w->c->drawn >= s->share ? &none : s;
}

/* --- Flow control --- */

static bool is_silent(const struct way *w)
{
	const struct fault_settings *s = settings_of(w);

	return w->c->server->state.silent[w - w->c->way] || (s->set & FAULT_SET_LOSS && s->loss.p >= 1);
}

/* Returns the capacity of the rate limiter's queue as a time, or 0 if there is no rate limit. */
static uint64_t rate_queue_ns(const struct fault_settings *s)
{
	if (!(s->set & FAULT_SET_RATE) || !s->rate_bits)
		return 0;
	return later((uint64_t)((double)s->queue_bytes * 8e9 / (double)s->rate_bits), queue_ns);
}

/* Returns how many bytes the rate limiter accepts: none until half of its queue is free. */
static size_t rate_room(const struct way *w, const struct fault_settings *s)
{
	uint64_t may_ns = rate_queue_ns(s), waits_ns = w->link.free_ns > tcp_process.now_ns ? w->link.free_ns - tcp_process.now_ns : 0;
	double bytes = (double)(may_ns - waits_ns) * (double)s->rate_bits / 8e9;

	if (!may_ns)
		return SIZE_MAX;
	if (waits_ns > may_ns / 2)
		return 0;
	return bytes > RATE_BYTES_MIN ? (size_t)bytes : RATE_BYTES_MIN;
}

/* Returns how many bytes may be read now. */
static size_t room(const struct way *w)
{
	const struct fault_settings *s = settings_of(w);
	bool much = tcp_process.held >= HELD_ALL_BYTES;
	size_t most = much ? HELD_READ_BYTES : sizeof(tcp_process.chunk), by_rate;

	if (!w->to->connected || w->ended || is_silent(w) || w->out.len || w->under_way >= HELD_BYTES || (much && w->under_way))
		return 0;
	by_rate = rate_room(w, s);
	return by_rate < most ? by_rate : most;
}

static void count_held(struct connection *c)
{
	size_t held = 0;

	for (int i = 0; i < TCP_WAYS; i++)
		held += c->way[i].out.len + c->way[i].under_way + c->way[i].pieces * sizeof(struct piece);
	tcp_process.held += held - c->held;
	c->held = held;
}

void tcp_watch_both(struct connection *c)
{
	count_held(c);
	for (int i = 0; i < TCP_WAYS && !c->over; i++) {
		const struct way *from = &c->way[i], *to = &c->way[!i];

		tcp_watch(&c->end[i], (room(from) ? EPOLLIN : 0) | (to->out.len || !c->end[i].connected ? EPOLLOUT : 0));
	}
}

/* --- Bytes --- */

static struct way *way_back(const struct way *w)
{
	return &w->c->way[w == &w->c->way[TCP_UP]];
}

/* False: the receiver has gone. */
static bool write_some(struct way *w, const char *bytes, size_t len, size_t *put)
{
	ssize_t got = send(w->to->fd, bytes, len, MSG_NOSIGNAL);

	*put = got > 0 ? (size_t)got : 0;
	return got >= 0 || errno == EAGAIN || errno == EINTR;
}

/* Passes the end of the stream on, once the receiver has all bytes. */
static void shut_if_done(struct way *w)
{
	struct connection *c = w->c;

	if (!w->ended || w->shut || w->out.len || w->pieces || c->over)
		return;
	w->shut = true;
	tcp_tell(w, TCP_CLOSED, 0, NULL, 0, (int)w->by);
	if (c->way[TCP_UP].shut && c->way[TCP_DOWN].shut)
		tcp_finish(c, false);
	else
		shutdown(w->to->fd, SHUT_WR);
}

void tcp_flush(struct way *w)
{
	size_t put;

	if (!w->out.len)
		return;
	if (!write_some(w, w->out.at, w->out.len, &put)) {
		tcp_reset(way_back(w), TCP_BY_SENDER);
		return;
	}
	buf_drop(&w->out, put);
	if (!w->out.len)
		buf_release(&w->out);
	shut_if_done(w);
}

static void deliver(struct way *w, const char *bytes, size_t len)
{
	size_t put = 0;

	if (!w->out.len && !write_some(w, bytes, len, &put)) {
		tcp_reset(way_back(w), TCP_BY_SENDER);
		return;
	}
	if (put < len)
		buf_add(&w->out, bytes + put, len - put);
}

/* --- Faults --- */

static struct piece *put_piece(struct way *w, enum piece_kind kind, uint64_t due_ns, const char *bytes, size_t len)
{
	struct piece *p = must_malloc(sizeof(*p) + len);

	*p = (struct piece){ .way = w, .kind = kind, .seq = w->seq, .len = len };
	if (len)
		memcpy(p->bytes, bytes, len);
	w->pieces += kind != RESET;
	w->under_way += len;
	traffic_queue_put(&tcp_process.queue, due_ns, p);
	return p;
}

/* Returns the delay of a piece. A loss adds a retransmission timeout, as in TCP. */
static uint64_t delay(struct way *w, const struct fault_settings *settings, size_t len, struct fault_copy *copy)
{
	struct fault_settings s = *settings;
	struct fault_fate fate;
	uint64_t lost_ns = 0;

	s.set &= ~(unsigned)(FAULT_SET_DUPLICATE | FAULT_SET_TRUNCATE);
	s.queue_bytes = 0;              /* a full queue slows the sender and drops nothing */
	for (int i = 0; i < RESENDS_MAX; i++) {
		fault_fate(&w->link, &s, tcp_process.now_ns + lost_ns, len, &fate);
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
static void look_later(struct way *w, const struct fault_settings *s)
{
	if (w->looks || rate_room(w, s))
		return;
	w->looks = true;
	put_piece(w, LOOK, w->link.free_ns - rate_queue_ns(s) / 2, NULL, 0);
}

static void send_on(struct way *w, const struct fault_settings *s, char *bytes, size_t len)
{
	size_t most = piece_bytes(s);

	for (size_t n; len && !w->c->over; bytes += n, len -= n) {
		struct fault_copy copy;
		uint64_t due;

		n = len < most ? len : most;
		tcp_tell(w, TCP_SENT, ++w->seq, bytes, n, 0);
		due = tcp_process.now_ns + delay(w, s, n, &copy);
		w->due_ns = later(due, w->due_ns + (s->set & FAULT_SET_CHUNK ? s->chunk_ns : 0));
		if (copy.corrupt)
			fault_damage(&(struct fault_copy){ .corrupt = copy.corrupt }, bytes, n);
		put_piece(w, BYTES, w->due_ns, bytes, n);
	}
	if (!w->c->over)
		look_later(w, s);
}

/* Ends the direction. The close (END) or reset (LEFT) follows the queued pieces. */
static void end_way(struct way *w, enum piece_kind kind, enum tcp_by by)
{
	const struct fault_settings *s = settings_of(w);
	struct fault_copy copy;
	uint64_t after_ns;

	if (w->ended)
		return;
	w->ended = true;
	w->by = by;
	after_ns = delay(w, s, 0, &copy) + (s->set & FAULT_SET_CLOSE && kind == END ? s->close_ns : 0);
	if (after_ns || w->pieces)
		put_piece(w, kind, later(w->due_ns, tcp_process.now_ns + after_ns), NULL, 0);
	else if (kind == LEFT)
		tcp_reset(w, by);
	else
		shut_if_done(w);
}

/* True if bytes can bypass the queue: it is empty, no fault is active, and there is no trace. */
static bool is_free(const struct way *w)
{
	return !w->pieces && w->c->server->quiet[w - w->c->way] && !tcp_process.options->tells;
}

/* Forwards bytes that were just read. */
static void pass(struct way *w, char *bytes, size_t len)
{
	const struct fault_settings *s = settings_of(w);
	bool last = s->set & FAULT_SET_LIMIT && s->limit_bytes && w->passed + len >= s->limit_bytes;

	if (last)
		len = w->passed < s->limit_bytes ? s->limit_bytes - w->passed : 0;
	w->passed += len;
	if (is_free(w))
		deliver(w, bytes, len);
	else
		send_on(w, s, bytes, len);
	for (int i = 0; i < TCP_WAYS && last; i++)
		end_way(&w->c->way[i], END, TCP_BY_LIMIT);
}

/* Returns when the connection is to be reset because of its age, or UINT64_MAX. */
static uint64_t reset_due(const struct way *w)
{
	const struct fault_settings *s = settings_of(w);

	return s->set & FAULT_SET_RESET && s->reset_ns ? w->c->began_ns + s->reset_ns : UINT64_MAX;
}

/* Checks the settings again, because the fault may have ended. */
static void reset_by_age(struct connection *c)
{
	c->reset = NULL;
	for (int i = 0; i < TCP_WAYS && !c->over; i++)
		if (reset_due(&c->way[i]) <= tcp_process.now_ns)
			tcp_reset(&c->way[i], TCP_BY_RESET);
}

static void arrive(struct way *w, const struct piece *p)
{
	w->pieces--;
	w->under_way -= p->len;
	w->looks &= p->kind != LOOK;
	if (w->c->over)
		return;
	if (p->kind == LEFT)
		tcp_reset(w, w->by);
	if (p->kind == BYTES) {
		tcp_tell(w, TCP_DELIVERED, p->seq, NULL, 0, 0);
		deliver(w, p->bytes, p->len);
	}
	shut_if_done(w);
}

void tcp_arrive(struct piece *p)
{
	struct connection *c = p->way ? p->way->c : NULL;

	if (c && p->kind == RESET)
		reset_by_age(c);
	else if (c)
		arrive(p->way, p);
	if (c)
		tcp_watch_both(c);
	free(p);
	if (c)
		tcp_free_if_over(c);
}

void tcp_plan_reset(struct connection *c)
{
	uint64_t due_ns = earlier(reset_due(&c->way[TCP_UP]), reset_due(&c->way[TCP_DOWN]));

	if (c->reset && c->reset_ns == due_ns)
		return;
	tcp_forget_reset(c);
	c->reset_ns = due_ns;
	if (due_ns != UINT64_MAX)
		c->reset = put_piece(&c->way[TCP_UP], RESET, later(due_ns, tcp_process.now_ns), NULL, 0);
}

/*
 * Forwards bulk data through a pipe, and copies only what the receiver does not accept immediately. Returns false if
 * nothing was read; the caller's recv then finds the reason.
 */
static bool splice_on(struct way *w, size_t most)
{
	ssize_t got = splice(w->from->fd, NULL, tcp_process.pipe[1], NULL, most, SPLICE_F_NONBLOCK), put = 0;
	size_t left = got > 0 ? (size_t)got : 0;

	w->passed += left;
	w->in_bulk = left >= BULK_BYTES;
	while (left && (put = splice(tcp_process.pipe[0], NULL, w->to->fd, NULL, left, SPLICE_F_NONBLOCK)) > 0)
		left -= (size_t)put;
	/* Drain the pipe. deliver detects a receiver that has gone. */
	for (; left; left -= (size_t)put) {
		put = read(tcp_process.pipe[0], tcp_process.chunk, left < sizeof(tcp_process.chunk) ? left : sizeof(tcp_process.chunk));
		assert(put > 0);
		if (!w->c->over)
			deliver(w, tcp_process.chunk, (size_t)put);
	}
	return got > 0;
}

void tcp_read(struct way *w)
{
	size_t most = room(w);
	ssize_t got;

	if (!most)
		return;
	if (w->in_bulk && is_free(w) && splice_on(w, most))
		return;
	got = recv(w->from->fd, tcp_process.chunk, most, 0);
	w->in_bulk = got >= BULK_BYTES;
	if (got > 0)
		pass(w, tcp_process.chunk, (size_t)got);
	else if (!got)
		end_way(w, END, TCP_BY_SENDER);
	else if (errno != EAGAIN && errno != EINTR)
		end_way(w, LEFT, TCP_BY_SENDER);
}
