/*
 * crash_points: connects the reports of the hosts' calls (lib/format/call_report.h) to cmd/netfault/points and to the trace.
 *
 * Nodes report from readiness on.  Unless a fault can start at a call, they report only their flushes, for the trace.
 *
 * Invariant: only a host with running processes is stopped at a call.  A trigger fires at most once.
 */
#ifndef LOCKSTEP_CRASH_POINTS_H
#define LOCKSTEP_CRASH_POINTS_H

#include "cmd/netfault/lockstep/observers/census.h"
#include "cmd/netfault/points/aim.h"
#include "cmd/netfault/points/triggers.h"

struct crash_points {
	struct run *run;
	struct network *network;
	struct faults *faults;
	struct disks *disks;
	struct census *census;
	size_t nodes;
	bool *is_stopped;               /* by process: at a call, until the run has reached its time */
	struct host_calls *calls;       /* by node; nullptr without --hosts */
	struct triggers triggers;
	struct point_kinds kinds;
	struct aim aim;
};

void crash_points_open(struct crash_points *, struct disks *, struct census *);
/* Returns the calls that the host is to report. */
uint32_t crash_points_watched(const struct crash_points *, const struct process *);
struct call_verdict crash_points_judge(struct crash_points *, const struct process *, const struct call_report *);
/* Starts the faults for which the host has stopped.  Call it when the run has reached the host's time. */
void crash_points_fire(struct crash_points *, const struct process *);
/* Call when the host's processes have ended. */
void crash_points_exited(struct crash_points *, const struct process *);
void crash_points_power_cut(struct crash_points *, const struct process *);
/* Warns of those triggers, its own or others, that come from a plan and have not fired. */
void crash_points_warn(struct crash_points *, const struct triggers *);
void crash_points_close(struct crash_points *);

#endif
