/*
 * tcp_input: handles an arriving segment (RFC 9293 3.10.7), and passes the received bytes on to the program.
 *
 * A packet may be late, duplicated, or left over from an earlier connection with the same ports.  Its fields are
 * therefore never asserted.  The program gets each byte once and in order.
 */
#include "cmd/simtime/inet/options.h"
#include "cmd/simtime/inet/pair.h"
#include "cmd/simtime/inet/ports.h"
#include "lib/base/err.h"
#include "lib/base/clock.h"

#include <assert.h>
#include <sys/param.h>

enum {
	DUPACK_THRESHOLD = 3,
	SMALL_WRITE_BYTES = 4096,       /* the kernel charges the pair almost 1 KiB more for each write */
};

/* --- From rcv_buf to the program --- */

/* Writes the urgent byte or the bytes before it to the pair.  Returns how many to drop, or 0 if the pair is full. */
static size_t write_to_pair(const struct sock *s)
{
	const struct tcp_sock *tp = &s->tcp;
	const uint64_t seq = tp->rcv_nxt - tp->rcv_buf.len;
	int flags = MSG_DONTWAIT | MSG_NOSIGNAL;
	size_t len = tp->rcv_buf.len;
	ssize_t written;

	if (tp->rcv_up == seq + 1) {
		flags |= MSG_OOB;
		len = 1;
	} else if (tp->rcv_up > seq) {
		len = MIN(len, tp->rcv_up - 1 - seq);
	}
	written = send(s->pair.fd, tp->rcv_buf.at, len, flags);
	if (written > 0)
		return (size_t)written;
	if (errno == EAGAIN)
		return 0;
	return tp->rcv_buf.len;         /* the program has closed its end */
}

/* RFC 9293 3.8.6.2.2: a window update is worth sending once the window has grown by half of the buffer. */
static bool window_has_opened(const struct sock *s)
{
	const struct tcp_sock *tp = &s->tcp;
	const size_t full = tcp_full_window(s);

	return tp->rcv_nxt + full >= tp->rcv_adv + tp->rcv_buf.len + full / 2;
}

void tcp_deliver(struct sock *s)
{
	struct tcp_sock *tp = &s->tcp;

	if (s->pair.fd < 0)
		return;
	while (tp->rcv_buf.len) {
		const size_t written = write_to_pair(s);

		if (!written)
			break;
		buf_drop(&tp->rcv_buf, written);
		if (written < SMALL_WRITE_BYTES)
			s->pair.fragmented = true;
		sched.fds_changed = true;
	}
	if (s->state == TCP_CLOSE)
		return;
	if (tcp_needs_collapse(s) && !s->pair.awaits_room)
		sock_trap_all(s);
	pair_watch_for_room(s, tp->rcv_buf.len > 0);
	if (!tp->rcv_buf.len && (tp->fin_received || s->read_shut))
		pair_send_eof(s);
	if (tp->id && window_has_opened(s))
		tcp_send_control(s, PACKET_ACK);
}

bool tcp_needs_collapse(const struct sock *s)
{
	return s->tcp.rcv_buf.len && s->pair.fragmented && s->pair.fd >= 0;
}

void tcp_collapse(struct sock *s, struct thread *t, int fd)
{
	struct tcp_sock *tp = &s->tcp;
	const size_t unread = pair_unread_bytes(t, fd);
	struct buf all = {};

	/* A read would lose the mark of an urgent byte, so the pair then stays as it is. */
	if (!tp->rcv_up || tp->rcv_up + unread + tp->rcv_buf.len < tp->rcv_nxt) {
		while (all.len < unread && pair_recv(t, fd, &all, unread - all.len, 0) > 0)
			continue;
		buf_add(&all, tp->rcv_buf.at, tp->rcv_buf.len);
		buf_release(&tp->rcv_buf);
		tp->rcv_buf = all;
		tcp_deliver(s);
	}
	s->pair.fragmented = false;
}

/* --- Data --- */

static void ofo_insert(struct tcp_sock *tp, const struct packet *p, const char *data)
{
	struct tcp_segment *segment = must_calloc(1, sizeof(*segment) + p->len);
	struct tcp_segment **link = &tp->ofo_queue;

	segment->seq = p->seq;
	segment->len = p->len;
	segment->fin = p->type == PACKET_FIN;
	if (p->len)
		memcpy(segment->data, data, p->len);
	while (*link && (*link)->seq < p->seq)
		link = &(*link)->next;
	segment->next = *link;
	*link = segment;
}

/* Moves the segments that no gap precedes to rcv_buf, without the bytes that have arrived before. */
static void ofo_drain(struct tcp_sock *tp)
{
	while (tp->ofo_queue && tp->ofo_queue->seq <= tp->rcv_nxt) {
		struct tcp_segment *segment = tp->ofo_queue;
		const size_t overlap = MIN(tp->rcv_nxt - segment->seq, segment->len);
		const size_t fresh = segment->len - overlap;

		buf_add(&tp->rcv_buf, segment->data + overlap, fresh);
		tp->rcv_nxt += fresh;
		if (segment->fin)
			tp->fin_received = true;
		tp->ofo_queue = segment->next;
		free(segment);
	}
}

static void ofo_check(const struct tcp_sock *tp)
{
	for (const struct tcp_segment *segment = tp->ofo_queue; segment; segment = segment->next) {
		assert(segment->seq > tp->rcv_nxt);
		if (segment->next)
			assert(segment->seq <= segment->next->seq);
	}
}

/* RFC 5681 4.2: only the acknowledgment of a little data in order is delayed.  Within a host, none is. */
static void tcp_data_queue(struct sock *s, const struct packet *p, const char *data)
{
	struct tcp_sock *tp = &s->tcp;
	const bool in_order = p->type == PACKET_DATA && p->seq == tp->rcv_nxt && !tp->ofo_queue;

	tp->rcv_up = MAX(tp->rcv_up, p->urgent);
	ofo_insert(tp, p, data);
	ofo_drain(tp);
	ofo_check(tp);
	tcp_start_delack_timer(s);
	/* poll reports urgent data and the end of the stream at once, even if the pair was full. */
	if (s->pair.awaits_room && (tp->fin_received || p->urgent))
		pair_enlarge(s, TCP_WINDOW_BYTES_MAX);
	tcp_deliver(s);
	if (!tp->delack_ns)
		return;                 /* a window update has carried the acknowledgment */
	if (!in_order || tp->rcv_nxt - tp->last_ack_sent >= TCP_SEGMENT_BYTES || endpoint_is_own(&s->remote))
		tcp_send_control(s, PACKET_ACK);
}

/* --- Acknowledgments --- */

/* RFC 6298 2.2 and 2.3. */
static void tcp_rtt_estimator(struct tcp_sock *tp, uint64_t sent_us)
{
	const uint64_t rtt_ns = sched.now_ns - earlier(sent_us * 1000, sched.now_ns);
	const uint64_t deviation_ns = later(rtt_ns, tp->srtt_ns) - earlier(rtt_ns, tp->srtt_ns);

	if (!tp->srtt_ns) {
		tp->rttvar_ns = rtt_ns / 2;
		tp->srtt_ns = rtt_ns;
		return;
	}
	tp->rttvar_ns = (3 * tp->rttvar_ns + deviation_ns) / 4;
	tp->srtt_ns = (7 * tp->srtt_ns + rtt_ns) / 8;
}

/* The packet acknowledges something for the first time. */
static void note_progress(struct sock *s, const struct packet *p)
{
	tcp_stop_retransmit_timer(s);
	s->tcp.dupacks = 0;
	if (p->tsecr_us)
		tcp_rtt_estimator(&s->tcp, p->tsecr_us);
}

/* After a timeout, `ack` may be beyond snd_nxt.  The end of the peer's window stays where it is. */
static void advance_snd_una(struct tcp_sock *tp, uint64_t ack)
{
	const size_t acked = MIN(ack - tp->snd_una, tp->snd_buf.len);

	assert(acked <= tp->snd_wnd);
	buf_drop(&tp->snd_buf, acked);
	tp->snd_una += acked;
	tp->snd_wnd -= acked;
	tp->snd_nxt = MAX(tp->snd_nxt, tp->snd_una);
	tp->fin_acked = ack > tp->snd_una;
	tp->cwnd = MIN(tp->cwnd + acked, TCP_WINDOW_BYTES_MAX);         /* slow start */
}

/* Returns true if the window has grown.  Its end never moves back, so reordered packets do no harm. */
static bool update_snd_wnd(struct tcp_sock *tp, const struct packet *p)
{
	const uint64_t window_end = p->ack + p->window;

	if (window_end <= tp->snd_una + tp->snd_wnd)
		return false;
	tp->snd_wnd = window_end - tp->snd_una;
	return true;
}

static void tcp_ack(struct sock *s, const struct packet *p)
{
	struct tcp_sock *tp = &s->tcp;
	const bool window_grew = update_snd_wnd(tp, p);

	if (p->ack > tp->snd_una && !tp->fin_acked) {
		advance_snd_una(tp, p->ack);
		note_progress(s, p);
	} else if (tp->snd_nxt == tp->snd_una) {
		/* The peer is alive and has no room.  Window probes continue, unless the program has set a limit. */
		if (!sockopt_is_on(s, IPPROTO_TCP, TCP_USER_TIMEOUT))
			tp->progress_ns = sched.now_ns;
		if (window_grew)
			tcp_stop_retransmit_timer(s);
	} else if (p->type == PACKET_ACK && p->ack == tp->snd_una && !window_grew) {
		/* RFC 5681 3.2: fast retransmit. */
		tp->dupacks++;
		if (tp->dupacks == DUPACK_THRESHOLD)
			tcp_retransmit_first(s);
	}
	if (tcp_send_room(s) >= tp->snd_buf.len / 2)
		pair_unplug(s);
}

/* --- The handshake --- */

static bool accept_queue_is_full(const struct sock *listener)
{
	return listener->accept_queue_len > listener->backlog;
}

/* Handles a packet that belongs to no connection. */
static void tcp_listen_input(const struct packet *p)
{
	struct sock *listener = nullptr, *s;

	if (p->type == PACKET_RST)
		return;
	if (p->type == PACKET_SYN)
		listener = port_lookup(p);
	if (!listener) {
		tcp_send_reset(p);
		return;
	}
	if (accept_queue_is_full(listener))
		return;

	s = sock_new(listener->family, false);
	sockopt_inherit(s, listener);
	s->uid = listener->uid;
	s->listener = listener;
	s->state = TCP_SYN_RECV;
	s->local = p->to;
	s->remote = p->from;
	s->bound = true;
	s->tcp.id = p->id;
	s->tcp.ts_recent_us = p->tsval_us;
	tcp_send_handshake(s);
}

static void establish(struct sock *s, const struct packet *p)
{
	s->state = TCP_ESTABLISHED;
	s->tcp.cwnd = TCP_SEGMENT_BYTES;
	note_progress(s, p);
}

static void tcp_syn_sent_input(struct sock *s, const struct packet *p)
{
	if (p->type == PACKET_SYN_ACK)
		establish(s, p);
}

/*
 * Late duplicates of a closed connection must not open it again.  They echo an older timestamp than the SYN-ACK has,
 * so the timestamps do the work of the initial sequence numbers.
 */
static void tcp_syn_recv_input(struct sock *s, const struct packet *p)
{
	const uint64_t syn_ack_sent_us = s->tcp.progress_ns / 1000;

	assert(s->listener);
	if (p->type == PACKET_SYN) {
		tcp_send_control(s, PACKET_SYN_ACK);
	} else if (p->tsecr_us <= syn_ack_sent_us) {
		tcp_abort(s, 0);
	} else if (!accept_queue_is_full(s->listener)) {
		establish(s, p);
		tcp_accept_queue_add(s);
	}
}

/* --- Any packet --- */

static void tcp_established_input(struct sock *s, const struct packet *p, const char *data)
{
	const struct tcp_sock *tp = &s->tcp;
	const bool has_new_data = p->len && p->seq + p->len > tp->rcv_nxt;

	/* RFC 1122 4.2.2.13: a reset shows the peer that nobody will read its data. */
	if (has_new_data && tcp_is_orphan(s)) {
		tcp_abort(s, 0);
		return;
	}
	tcp_reset_keepalive(s);
	tcp_ack(s, p);
	if (p->type == PACKET_DATA || p->type == PACKET_FIN)
		tcp_data_queue(s, p, data);
	else if (p->type != PACKET_ACK)
		tcp_send_control(s, PACKET_ACK);
	tcp_push(s);
	if (tp->fin_received && tp->fin_acked)
		tcp_done(s, 0);
}

static int reset_error(const struct sock *s)
{
	if (s->state == TCP_SYN_SENT)
		return ECONNREFUSED;
	if (!s->tcp.fin_received)
		return ECONNRESET;
	if (!s->tcp.fin_queued)
		return EPIPE;
	/* After both FINs, a reset comes from a peer that has finished and does not reply in TIME_WAIT. */
	return 0;
}

/* RFC 7323 4.3: the echo is the timestamp of the oldest segment that is not acknowledged. */
static void update_ts_recent(struct tcp_sock *tp, const struct packet *p)
{
	if (tp->last_ack_sent != tp->rcv_nxt)
		return;
	/* A later SYN-ACK may be the reply to a late duplicate of the SYN: see tcp_syn_recv_input. */
	if (p->type == PACKET_SYN_ACK && tp->ts_recent_us)
		return;
	tp->ts_recent_us = later(tp->ts_recent_us, p->tsval_us);
}

void tcp_input(const struct packet *p, const char *data)
{
	struct sock *s = sock_of_packet(p);

	if (!s) {
		tcp_listen_input(p);
		return;
	}
	if (p->type == PACKET_RST) {
		tcp_done(s, reset_error(s));
		return;
	}
	update_ts_recent(&s->tcp, p);
	if (s->state == TCP_SYN_SENT)
		tcp_syn_sent_input(s, p);
	else if (s->state == TCP_SYN_RECV)
		tcp_syn_recv_input(s, p);
	/* The packet that completes the handshake may carry data too. */
	if (s->state == TCP_ESTABLISHED)
		tcp_established_input(s, p, data);
}
