/*
 * Private to a worker process: see tcp.h.
 *
 *     worker.c      the event loop, commands, name lookups, and connecting to servers
 *     direction.c   forwards bytes in one direction, and applies faults to them
 *     ends.c        watches and closes sockets, keeps the timers, and reports events
 */
#ifndef TCP_INSIDE_H
#define TCP_INSIDE_H

#include "lib/base/buf.h"
#include "cmd/netfault/realtime/tcp/tcp.h"

enum { TCP_READ_BYTES = 1 << 18 };

struct connection;

/* A socket. */
struct end {
	struct connection *c;
	int fd;
	uint32_t events;                /* registered with epoll; 0: not registered */
	bool connected;
};

/* Queued data.  A piece without bytes is the end of the stream. */
struct piece {
	struct piece *next;
	uint64_t seq, read_ns, due_ns;
	uint64_t random_index;          /* its position in the link's random streams */
	uint64_t chunk_bytes;           /* the setting when it was read */
	size_t len;
	char bytes[];
};

struct direction {
	struct connection *c;
	struct end *from, *to;
	struct fault_settings settings; /* of the faults that apply to this connection; a field that is not set is 0 */
	struct buf out;                 /* due, and not written yet */
	struct piece *first, *last;     /* the queue */
	size_t queued;                  /* the memory of its pieces */
	uint64_t due_ns;                /* of the last piece; no later piece overtakes it */
	uint64_t passed, discarded;     /* total bytes read */
	uint64_t seq;                   /* of the last piece, from 1 */
	uint64_t reset_ns, limit;       /* the time of the reset, and `passed` at the close; or UINT64_MAX */
	uint64_t limit_order;           /* identifies the order that set a relative limit; or 0 */
	struct fault_link link;
	bool quiet;                     /* the settings do nothing */
	bool in_bulk;                   /* the last read was large */
	bool ended;                     /* nothing more is read from the sender */
	enum tcp_by by;                 /* the cause of that: the sender or a fault */
	bool resets;                    /* the sender has reset the connection; the reset follows its bytes */
	bool broken;                    /* the receiver has gone */
	bool shut;                      /* the end has been passed on to the receiver */
};

struct connection {
	struct server *server;
	struct connection *before, *next;
	uint64_t number, opened_ns;
	struct fault_stream share;      /* value 0 is compared with the link's share, and value ID with that fault's */
	struct end end[TCP_DIRS];       /* client, server; direction i reads from end i */
	struct direction dir[TCP_DIRS];
	size_t tried;                   /* addresses of the server */
	size_t held;                    /* its part of tcp_process.held */
	uint64_t wake_ns;               /* when tcp_advance is due, or UINT64_MAX */
	size_t place;                   /* in tcp_process.timers */
	bool over;
};

struct server {
	struct tcp_state state;
	struct buf faults, next_faults; /* arrays of struct tcp_fault: active, and waiting for their TCP_STATE */
	struct addrinfo *hosts;         /* from the last lookup; nullptr: a Unix socket */
	struct lookup *lookup;          /* in flight, or nullptr; the connections that wait for it come first */
	bool fixed;                     /* `hosts` needs no further lookup */
	struct connection *first;
};

extern struct tcp_process {
	const struct tcp_worker_options *options;
	struct server server[NET_TCPS_MAX];
	int epoll;
	int pipe[2];                    /* empty between two reads */
	int found[2];                   /* a pipe of pointers to finished lookups */
	size_t held;                    /* bytes buffered by all connections */
	uint64_t now_ns;
	struct connection **timers;     /* a heap of the open connections, by wake_ns */
	size_t connections, room;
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
/* Links a new connection to its server and to the timers. */
void tcp_register_connection(struct connection *);
void tcp_wake_at(struct connection *, uint64_t at_ns);
/* Frees the queued and the unwritten bytes. */
void tcp_drop_held(struct direction *);
/* Sends an event to the main process for the trace. Without a trace, only TCP_FAILED is sent. */
void tcp_report_event(const struct direction *, enum tcp_event_kind, uint64_t seq, const char *bytes, size_t len,
		      int why);

/* --- Bytes --- */

/* Call when the sender's socket is readable. */
void tcp_read(struct direction *);
/* Call when the receiver's socket is writable. */
void tcp_flush(struct direction *);
/* Applies the server's current faults, also to the queued pieces. */
void tcp_apply_faults(struct direction *);
/* Does what is due, and updates the epoll events and the timer. Call after every change to the connection. */
void tcp_advance(struct connection *);

#endif
