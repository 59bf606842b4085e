/*
 * inside: what the files of lib/simtime/inet share.
 *
 * The pair of Unix sockets shows the state of an emulated socket to poll and epoll:
 * - readable: the tracer has written stream data, or a token for each queued connection or datagram.
 * - not writable: the program's end has sent a plug, which the tracer leaves unread.
 * - error: the tracer has closed its end with unread bytes.  One byte always stays unread for this purpose.
 * - hang-up: the tracer has closed its end.
 *
 * Functions that return int or long return -errno on failure.
 */
#ifndef SIMTIME_INET_INSIDE_H
#define SIMTIME_INET_INSIDE_H

#include "lib/base/clock.h"
#include "lib/simtime/host.h"
#include "lib/simtime/inet/inet.h"
#include "lib/simtime/message.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#define MS_NS UINT64_C(1000000)
/* As the result of a handler: the thread waits, or its call goes on to the other handlers and the kernel. */
#define CALL_PASSES LONG_MIN

enum { EPHEMERAL_MIN = 32768, DATAGRAM_BYTES_MAX = 1 << 16, WINDOW_BYTES_MAX = 128 << 10 };

/* An IPv4 address is in its IPv4-mapped form, and so is its wildcard. */
struct endpoint { struct in6_addr ip; uint16_t port; };

struct packet {
	enum packet_type {
		PACKET_SYN, PACKET_SYN_ACK, PACKET_DATA, PACKET_ACK, PACKET_PROBE, PACKET_FIN, PACKET_RST, PACKET_UDP,
		PACKET_UNREACHABLE, PACKET_TYPES,
	} type;
	struct endpoint from, to;
	uint64_t id;                    /* of the connection, since a restarted host may use the same ports again */
	uint64_t seq, ack, window;      /* the stream counts its bytes from 0, and FIN counts as one */
	uint64_t stamp_us, echo_us;     /* the timestamps of RFC 7323 */
	uint64_t urgent;                /* the seq after the urgent byte */
	int hops, tos;                  /* of a datagram within the host; hops 0: the default */
	bool delayed;                   /* an acknowledgment that no sender is likely to wait for */
	size_t len;
};

struct sock_option { int level, name; socklen_t len; int value[8]; };

struct tcp {
	uint64_t id;
	struct buf out;                 /* written by the program, and not acknowledged */
	uint64_t out_seq;               /* of its first byte */
	uint64_t sent, window_end;      /* the next seq to send, and the end of the peer's window */
	uint64_t congestion_bytes, urgent_out;
	unsigned duplicates;            /* acknowledgments without progress */
	bool fin_queued, fin_acked;

	struct buf in;                  /* received in order, and waiting for room in the pair */
	uint64_t in_seq, acked, acked_promptly, advertised_end, urgent_in, echo_us;
	struct segment *early;          /* received out of order */
	bool fin_got, closes_first;

	uint64_t retry_ns, ack_ns;      /* timers; 0: off */
	uint64_t stuck_ns, heard_ns;    /* the last progress, and the last packet */
	uint64_t rtt_ns, rtt_variance_ns;
	unsigned retries, probes;
};

struct sock {
	struct sock *next;              /* in order of creation */
	int family;                     /* AF_INET, AF_INET6, or AF_NETLINK on a host */
	bool datagrams;
	int state;                      /* TCP_CLOSE, TCP_LISTEN, TCP_SYN_SENT, TCP_SYN_RECV or TCP_ESTABLISHED */
	enum { SOCK_UNCONNECTED, SOCK_CONNECTING, SOCK_CONNECTED } reported;    /* to the program, by connect */
	struct endpoint here, there;
	struct endpoint chosen;         /* what the program has asked for by bind */
	bool bound;                     /* it holds here.port */
	int error;                      /* not yet reported */

	uint64_t inode;                 /* of the program's end; 0: not accepted yet */
	int fd;                         /* the tracer's end; -1: not accepted yet, or closed */
	bool nonblocking, plugged, backed_up, read_shut, marked;
	bool open;                      /* a descriptor of it may be KIND_OPEN */
	int real;                       /* the kernel's socket with the same address, for outside peers; or -1 */
	bool outside;

	struct sock_option *option;
	size_t options;

	struct sock *listener;          /* until it is accepted */
	int backlog, queued;            /* of a listener */
	uint64_t queued_as;             /* orders the accept queue; 0: not in it */
	struct buf queue;               /* datagrams */
	size_t queue_bytes;             /* as the kernel accounts for them */
	struct tcp tcp;
};

/* --- endpoint.c --- */

extern const struct in6_addr endpoint_any4;
bool endpoint_is_v4(const struct endpoint *);
bool endpoint_is_any(const struct endpoint *);
bool endpoint_is(const struct endpoint *, const struct endpoint *);
struct endpoint endpoint_of_host(unsigned number, bool v4);
struct endpoint endpoint_from(const void *sockaddr);
socklen_t endpoint_to(struct sockaddr_storage *, int family, const struct endpoint *);
/* Reads an address for the socket.  AF_UNSPEC gives 1. */
int endpoint_get(struct endpoint *, const struct thread *, const struct sock *, uint64_t at, uint64_t len);
int endpoint_put(const struct endpoint *, const struct thread *, const struct sock *, uint64_t at, uint64_t len_at);
/* Returns the number of the host that has the address, or 0. */
unsigned endpoint_host(const struct endpoint *);
/* Completes a destination and the socket's source for it.  Returns 1 if the destination is on this host or machine. */
int endpoint_route(const struct sock *, struct endpoint *to, struct endpoint *from);

/* --- sock.c --- */

extern struct sock *socks;
struct sock *sock_new(int family, bool datagrams);
struct sock *sock_of(const struct thread *, int fd);    /* or NULL */
struct sock *sock_of_packet(const struct packet *);     /* its connection, or NULL */
void sock_demote(struct sock *);        /* its writes must stop again */
/* Gives the program an end of a new pair, as descriptor `at` (-1: a new one).  `flags`: SOCK_CLOEXEC. */
long sock_attach(struct sock *, struct thread *, int at, int flags);
void sock_detach(struct sock *);
void sock_resize(const struct sock *);  /* limits the data in the pair by SO_RCVBUF */
void sock_watch(struct sock *, int fd, int operation, uint32_t events);
/* The thread's call is on the socket. */
void sock_plug(struct sock *, struct thread *, int fd);
void sock_unplug(struct sock *);
void sock_add_token(struct sock *);
void sock_clear_tokens(struct thread *);
int sock_take_error(struct sock *, struct thread *, int fd);

/* --- transfer.c --- */

long sock_send(struct sock *, struct thread *);
long sock_receive(struct sock *, struct thread *);
long sock_copy(struct sock *, struct thread *);         /* sendfile or splice into the socket */
/* Makes the thread wait, unless the socket or `flags` are non-blocking.  Returns the call's result. */
long sock_wait(const struct sock *, struct thread *, short events, int flags);
size_t sock_unread(struct thread *);                    /* bytes in the program's end */

/* --- ports.c --- */

int port_bind(struct sock *, struct endpoint);
/* Binds the socket to an ephemeral port unless it has one. */
int port_need(struct sock *);
bool port_conflicts(const struct sock *, const struct endpoint *);
void port_release(struct sock *, bool time_wait);
bool port_was_used(const struct sock *, uint16_t port);
/* Returns the listener or datagram socket that takes the packet, or NULL. */
struct sock *port_find(const struct packet *);

/* --- options.c --- */

int option_of(const struct sock *, int level, int name, int otherwise);
struct sock_option *option_find(const struct sock *, int level, int name);
void option_inherit(struct sock *, const struct sock *listener);
/* Copies the options to a kernel socket, or only those that the program's end of the pair implements. */
void option_apply(const struct sock *, int fd, bool of_pair);
/* Returns a new kernel socket with the same options, or -1. */
int option_socket(const struct sock *);
long option_set(struct sock *, struct thread *);
long option_get(struct sock *, struct thread *);

/* --- packet.c --- */

void packet_send(const struct packet *, const char *data);
/* Delivers the packets that were sent within the host, and the replies to them. */
void packets_settle(void);
void packet_send_orphan(const char *record, size_t len);        /* to the host's next simtime */

/* --- orphans.c --- */

void orphans_hand_over(void);
void orphans_adopt(const char *record, size_t len);

/* --- tcp.c --- */

void stream_connect(struct sock *);
size_t stream_room(const struct sock *);
void stream_send(struct sock *);        /* after tcp.out has grown */
void stream_give(struct sock *);        /* moves tcp.in into the pair */
void stream_shutdown(struct sock *);    /* for writing */
/* The program will not read any more.  `unread`: it has left data in the pair. */
void stream_close(struct sock *, bool unread);
void stream_abort(struct sock *, int error);
void stream_retime(void);               /* an idle connection's timer may have changed */
void stream_take(const struct packet *, const char *data);
void stream_enqueue(struct sock *);     /* in its listener's accept queue */

/* --- datagram.c --- */

void datagram_take(const struct packet *, const char *data);
void datagram_queue(struct sock *, const struct packet *, const char *data);
size_t datagram_next_bytes(const struct sock *);
long datagram_send(struct sock *, struct thread *, const struct message *);
long datagram_receive(struct sock *, struct thread *, const struct message *);

/* --- interfaces.c: on a host --- */

void interfaces_reply(struct sock *, const char *request, size_t len);
void interfaces_ioctl(struct thread *);

/* --- real.c: without --hosts --- */

/* These two mirror the socket's address and its listening on the machine. */
int real_bind(struct sock *, const struct endpoint *);
int real_listen(struct sock *);
void real_close(struct sock *);
/* Returns 1 if the destination is this machine, and fills in the source address. */
int real_route(const struct endpoint *to, struct endpoint *from);
/* Replaces the thread's socket with the kernel's if the peer is outside the run.  False: it is not. */
bool real_connect(struct sock *, struct thread *, bool local);
/* Sends the datagram from the kernel's socket if its receiver is outside the run.  -ESRCH: it is not. */
long real_send(struct sock *, const struct packet *, const char *data, bool local);
void real_receive(struct sock *);       /* the kernel's socket is readable */

#endif
