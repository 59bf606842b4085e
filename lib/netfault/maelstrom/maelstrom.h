/*
 * maelstrom: Maelstrom's workloads: clients that ask the nodes of a system, what each was answered as a history, and a verdict.
 *
 *     tell      each node hears what it has to know first, as its neighbours, and answers
 *     load      operations come at a steady rate; a client that is free does the next, at the node that is its own
 *     rest      the faults have ended, and nothing begins
 *     last      each node is asked once more for all that it has
 *     over
 *
 * No clock, no descriptors: whoever runs it (lib/netfault) says what time it is and carries the lines.  All is drawn from the seed.
 */
#ifndef MAELSTROM_MAELSTROM_H
#define MAELSTROM_MAELSTROM_H

#include "lib/base/buf.h"
#include "lib/base/opt.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { MAELSTROM_WHY_BYTES = 256, MAELSTROM_CLIENTS_MAX = 10000 };

struct maelstrom_workload;

/* As `topologies` in options.c. */
enum maelstrom_topology { TOPOLOGY_GRID, TOPOLOGY_LINE, TOPOLOGY_TOTAL, TOPOLOGY_TREE2, TOPOLOGY_TREE3, TOPOLOGY_TREE4 };

/* The verdict is no where one of them is passed; 0: there is none. */
struct maelstrom_limits {
	uint64_t messages;              /* between nodes, for an operation, in millionths */
	uint64_t median_ns, max_ns;     /* see maelstrom_delays */
	uint64_t availability;          /* least share of the operations that succeed, in millionths */
};

struct maelstrom_options {
	const struct maelstrom_workload *workload;
	const char *const *node;        /* kept */
	size_t nodes;
	uint64_t seed;
	uint64_t clients;               /* for each node */
	uint64_t rate;                  /* operations a second, in millionths */
	uint64_t time_ns, rest_ns;      /* of load and of rest */
	uint64_t timeout_ns;            /* of an operation */
	uint64_t ops;                   /* at most; 0: any number */
	uint64_t keys;                  /* at once */
	uint64_t txn_ops;               /* of a transaction, at most */
	uint64_t topology;              /* enum maelstrom_topology */
	uint64_t level;                 /* enum judge_level, for transactions */
	struct maelstrom_limits limits;
};

/* --workload's argument, NAME[:SETTING=VALUE,...], over what is usual; what is not right ends the process. */
void maelstrom_read(struct maelstrom_options *, const struct opt_state *);
const char *maelstrom_workload_name(const struct maelstrom_workload *);

struct maelstrom;

/* The options' texts are kept. */
struct maelstrom *maelstrom_new(const struct maelstrom_options *);
void maelstrom_free(struct maelstrom *);

/* All that is due: adds the lines that clients send.  First called when the nodes are there. */
void maelstrom_turn(struct maelstrom *, uint64_t now_ns, struct buf *lines);
/* A line for one of the clients; what follows from it, the next turn says. */
void maelstrom_answer(struct maelstrom *, uint64_t now_ns, const char *line, size_t len);
/* The node of that name has begun, again too: what it was asked before it does not answer, and it is told what it has to know. */
void maelstrom_begun(struct maelstrom *, uint64_t now_ns, const char *node);
/* A node failed, as `how` says: the run ends, and the verdict is no. */
void maelstrom_failed(struct maelstrom *, uint64_t now_ns, const char *node, const char *how);
/* When the next turn is due; UINT64_MAX: it is over. */
uint64_t maelstrom_due(const struct maelstrom *);
/* Has the load ended?  Then so have all faults. */
bool maelstrom_rests(const struct maelstrom *);
bool maelstrom_over(const struct maelstrom *);

/* Lines of the history (faultline-history(5)) that have come since it was emptied; the caller writes and empties it. */
struct buf *maelstrom_history(struct maelstrom *);

/* --- Once it is over, or has been ended --- */

struct maelstrom_count {
	uint64_t ops, ok, failed, unknown;
	uint64_t answered;              /* ok, or refused for what is stored, as a cas that finds another value */
	uint64_t messages;              /* between nodes, and with services */
	uint64_t spent_ns;              /* of the load */
};
/* Whoever ran it says how many there were. */
void maelstrom_messages(struct maelstrom *, uint64_t count);
struct maelstrom_count maelstrom_count(const struct maelstrom *);

/* Of operations, from when each should have begun to its answer: the least time that `millionths` of them do not exceed. */
uint64_t maelstrom_latency(const struct maelstrom *, uint32_t millionths);

/*
 * How long it took until what was acknowledged could be seen everywhere, as far as reads tell: of the element that `millionths` of
 * them do not exceed.  False: the workload has no such delay.
 */
bool maelstrom_delay(const struct maelstrom *, uint32_t millionths, uint64_t *ns);

enum maelstrom_verdict {
	MAELSTROM_YES, MAELSTROM_NO,
	MAELSTROM_BY_HISTORY,           /* lincheck tells it from the history; `why` has its options */
};
/* A sentence of what was found, or of what is wrong. */
enum maelstrom_verdict maelstrom_judge(struct maelstrom *, struct buf *why);
/* After that: a constant that identifies the last check, which is the one that failed if any did. */
const char *maelstrom_check(const struct maelstrom *);
/* After that: when what is wrong began, as far as it is known; 0: it is not. */
uint64_t maelstrom_wrong_ns(const struct maelstrom *);

#endif
