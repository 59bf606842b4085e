/*
 * stalls: decides at which of the reported calls (lib/format/call_report.h) a thread stalls, and traces each stall.
 *
 * A single stall is a trigger.  A lasting stall, like the nemesis, adds a single stall for each call that it chooses.  So the
 * trace has only single stalls, and they are enough to repeat the run.
 */
#ifndef LOCKSTEP_STALLS_H
#define LOCKSTEP_STALLS_H

#include "cmd/netfault/lockstep/process/disk.h"
#include "cmd/netfault/points/stall_aim.h"
#include "cmd/netfault/points/triggers.h"

struct planned_stall {
	struct fault_order order;       /* its nodes are resolved; nullptr: the nemesis */
	const struct net_place *place;  /* its line of a plan; or nullptr */
	struct stall_aim *aim;          /* while a lasting stall is in force */
};

struct stalls {
	struct disks *disks;
	const char **names;             /* by process */
	uint64_t *last_ns;              /* by process: the time of its last call */
	struct planned_stall *planned;  /* by time */
	size_t planned_count;
	size_t expired, started;        /* the stalls in force are between these indexes */
	struct triggers triggers;
	uint64_t count;                 /* of the stalls that have happened */
};

void stalls_open(struct stalls *, struct disks *);
/* True if the process is to report the calls at which it could stall. */
bool stalls_are_watching(const struct stalls *, const struct process *);
struct call_verdict stalls_judge(struct stalls *, const struct process *, const struct call_report *);
/* Call when the process has ended, with all its threads. */
void stalls_exited(struct stalls *, const struct process *);
/* Returns the single stalls that have not happened. */
const struct triggers *stalls_left(struct stalls *);
void stalls_close(struct stalls *);

#endif
