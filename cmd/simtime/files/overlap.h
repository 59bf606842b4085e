/*
 * overlap: in a crash test, a change takes time, so that a flush which does not wait for it starts first.
 *
 * The thread waits before its call, and the change then takes effect in one step.  No thread can see the change earlier, so
 * any program that orders its calls still works.  The wait ends early if no other thread would run before
 * its end, so such a program hardly slows down.  A host has the fault `stall` instead.
 */
#ifndef SIMTIME_OVERLAP_H
#define SIMTIME_OVERLAP_H

#include "cmd/simtime/files/files.h"

/* Call when a flush starts.  It shortens the long writes to its file that are in progress. */
void overlap_limit_changes(void);
/* Call when the kernel is to perform the thread's write, which the journal has recorded. */
void overlap_finish_write(struct thread *);

#endif
