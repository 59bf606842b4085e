/*
 * sock: an emulated socket, and the table of all of them.
 *
 * A socket stays in the table while the program has a descriptor of it or the protocol still needs it.  Only
 * sock_collect frees sockets, so a pointer is valid throughout a system call or the handling of a packet.
 */
#ifndef SIMTIME_INET_SOCK_H
#define SIMTIME_INET_SOCK_H

#include "cmd/simtime/inet/tcp.h"

#include <errno.h>
#include <limits.h>

/* As the result of a call on a socket: the thread waits, or its call continues to the other handlers and the kernel. */
#define SOCK_NO_RESULT LONG_MIN

/* The Unix socket pair that stands for a socket: see pair.h. */
struct sock_pair {
	int fd;                         /* the tracer's end; -1: not accepted yet, or closed */
	uint64_t inode;                 /* of the program's end; 0: not accepted yet */
	bool plugged;                   /* the program's end is not writable */
	bool awaits_room;               /* the tracer's end is watched for EPOLLOUT */
	bool fragmented;                /* it may have many small writes, which fill it with little data */
	bool held;                      /* during sock_collect: the program still has its end */
};

struct udp_sock {
	struct buf queue;               /* received datagrams: see udp.c */
	size_t queue_bytes;             /* as the kernel accounts for them */
	unsigned drops;                 /* datagrams that found the queue full */
	bool write_shut;

	/* The datagram that MSG_MORE or UDP_CORK holds back. */
	bool pending;
	bool pending_is_local;          /* as in struct route */
	struct packet pending_header;
	struct buf pending_data;
};

struct sock {
	struct sock *next;              /* in order of creation */
	int family;                     /* AF_INET, AF_INET6, or AF_NETLINK */
	int netlink_protocol;           /* NETLINK_SOCK_DIAG, or on a host NETLINK_ROUTE */
	bool datagrams;
	uint64_t cookie;                /* counts the sockets from 1 */
	uid_t uid;                      /* of its creator */
	uint64_t owner;                 /* see VIRTUAL_OWNER_KEY; 0: none */
	int state;                      /* TCP_CLOSE, TCP_LISTEN, TCP_SYN_SENT, TCP_SYN_RECV or TCP_ESTABLISHED */
	/* What connect has reported to the program.  This lags behind `state`, as socket.state does in Linux. */
	enum { SOCK_UNCONNECTED, SOCK_CONNECTING, SOCK_CONNECTED } connect_state;
	int error;                      /* not yet reported */
	bool nonblocking, read_shut;

	struct endpoint local, remote;
	struct endpoint requested;      /* the argument of bind, to which `local` returns after a disconnect */
	bool bound;                     /* it holds local.port */

	struct sock_pair pair;
	bool untrapped_writes;          /* a descriptor of it may be KIND_QUEUED_STREAM */
	int real_fd;                    /* the kernel's socket with the same address, for outside peers; or -1 */
	bool outside;                   /* it has had a peer outside the run */

	struct sockopt *options;
	size_t option_count;

	int backlog, accept_queue_len;  /* of a listener */
	struct sock *listener;          /* of a connection, until it is accepted */
	uint64_t accept_order;          /* its place in the accept queue; 0: not in the queue */

	struct tcp_sock tcp;
	struct udp_sock udp;
};

extern struct sock *sock_list;

struct sock *sock_new(int family, bool datagrams);
/* Frees the sockets that neither the program nor the network needs, if the table has grown enough. */
void sock_collect(void);
/* Records the inode of the program's end. */
void sock_set_inode(struct sock *, uint64_t inode);
/* These return nullptr if there is no such socket. */
struct sock *sock_of_fd(const struct thread *, int fd);
struct sock *sock_of_packet(const struct packet *);     /* its TCP connection */

/* Makes the program's writes to the socket stop in the tracer again. */
void sock_trap_writes(struct sock *);
/* The same for its reads and writes. */
void sock_trap_all(struct sock *);
/* Returns and clears the pending error, which is positive or 0.  `fd` is the thread's descriptor of the socket. */
int sock_error(struct sock *, struct thread *, int fd);
/* True if a call with these MSG_ flags waits. */
bool sock_blocks(const struct sock *, int flags);
/* Makes the thread wait for `events` if the call blocks.  Returns the call's result. */
long sock_wait(const struct sock *, struct thread *, int fd, short events, int flags);
/* Returns the number of bytes that the thread's call has transferred, or `otherwise` if there are none. */
long sock_partial_result(const struct thread *, long otherwise);

enum { SOCK_ADDRESS_UNSPEC = 1 };
/* Reads an address from the thread's memory.  Returns 0, -errno, or SOCK_ADDRESS_UNSPEC for the family AF_UNSPEC. */
int sock_read_address(const struct sock *, const struct thread *, uint64_t at, uint64_t len, struct endpoint *);
/* Stores an address and its length, as getsockname(2) does. */
int sock_write_address(const struct sock *, const struct thread *, uint64_t at, uint64_t len_at,
		       const struct endpoint *);

#endif
