/*
 * aim: chooses the calls at which the nemesis starts a crash, a kill or a single disk error.
 *
 * A run knows nothing of other runs, and does not know which calls will come.  So it decides at each call, with the sum of two
 * chances:
 *
 * - The first calls of a kind have a high chance, because they may be its only ones.
 * - Each call has a chance that is proportional to the mean interval of its kind.  So all kinds get the same number of faults
 *   per second, whether they have one call in that time or ten thousand.
 *
 * A fault early in a compaction or a recovery prevents its later calls.  So each seed has a focus, such as crashes after an
 * unlink, and mostly spares the other calls (Groce et al.: "Swarm Testing", 2012).  Five consecutive seeds cover all types.
 */
#ifndef POINTS_AIM_H
#define POINTS_AIM_H

#include "cmd/netfault/points/kinds.h"

/* A restarted node is recovering until its file calls pause. */
struct aim_node {
	enum { NODE_RUNNING, NODE_DOWN, NODE_RECOVERING } state;
	bool was_interrupted;           /* in its previous recovery */
	uint64_t recovery_start_ns, last_call_ns, spared_until_ns;
};

struct aim {
	struct fault_net *net;
	const struct point_kinds *kinds;
	uint64_t seed, every_ns;
	uint64_t start_ns, end_ns;      /* of the time for faults */
	uint64_t faults_left;
	uint64_t calls;                 /* so far */
	uint64_t kinds_of_type[POINT_FAULTS][FAULT_CALLS];      /* that were first seen in focus */
	struct aim_reaction { size_t node; uint64_t calls_left; } reaction;     /* to the last disk error */
	struct aim_node *node;
};

/* Call after the fields up to every_ns, and end_ns, are set.  `is_ready`: the servers have finished their setup at time 0. */
void aim_open(struct aim *, size_t nodes, bool is_ready);
void aim_close(struct aim *);
/* True if the run's nemesis has kinds of fault that can be aimed. */
bool aim_is_active(const struct aim *);
/* Returns true, and an order whose trigger matches this call, if a fault is to start at it. */
bool aim_choose(struct aim *, const struct file_call *, struct fault_order *);
/* Call when a node's processes have ended. */
void aim_note_exit(struct aim *, size_t node);

#endif
