/*
 * tcp: the states of a connection, and the program's requests that open and close it (RFC 9293 3.10.1 to 3.10.5).
 *
 * A connection belongs to its listener until the program accepts it.  It stays in the accept queue even after a reset,
 * as on Linux, so that the program can accept it and read its data and its error.
 */
#include "cmd/simtime/inet/tcp.h"
#include "cmd/simtime/inet/options.h"
#include "cmd/simtime/inet/pair.h"
#include "cmd/simtime/inet/ports.h"
#include "cmd/simtime/kit/rng.h"

#include <assert.h>

enum { CONNECTION_IDS = 999999 };

/* --- State --- */

static void check_sender(const struct tcp_sock *tp)
{
	const uint64_t snd_end = tp->snd_una + tp->snd_buf.len;

	assert(tp->snd_una <= tp->snd_nxt);
	assert(tp->snd_nxt <= snd_end + tp->fin_queued);
	assert(tp->snd_up <= snd_end);
	assert(tp->cwnd >= TCP_SEGMENT_BYTES);
	assert(tp->cwnd <= TCP_WINDOW_BYTES_MAX);
	if (tp->snd_buf.len)
		assert(tp->retransmit_ns);
}

static void check_receiver(const struct tcp_sock *tp)
{
	assert(tp->rcv_buf.len <= tp->rcv_nxt);
	assert(tp->last_ack_sent <= tp->rcv_nxt);
	assert(tp->last_prompt_ack <= tp->last_ack_sent);
	if (tp->ofo_queue)
		assert(tp->ofo_queue->seq > tp->rcv_nxt);
	if (tp->last_ack_sent < tp->rcv_nxt)
		assert(tp->delack_ns);
}

/* This takes constant time.  tcp_input.c checks the order of the out-of-order queue when it changes the queue. */
void tcp_check_invariants(const struct sock *s)
{
	assert(s->state == TCP_ESTABLISHED);
	assert(!s->datagrams);
	if (s->listener) {
		assert(s->listener->state == TCP_LISTEN);
		assert(s->accept_order);
		assert(s->pair.fd < 0);
	}
	if (s->tcp.active_close)
		assert(s->tcp.fin_queued);
	check_sender(&s->tcp);
	check_receiver(&s->tcp);
}

int tcp_state(const struct sock *s)
{
	const struct tcp_sock *tp = &s->tcp;

	if (s->state != TCP_ESTABLISHED)
		return s->state;
	if (!tp->fin_queued && !tp->fin_received)
		return TCP_ESTABLISHED;
	if (!tp->fin_queued)
		return TCP_CLOSE_WAIT;
	if (tp->fin_received && tp->active_close)
		return TCP_CLOSING;
	if (tp->fin_received)
		return TCP_LAST_ACK;
	if (tp->fin_acked)
		return TCP_FIN_WAIT2;
	return TCP_FIN_WAIT1;
}

bool tcp_is_orphan(const struct sock *s)
{
	return s->pair.fd < 0 && !s->listener;
}

static uint32_t ms_since(uint64_t then_ns)
{
	return (uint32_t)((sched.now_ns - then_ns) / TCP_MS_NS);
}

void tcp_get_info(const struct sock *s, struct tcp_info *info)
{
	const struct tcp_sock *tp = &s->tcp;

	info->tcpi_state = (uint8_t)tcp_state(s);
	info->tcpi_retransmits = (uint8_t)tp->retransmits;
	info->tcpi_backoff = (uint8_t)tp->retransmits;
	info->tcpi_probes = (uint8_t)tp->probes_out;
	info->tcpi_rtt = (uint32_t)(tp->srtt_ns / 1000);
	info->tcpi_rttvar = (uint32_t)(tp->rttvar_ns / 1000);
	info->tcpi_last_data_sent = ms_since(tp->progress_ns);
	info->tcpi_last_data_recv = ms_since(tp->last_rcv_ns);
	info->tcpi_last_ack_recv = ms_since(tp->last_rcv_ns);
	/* For a listener, Linux reports the length and the limit of the accept queue in these two fields. */
	if (s->state == TCP_LISTEN)
		info->tcpi_unacked = (uint32_t)s->accept_queue_len;
	else
		info->tcpi_unacked = tp->snd_nxt > tp->snd_una;
	info->tcpi_sacked = (uint32_t)s->backlog;
}

/* --- Opening --- */

void tcp_connect(struct sock *s)
{
	assert(s->state == TCP_CLOSE);
	s->tcp = (struct tcp_sock){ .id = 1 + rng_u64() % CONNECTION_IDS };
	s->state = TCP_SYN_SENT;
	tcp_send_handshake(s);
}

void tcp_accept_queue_add(struct sock *s)
{
	static uint64_t count;

	assert(s->listener->state == TCP_LISTEN);
	assert(!s->accept_order);
	s->accept_order = ++count;
	s->listener->accept_queue_len++;
	pair_add_token(s->listener);
}

struct sock *tcp_accept_queue_first(const struct sock *listener)
{
	struct sock *first = nullptr;

	if (!listener->accept_queue_len)
		return nullptr;
	for (struct sock *s = sock_list; s; s = s->next) {
		if (s->listener != listener || !s->accept_order)
			continue;
		if (!first || s->accept_order < first->accept_order)
			first = s;
	}
	assert(first);
	return first;
}

void tcp_accept_queue_remove(struct sock *s)
{
	assert(s->accept_order);
	assert(s->listener->accept_queue_len > 0);
	s->listener->accept_queue_len--;
	s->listener = nullptr;
	s->accept_order = 0;
}

/* --- Closing --- */

void tcp_detach(struct sock *s)
{
	if (s->pair.fd < 0)
		return;
	pair_enlarge(s, TCP_WINDOW_BYTES_MAX);
	tcp_deliver(s);
	pair_close(s);
}

static void purge_ofo_queue(struct tcp_sock *tp)
{
	while (tp->ofo_queue) {
		struct tcp_segment *segment = tp->ofo_queue;

		tp->ofo_queue = segment->next;
		free(segment);
	}
}

void tcp_done(struct sock *s, int error)
{
	struct tcp_sock *tp = &s->tcp;

	s->error = error;
	s->state = TCP_CLOSE;
	sock_trap_writes(s);
	if (!s->accept_order) {
		s->listener = nullptr;
		tcp_detach(s);
		buf_release(&tp->rcv_buf);
	}
	if (tp->active_close && tp->fin_acked && tp->fin_received)
		port_enter_time_wait(s);
	port_release(s);
	buf_release(&tp->snd_buf);
	purge_ofo_queue(tp);
}

static void abort_children(struct sock *listener)
{
	for (struct sock *s = sock_list; s; s = s->next) {
		if (s->listener != listener)
			continue;
		if (s->accept_order)
			tcp_accept_queue_remove(s);
		tcp_abort(s, 0);
	}
	assert(!listener->accept_queue_len);
}

void tcp_abort(struct sock *s, int error)
{
	const bool synchronized = s->state == TCP_ESTABLISHED || s->state == TCP_SYN_RECV;

	if (synchronized && !s->datagrams)
		tcp_send_control(s, PACKET_RST);
	if (s->state == TCP_LISTEN)
		abort_children(s);
	tcp_done(s, error);
}

void tcp_shutdown(struct sock *s)
{
	struct tcp_sock *tp = &s->tcp;

	if (!tp->fin_queued && !tp->fin_received)
		tp->active_close = true;
	tp->fin_queued = true;
	pair_unplug(s);
	tcp_push(s);
}

static bool has_zero_linger(const struct sock *s)
{
	const struct sockopt *option = sockopt_find(s, SOL_SOCKET, SO_LINGER);
	struct linger linger;

	if (!option)
		return false;
	memcpy(&linger, option->value, sizeof(linger));
	return linger.l_onoff && !linger.l_linger;
}

/* RFC 2525 2.17: a close with unread data resets the connection. */
void tcp_user_close(struct sock *s, bool unread)
{
	if (s->datagrams || s->state != TCP_ESTABLISHED || unread || has_zero_linger(s)) {
		tcp_abort(s, 0);
		return;
	}
	tcp_detach(s);
	s->tcp.last_rcv_ns = sched.now_ns;      /* the wait for the peer's FIN starts now */
	tcp_timers_changed();
	tcp_shutdown(s);
}
