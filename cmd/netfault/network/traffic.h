/*
 * traffic: messages under way on a faulty network: each gets its fate when it is sent, waits until its time, and is
 * handed over in the order of (time, number).  Faults begin and end beside them.
 *
 * No descriptors, no clock, no processes: whoever runs it (cmd/netfault/realtime, cmd/netfault/lockstep in virtual time) says
 * what time it is, never an earlier one than before.  So it is a function of its seed and of what it is called with.
 *
 * Invariant: the trace has one more event for each copy of a message that was sent: delivered or dropped.
 */
#ifndef NETWORK_TRAFFIC_H
#define NETWORK_TRAFFIC_H

#include "lib/core/kit/index.h"
#include "lib/format/trace/trace.h"
#include "cmd/netfault/network/chain.h"
#include "cmd/netfault/network/pool.h"
#include "cmd/netfault/network/queue.h"

struct traffic_options {
	struct fault_options fault;
	bool cut_at_send;                       /* a partition stops what is sent in it; else what would arrive in it */
	bool packets;                           /* the lines encode the packets of hosts */
	struct trace *trace;                    /* or NULL; the caller's */
	const struct trace_replay *replay;      /* or NULL; the caller's */
	struct chain *chain;                    /* sees each line that is sent; or NULL; the caller's */
	uint64_t delay_ns;                      /* of a link without a delay setting; no heal or calm ends it */
	size_t bytes_max;                       /* under way at once; more is lost with why "queue"; 0: no bound */
	size_t overhead_bytes;                  /* that each message under way counts besides its line */
};

/* A further one shares its record, and so its name in the trace, with all that are too many: "?" to "?". */
enum { TRAFFIC_LINKS_MAX = 1 << 20 };

/* One direction between two names. It exists from its first use until the traffic is closed. */
struct traffic_link {
	struct trace_link names;        /* slices of `text` */
	bool elsewhere;                 /* the caller's: a node's messages have had their faults, except partitions */
	void *of;                       /* the caller's; reset to NULL when nodes come or go */
	uint64_t seq;                   /* of the message sent last */
	struct fault_link model;
	struct fault_settings settings; /* as of `version` */
	uint64_t version;               /* of the net; UINT64_MAX: none yet */
	bool perfect;                   /* the settings do nothing */
	int from_index, to_index;       /* of nodes; -1 */
	int from_side, to_side;         /* as fault_net_end returns them */
	char text[];
};

/* Identifies one copy of a message. */
struct traffic_copy {
	struct traffic_link *link;
	uint64_t seq;
	unsigned number;                /* from 1 */
};

struct traffic_message {
	struct traffic_copy copy;
	size_t room, len;               /* bytes of the piece of memory, and of the line */
	const char *why;                /* it is lost when it arrives, as a replayed trace tells; NULL: not */
	uint32_t hops;                  /* of the traffic, when the message was sent */
	bool replayed;                  /* and no partition stops it: its trace has told all */
	bool of_client;                 /* an end of its link was not a node when it was sent */
	char line[];                    /* and a newline */
};

struct traffic {
	struct traffic_options options;
	struct fault_net *net;          /* the caller starts and ends its faults */
	bool faults_held;               /* the caller's: the settings of links do not apply yet */
	uint32_t hops;                  /* the caller's: each message that waits stores it, and traffic_take restores it */
	struct traffic_queue queue;     /* the messages under way */
	size_t bytes, of_clients;       /* their size; how many are from or to a client */
	uint64_t overflowed;            /* dropped as too much was under way */
	struct traffic_pool pool;
	struct memory memory;           /* owns the links and their tables */
	struct traffic_link **link;
	uint32_t links, room;
	struct index by_names;
	struct traffic_copy handed;     /* the last delivery, which is not traced yet; or its link is NULL */
	uint64_t handed_ns;
	struct traffic_message *taken;  /* lent to the caller until the next call */
};

/* As fault_net_new.  With `replay` its orders are the plan, and settings, nemesis and calm are not looked at. */
__attribute__((warn_unused_result))
struct traffic *traffic_new(const struct traffic_options *, size_t *bad, const char **why);
/* Traces what is under way as dropped, "asleep", and frees the traffic. */
void traffic_close(struct traffic *, uint64_t now_ns);

/* As `add`, which is fault_net_add or one of its variants, with false for -1; and as fault_net_remove. */
__attribute__((warn_unused_result))
bool traffic_add_node(struct traffic *, const char *name, int (*add)(struct fault_net *, const char *));
void traffic_remove_node(struct traffic *, const char *name);

/* Finds or creates a link. The names are copied. */
struct traffic_link *traffic_link(struct traffic *, struct wire_text from, struct wire_text to);

/* Would a message on any link be passed on at once, with no record kept of it?  Then traffic_send need not be called. */
bool traffic_idle(const struct traffic *);

/*
 * A line (no newline) is sent.  True: it is to be handed over at once by the caller, as it is, and counts as delivered
 * (traffic_undelivered takes that back).  False: it is lost, or waits here.
 */
bool traffic_send(struct traffic *, uint64_t now_ns, struct traffic_link *, const char *line, size_t len);
/* A line that passes no faults, as init: only told in the trace, as delivered. */
void traffic_tell(struct traffic *, uint64_t now_ns, struct traffic_link *, const char *line, size_t len);
/* The line just sent, or just taken, could not be handed over: why is "down", "queue" or "nobody". */
void traffic_undelivered(struct traffic *, uint64_t now_ns, struct traffic_link *, const char *why);

/* When the next message arrives; FAULT_NEVER. */
uint64_t traffic_next(const struct traffic *);

/* Returns the next one that has arrived by now_ns, or NULL.  It is valid until the next call of any function here. */
const struct traffic_message *traffic_take(struct traffic *, uint64_t now_ns);
/* Returns how many messages from or to a client are under way. */
size_t traffic_clients_under_way(const struct traffic *);

/*
 * The trace of the options or NULL, with all told in it that has happened so far: whoever writes an event of his own
 * asks for it each time, as the delivery told last waits to be taken back by traffic_undelivered.
 */
struct trace *traffic_trace(struct traffic *);

#endif
