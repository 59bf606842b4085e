/*
 * tcp_output: builds and sends the packets of a connection.
 *
 * Every packet acknowledges all that has arrived, and advertises the current window.  Data stays in snd_buf until it
 * is acknowledged, so a retransmission cuts new segments.
 */
#include "cmd/simtime/inet/options.h"

#include <assert.h>
#include <sys/param.h>

enum {
	SND_BUF_BYTES_MAX = 2560 << 10, /* the default send buffer, after Linux's autotuning */
	BUF_BYTES_MIN = 2048,
};

/* --- Buffer sizes --- */

/* The kernel doubles the size that a program sets. */
static size_t buffer_bytes(const struct sock *s, int option, size_t bytes_max)
{
	const size_t requested = (unsigned)sockopt_int(s, SOL_SOCKET, option, (int)bytes_max);

	return MIN(BUF_BYTES_MIN + 2 * requested, bytes_max);
}

static size_t free_space(const struct buf *b, size_t capacity)
{
	return capacity - MIN(b->len, capacity);
}

size_t tcp_send_room(const struct sock *s)
{
	return free_space(&s->tcp.snd_buf, buffer_bytes(s, SO_SNDBUF, SND_BUF_BYTES_MAX));
}

size_t tcp_full_window(const struct sock *s)
{
	return buffer_bytes(s, SO_RCVBUF, TCP_WINDOW_BYTES_MAX);
}

/* --- Packets --- */

static struct packet make_header(const struct sock *s, enum packet_type type)
{
	const struct tcp_sock *tp = &s->tcp;
	struct packet p = {
		.type = type,
		.from = s->local,
		.to = s->remote,
		.id = tp->id,
		.ack = tp->rcv_nxt + tp->fin_received,
		.window = free_space(&tp->rcv_buf, tcp_full_window(s)),
		.tsecr_us = tp->ts_recent_us,
	};

	/* Nothing acknowledges a pure ACK, so it needs no timestamp. */
	if (type != PACKET_ACK)
		p.tsval_us = 1 + sched.now_ns / 1000;
	if (type == PACKET_SYN)
		p.owner = s->owner;
	if (tp->snd_up > tp->snd_una)
		p.urgent = tp->snd_up;
	return p;
}

static void transmit(struct tcp_sock *tp, const struct packet *p, const char *data)
{
	tp->last_ack_sent = tp->rcv_nxt;
	if (!p->delayed)
		tp->last_prompt_ack = tp->rcv_nxt;
	tp->rcv_adv = tp->rcv_nxt + p->window;
	tp->delack_ns = 0;
	packet_send(p, data);
}

void tcp_send_control(struct sock *s, enum packet_type type)
{
	const struct packet p = make_header(s, type);

	transmit(&s->tcp, &p, nullptr);
}

void tcp_send_handshake(struct sock *s)
{
	if (s->state == TCP_SYN_SENT) {
		tcp_send_control(s, PACKET_SYN);
	} else {
		assert(s->state == TCP_SYN_RECV);
		tcp_send_control(s, PACKET_SYN_ACK);
	}
	tcp_start_retransmit_timer(s);
}

/* A sender may wait for the acknowledgment of more than its smallest buffer, so that one is not marked as delayed. */
void tcp_send_delayed_ack(struct sock *s)
{
	struct tcp_sock *tp = &s->tcp;
	struct packet p = make_header(s, PACKET_ACK);

	p.delayed = tp->rcv_nxt - tp->last_prompt_ack < BUF_BYTES_MIN;
	transmit(tp, &p, nullptr);
}

void tcp_send_reset(const struct packet *cause)
{
	const struct packet p = { .type = PACKET_RST, .from = cause->to, .to = cause->from, .id = cause->id };

	packet_send(&p, nullptr);
}

/* --- The stream --- */

static bool has_unacked_fin(const struct tcp_sock *tp)
{
	return tp->fin_queued && !tp->fin_acked;
}

/* Sends the segment or the FIN at `seq` if the peer's window allows it.  Returns how far that advances seq. */
static size_t send_segment(struct sock *s, uint64_t seq)
{
	struct tcp_sock *tp = &s->tcp;
	const uint64_t snd_end = tp->snd_una + tp->snd_buf.len;
	const uint64_t sendable_end = MIN(snd_end, tp->snd_una + tp->snd_wnd);
	struct packet p;

	assert(seq >= tp->snd_una);
	if (seq < sendable_end) {
		p = make_header(s, PACKET_DATA);
		p.seq = seq;
		p.len = MIN(sendable_end - seq, TCP_SEGMENT_BYTES);
		transmit(tp, &p, tp->snd_buf.at + (seq - tp->snd_una));
		return p.len;
	}
	if (seq == snd_end && has_unacked_fin(tp)) {
		p = make_header(s, PACKET_FIN);
		p.seq = seq;
		transmit(tp, &p, nullptr);
		return 1;
	}
	return 0;
}

void tcp_retransmit_first(struct sock *s)
{
	send_segment(s, s->tcp.snd_una);
}

void tcp_push(struct sock *s)
{
	struct tcp_sock *tp = &s->tcp;

	while (tp->snd_nxt < tp->snd_una + tp->cwnd) {
		const size_t sent = send_segment(s, tp->snd_nxt);

		if (!sent)
			break;
		tp->snd_nxt += sent;
	}
	if (!tp->retransmit_ns && (tp->snd_buf.len || has_unacked_fin(tp)))
		tcp_start_retransmit_timer(s);
	tcp_check_invariants(s);
}
