/*
 * What a carrier's files share: see tcp.h.
 *
 *     tcp/carrier.c     the process: orders, connections that are made, the loop
 *     tcp/way.c         what befalls bytes between two sockets
 *     tcp/ends.c        the sockets: watched, closed, and what is told of them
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
	uint32_t events;                /* asked of epoll; 0: it is not in there */
	bool connected;
};

struct way {
	struct connection *c;
	struct end *from, *to;
	struct buf out;                 /* due, and not written yet */
	size_t under_way;               /* bytes of pieces */
	size_t pieces;
	uint64_t due_ns;                /* of the last one: nothing overtakes it */
	uint64_t passed;                /* bytes, ever */
	uint64_t seq;                   /* of the last piece, from 1 */
	struct fault_link link;
	bool looks;                     /* a piece of that kind is under way */
	bool in_bulk;                   /* the last read was large */
	bool ended;                     /* the sender has said all */
	enum tcp_by by;                 /* or a fault */
	bool shut;                      /* and the receiver knows */
};

struct connection {
	struct server *server;
	struct connection *before, *next;
	uint64_t number, began_ns;
	double drawn;                   /* 0 .. 1: below a share, it is of those that faults are for */
	struct end end[TCP_WAYS];       /* the client's, the server's: where a way begins */
	struct way way[TCP_WAYS];
	const struct addrinfo *host;    /* tried last */
	size_t held;                    /* bytes of memory, as the process counts them */
	struct piece *reset;            /* by its age, if any, and when; it is no piece of a way */
	uint64_t reset_ns;
	bool over;
	bool listed;                    /* among those that ended in this turn */
};

/* LEFT: its sender has reset it; LOOK: may it be read again? */
enum piece_kind { BYTES, END, LEFT, RESET, LOOK };
/* way: NULL where it has nothing to do any more. */
struct piece { struct way *way; enum piece_kind kind; uint64_t seq; size_t len; char bytes[]; };

struct server {
	const struct net_tcp *options;
	const struct addrinfo *hosts;
	struct address address;
	struct tcp_state state;
	bool quiet[TCP_WAYS];           /* no fault is in force that way */
	struct connection *first;
};

extern struct tcp_process {
	const struct tcp_carrier *options;
	struct server *server;
	int epoll;
	int pipe[2];                    /* empty between two reads */
	size_t held;                    /* bytes of memory, by all connections */
	uint64_t now_ns;
	struct traffic_queue queue;
	struct connection *over;        /* closed in this turn */
	char chunk[TCP_READ_BYTES];
} tcp_process;

/* --- Sockets --- */

/* Of events: 0 is none. */
void tcp_watch(struct end *, uint32_t events);
void tcp_close_end(struct end *, bool reset);
/* Both ends are closed; memory goes at the end of a turn. */
void tcp_finish(struct connection *, bool reset);
/* The same, told of: by who sends that way, or a fault. */
void tcp_reset(struct way *, enum tcp_by);
void tcp_free_finished(void);
/* Once no piece of it is under way. */
void tcp_free_if_over(struct connection *);
void tcp_forget_reset(struct connection *);
/* To the network, which keeps the record; it hears of failures in any case. */
void tcp_tell(const struct way *, enum tcp_event_kind, uint64_t seq, const char *bytes, size_t len, int why);

/* --- Bytes --- */

/* Its sender has something, or has ended. */
void tcp_read(struct way *);
/* Its receiver takes more. */
void tcp_flush(struct way *);
/* A piece under way is due. */
void tcp_arrive(struct piece *);
/* By its age, where its settings say so. */
void tcp_plan_reset(struct connection *);
/* What each end is to be watched for: whenever anything of the connection has changed. */
void tcp_watch_both(struct connection *);

#endif
