/*
 * stalls: delays one thread before or after a call, while the others run.  netfault chooses the calls (lib/format/call_report.h).
 *
 * A stall is a wait that no signal interrupts, like that of a thread that has lost its processor.  A stall before a call
 * precedes all its handlers.  A stall after a call starts when the call has its result, so it also delays a wake-up.
 */
#ifndef SIMTIME_STALLS_H
#define SIMTIME_STALLS_H

#include "cmd/simtime/tracer/tracer.h"

/* True if a thread can stall at this call. */
bool stalls_have_call(long nr);
/* Call when the thread has stopped before a call.  Returns true if it stalls there. */
bool stall_before(struct thread *);
/* Call when the call of a thread with a `stall_id` has its result.  Returns true if it stalls there. */
bool stall_after(struct thread *);

#endif
