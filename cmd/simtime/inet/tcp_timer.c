/*
 * tcp_timer: retransmission, delayed acknowledgments, keepalive, and the end of an orphan's wait for a FIN.
 *
 * A connection has the retransmission timer while something is unacknowledged, and otherwise the idle timer.  There is
 * no queue of timers.  No timer is earlier than `earliest_ns`, so the sockets are searched only when that is reached.
 */
#include "cmd/simtime/inet/options.h"
#include "cmd/simtime/kit/config.h"
#include "lib/base/clock.h"

#include <assert.h>
#include <sys/param.h>

#define RTO_MIN_NS (200 * TCP_MS_NS)
#define RTO_INITIAL_NS SECOND_NS
#define RTO_MAX_NS (120 * SECOND_NS)
#define DELACK_NS (40 * TCP_MS_NS)
#define FIN_TIMEOUT_NS (60 * SECOND_NS)
#define USER_TIMEOUT_NS (924600 * TCP_MS_NS)    /* 15 retransmissions */
#define ORPHAN_TIMEOUT_NS (102200 * TCP_MS_NS)  /* 8 retransmissions */

enum {
	SYN_RETRIES = 6,
	SYN_ACK_RETRIES = 5,
	BACKOFF_MAX = 16,
	KEEPALIVE_IDLE_S = 7200,
	KEEPALIVE_INTERVAL_S = 75,
	KEEPALIVE_PROBES = 9,
};

static uint64_t earliest_ns = NEVER;

static void note_deadline(uint64_t deadline_ns)
{
	earliest_ns = earlier(earliest_ns, deadline_ns);
}

void tcp_timers_changed(void)
{
	earliest_ns = 0;
}

/* Returns how long a connection may be without progress. */
static uint64_t user_timeout_ns(const struct sock *s)
{
	const int ms = sockopt_int(s, IPPROTO_TCP, TCP_USER_TIMEOUT, 0);

	if (ms)
		return (uint64_t)ms * TCP_MS_NS;
	if (tcp_is_orphan(s))
		return ORPHAN_TIMEOUT_NS;
	return USER_TIMEOUT_NS;
}

/* --- Retransmission --- */

/* RFC 6298, with Linux's lower bound on the variance. */
static uint64_t rto_ns(const struct sock *s)
{
	const struct tcp_sock *tp = &s->tcp;
	const unsigned backoff = MIN(tp->retransmits, BACKOFF_MAX);
	uint64_t base_ns = RTO_INITIAL_NS;

	if (s->state == TCP_ESTABLISHED)
		base_ns = tp->srtt_ns + later(4 * tp->rttvar_ns, RTO_MIN_NS);
	return earlier(base_ns << backoff, RTO_MAX_NS);
}

void tcp_start_retransmit_timer(struct sock *s)
{
	struct tcp_sock *tp = &s->tcp;

	if (!tp->retransmits)
		tp->progress_ns = sched.now_ns;
	tp->retransmit_ns = earlier(deadline_after(rto_ns(s)), tp->progress_ns + user_timeout_ns(s));
	note_deadline(tp->retransmit_ns);
}

void tcp_stop_retransmit_timer(struct sock *s)
{
	s->tcp.retransmit_ns = 0;
	s->tcp.retransmits = 0;
}

static unsigned handshake_retries(const struct sock *s)
{
	if (s->state == TCP_SYN_RECV)
		return (unsigned)sockopt_int(s, IPPROTO_TCP, TCP_SYNCNT, SYN_ACK_RETRIES);
	return (unsigned)sockopt_int(s, IPPROTO_TCP, TCP_SYNCNT, SYN_RETRIES);
}

static bool has_timed_out(const struct sock *s)
{
	if (s->state != TCP_ESTABLISHED && s->tcp.retransmits > handshake_retries(s))
		return true;
	return sched.now_ns >= s->tcp.progress_ns + user_timeout_ns(s);
}

static void tcp_retransmit_timer(struct sock *s)
{
	struct tcp_sock *tp = &s->tcp;

	tp->retransmits++;
	if (has_timed_out(s)) {
		tcp_done(s, ETIMEDOUT);
		return;
	}
	if (s->state != TCP_ESTABLISHED) {
		tcp_send_handshake(s);
		return;
	}
	/* RFC 5681 3.1: slow start begins again with one segment. */
	tp->snd_nxt = tp->snd_una;
	tp->cwnd = TCP_SEGMENT_BYTES;
	tcp_start_retransmit_timer(s);
	tcp_push(s);
	if (tp->snd_nxt == tp->snd_una)
		tcp_send_control(s, PACKET_PROBE);      /* the peer's window is closed */
}

/* --- Delayed acknowledgments --- */

void tcp_start_delack_timer(struct sock *s)
{
	if (!s->tcp.delack_ns)
		s->tcp.delack_ns = deadline_after(DELACK_NS);
	note_deadline(s->tcp.delack_ns);
}

/* --- Idle connections --- */

/* Returns when an idle connection sends a keepalive probe, or when an orphan stops waiting for its peer's FIN. */
static uint64_t idle_deadline(const struct sock *s)
{
	const struct tcp_sock *tp = &s->tcp;
	uint64_t idle_s, interval_s;

	if (tcp_is_orphan(s))
		return tp->last_rcv_ns + FIN_TIMEOUT_NS;
	if (!sockopt_is_on(s, SOL_SOCKET, SO_KEEPALIVE))
		return NEVER;
	idle_s = (uint64_t)sockopt_int(s, IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_IDLE_S);
	interval_s = (uint64_t)sockopt_int(s, IPPROTO_TCP, TCP_KEEPINTVL, KEEPALIVE_INTERVAL_S);
	return tp->last_rcv_ns + (idle_s + tp->probes_out * interval_s) * SECOND_NS;
}

void tcp_reset_keepalive(struct sock *s)
{
	s->tcp.last_rcv_ns = sched.now_ns;
	s->tcp.probes_out = 0;
	note_deadline(deadline_after(SECOND_NS));  /* the smallest TCP_KEEPIDLE */
}

/* tcp(7): TCP_USER_TIMEOUT overrides the number of probes. */
static bool keepalive_has_failed(const struct sock *s)
{
	const struct tcp_sock *tp = &s->tcp;

	if (sockopt_is_on(s, IPPROTO_TCP, TCP_USER_TIMEOUT))
		return tp->probes_out && sched.now_ns >= tp->last_rcv_ns + user_timeout_ns(s);
	return tp->probes_out >= (unsigned)sockopt_int(s, IPPROTO_TCP, TCP_KEEPCNT, KEEPALIVE_PROBES);
}

static void tcp_idle_timer(struct sock *s)
{
	struct tcp_sock *tp = &s->tcp;

	assert(s->state == TCP_ESTABLISHED);
	if (tcp_is_orphan(s)) {
		tcp_done(s, 0);
		return;
	}
	if (keepalive_has_failed(s)) {
		tcp_abort(s, ETIMEDOUT);
		return;
	}
	/* Keepalive may have been turned on long after the last packet.  The intervals count from the first probe. */
	if (!tp->probes_out)
		tp->last_rcv_ns += sched.now_ns - idle_deadline(s);
	tp->probes_out++;
	tcp_send_control(s, PACKET_PROBE);
}

/* --- All connections --- */

static bool has_timers(const struct sock *s)
{
	return s->tcp.id && s->state != TCP_CLOSE && s->state != TCP_LISTEN;
}

/* Returns the deadline of the retransmission timer or of the idle timer, whichever is running. */
static uint64_t main_deadline(const struct sock *s)
{
	if (s->tcp.retransmit_ns)
		return s->tcp.retransmit_ns;
	return idle_deadline(s);
}

struct tcp_timer_info tcp_get_timer_info(const struct sock *s)
{
	const struct tcp_sock *tp = &s->tcp;
	struct tcp_timer_info info = { .kind = TCP_TIMER_NONE, .rto_ns = rto_ns(s) };

	if (!has_timers(s) || main_deadline(s) == NEVER)
		return info;
	info.left_ns = later(main_deadline(s), sched.now_ns) - sched.now_ns;
	if (tp->retransmit_ns && tp->snd_buf.len && !tp->snd_wnd) {
		info.kind = TCP_TIMER_PROBE;
		info.probes = tp->retransmits;
	} else if (tp->retransmit_ns) {
		info.kind = TCP_TIMER_RETRANSMIT;
		info.retransmits = tp->retransmits;
	} else if (tcp_is_orphan(s)) {
		info.kind = TCP_TIMER_TIME_WAIT;
	} else {
		info.kind = TCP_TIMER_KEEPALIVE;
		info.probes = tp->probes_out;
	}
	return info;
}

static void run_due_timers(struct sock *s)
{
	if (s->tcp.delack_ns && s->tcp.delack_ns <= sched.now_ns)
		tcp_send_delayed_ack(s);
	if (main_deadline(s) > sched.now_ns)
		return;
	if (s->tcp.retransmit_ns)
		tcp_retransmit_timer(s);
	else
		tcp_idle_timer(s);
}

uint64_t tcp_next_deadline(uint64_t wake_ns)
{
	if (earliest_ns >= wake_ns)
		return wake_ns;
	earliest_ns = NEVER;
	for (struct sock *s = sock_list; s; s = s->next) {
		if (!has_timers(s))
			continue;
		if (sim.host && s->tcp.delack_ns && s->tcp.delack_ns < wake_ns)
			tcp_send_delayed_ack(s);
		if (s->tcp.delack_ns)
			note_deadline(s->tcp.delack_ns);
		note_deadline(main_deadline(s));
	}
	return earlier(earliest_ns, wake_ns);
}

void tcp_run_timers(void)
{
	if (sched.now_ns < earliest_ns)
		return;
	for (struct sock *s = sock_list; s; s = s->next)
		if (has_timers(s))
			run_due_timers(s);
	packet_run_loopback();
	tcp_next_deadline(sched.now_ns + 1);      /* updates earliest_ns */
}

bool inet_is_sending(void)
{
	for (const struct sock *s = sock_list; s; s = s->next)
		if (has_timers(s) && s->tcp.retransmit_ns)
			return true;
	return false;
}
