/*
 * direction: forwards the bytes of one direction of a connection, and applies faults to them: see inside.h.
 *
 * Bytes are forwarded immediately if no fault is active and nothing is queued. Otherwise they are queued as pieces,
 * ordered by due time. A direction is not read while its receiver is slow or too much is queued. TCP's flow control
 * then slows the sender, so nothing is lost.
 *
 * When the faults change, the queued pieces are scheduled again. A change can only make a piece due earlier.
 *
 * A reset discards what the kernel has not sent yet. So when one side has gone, the other side is reset only after it
 * has acknowledged all bytes.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "cmd/netfault/realtime/tcp/inside.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	HELD_BYTES = 16 << 20,          /* the most that one direction queues */
	HELD_READ_BYTES = 16 << 10,
	BULK_BYTES = 64 << 10,          /* after a read this large, use splice */
	RATE_PIECES = 100,              /* per second */
	RATE_BYTES_MIN = 64,            /* of a piece */
	RESENDS_MAX = 8,
	DISCARD_BYTES_MAX = 64 << 20,   /* that a side may send to one that has gone, without reading its last bytes */
};

static const uint64_t queue_ns = 40000000;      /* minimum rate queue: a shorter one drains between wake-ups */
static const uint64_t resend_ns = 200000000;    /* retransmission timeout; doubles each time */
static const uint64_t poll_ns = 10000000;       /* no event reports an acknowledgment */

/* --- Flow control --- */

static struct direction *opposite(const struct direction *d)
{
	return &d->c->dir[d == &d->c->dir[TCP_UP]];
}

static bool is_silent(const struct direction *d)
{
	return d->c->server->state.silent[d - d->c->dir] || d->settings.loss.p >= 1;
}

/* True if the whole stream has been written to the receiver. */
static bool is_done(const struct direction *d)
{
	return d->ended && !d->first && !d->out.len;
}

/* Returns the capacity of the rate limiter's queue as a time, or 0 if there is no rate limit. */
static uint64_t rate_queue_ns(const struct fault_settings *s)
{
	if (!s->rate_bits)
		return 0;
	return later((uint64_t)((double)s->queue_bytes * 8e9 / (double)s->rate_bits), queue_ns);
}

/* Returns how many bytes the rate limiter accepts: none until half of its queue is free. */
static size_t rate_room(const struct direction *d)
{
	uint64_t may_ns = rate_queue_ns(&d->settings);
	uint64_t waits_ns = d->link.free_ns > tcp_process.now_ns ? d->link.free_ns - tcp_process.now_ns : 0;
	double bytes = (double)(may_ns - waits_ns) * (double)d->settings.rate_bits / 8e9;

	if (!may_ns)
		return SIZE_MAX;
	if (waits_ns > may_ns / 2)
		return 0;
	return bytes > RATE_BYTES_MIN ? (size_t)bytes : RATE_BYTES_MIN;
}

/* Returns how many bytes may be read now. */
static size_t room(const struct direction *d)
{
	bool much = tcp_process.held >= tcp_process.options->held_bytes_max;

	/* Discard the input of a side that is slow to read its last bytes: it may not read before it has sent all. */
	if (d->broken)
		return !d->ended && (opposite(d)->out.len || is_done(opposite(d))) ? sizeof(tcp_process.chunk) : 0;
	if (!d->to->connected || d->ended || is_silent(d) || d->out.len || d->queued >= HELD_BYTES ||
	    (much && d->queued))
		return 0;
	return least(rate_room(d), much ? HELD_READ_BYTES : sizeof(tcp_process.chunk));
}

/* --- Bytes --- */

/* Returns how many bytes the receiver accepted.  If it has gone, drops all that is held for it, and returns `len`. */
static size_t write_some(struct direction *d, const char *bytes, size_t len)
{
	ssize_t got = send(d->to->fd, bytes, len, MSG_NOSIGNAL);

	if (got >= 0 || errno == EAGAIN || errno == EINTR)
		return got > 0 ? (size_t)got : 0;
	opposite(d)->resets |= errno == ECONNRESET;     /* a socket reports this only once */
	d->broken = true;
	tcp_drop_held(d);
	return len;
}

void tcp_flush(struct direction *d)
{
	size_t put = d->out.len ? write_some(d, d->out.at, d->out.len) : 0;

	if (put < d->out.len)
		buf_drop(&d->out, put);
	else
		buf_release(&d->out);
}

static void deliver(struct direction *d, const char *bytes, size_t len)
{
	size_t put = d->out.len ? 0 : write_some(d, bytes, len);

	buf_add(&d->out, bytes + put, len - put);
}

/* --- Faults --- */

/* Returns when a piece is due under the current settings. A loss adds a retransmission timeout, as in TCP. */
static uint64_t due_time(struct direction *d, const struct piece *p, struct fault_fate *fate)
{
	struct fault_settings s = d->settings;
	uint64_t sent_ns = p->read_ns, gap_ns = p->len ? s.chunk_ns : 0;

	s.queue_bytes = 0;              /* a full queue slows the sender and drops nothing */
	d->link.messages = p->random_index;
	for (int i = 0; i < RESENDS_MAX; i++) {
		fault_fate(&d->link, &s, sent_ns, p->len, fate);
		if (fate->why == FAULT_PASSES)
			break;
		sent_ns += resend_ns << i;
	}
	/* Pieces of an earlier, smaller size share the gap of one chunk. */
	if (p->chunk_bytes < s.chunk_bytes)
		gap_ns = (uint64_t)((double)gap_ns * (double)p->chunk_bytes / (double)s.chunk_bytes);
	return later(sent_ns + fate->copy[0].delay_ns + (p->len || d->resets ? 0 : s.close_ns), d->due_ns + gap_ns);
}

static void put_piece(struct direction *d, const char *bytes, size_t len)
{
	struct piece *p = must_malloc(sizeof(*p) + len);
	struct fault_fate fate;

	*p = (struct piece){ .seq = d->seq, .read_ns = tcp_process.now_ns, .random_index = d->link.messages,
			     .chunk_bytes = d->settings.chunk_bytes, .len = len };
	memcpy(p->bytes, bytes, len);
	d->due_ns = p->due_ns = due_time(d, p, &fate);
	if (len && fate.copy[0].corrupt)
		fault_damage(&fate.copy[0], p->bytes, len);
	*(d->first ? &d->last->next : &d->first) = p;
	d->last = p;
	d->queued += sizeof(*p) + len;
}

/* Each piece keeps its random draws, so a setting that has not changed has the same effect as before. */
static void schedule_again(struct direction *d)
{
	uint64_t messages = d->link.messages, free_ns = d->link.free_ns;
	struct fault_fate fate;

	d->link.free_ns = tcp_process.now_ns;
	d->due_ns = earlier(d->due_ns, tcp_process.now_ns);
	for (struct piece *p = d->first; p; p = p->next)
		d->due_ns = p->due_ns = earlier(p->due_ns, due_time(d, p, &fate));
	d->link.free_ns = earlier(d->link.free_ns, free_ns);
	d->link.messages = later(d->link.messages, messages);
}

static void send_on(struct direction *d, const char *bytes, size_t len)
{
	const struct fault_settings *s = &d->settings;
	size_t most = tcp_process.options->traces ? TCP_EVENT_BYTES_MAX : SIZE_MAX;

	if (s->rate_bits)
		most = least(most, later(s->rate_bits / 8 / RATE_PIECES, RATE_BYTES_MIN));
	if (s->chunk_bytes)
		most = least(most, s->chunk_bytes);
	for (size_t n; len; bytes += n, len -= n) {
		n = least(len, most);
		tcp_report_event(d, TCP_SENT, ++d->seq, bytes, n, 0);
		put_piece(d, bytes, n);
	}
}

/* Ends the direction. The close or reset follows the queued pieces. */
static void end_direction(struct direction *d, enum tcp_by by)
{
	if (d->ended)
		return;
	d->ended = true;
	d->by = by;
	put_piece(d, "", 0);
}

/* Merges the faults that apply to this connection. */
static struct tcp_fault merge(const struct direction *d)
{
	const struct buf *faults = &d->c->server->faults;
	struct tcp_fault all = {};

	for (size_t at = 0; at < faults->len; at += sizeof(all)) {
		const struct tcp_fault *f = (const void *)(faults->at + at);

		if (&d->c->dir[f->dir] == d && (!f->id || fault_unit(d->c->share, f->id) < f->settings.share))
			tcp_fault_add(&all, f);
	}
	if (all.settings.set & FAULT_SET_SHARE && fault_unit(d->c->share, 0) >= all.settings.share)
		return (struct tcp_fault){};
	all.settings.set &= ~(unsigned)(FAULT_SET_DUPLICATE | FAULT_SET_TRUNCATE);
	return all;
}

void tcp_apply_faults(struct direction *d)
{
	const struct tcp_fault f = merge(d);
	const struct fault_settings *s = &f.settings;
	uint64_t limit_order = s->set & FAULT_SET_LIMIT_RELATIVE ? f.limit_order : 0;

	if (d->reset_ns <= tcp_process.now_ns)
		return;                 /* a reset that is due happens, even if the worker is late */
	d->reset_ns = s->reset_ns ? d->c->opened_ns + s->reset_ns : UINT64_MAX;
	if (s->set & FAULT_SET_RESET_RELATIVE)
		d->reset_ns = later(d->c->opened_ns, f.reset_since_ns) + s->reset_ns;
	if (!limit_order)
		d->limit = s->limit_bytes ? s->limit_bytes : UINT64_MAX;
	else if (limit_order != d->limit_order)
		d->limit = d->passed + s->limit_bytes;
	d->limit_order = limit_order;
	d->settings = *s;
	d->quiet = fault_settings_none(s);
	schedule_again(d);
}

/* True if bytes can bypass the queue: it is empty, no fault is active, and there is no trace. */
static bool is_free(const struct direction *d)
{
	return !d->first && d->quiet && !d->broken && !tcp_process.options->traces;
}

static void reach_limit(struct connection *c)
{
	for (int i = 0; i < TCP_DIRS; i++)
		end_direction(&c->dir[i], TCP_BY_LIMIT);
}

/* Forwards bytes that were just read. */
static void pass(struct direction *d, const char *bytes, size_t len)
{
	len = least(len, d->passed < d->limit ? d->limit - d->passed : 0);
	d->passed += len;
	if (is_free(d))
		deliver(d, bytes, len);
	else
		send_on(d, bytes, len);
	if (d->passed >= d->limit)
		reach_limit(d->c);
}

/* --- What is due --- */

static void deliver_due(struct direction *d)
{
	for (struct piece *p; (p = d->first) && p->due_ns <= tcp_process.now_ns; free(p)) {
		d->first = p->next;
		d->queued -= sizeof(*p) + p->len;
		if (!p->len)
			continue;
		tcp_report_event(d, TCP_DELIVERED, p->seq, nullptr, 0, 0);
		deliver(d, p->bytes, p->len);
	}
}

/* True if a reset would discard bytes. A Unix socket keeps them for its reader. */
static bool is_sending(const struct end *e)
{
	struct tcp_info info;
	int bytes = 0;

	return !getsockopt(e->fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){ sizeof(info) }) &&
	       info.tcpi_state != TCP_CLOSE && !ioctl(e->fd, TIOCOUTQ, &bytes) && bytes;
}

/* True if the sender has gone and all its bytes are written. The receiver is to be reset. */
static bool is_left(const struct direction *d)
{
	return is_done(d) && (d->resets || opposite(d)->broken);
}

/* Passes the end of the stream on, once the receiver has all bytes. */
static void pass_end(struct direction *d)
{
	const struct direction *back = opposite(d);

	if (is_done(d) && !d->resets && !d->shut) {
		d->shut = true;
		tcp_report_event(d, TCP_CLOSED, 0, nullptr, 0, (int)d->by);
		shutdown(d->to->fd, SHUT_WR);
	}
	if (d->shut && back->shut)
		tcp_finish(d->c, false);
	else if ((is_left(d) && !is_sending(d->to)) ||
		 (back->broken && (d->broken || back->discarded > DISCARD_BYTES_MAX)))
		tcp_reset(d, TCP_BY_SENDER);
}

static uint64_t wake_time(const struct direction *d)
{
	uint64_t at_ns = earlier(d->reset_ns, d->first ? d->first->due_ns : UINT64_MAX);

	if (!rate_room(d))
		at_ns = earlier(at_ns, d->link.free_ns - rate_queue_ns(&d->settings) / 2);
	return is_left(d) ? earlier(at_ns, tcp_process.now_ns + poll_ns) : at_ns;
}

void tcp_advance(struct connection *c)
{
	uint64_t wake_ns = UINT64_MAX;

	for (struct direction *d = c->dir; d < c->dir + TCP_DIRS && !c->over; d++) {
		if (d->reset_ns <= tcp_process.now_ns)
			tcp_reset(d, TCP_BY_RESET);
		else if (d->limit_order && d->passed >= d->limit)
			reach_limit(c);
	}
	for (int i = 0; i < TCP_DIRS; i++)
		deliver_due(&c->dir[i]);
	for (int i = 0; i < TCP_DIRS && !c->over; i++)
		pass_end(&c->dir[i]);
	if (c->over)
		return;
	tcp_process.held -= c->held;
	c->held = 0;
	for (int i = 0; i < TCP_DIRS; i++) {
		const struct direction *d = &c->dir[i];
		bool writes = opposite(d)->out.len || !d->from->connected;

		tcp_watch(d->from, (room(d) ? EPOLLIN : 0) | (writes ? EPOLLOUT : 0));
		c->held += d->out.len + d->queued;
		wake_ns = earlier(wake_ns, wake_time(d));
	}
	tcp_process.held += c->held;
	tcp_wake_at(c, wake_ns);
}

/* --- Reading --- */

/*
 * Forwards bulk data through a pipe, and copies only what the receiver does not accept immediately. Returns false if
 * nothing was read; the caller's recv then finds the reason.
 */
static bool splice_on(struct direction *d, size_t most)
{
	ssize_t got = splice(d->from->fd, nullptr, tcp_process.pipe[1], nullptr, most, SPLICE_F_NONBLOCK), put = 0;
	size_t left = got > 0 ? (size_t)got : 0;

	d->resets |= got < 0 && errno == ECONNRESET;
	d->passed += left;
	d->in_bulk = left >= BULK_BYTES;
	while (left && (put = splice(tcp_process.pipe[0], nullptr, d->to->fd, nullptr, left, SPLICE_F_NONBLOCK)) > 0)
		left -= (size_t)put;
	opposite(d)->resets |= put < 0 && errno == ECONNRESET;
	/* Drain the pipe. deliver detects a receiver that has gone. */
	for (; left; left -= (size_t)put) {
		put = read(tcp_process.pipe[0], tcp_process.chunk, left);
		assert(put > 0);
		if (!d->broken)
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
	d->resets |= got < 0 && errno != EAGAIN && errno != EINTR;
	if (got > 0 && d->broken)
		d->discarded += (size_t)got;
	else if (got > 0)
		pass(d, tcp_process.chunk, (size_t)got);
	else if (!got || d->resets)
		end_direction(d, TCP_BY_SENDER);
}
