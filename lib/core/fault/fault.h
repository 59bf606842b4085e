/*
 * fault: the faulty network as a model: what happens to each message and when faults begin and end, from a seed.
 *
 * Pure: no clock, no I/O, no JSON, no libm; the same draws on every machine.  Times are nanoseconds since the
 * run began.
 *
 * Every draw is a function of (seed, purpose, from, to, n) alone, where n is the message's number on its link
 * (or a count of the purpose's own): to add a client, a link or a fault moves no draw of another one.
 * Correlation, bursts and rates hold state of a link and a purpose besides.
 */
#ifndef FAULT_FAULT_H
#define FAULT_FAULT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif
#pragma GCC visibility push(default)

enum {
	FAULT_NODES_MAX = 2112,         /* names that partitions and faults of processes know */
	FAULT_ORDERS_MAX = 1 << 16,     /* planned, and in force */
	FAULT_COPIES_MAX = 2,
	FAULT_LINK_STREAMS = 11,
	FAULT_WHY_BYTES = 160,
	FAULT_OPTIONS_ID = 1000000,     /* the id of fault_options.settings; the permanent orders have the next ids */
};
#define FAULT_NEVER UINT64_MAX
#define FAULT_DELAY_NS_MAX (UINT64_C(86400) * 1000000000)       /* of one message, by distribution: a day */

/* --- Draws --- */

struct fault_stream { uint64_t key; };

/* Names need no NUL; "" where the purpose has no link. */
struct fault_stream fault_stream(uint64_t seed, const char *purpose, const char *from, size_t from_len,
				 const char *to, size_t to_len);
/* Draw n: 64 bits; evenly in [0, 1); evenly in 0 .. bound - 1 (0 if bound is 0). */
uint64_t fault_bits(struct fault_stream, uint64_t n);
double fault_unit(struct fault_stream, uint64_t n);
uint64_t fault_below(struct fault_stream, uint64_t n, uint64_t bound);

/* --- What a link does to messages --- */

/*
 * How often, 0 .. 1.  With a correlation c, 0 .. 1, a draw is the one before it again with probability c, and else a new one.  So
 * draws are distributed as without, and those k messages apart correlate with c^k: the share is p, in clusters, and a delay has the
 * distribution that it names, whichever that is.  netem's mean of both draws gathers about the middle: it loses next to nothing at a
 * small p.
 */
struct fault_chance { double p, correlation; };

enum fault_distribution {
	FAULT_CONSTANT,                 /* a */
	FAULT_UNIFORM,                  /* a .. b */
	FAULT_NORMAL,                   /* mean a, standard deviation b; never below 0 */
	FAULT_EXPONENTIAL,              /* mean a */
	FAULT_PARETO,                   /* at least a, with `shape` (> 1) */
};

struct fault_delay {
	enum fault_distribution distribution;
	uint64_t a_ns, b_ns;
	double shape, correlation;
};

/* Gilbert and Elliott's two states: good to bad with p, back with r, a message; lost with `bad` or `good` in them. */
struct fault_burst { double p, r, bad, good; };

/* Which members of fault_settings something sets. */
enum fault_setting {
	FAULT_SET_LOSS = 1, FAULT_SET_BURST = 2, FAULT_SET_DELAY = 4, FAULT_SET_DUPLICATE = 8, FAULT_SET_REORDER = 16,
	FAULT_SET_CORRUPT = 32, FAULT_SET_TRUNCATE = 64, FAULT_SET_RATE = 128, FAULT_SET_ALL = 255,
	/* Of connections, which carry bytes: for whoever has some; messages know nothing of them. */
	FAULT_SET_CHUNK = 256, FAULT_SET_CLOSE = 512, FAULT_SET_RESET = 1024, FAULT_SET_LIMIT = 2048, FAULT_SET_SHARE = 4096,
	FAULT_SET_CONNECTIONS = 7936,
	/* With RESET or LIMIT: it counts from the start of the fault, if that is later, and 0 acts immediately. */
	FAULT_SET_RESET_RELATIVE = 8192, FAULT_SET_LIMIT_RELATIVE = 16384,
	FAULT_SET_SHARE_ONLY = 32768,   /* with SHARE: the share applies to this order alone, not to the whole link */
};

/* All zero: a perfect link. */
struct fault_settings {
	unsigned set;                           /* of enum fault_setting; a member that is not set means nothing */
	struct fault_chance loss, duplicate, reorder, corrupt, truncate;
	struct fault_burst burst;
	struct fault_delay delay;
	uint64_t reorder_ns;                    /* a reordered message waits so much longer at most, evenly drawn */
	uint64_t rate_bits;                     /* a second; 0: no bound */
	uint64_t queue_bytes;                   /* that may wait for the rate; more is lost; 0: no bound */
	uint64_t chunk_bytes, chunk_ns;         /* bytes go on in such pieces, each so much after the one before */
	uint64_t close_ns;                      /* the end of a connection arrives so much later */
	uint64_t reset_ns;                      /* a connection is reset when it is so old; 0: it is not */
	uint64_t limit_bytes;                   /* it is closed after so many bytes; 0: it is not */
	double share;                           /* of the connections, 0 .. 1, that all this is for */
};

/* Takes over what `over` sets, except a share that applies to `over` alone. */
void fault_settings_add(struct fault_settings *, const struct fault_settings *over);
/* Does it nothing to any message? */
bool fault_settings_none(const struct fault_settings *);

enum fault_why { FAULT_PASSES, FAULT_LOSS, FAULT_BURST, FAULT_RATE, FAULT_CUT, FAULT_WHYS };
/* "loss", "burst", "rate", "partition"; NULL for PASSES */
const char *fault_why_text(enum fault_why);

/* A copy of a message: the first has number 1. */
struct fault_copy {
	uint64_t delay_ns;
	uint64_t corrupt;                       /* 0: not; else drawn, for fault_damage */
	uint64_t truncate;                      /* the same */
};

struct fault_fate {
	enum fault_why why;                     /* not PASSES: lost, and the rest says nothing */
	unsigned copies;
	struct fault_copy copy[FAULT_COPIES_MAX];
};

/* A link between two names, one way: what is remembered from message to message. */
struct fault_link {
	uint64_t messages;                      /* so far: the number of the last one, from 1 */
	uint64_t free_ns;                       /* when the rate has let go all that came so far */
	bool bad;                               /* of a burst */
	double last[8];                         /* of correlated draws, by purpose */
	struct fault_stream stream[FAULT_LINK_STREAMS];         /* by purpose: message n's draw is n of each */
};

void fault_link_init(struct fault_link *, uint64_t seed, const char *from, size_t from_len, const char *to, size_t to_len);

/*
 * The next message on the link, `bytes` long with its newline, sent at now_ns.  Counts it.
 *
 * Its draws are made whatever befalls it.  A lost message does not take up the rate; a second copy does, behind the
 * first, and where the queue has no room for it there is none.  Delay and reordering are each copy's own, and come after the rate.
 */
void fault_fate(struct fault_link *, const struct fault_settings *, uint64_t now_ns, size_t bytes, struct fault_fate *);

/*
 * Corrupts and truncates a line of `len` bytes (no newline) in place as its copy says; returns the new length.  It
 * stays one line: no newline is made; and something of it does change, if it has a byte.
 */
size_t fault_damage(const struct fault_copy *, char *line, size_t len);

/* --- Faults of the whole: orders, and when they begin and end --- */

enum fault_kind {
	FAULT_ORDER_LINK,               /* sets members of links */
	FAULT_ORDER_PARTITION,
	FAULT_ORDER_ISOLATE,            /* each of `nodes` is cut off from all others */
	FAULT_ORDER_HEAL,               /* ends partitions, isolations and link orders, or the one with that id */
	FAULT_ORDER_CRASH, FAULT_ORDER_RESTART, FAULT_ORDER_PAUSE, FAULT_ORDER_RESUME,
	FAULT_ORDER_SKEW,               /* a clock runs ahead by an offset, and `drift` times as fast */
	FAULT_ORDER_CALM,               /* ends everything: heal, resume, restart, skew 0, the options' settings; no nemesis after it */
	FAULT_ORDER_DISK,               /* a node's disk fails or is slow; with neither, it works again */
	FAULT_ORDER_DAMAGE,             /* one file of each node is damaged; this has no duration, and is never in force */
	FAULT_ORDER_STALL,              /* a thread waits at a call; only planned, and always with a trigger */
	FAULT_ORDERS,
};

/* Partitions by their shape; all but GROUPS are drawn from the seed, over the nodes. */
enum fault_shape {
	FAULT_GROUPS,                   /* as `nodes` says */
	FAULT_HALVES,                   /* two, as even as can be */
	FAULT_MAJORITY,                 /* a random majority, and the rest; of two nodes one */
	FAULT_MINORITY_THIRD,           /* less than a third is cut off; of two or three nodes one */
	FAULT_ONE,                      /* one node, and the rest */
	FAULT_RING,                     /* every node sees a majority, and no two the same one: `nodes` is the ring, a node sees
					   its neighbours on both sides; below 4 nodes that is all of them.  one_way:
					   it hears those that follow it, from 3 nodes on */
	FAULT_BRIDGE,                   /* two halves that only one node sees both of: "half|one|half" */
	FAULT_SHAPES,
};

enum fault_disk_error { FAULT_DISK_WORKS, FAULT_DISK_EIO, FAULT_DISK_ENOSPC };

struct fault_disk {
	enum fault_disk_error error;
	bool only_flush;                /* EIO: writes succeed, and only flushes fail */
	uint64_t delay_ns;              /* added to each flush */
};

enum fault_call {
	FAULT_CALL_NONE,
	FAULT_CALL_WRITE, FAULT_CALL_FLUSH, FAULT_CALL_CREATE, FAULT_CALL_RENAME, FAULT_CALL_UNLINK, FAULT_CALL_TRUNCATE,
	FAULT_CALL_SEND,                /* to another host, while a write is unflushed */
	FAULT_CALL_MODE,                /* a change of permissions; this and the next ones trigger only stalls */
	FAULT_CALL_READ, FAULT_CALL_OPEN, FAULT_CALL_CLOSE, FAULT_CALL_STAT, FAULT_CALL_SEEK, FAULT_CALL_LOCK, FAULT_CALL_MAP,
	FAULT_CALL_UNMAP, FAULT_CALL_WAIT, FAULT_CALL_WAKE, FAULT_CALL_SPAWN,
	FAULT_CALL_ANY,                 /* a stall that names no call */
	FAULT_CALLS,
};

enum fault_moment { FAULT_BEFORE, FAULT_DURING, FAULT_AFTER, FAULT_MOMENTS };

enum { FAULT_FILE_BYTES_MAX = 255, FAULT_HOST_BYTES_MAX = 64 };

/* Ties a planned order to a call.  The net checks such an order, but the caller starts it, with fault_net_order. */
struct fault_trigger {
	enum fault_call call;           /* NONE: the order has no trigger */
	enum fault_moment moment;
	uint64_t skipped;               /* matching calls from at_ns on that pass first */
	char file[FAULT_FILE_BYTES_MAX + 1];    /* a glob; empty: any file */
	char host[FAULT_HOST_BYTES_MAX + 1];    /* the node that makes the call; empty: any of the order's */
};

enum fault_damage_how { FAULT_DAMAGE_ANY, FAULT_DAMAGE_FLIP, FAULT_DAMAGE_ZERO, FAULT_DAMAGE_TRUNCATE, FAULT_DAMAGE_REMOVE };

/* The caller damages the file, and chooses all that is left open here. */
struct fault_file_damage {
	char file[FAULT_FILE_BYTES_MAX + 1];    /* a glob; empty: any file */
	enum fault_damage_how how;
	bool has_offset;
	uint64_t offset;
};

/* Text is owned by the order, NUL-terminated. */
struct fault_order {
	enum fault_kind kind;
	uint64_t at_ns;                 /* of a plan; else ignored */
	uint64_t for_ns;                /* ends by itself so much later; 0: does not */
	uint64_t id;                    /* 0: none yet; carried-out faults have one; HEAL: which to end, 0 all; ends: what ended */
	/*
	 * Names parted by ',', groups of them by '|': "n1,n2|n3".  "*": all nodes that the order does not name otherwise;
	 * "?": one of those drawn at random; "?2": two.  No name stands twice.
	 * LINK: `nodes` is a pattern "FROM>TO": names, or globs with '*' that match nodes alone, or "client", which is
	 * any name that is no node's, and the node of that name; "A<>B": both ways.  An exact name is a node's, or one of fault_options.clients.
	 * PARTITION: the groups are cut off from each other; nodes in none hear everybody and are heard.  A single group:
	 * it against all the rest.  With a shape other than GROUPS: empty, to be drawn; or what was drawn.
	 */
	char *nodes;
	enum fault_shape shape;
	bool one_way;                   /* PARTITION: the first group is not heard by the others, but hears them; ISOLATE: not heard */
	size_t line;                    /* of a plan's file, from 1: for whoever read it; 0: none */
	bool ends;                      /* told of by fault_out alone: it ends what an earlier order began, by its own time */
	bool permanent;                 /* LINK: as if of the options: in force from the beginning and never told of; no time
					   ends it; calm does, and a heal with its id */
	struct fault_settings settings; /* LINK */
	int64_t offset_ns;              /* SKEW */
	double drift;                   /* SKEW: 1 is right */
	bool kills;                     /* CRASH: only the processes die, and the machine keeps its power */
	struct fault_disk disk;         /* DISK */
	struct fault_trigger trigger;   /* CRASH, PAUSE, DISK, STALL */
	struct fault_file_damage damage;        /* DAMAGE */
	uint64_t stall_ns;              /* STALL: how long the thread waits; 0: the caller chooses */
};

void fault_order_release(struct fault_order *);
/* A copy of its own; false where there is no memory. */
__attribute__((warn_unused_result))
bool fault_order_copy(struct fault_order *to, const struct fault_order *from);

/* What the nemesis may do, bits. */
enum fault_nemesis {
	FAULT_NEMESIS_PARTITION = 1,    /* any shape, one-way ones too */
	FAULT_NEMESIS_ISOLATE = 2, FAULT_NEMESIS_ONE_WAY = 4,
	FAULT_NEMESIS_CRASH = 8, FAULT_NEMESIS_PAUSE = 16, FAULT_NEMESIS_SKEW = 32,
	FAULT_NEMESIS_LOSS = 64,        /* a burst of loss on some links */
	FAULT_NEMESIS_SLOW = 128,       /* long delays on some links */
	FAULT_NEMESIS_CRASH_ALL = 256,  /* all local nodes at once; else it crashes a minority of a group at most, or one */
	FAULT_NEMESIS_ALL = 511,        /* of those above, as seeds have had them since the first release */
	FAULT_NEMESIS_LINKS = 512,      /* single links carry nothing, one way too, and come back one by one */
	FAULT_NEMESIS_KILL = 1024,      /* like CRASH, with `kills` */
	FAULT_NEMESIS_DISK = 2048,      /* errors or slow flushes, on a minority or on all local nodes */
	FAULT_NEMESIS_DAMAGE = 4096,    /* damaged files, on one fixed minority of the local nodes, or on one node */
	FAULT_NEMESIS_STALL = 8192,     /* stalls of single threads, which the caller chooses: the net ignores this bit */
};

struct fault_options {
	uint64_t seed;
	const char *const *nodes;               /* names, the peers' too; the texts are kept */
	size_t node_count;
	size_t nodes_max;                       /* so many there may be with those of fault_net_add; 0: node_count */
	size_t local_count;                     /* the first so many have processes here: crash, pause, skew are for them alone */
	const size_t *group;                    /* kept: of each of these, which group it is in; NULL: all nodes are one */
	/*
	 * Some of these are servers, whose connections pass through here: settings of connections are for them alone.  Then a
	 * node "client" is all who connect to them.
	 */
	size_t server_first, server_count;
	const char *const *clients_known;       /* kept: names that LINK, PARTITION and ISOLATE may also use */
	size_t clients_known_count;
	struct fault_settings settings;         /* of all links between nodes */
	bool clients;                           /* ... and between nodes and clients */
	bool open;                              /* a wire, where anybody may speak: globs match those that are no nodes, too */
	const struct fault_order *orders;       /* planned; copied */
	size_t order_count;
	unsigned nemesis;                       /* bits */
	uint64_t every_ns;                      /* mean time from one of its faults to the next */
	uint64_t heal_after_ns;                 /* a fault that does not say how long it lasts; 0: until it is ended */
	uint64_t calm_ns;                       /* FAULT_ORDER_CALM then, and the plan from then on is left out; FAULT_NEVER: never */
	bool skew;                              /* the clocks are the caller's, who can skew them */
	bool disks;                     /* the caller can make the disks fail, and damage their files */
	bool late_nodes;                        /* a planned LINK starts even if no node matches it yet */
};

/*
 * What was carried out, in order: copies of the orders with all that was drawn filled in (names for shapes and
 * "?"; an id), at_ns when it was due, and `for_ns` as it is (heal_after_ns where it had none).  So a list of them,
 * carried out at the same times with the ends left out, and without nemesis, heal_after_ns and calm_ns, is the same faults.
 * Those of kinds CRASH to SKEW, and DISK, are for the shell to do to processes, the rest is done.  Valid until the next call.
 *
 * An order with `ends` reports that a fault has expired: HEAL with the fault's id, or RESTART, RESUME, SKEW or DISK with its nodes.
 * That order omits the nodes that have a newer fault of the same kind.  Such orders also follow CALM, and a HEAL that names
 * a fault of nodes.  At equal times, faults expire before others start.
 */
struct fault_out { const struct fault_order *orders; size_t count; };

struct fault_net;

/*
 * NULL where there is no memory (*why is NULL), or an order names what is no node or asks for what cannot be: then *bad is
 * its index and *why one clause, valid until the next such failure.  If another option is invalid, *bad is order_count.
 */
struct fault_net *fault_net_new(const struct fault_options *, size_t *bad, const char **why);
void fault_net_free(struct fault_net *);

/*
 * NULL, or why it cannot be carried out, one clause; nothing is changed then, and *out is empty.  What was due before
 * comes first in *out.  An id of its own, below 2^53, is kept where no fault in force has it.
 */
const char *fault_net_order(struct fault_net *, uint64_t now_ns, const struct fault_order *, struct fault_out *);
/* All that is due up to now_ns: plan, nemesis, ends, calm. */
void fault_net_advance(struct fault_net *, uint64_t now_ns, struct fault_out *);
/* When something is due; FAULT_NEVER. */
uint64_t fault_net_deadline(const struct fault_net *);
/* The number of planned orders that were skipped because their nodes were missing. */
size_t fault_net_skipped(const struct fault_net *);

/*
 * A node elsewhere comes, or goes, while the run goes on.  An order means what its text says, whoever is there: a newcomer is in no
 * group of a partition in force, is among "all others" of an isolation and of a single group, and is back in what names it if it
 * was there before.  Draws of links do not move; what is drawn over all nodes is from then on drawn over those that there are.
 * The nemesis does what it could do at the beginning.  Indexes of nodes that came after one that goes are one less then.
 *
 * The new node's index; -1: there are nodes_max, or a node has the name.  The name is kept until the node is removed.
 */
int fault_net_add(struct fault_net *, const char *name);
/* The same for a server, which precedes the remote nodes.  The servers must be the last local nodes. */
int fault_net_add_server(struct fault_net *, const char *name);
/* The same for another local node.  It fails if there are servers. */
int fault_net_add_local(struct fault_net *, const char *name);
/*
 * Removes a remote node or a server.  Faults stop naming a server, and end if that empties a group or a side of their
 * link.  The next fault_out reports those ends.  Any other index, such as -1, is ignored.
 */
void fault_net_remove(struct fault_net *, int node);

/* A node's index, or -1. */
int fault_net_node(const struct fault_net *, const char *name, size_t len);
/* The index of a node or of one of clients_known, or -1.  A client is cut off only by an order that names it. */
int fault_net_end(const struct fault_net *, const char *name, size_t len);
/* Is what `from` sends kept from `to`?  Indexes of fault_net_end; -1 is never cut off. */
bool fault_net_cut(const struct fault_net *, int from, int to);
/* Counts up whenever settings of some link may have changed. */
uint64_t fault_net_version(const struct fault_net *);
/* The settings of a link now; -1 for a client, whose name is given all the same. */
void fault_net_settings(const struct fault_net *, const char *from, size_t from_len, int from_index,
			const char *to, size_t to_len, int to_index, struct fault_settings *);
/* Does nothing happen to any message now: no settings on any link and no cut? */
bool fault_net_quiet(const struct fault_net *);
/* Is all calm: have the options' settings ended, too? */
bool fault_net_calm(const struct fault_net *);
/* Faults in force, in the order they began, with for_ns as what is left of it; the options' own settings are no order. */
void fault_net_in_force(const struct fault_net *, uint64_t now_ns, struct fault_out *);
/* The same, after the options' faults, which are `permanent`.  With two nodes, not NULL: only that link's orders. */
void fault_net_list(const struct fault_net *, uint64_t now_ns, const char *from, const char *to, struct fault_out *);
/* Counts the faults of fault_net_in_force in constant time, as of the last order or advance.  `kinds` has bit 1 << KIND for each. */
size_t fault_net_count(const struct fault_net *, unsigned kinds);

#pragma GCC visibility pop
#ifdef __cplusplus
}
#endif

#endif
