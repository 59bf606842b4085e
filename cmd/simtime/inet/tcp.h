/*
 * tcp: the protocol, after RFC 9293, with the timers and limits of tcp(7).
 *
 * It has slow start and fast retransmission, but no SACK and no Nagle algorithm.  After a timeout the sender starts
 * again from the oldest unacknowledged byte, and the receiver's acknowledgments skip what it has kept.
 *
 * Each direction counts its bytes from 0 in 64 bits, so sequence numbers never wrap.  A FIN counts as one byte.
 *
 *     snd_una      snd_nxt         snd_una + snd_wnd
 *        |--- sent ---|--- may be sent ---|--- must wait ---|
 *        |<-------------------- snd_buf ------------------->|
 *
 *                                      rcv_nxt
 *        --- in the pair ---|-- rcv_buf --|--- missing ---|--- ofo_queue ---
 *
 * The closing states are all TCP_ESTABLISHED in sock.state, with the three `fin_` flags: see tcp_state.  A connection
 * that the program has closed is an orphan.  tcp_check_invariants lists the invariants.  They hold for any sequence of
 * packets, so none of them relies on the peer.
 */
#ifndef SIMTIME_INET_TCP_H
#define SIMTIME_INET_TCP_H

#include "cmd/simtime/inet/packet.h"

#include <netinet/tcp.h>

#define TCP_MS_NS UINT64_C(1000000)

enum {
	TCP_SEGMENT_BYTES = 16 << 10,   /* as with segmentation offload */
	TCP_WINDOW_BYTES_MAX = 128 << 10,
};

struct sock;

/* A segment that has arrived out of order. */
struct tcp_segment {
	struct tcp_segment *next;
	uint64_t seq;
	size_t len;
	bool fin;
	char data[];
};

/* The transmission control block. */
struct tcp_sock {
	uint64_t id;                    /* chosen by the client; 0: never connected */

	struct buf snd_buf;             /* written by the program, and not acknowledged */
	uint64_t snd_una;               /* the first byte of snd_buf; it does not advance over the FIN */
	uint64_t snd_nxt;               /* the next byte to send; a timeout moves it back to snd_una */
	uint64_t snd_wnd;               /* the peer's window, from snd_una */
	uint64_t snd_up;                /* the seq after the last urgent byte */
	uint64_t cwnd;                  /* in bytes */
	unsigned dupacks;

	struct buf rcv_buf;             /* received in order, and waiting for room in the pair */
	struct tcp_segment *ofo_queue;  /* sorted by seq */
	uint64_t rcv_nxt;               /* the byte after rcv_buf; it does not advance over the FIN */
	uint64_t rcv_adv;               /* the end of the advertised window */
	uint64_t rcv_up;                /* the seq after the last urgent byte */
	uint64_t last_ack_sent;         /* rcv_nxt when the last packet was sent */
	uint64_t last_prompt_ack;       /* the same for the last packet that was not marked as delayed */
	uint64_t ts_recent_us;          /* the timestamp to echo */

	bool fin_queued, fin_acked, fin_received;
	bool fin_read;                  /* a trapped read has returned the end of the stream */
	bool active_close;              /* this side has closed first, and so enters TIME_WAIT */

	uint64_t retransmit_ns;         /* the deadline for a retransmission or a window probe; 0: off */
	uint64_t delack_ns;             /* the deadline for a delayed acknowledgment; 0: off */
	uint64_t progress_ns;           /* when the user timeout started to count */
	uint64_t last_rcv_ns;           /* when the last packet arrived */
	uint64_t srtt_ns, rttvar_ns;
	unsigned retransmits;           /* timeouts without progress */
	unsigned probes_out;            /* keepalive probes without a reply */
};

/* The timer that ss(8) shows.  The numbers of the kinds are Linux's. */
struct tcp_timer_info {
	enum { TCP_TIMER_NONE, TCP_TIMER_RETRANSMIT, TCP_TIMER_KEEPALIVE, TCP_TIMER_TIME_WAIT, TCP_TIMER_PROBE } kind;
	uint64_t left_ns, rto_ns;
	unsigned retransmits, probes;
};

/* --- tcp.c: opening and closing --- */

void tcp_check_invariants(const struct sock *);
/* Returns the state of RFC 9293, as a TCP_ constant. */
int tcp_state(const struct sock *);
bool tcp_is_orphan(const struct sock *);
/* Overwrites the fields that the emulation knows. */
void tcp_get_info(const struct sock *, struct tcp_info *);

void tcp_connect(struct sock *);
/* Appends the socket to its listener's accept queue. */
void tcp_accept_queue_add(struct sock *);
/* Returns the listener's oldest queued connection, or nullptr. */
struct sock *tcp_accept_queue_first(const struct sock *listener);
void tcp_accept_queue_remove(struct sock *);

/* Sends a FIN after the buffered data. */
void tcp_shutdown(struct sock *);
/* Closes the pair.  The program can still read the data that has arrived. */
void tcp_detach(struct sock *);
/* The program has closed a socket of any type.  `unread`: it has left data in the pair. */
void tcp_user_close(struct sock *, bool unread);
/* Resets the connection, or all connections of a listener, and then calls tcp_done. */
void tcp_abort(struct sock *, int error);
/* Enters TCP_CLOSE without a packet.  `error` is for the program, or 0. */
void tcp_done(struct sock *, int error);

/* --- tcp_input.c --- */

void tcp_input(const struct packet *, const char *data);
/* Moves rcv_buf into the pair, as far as that has room. */
void tcp_deliver(struct sock *);
/* True if small segments have filled the pair, so that a read would miss data that has arrived. */
bool tcp_needs_collapse(const struct sock *);
/* Takes the data out of the pair, and writes it back in large pieces.  `fd` is the thread's descriptor. */
void tcp_collapse(struct sock *, struct thread *, int fd);

/* --- tcp_output.c --- */

/* Returns the free space in snd_buf. */
size_t tcp_send_room(const struct sock *);
/* Returns the window that an empty rcv_buf allows. */
size_t tcp_full_window(const struct sock *);
/* Sends as much of snd_buf as the windows allow, and then a queued FIN. */
void tcp_push(struct sock *);
void tcp_retransmit_first(struct sock *);
/* Sends a packet without data. */
void tcp_send_control(struct sock *, enum packet_type);
/* Sends the SYN or the SYN-ACK, and starts its timer. */
void tcp_send_handshake(struct sock *);
void tcp_send_delayed_ack(struct sock *);
/* Replies to a packet that belongs to no connection. */
void tcp_send_reset(const struct packet *);

/* --- tcp_timer.c --- */

void tcp_start_retransmit_timer(struct sock *);
/* Also resets the backoff. */
void tcp_stop_retransmit_timer(struct sock *);
/* Leaves a running timer as it is. */
void tcp_start_delack_timer(struct sock *);
/* Call this when a packet has arrived. */
void tcp_reset_keepalive(struct sock *);
/* Call this when the deadline of an idle connection may have become earlier. */
void tcp_timers_changed(void);
struct tcp_timer_info tcp_get_timer_info(const struct sock *);

/* --- tcp_orphans.c --- */

void tcp_export_orphans(void);
void tcp_import_orphan(const char *record, size_t len);

#endif
