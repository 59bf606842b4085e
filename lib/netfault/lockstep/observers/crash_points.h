/*
 * crash_points: connects the reports of the hosts' calls (lib/format/call_report.h) to lib/netfault/points and to the trace.
 *
 * Nodes report from readiness on.  Unless a fault can start at a call, they report only their flushes, for the trace.
 */
#ifndef LOCKSTEP_CRASH_POINTS_H
#define LOCKSTEP_CRASH_POINTS_H

#include "lib/netfault/points/aim.h"
#include "lib/netfault/points/triggers.h"

struct lockstep;
struct party;

struct crash_points {
	struct host_calls *calls;       /* by node; NULL without --hosts */
	struct triggers triggers;
	struct point_kinds kinds;
	struct aim aim;
};

void crash_points_open(struct lockstep *);
/* Returns the calls that the party is to report. */
uint32_t crash_points_watched(const struct party *);
struct call_verdict crash_points_judge(struct party *, const struct call_report *);
/* Starts the faults for which the party has stopped.  Call it when the run has reached the party's time. */
void crash_points_fire(struct party *);
/* Call when the party's processes have ended. */
void crash_points_exited(struct party *);
void crash_points_power_cut(struct party *);
/* Warns of the triggers of a plan that have not fired. */
void crash_points_warn(struct lockstep *);
void crash_points_close(struct lockstep *);

#endif
