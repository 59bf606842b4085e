/*
 * tcp: the protocol, after RFC 9293, with the timers and limits of tcp(7).
 *
 * It has slow start and fast retransmission, but no SACK and no Nagle algorithm.  After a timeout the sender starts
 * again from the oldest unacknowledged byte, and the receiver's acknowledgments skip what it has kept.  All closing
 * states are TCP_ESTABLISHED with the flags of struct tcp.  A connection without its pair is an orphan.
 */
#include "lib/simtime/inet/inside.h"

#include <stdlib.h>
#include <sys/epoll.h>

enum {
	SEGMENT_BYTES = 16 << 10,       /* as with segmentation offload */
	BUFFER_BYTES = 2560 << 10,      /* the default send buffer, after Linux's autotuning */
	RTO_MS_MIN = 200, RTO_MS_FIRST = 1000, RTO_MS_MAX = 120000, DELAYED_ACK_MS = 40,
	SYN_RETRIES = 6, SYN_ACK_RETRIES = 5,
	GIVE_UP_MS = 924600, ORPHAN_MS = 102200,        /* 15 and 8 retries */
	FIN_WAIT_S = 60, KEEPALIVE_S = 7200, KEEPALIVE_INTERVAL_S = 75, KEEPALIVE_PROBES = 9,
};

struct segment { struct segment *next; uint64_t seq; size_t len; bool fin; char data[]; };

static uint64_t ring_ns = NEVER;        /* no timer is earlier */

static bool is_orphan(const struct sock *s)
{
	return s->fd < 0 && !s->listener;
}

/* The kernel doubles the size that a program sets. */
static size_t buffer_bytes(const struct sock *s, int name, size_t most)
{
	return earlier(2048 + 2 * (size_t)(unsigned)option_of(s, SOL_SOCKET, name, (int)most), most);
}

/* --- Sending --- */

static void send_packet(struct sock *s, enum packet_type type, uint64_t seq, size_t len)
{
	struct tcp *c = &s->tcp;
	const size_t most = buffer_bytes(s, SO_RCVBUF, WINDOW_BYTES_MAX), window = most - earlier(c->in.len, most);
	const struct packet p = {
		.type = type, .from = s->here, .to = s->there, .id = c->id, .seq = seq, .ack = c->in_seq + c->fin_got,
		.window = window, .stamp_us = type == PACKET_ACK ? 0 : 1 + sim.now_ns / 1000, .echo_us = c->echo_us,
		.urgent = c->urgent_out > c->out_seq ? c->urgent_out : 0, .len = len, .delayed = c->ack_ns == NEVER,
	};

	c->acked = c->in_seq;
	c->acked_promptly = p.delayed ? c->acked_promptly : c->in_seq;
	c->advertised_end = c->in_seq + window;
	c->ack_ns = 0;
	packet_send(&p, len ? c->out.at + (seq - c->out_seq) : NULL);
}

static void send_bare(struct sock *s, enum packet_type type)
{
	send_packet(s, type, 0, 0);
}

/* A sender may wait for the acknowledgment of more than its smallest buffer, so that one arrives promptly. */
static void send_delayed(struct sock *s)
{
	s->tcp.ack_ns = s->tcp.in_seq - s->tcp.acked_promptly < 2048 ? NEVER : 0;
	send_bare(s, PACKET_ACK);
}

static uint64_t patience_ns(const struct sock *s)
{
	const int ms = option_of(s, IPPROTO_TCP, TCP_USER_TIMEOUT, 0);

	return MS_NS * (uint64_t)(ms ? ms : is_orphan(s) ? ORPHAN_MS : GIVE_UP_MS);
}

static void set_timer(uint64_t *timer_ns, uint64_t at_ns)
{
	*timer_ns = at_ns;
	ring_ns = earlier(ring_ns, at_ns);
}

void stream_retime(void)
{
	ring_ns = 0;
}

/* RFC 6298, with Linux's lower bound on the variance. */
static void start_timer(struct sock *s)
{
	struct tcp *c = &s->tcp;
	const uint64_t least_ns = RTO_MS_MIN * MS_NS;
	const uint64_t variance_ns = 4 * c->rtt_variance_ns > least_ns ? 4 * c->rtt_variance_ns : least_ns;
	const uint64_t rto_ns = s->state == TCP_ESTABLISHED ? c->rtt_ns + variance_ns : RTO_MS_FIRST * MS_NS;

	if (!c->retries)
		c->stuck_ns = sim.now_ns;
	set_timer(&c->retry_ns, earlier(clock_after(earlier(rto_ns << earlier(c->retries, 16), RTO_MS_MAX * MS_NS)),
					c->stuck_ns + patience_ns(s)));
}

/* Sends the segment or the FIN at `seq` if the peer's window allows it.  Returns how far that advances seq. */
static size_t send_segment(struct sock *s, uint64_t seq)
{
	const struct tcp *c = &s->tcp;
	const uint64_t end = c->out_seq + c->out.len, allowed = earlier(end, c->window_end);
	const size_t len = seq < allowed ? earlier(allowed - seq, SEGMENT_BYTES) : 0;
	const bool fin = seq == end && c->fin_queued && !c->fin_acked;

	if (len || fin)
		send_packet(s, fin ? PACKET_FIN : PACKET_DATA, seq, len);
	return len + fin;
}

void stream_send(struct sock *s)
{
	struct tcp *c = &s->tcp;
	size_t n;

	while (c->sent < c->out_seq + c->congestion_bytes && (n = send_segment(s, c->sent)))
		c->sent += n;
	if (!c->retry_ns && (c->out.len || (c->fin_queued && !c->fin_acked)))
		start_timer(s);
}

size_t stream_room(const struct sock *s)
{
	const size_t most = buffer_bytes(s, SO_SNDBUF, BUFFER_BYTES);

	return most - earlier(s->tcp.out.len, most);
}

/* --- Opening and closing --- */

static void shake_hands(struct sock *s)
{
	send_bare(s, s->state == TCP_SYN_SENT ? PACKET_SYN : PACKET_SYN_ACK);
	start_timer(s);
}

void stream_connect(struct sock *s)
{
	s->tcp = (struct tcp){ .id = 1 + random_draw() % 999999 };
	s->state = TCP_SYN_SENT;
	shake_hands(s);
}

void stream_enqueue(struct sock *s)
{
	static uint64_t count;

	s->queued_as = ++count;
	s->listener->queued++;
	sock_add_token(s->listener);
}

static void end(struct sock *s, int error)
{
	struct tcp *c = &s->tcp;

	s->error = error;
	s->state = TCP_CLOSE;
	sock_demote(s);
	if (!s->queued_as) {
		s->listener = NULL;
		sock_detach(s);
		buf_release(&c->in);
	}
	port_release(s, c->closes_first && c->fin_acked && c->fin_got);
	buf_release(&c->out);
	for (struct segment *e; (e = c->early); free(e))
		c->early = e->next;
}

void stream_abort(struct sock *s, int error)
{
	if (!s->datagrams && s->tcp.id && (s->state == TCP_ESTABLISHED || s->state == TCP_SYN_RECV))
		send_bare(s, PACKET_RST);
	for (struct sock *o = socks; o && s->state == TCP_LISTEN; o = o->next)
		if (o->listener == s) {
			o->queued_as = 0;
			stream_abort(o, 0);
		}
	s->queued = 0;
	end(s, error);
}

void stream_shutdown(struct sock *s)
{
	s->tcp.closes_first |= !s->tcp.fin_queued && !s->tcp.fin_got;
	s->tcp.fin_queued = true;
	sock_unplug(s);
	stream_send(s);
}

/* RFC 2525 2.17: a close with unread data resets the connection. */
void stream_close(struct sock *s, bool unread)
{
	const struct sock_option *linger = option_find(s, SOL_SOCKET, SO_LINGER);
	const bool resets = unread || (linger && linger->value[0] && !linger->value[1]);

	if (s->datagrams || s->state != TCP_ESTABLISHED || resets) {
		stream_abort(s, 0);
		return;
	}
	sock_detach(s);
	s->tcp.heard_ns = sim.now_ns;
	stream_retime();
	stream_shutdown(s);
}

/* --- Receiving --- */

void stream_give(struct sock *s)
{
	struct tcp *c = &s->tcp;
	const size_t most = buffer_bytes(s, SO_RCVBUF, WINDOW_BYTES_MAX);

	while (c->in.len && s->fd >= 0) {
		const uint64_t to_urgent = c->urgent_in - 1 - (c->in_seq - c->in.len);  /* wraps if none is ahead */
		const int flags = MSG_DONTWAIT | MSG_NOSIGNAL | (to_urgent ? 0 : MSG_OOB);
		const ssize_t n = send(s->fd, c->in.at, to_urgent ? earlier(c->in.len, to_urgent) : 1, flags);

		if (n < 0 && errno == EAGAIN)
			break;
		buf_drop(&c->in, n > 0 ? (size_t)n : errno == EOPNOTSUPP ? 1 : c->in.len);
		sim.changed = true;
	}
	if (s->fd < 0 || s->state == TCP_CLOSE)
		return;
	if (s->backed_up != (c->in.len > 0))
		sock_watch(s, s->fd, EPOLL_CTL_MOD, c->in.len ? EPOLLOUT : 0);
	s->backed_up = c->in.len;
	if (!c->in.len && (c->fin_got || s->read_shut)) {
		shutdown(s->fd, SHUT_WR);
		sim.changed = true;
	}
	if (c->id && c->in_seq + most >= c->advertised_end + c->in.len + most / 2)
		send_bare(s, PACKET_ACK);       /* the window has opened */
}

static void take_data(struct sock *s, const struct packet *p, const char *data)
{
	struct tcp *c = &s->tcp;
	const bool expected = p->type == PACKET_DATA && p->seq == c->in_seq && !c->early;
	struct segment **at = &c->early, *e = must_calloc(1, sizeof(*e) + p->len);

	c->urgent_in = p->urgent > c->urgent_in ? p->urgent : c->urgent_in;
	while (*at && (*at)->seq < p->seq)
		at = &(*at)->next;
	*e = (struct segment){ .next = *at, .seq = p->seq, .len = p->len, .fin = p->type == PACKET_FIN };
	memcpy(e->data, p->len ? data : "", p->len);
	for (*at = e; (e = c->early) && e->seq <= c->in_seq; free(e)) {
		const size_t known = earlier(c->in_seq - e->seq, e->len);

		buf_add(&c->in, e->data + known, e->len - known);
		c->in_seq += e->len - known;
		c->fin_got |= e->fin;
		c->early = e->next;
	}
	set_timer(&c->ack_ns, c->ack_ns ? c->ack_ns : clock_after(DELAYED_ACK_MS * MS_NS));
	stream_give(s);
	if (c->ack_ns && (!expected || c->in_seq - c->acked >= SEGMENT_BYTES || endpoint_host(&s->there) == hosts.own))
		send_bare(s, PACKET_ACK);
}

static void take_progress(struct tcp *c, const struct packet *p)
{
	const uint64_t rtt_ns = sim.now_ns - earlier(p->echo_us * 1000, sim.now_ns);
	const uint64_t error_ns = rtt_ns > c->rtt_ns ? rtt_ns - c->rtt_ns : c->rtt_ns - rtt_ns;

	c->retry_ns = c->retries = c->duplicates = 0;
	if (!p->echo_us)
		return;
	c->rtt_variance_ns = c->rtt_ns ? (3 * c->rtt_variance_ns + error_ns) / 4 : rtt_ns / 2;
	c->rtt_ns = c->rtt_ns ? (7 * c->rtt_ns + rtt_ns) / 8 : rtt_ns;
}

static void take_ack(struct sock *s, const struct packet *p)
{
	struct tcp *c = &s->tcp;
	const bool opens = p->ack + p->window > c->window_end;

	c->window_end = opens ? p->ack + p->window : c->window_end;
	if (p->ack > c->out_seq && !c->fin_acked) {
		const size_t n = earlier(p->ack - c->out_seq, c->out.len);

		c->fin_acked = p->ack > c->out_seq + n;
		buf_drop(&c->out, n);
		c->out_seq += n;
		c->sent = c->sent > c->out_seq ? c->sent : c->out_seq;
		c->congestion_bytes = earlier(c->congestion_bytes + n, WINDOW_BYTES_MAX);
		take_progress(c, p);
	} else if (c->sent == c->out_seq) {
		/* The peer is alive and has no room.  Window probes go on, unless the program has set a limit. */
		c->stuck_ns = option_of(s, IPPROTO_TCP, TCP_USER_TIMEOUT, 0) ? c->stuck_ns : sim.now_ns;
		if (opens)
			c->retry_ns = c->retries = 0;
	} else if (p->type == PACKET_ACK && p->ack == c->out_seq && !opens && ++c->duplicates == 3) {
		send_segment(s, c->out_seq);
	}
	if (stream_room(s) >= c->out.len / 2)
		sock_unplug(s);
}

static bool is_full(const struct sock *listener)
{
	return listener->queued > listener->backlog;
}

/* A packet that belongs to no connection. */
static void take_stranger(const struct packet *p)
{
	struct sock *listener = p->type == PACKET_SYN ? port_find(p) : NULL, *s;

	if (!listener && p->type != PACKET_RST)
		packet_send(&(struct packet){ .type = PACKET_RST, .from = p->to, .to = p->from, .id = p->id }, NULL);
	if (!listener || is_full(listener))
		return;
	s = sock_new(listener->family, false);
	option_inherit(s, listener);
	s->listener = listener;
	s->state = TCP_SYN_RECV;
	s->here = p->to;
	s->there = p->from;
	s->bound = true;
	s->tcp = (struct tcp){ .id = p->id, .echo_us = p->stamp_us };
	shake_hands(s);
}

/*
 * Returns true if the packet completes the handshake.  Late duplicates of a closed connection must not open it again.
 * They echo an older stamp than the SYN-ACK has, so the stamps do the work of the initial sequence numbers.
 */
static bool establish(struct sock *s, const struct packet *p)
{
	if (s->state == TCP_SYN_RECV && p->type == PACKET_SYN) {
		send_bare(s, PACKET_SYN_ACK);
	} else if (s->state == TCP_SYN_RECV && p->echo_us <= s->tcp.stuck_ns / 1000) {
		stream_abort(s, 0);
		return false;
	}
	if (s->state == TCP_SYN_SENT ? p->type != PACKET_SYN_ACK : p->type == PACKET_SYN || is_full(s->listener))
		return false;
	s->state = TCP_ESTABLISHED;
	s->tcp.congestion_bytes = SEGMENT_BYTES;
	take_progress(&s->tcp, p);
	if (s->listener)
		stream_enqueue(s);
	return true;
}

void stream_take(const struct packet *p, const char *data)
{
	struct sock *s = sock_of_packet(p);
	struct tcp *c;

	if (!s) {
		take_stranger(p);
		return;
	}
	c = &s->tcp;
	if (p->type == PACKET_RST) {
		/* After both FINs, a reset comes from a peer that has finished and keeps no TIME_WAIT. */
		end(s, s->state == TCP_SYN_SENT ? ECONNREFUSED : !c->fin_got ? ECONNRESET : c->fin_queued ? 0 : EPIPE);
		return;
	}
	/* RFC 7323 4.3: the echo is the stamp of the oldest segment that is not acknowledged. */
	if (c->acked == c->in_seq && p->stamp_us > c->echo_us && (p->type != PACKET_SYN_ACK || !c->echo_us))
		c->echo_us = p->stamp_us;
	if (s->state != TCP_ESTABLISHED && !establish(s, p))
		return;
	if (is_orphan(s) && p->len && p->seq + p->len > c->in_seq) {
		stream_abort(s, 0);
		return;
	}
	c->heard_ns = sim.now_ns;
	c->probes = 0;
	ring_ns = earlier(ring_ns, clock_after(SECOND_NS));     /* for keepalive */
	take_ack(s, p);
	if (p->type == PACKET_DATA || p->type == PACKET_FIN)
		take_data(s, p, data);
	else if (p->type != PACKET_ACK)
		send_bare(s, PACKET_ACK);
	stream_send(s);
	if (c->fin_got && c->fin_acked)
		end(s, 0);
}

/* --- Timers --- */

/* Returns when an idle connection sends a keepalive probe, or when an orphan stops waiting for its peer's FIN. */
static uint64_t idle_due(const struct sock *s)
{
	const struct tcp *c = &s->tcp;

	if (is_orphan(s))
		return c->heard_ns + SECOND_NS * FIN_WAIT_S;
	if (!option_of(s, SOL_SOCKET, SO_KEEPALIVE, 0))
		return NEVER;
	return c->heard_ns + SECOND_NS * ((uint64_t)option_of(s, IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_S) +
		c->probes * (uint64_t)option_of(s, IPPROTO_TCP, TCP_KEEPINTVL, KEEPALIVE_INTERVAL_S));
}

static bool has_timers(const struct sock *s)
{
	return s->tcp.id && s->state != TCP_CLOSE && s->state != TCP_LISTEN;
}

static void keep_alive(struct sock *s)
{
	struct tcp *c = &s->tcp;
	const bool gives_up = option_of(s, IPPROTO_TCP, TCP_USER_TIMEOUT, 0) ?
		c->probes && sim.now_ns >= c->heard_ns + patience_ns(s) :
		c->probes >= (unsigned)option_of(s, IPPROTO_TCP, TCP_KEEPCNT, KEEPALIVE_PROBES);

	if (is_orphan(s)) {
		end(s, 0);
	} else if (gives_up) {
		stream_abort(s, ETIMEDOUT);
	} else {
		/* Keepalive may have been turned on long after the last packet. */
		c->heard_ns += c->probes ? 0 : sim.now_ns - idle_due(s);
		c->probes++;
		send_bare(s, PACKET_PROBE);
	}
}

static void retry(struct sock *s)
{
	struct tcp *c = &s->tcp;
	const bool opening = s->state != TCP_ESTABLISHED;
	const int most = option_of(s, IPPROTO_TCP, TCP_SYNCNT, s->listener ? SYN_ACK_RETRIES : SYN_RETRIES);

	if ((++c->retries > (unsigned)most && opening) || sim.now_ns >= c->stuck_ns + patience_ns(s)) {
		end(s, ETIMEDOUT);
	} else if (opening) {
		shake_hands(s);
	} else {
		c->sent = c->out_seq;
		c->congestion_bytes = SEGMENT_BYTES;
		start_timer(s);
		stream_send(s);
		if (c->sent == c->out_seq)
			send_bare(s, PACKET_PROBE);
	}
}

uint64_t inet_rest(uint64_t wake_ns)
{
	if (ring_ns >= wake_ns)
		return wake_ns;
	ring_ns = NEVER;
	for (struct sock *s = socks; s; s = s->next) {
		if (!has_timers(s))
			continue;
		if (sim.host && s->tcp.ack_ns && s->tcp.ack_ns < wake_ns)
			send_delayed(s);
		ring_ns = earlier(earlier(ring_ns, s->tcp.ack_ns ? s->tcp.ack_ns : NEVER),
				  s->tcp.retry_ns ? s->tcp.retry_ns : idle_due(s));
	}
	return earlier(ring_ns, wake_ns);
}

void inet_ring(void)
{
	if (sim.now_ns < ring_ns)
		return;
	for (struct sock *s = socks; s; s = s->next) {
		if (has_timers(s) && s->tcp.ack_ns && s->tcp.ack_ns <= sim.now_ns)
			send_delayed(s);
		if (has_timers(s) && (s->tcp.retry_ns ? s->tcp.retry_ns : idle_due(s)) <= sim.now_ns)
			(s->tcp.retry_ns ? retry : keep_alive)(s);
	}
	packets_settle();
	inet_rest(sim.now_ns + 1);
}

/* --- The end of a host's processes --- */

bool inet_is_sending(void)
{
	const struct sock *s = socks;

	while (s && !(has_timers(s) && s->tcp.retry_ns))
		s = s->next;
	return s;
}
