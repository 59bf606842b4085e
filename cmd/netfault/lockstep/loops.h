/*
 * loops: finds nodes that answer each other without end.  It counts messages, so its verdict is deterministic.
 *
 * Each message has a number of hops: 1 if a timer or a client has caused it, and otherwise one more than the message that
 * its sender was handling.  The network carries that number in traffic.hops.  Messages with few hops are never part of a loop,
 * which exempts bursts and timers.  The others are examined in blocks.  A streak is a series of blocks with few requests of
 * clients, in which the hops do not decrease or many messages wait.  A streak repeats itself if its messages have few
 * different bodies.  Any other streak may be a long computation, so it gets more time.
 */
#ifndef NETFAULT_LOCKSTEP_LOOPS_H
#define NETFAULT_LOCKSTEP_LOOPS_H

#include "cmd/netfault/lockstep/turn/agenda.h"

enum { LOOPS_NAMES_BYTES = 256, LOOPS_BODIES_MAX = 256 };

struct loop_block {
	uint32_t messages, requests, hops_max;
	char names[LOOPS_NAMES_BYTES];  /* of sampled messages, as "'ping' from n1 to n2, ..." */
};

struct loop_streak {
	uint64_t messages, paced_from_ns;       /* the second: the start of the current window */
	size_t first_backlog;           /* the bytes of the messages that waited after its first block */
	uint32_t first_hops, last_hops;         /* hops_max of its first and its latest block */
	uint64_t body[LOOPS_BODIES_MAX];        /* the different hashes of its sampled messages */
	size_t bodies;
};

struct loops {
	const struct processes *all;
	const struct agenda *agenda;
	size_t held_bytes;              /* of the lines that wait for busy nodes; the parties count them */
	uint32_t last_hops;             /* of the latest message of a node */
	struct loop_block block;
	struct loop_streak streak;
	uint64_t longest_streak;        /* that has ended, in messages */
	uint64_t window;                /* the messages of a streak between two verdicts */
	char names[LOOPS_NAMES_BYTES];  /* of the last block that looked like a loop */
	bool has_warned;
};

void loops_init(struct loops *, const struct processes *, const struct agenda *);
/* Returns the hops with which a line counts for the node that receives it.  `from` may be nullptr. */
uint32_t loops_received(struct loops *, const struct router_end *from, const struct router_end *to, struct wire_text line);
/* Call for each line that a node sends.  It may end the run. */
void loops_sent(struct loops *, const struct process *, struct wire_text line, uint32_t hops);
/* Ends the run.  Call only after the warning.  A workload blames the given node. */
void loops_fail(const struct loops *, const struct process *);

#endif
