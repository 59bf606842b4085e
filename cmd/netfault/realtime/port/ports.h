/*
 * ports: the ends that have descriptors, and the state that they share.  port.h has their I/O.
 *
 * A kind of connection embeds a struct port, and defines a struct port_kind.  The files of this directory know no kind.
 *
 * Invariant: a port is in at most one of the three lists.  Only its `turn_ended` frees it, and only while it is closed and
 * not dirty.  Routing a line can therefore close any connection, but leaves every pointer valid.
 */
#ifndef NETFAULT_REALTIME_PORT_PORTS_H
#define NETFAULT_REALTIME_PORT_PORTS_H

#include "cmd/netfault/realtime/port/budget.h"
#include "cmd/netfault/realtime/port/intake.h"
#include "cmd/netfault/realtime/port/negotiation.h"
#include "cmd/netfault/realtime/port/send_buffers.h"
#include "cmd/netfault/router/router.h"

enum {
	PORT_READ_BYTES = 1 << 18,      /* per read */
	PORT_PIPE_BYTES = 1 << 20,      /* of a pipe to or from a node; less if there are many nodes */
};

/* The first three operations of the port may be nullptr. */
struct port_kind {
	struct end_ops end;             /* `put` is port_put */
	/* Returns false if the readable port is not to be read now. */
	bool (*before_read)(struct port *);
	/* Takes the whole lines that were read, in place of the router. */
	void (*receive)(struct port *, const char *lines, const char *end);
	/* Returns the lines to write in place of the router's. */
	struct wire_text (*filter)(struct port *, const char *lines, const char *end);
	/* The input has ended, or has failed with this errno. */
	void (*input_ended)(struct port *, int why);
	/* Called at the end of a turn for a dirty port, after its queue was written.  It must handle `broken`. */
	void (*turn_ended)(struct port *);
	bool is_accepted;               /* by a listener, so it may be speaking another protocol */
	bool throttles_senders;         /* while its queue is long */
};

struct port {
	struct router_end end;
	const struct port_kind *kind;
	struct ports *all;
	struct linked_node link;
	struct channel io;

	/* Input: */
	struct buf partial;             /* an incomplete line */
	uint64_t pace_ms;               /* its last progress: the connection, the start of a line, or a piece of one */
	size_t pace_len;                /* of `partial` at that time */
	bool known;                     /* its first line has arrived, or needs no check */
	bool skipping;                  /* inside a line that is too long */
	bool dismissed;                 /* netfault is closing it, and ignores its input */
	struct port *held_by;           /* it is not read until this port's queue is short; may be the port itself */
	struct linked_node held_link;

	/* Output: */
	struct buf queue;
	bool full;                      /* it waits until `out` is writable */
	uint64_t full_ms;               /* since then */
	bool overflowed;                /* a loss of lines has been logged */
	bool is_paused;                 /* its reader is stopped, so nobody waits for it */
	struct linked_list held;        /* the ports whose `held_by` it is */
	bool holds;                     /* one of them is not being watched */
	int broken;                     /* the errno of a failed write, or 0 */

	bool dirty;
	struct port *next_dirty;
	struct budget_account account;
	struct intake_ticket ticket;
	struct send_buffer_slot *send_buffer;   /* nullptr: it has no large one */
};

/* Why netfault has closed a connection. */
enum closing {
	CLOSED_FOREIGN, CLOSED_SLOW, CLOSED_UNREAD, CLOSED_SILENT, CLOSED_MANY, CLOSED_MEMORY, CLOSED_DISPLACED, CLOSED_REVOKED,
	CLOSED_NODE, CLOSINGS,
};

struct ports {
	struct run *run;
	struct router *router;
	uv_loop_t *loop;
	struct linked_list clients;     /* the newest first */
	struct linked_queue nodes, peers;
	struct port *stdio;             /* the client on stdin and stdout, while it is open */
	struct port *dirty;             /* the ports that need attention at the end of the turn */
	size_t descriptors;             /* the limit of this process */
	size_t hold_bytes;              /* a longer queue holds its clients back */
	bool crowded;                   /* so much is in flight that all clients are held back */
	uint64_t closings[CLOSINGS];
	struct budget budget;
	struct intake intake;
	struct send_buffers send_buffers;
	struct closer closer;
	struct negotiations negotiations;
	char chunk[PORT_READ_BYTES + TLS_READ_SLACK];   /* the last read; one buffer for all ports stays in the cache */
};

/* The struct must be zeroed, and the loop initialized.  Exits if --certificate is invalid. */
void ports_open(struct ports *, struct router *, uv_loop_t *);
void ports_close(struct ports *);

/* Prepares a zeroed port, which is closed and in no list. */
void port_init(struct port *, struct ports *, const struct port_kind *, struct router_end);
/* The new kind must embed the port in the same struct. */
void port_set_kind(struct port *, const struct port_kind *);
/* Makes the port dirty. */
void port_touch(struct port *);
void ports_touch_clients(struct ports *);
/* Counts the lines in its queue as lost. */
void port_lose_queue(const struct port *, enum router_loss);

/* False for stdin, for the connection of another host, and for the node of a hub. */
static inline bool is_accepted_client(const struct router_end *e)
{
	return e->access && e->access != ACCESS_PEERS && e->role == ROUTER_CLIENT;
}

#endif
