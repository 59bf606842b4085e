/*
 * scheduler: the real-time scheduler for message arrivals, the starts and ends of faults, and the end of the run.
 *
 * Due events run in time order at the end of each turn of the loop. One timerfd wakes the loop for the next event,
 * because libuv's timers have only millisecond resolution.
 *
 * Events can become due faster than they run. Each turn therefore runs a bounded number of them, and leaves the rest to
 * the next turn. The loop handles requests and signals in between.
 *
 * Invariant: the run's clock never goes back, even if an event runs late.
 */
#ifndef NETFAULT_REALTIME_SCHEDULER_H
#define NETFAULT_REALTIME_SCHEDULER_H

#include "cmd/netfault/cluster/cluster.h"
#include "cmd/netfault/realtime/port/port.h"

struct scheduler {
	struct run *run;
	struct cluster *cluster;
	struct ports *ports;
	uint64_t until_ns;              /* the end of the run */
	struct watch *due;              /* the timerfd; nullptr before the start */
	uint64_t due_ns;                /* its setting */
	struct timer *flush;            /* of the trace */
};

/* Starts the run's clock.  The other two functions also accept a zeroed scheduler. */
void scheduler_start(struct scheduler *, struct cluster *, struct ports *);
/* Runs the events that are due. */
void scheduler_turn(struct scheduler *);
void scheduler_stop(struct scheduler *);

#endif
