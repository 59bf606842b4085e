/*
 * maelstrom: Maelstrom's workloads. Clients send requests to the nodes, record a history and return a verdict.
 *
 *     setup   each node receives a setup message, such as the topology, and replies
 *     load    operations arrive at random times; an idle client sends the next one to its own node
 *     retry   all faults have ended; the load continues while some kind of operation has never succeeded
 *     probe   only with `strict`: each node must serve some more operations, which include a read and a write
 *     rest    no operation starts
 *     last    a final read fetches each node's state
 *     probe   for a store, whose writes would overwrite what the final reads check, the probes come here instead
 *     over
 *
 * The module has no clock and no I/O: the router supplies the time and carries the lines. The seed decides all random
 * choices.
 */
#ifndef MAELSTROM_MAELSTROM_H
#define MAELSTROM_MAELSTROM_H

#include "lib/base/buf.h"
#include "lib/base/histogram.h"
#include "lib/base/cli/opt.h"

#include <stddef.h>
#include <stdint.h>

enum { MAELSTROM_WHY_BYTES = 512, MAELSTROM_CLIENTS_MAX = 10000 };

struct maelstrom_workload;

/* In the order of `topologies` in options.c. */
enum maelstrom_topology { TOPOLOGY_GRID, TOPOLOGY_LINE, TOPOLOGY_TOTAL, TOPOLOGY_TREE2, TOPOLOGY_TREE3, TOPOLOGY_TREE4 };

enum maelstrom_mix { MIX_READ, MIX_WRITE, MIX_CAS, MIX_KINDS };

/* The run fails if it violates one of these limits. 0 means no limit. */
struct maelstrom_limits {
	uint64_t messages;              /* messages between nodes per operation, in millionths */
	uint64_t median_ns, max_ns;     /* of the propagation delay if there is one, else of the latency */
	uint64_t availability;          /* minimum fraction of served operations, in millionths */
};

struct maelstrom_options {
	const struct maelstrom_workload *workload;
	const char *const *node;        /* not copied */
	size_t nodes;
	uint64_t seed;
	uint64_t clients;               /* per node */
	uint64_t rate;                  /* operations per second, in millionths */
	uint64_t time_ns, rest_ns;      /* durations of the load and rest phases */
	uint64_t timeout_ns;            /* of an operation */
	uint64_t ops;                   /* maximum; 0: unlimited */
	uint64_t keys;                  /* keys in use at one time */
	uint64_t txn_ops;               /* maximum per transaction */
	uint64_t topology;              /* enum maelstrom_topology */
	uint64_t level;                 /* enum judge_level, for transactions */
	uint64_t mix[MIX_KINDS];        /* the weights of the operations of lin-kv */
	struct maelstrom_limits limits;
	const char *only;               /* the numbers of the operations to send, as 1-3+7, up to a comma; nullptr: all */
	bool timed;                     /* the settings give the length of the load phase */
	bool chained;                   /* unless `timed`, the load phase lasts until maelstrom_recovered */
	bool strict;                    /* there is a probe phase */
	bool retries;                   /* there is a retry phase */
	bool faultless;                 /* no fault can hit a request or a node, so every echo must succeed */
};

/* Parses NAME[:SETTING=VALUE,...], which must outlive the options, and fills in the defaults. Exits on an error. */
void maelstrom_read(struct maelstrom_options *, const struct opt_state *);
const char *maelstrom_workload_name(const struct maelstrom_workload *);

struct maelstrom;

/* The strings in the options must outlive the result. */
struct maelstrom *maelstrom_new(const struct maelstrom_options *);
void maelstrom_free(struct maelstrom *);

/* Does all work that is due, and appends the clients' requests to `lines`. First call it when all nodes are ready. */
void maelstrom_turn(struct maelstrom *, uint64_t now_ns, struct buf *lines);
/* Handles a line for one of the clients. The next turn sends any resulting request. */
void maelstrom_receive(struct maelstrom *, uint64_t now_ns, const char *line, size_t len);
/* Call when a node has started or restarted. Its pending requests are abandoned, and it gets the setup message. */
void maelstrom_node_started(struct maelstrom *, uint64_t now_ns, const char *node);
/* Ends the run with a negative verdict because a node failed. `how` is the reason. */
void maelstrom_failed(struct maelstrom *, uint64_t now_ns, const char *node, const char *how);
/* Call when the nodes have recovered from a chain of faults, or no chain can follow. */
void maelstrom_recovered(struct maelstrom *);
/* Returns the time of the next turn, or UINT64_MAX if the run is over. */
uint64_t maelstrom_due(const struct maelstrom *);
/* True once the load phase has ended. The caller then ends all faults. */
bool maelstrom_rests(const struct maelstrom *);
bool maelstrom_over(const struct maelstrom *);

/* Returns the new lines of the history (faultline-history(5)). The caller writes them and empties the buffer. */
struct buf *maelstrom_history(struct maelstrom *);

/* --- After the run has finished or was stopped --- */

struct maelstrom_count {
	uint64_t ops, ok, failed, unknown;
	uint64_t served;                /* ok, or failed on the data, like a cas mismatch */
	uint64_t messages;              /* between nodes, and with services */
	uint64_t spent_ns;              /* duration of the load phase */
};
/* Sets the number of messages, which the router counts. Call it before each turn: a store's final reads are left out. */
void maelstrom_messages(struct maelstrom *, uint64_t count);
struct maelstrom_count maelstrom_count(const struct maelstrom *);

enum maelstrom_verdict {
	MAELSTROM_YES, MAELSTROM_NO,
	MAELSTROM_BY_HISTORY,           /* lincheck must check the history; `why` has its options */
};
/* Returns the verdict, and appends its explanation to `why`. For MAELSTROM_NO, that starts with the anomaly. */
enum maelstrom_verdict maelstrom_check(struct maelstrom *, struct buf *why);

enum { MAELSTROM_LINES_MAX = 8 };

/* The evidence for MAELSTROM_NO. */
struct maelstrom_finding {
	const char *anomaly;            /* a constant, such as "lost message"; nullptr for any other verdict */
	char check[256];                /* the name of the failed check, by which shrinking compares failures */
	uint64_t ns;                    /* when the contradiction was complete, on the clock of the history */
	uint64_t line[MAELSTROM_LINES_MAX];     /* the history's invoke lines, from 1; the last shows the anomaly */
	size_t lines;                   /* 0 if no operation is involved, as when a node exits */
};

struct maelstrom_results {
	struct maelstrom_count count;   /* operations that are still in flight count as unknown */
	uint64_t end_ns;
	double availability;            /* fraction of operations that succeeded or failed on the data */
	double messages;                /* per operation */
	const struct histogram *latency;        /* from an operation's scheduled start to its reply */
	/* Until an acknowledged element was visible on all nodes, as far as the reads show; nullptr: not measured. */
	const struct histogram *delay;
	/* maelstrom_check completes these: */
	const struct maelstrom_finding *finding;
	struct buf *warnings;           /* a line for each oddity of the nodes; the caller may change it */
	const struct buf *gaps;         /* the reasons why a pass proves little, each followed by a NUL */
};
/* Call once. */
struct maelstrom_results maelstrom_results(struct maelstrom *);

#endif
