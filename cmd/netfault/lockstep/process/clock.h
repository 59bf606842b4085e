/*
 * clock: the time as one process sees it, which a skew can set apart from the run's.
 *
 * Invariant: `shown_ns` never decreases, even if a skew sets the clock back.
 */
#ifndef NETFAULT_LOCKSTEP_PROCESS_CLOCK_H
#define NETFAULT_LOCKSTEP_PROCESS_CLOCK_H

#include "lib/base/buf.h"
#include "cmd/netfault/kit/run.h"

/* At the run's time t, it shows from + offset + drift * (t - from). */
struct clock { uint64_t from_ns; int64_t offset_ns; double drift; };

struct process_time {
	struct clock clock;             /* under simtime: the monotonic clock */
	bool keeps_past;
	struct buf past_clocks;         /* with `keeps_past`: a struct clock for each earlier setting */
	int64_t step_ns;                /* under simtime: how far the wall clock is ahead of `clock` */
	uint64_t shown_ns;              /* by its clock: its last turn */
	uint64_t wake_shown_ns;         /* by its clock: its next wake-up, or FAULT_NEVER */
	uint64_t busy_ns;               /* by the run's clock: the end of its last turn, when its output is sent */
};

uint64_t clock_shows(const struct clock *, uint64_t at_ns);
/* Returns the first time of the run at which the clock shows that value. */
uint64_t clock_when(const struct clock *, uint64_t shown_ns);
/* As clock_when for an earlier value, with the setting that the clock had then. */
uint64_t clock_past_time(const struct process_time *, const struct run *, uint64_t shown_ns);
/* Applies a skew.  Returns true if that steps the wall clock of a program under simtime. */
bool clock_skew(struct process_time *, const struct run *, int64_t offset_ns, double drift);

#endif
