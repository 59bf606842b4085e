/*
 * Private to a carrier process: see tcp.h.
 *
 *     carrier.c     the event loop, orders, and connecting to servers
 *     direction.c   forwards bytes in one direction, and applies faults to them
 *     ends.c        watches and closes sockets, and reports events
 */
#ifndef TCP_INSIDE_H
#define TCP_INSIDE_H

#include "lib/base/buf.h"
#include "lib/base/address.h"
#include "lib/netfault/router/queue.h"
#include "lib/netfault/tcp/tcp.h"

enum { TCP_READ_BYTES = 1 << 18 };

struct connection;

/* A socket. */
struct end {
	struct connection *c;
	int fd;
	uint32_t events;                /* registered with epoll; 0: not registered */
	bool connected;
};

struct direction {
	struct connection *c;
	struct end *from, *to;
	struct buf out;                 /* due, and not written yet */
	size_t queued;                  /* bytes in its queued pieces */
	size_t pieces;
	uint64_t due_ns;                /* of the last piece; no later piece overtakes it */
	uint64_t passed;                /* total bytes read */
	uint64_t seq;                   /* of the last piece, from 1 */
	struct fault_link link;
	bool looks;                     /* a LOOK piece is queued */
	bool in_bulk;                   /* the last read was large */
	bool ended;                     /* nothing more is read from the sender */
	enum tcp_by by;                 /* the cause of that: the sender or a fault */
	bool shut;                      /* the end has been passed on to the receiver */
};

struct connection {
	struct server *server;
	struct connection *before, *next;
	uint64_t number, began_ns;
	double drawn;                   /* random, 0 to 1; faults apply if it is below their `share` */
	struct end end[TCP_DIRS];       /* client, server; direction i reads from end i */
	struct direction dir[TCP_DIRS];
	const struct addrinfo *host;    /* the address tried last */
	size_t held;                    /* its part of tcp_process.held */
	struct piece *reset;            /* the timer of a reset by age, or NULL; not counted in `pieces` */
	uint64_t reset_ns;
	bool over;
	bool listed;                    /* it is in tcp_process.over */
};

/* A piece is queued data or a timer. LEFT: the sender reset the connection. LOOK: check whether to read again. */
enum piece_kind { BYTES, END, LEFT, RESET, LOOK };
/* `dir` is NULL in a cancelled piece. */
struct piece { struct direction *dir; enum piece_kind kind; uint64_t seq; size_t len; char bytes[]; };

struct server {
	const struct net_tcp *options;
	const struct addrinfo *hosts;
	struct address address;
	struct tcp_state state;
	bool quiet[TCP_DIRS];           /* no fault setting is active in that direction */
	struct connection *first;
};

extern struct tcp_process {
	const struct tcp_carrier *options;
	struct server *server;
	int epoll;
	int pipe[2];                    /* empty between two reads */
	size_t held;                    /* bytes buffered by all connections */
	uint64_t now_ns;
	struct traffic_queue queue;
	struct connection *over;        /* closed in this turn */
	char chunk[TCP_READ_BYTES];
} tcp_process;

/* --- Sockets --- */

/* Sets the epoll events of a socket. 0 removes it from epoll. */
void tcp_watch(struct end *, uint32_t events);
void tcp_close_end(struct end *, bool reset);
/* Closes both sockets. The memory is freed no earlier than the end of the turn. */
void tcp_finish(struct connection *, bool reset);
/* Resets both sockets, and reports the cause: this direction's sender or a fault. */
void tcp_reset(struct direction *, enum tcp_by);
void tcp_free_finished(void);
/* Frees a finished connection once none of its pieces is queued. */
void tcp_free_if_over(struct connection *);
void tcp_forget_reset(struct connection *);
/* Sends an event to the main process for the trace. Without a trace, only TCP_FAILED is sent. */
void tcp_tell(const struct direction *, enum tcp_event_kind, uint64_t seq, const char *bytes, size_t len, int why);

/* --- Bytes --- */

/* Call when the sender's socket is readable. */
void tcp_read(struct direction *);
/* Call when the receiver's socket is writable. */
void tcp_flush(struct direction *);
/* Call when a queued piece is due. Frees the piece. */
void tcp_arrive(struct piece *);
/* Schedules or cancels the reset by age, according to the current settings. */
void tcp_plan_reset(struct connection *);
/* Updates the epoll events of both sockets. Call after every change to the connection. */
void tcp_watch_both(struct connection *);

#endif
