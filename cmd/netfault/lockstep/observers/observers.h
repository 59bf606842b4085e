/*
 * observers: the modules that watch the processes of a run.  They can fail the run or start a fault, but give no turns.
 *
 * Invariant: each incarnation is reported once by observers_started, and once by observers_reaped.
 */
#ifndef NETFAULT_LOCKSTEP_OBSERVERS_OBSERVERS_H
#define NETFAULT_LOCKSTEP_OBSERVERS_OBSERVERS_H

#include "cmd/netfault/lockstep/observers/crash_points.h"
#include "cmd/netfault/lockstep/observers/spin.h"
#include "cmd/netfault/lockstep/observers/stalls.h"

struct observers {
	struct disks disks;
	struct spins spins;
	struct census census;
	struct crash_points points;
	struct stalls stalls;
};

/* Call after all processes are registered. */
void observers_open(struct observers *, const struct processes *);
void observers_close(struct observers *);

void observers_started(struct observers *, const struct process *);
/* Call around each turn.  `turn` is nullptr if the process has not become idle. */
void observers_before_turn(struct observers *, const struct process *);
void observers_after_turn(struct observers *, const struct process *, const struct spin_turn *turn);
struct call_verdict observers_judge_call(struct observers *, const struct process *, const struct call_report *);
/* Warns of the triggers of a plan that have not fired. */
void observers_warn(struct observers *);
/* Call between process_reap and process_close. */
void observers_reaped(struct observers *, struct process *, int status);

static inline struct disk *observers_disk(const struct observers *o, const struct process *p)
{
	return &o->disks.disk[p->index];
}

#endif
