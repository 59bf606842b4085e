/*
 * lockstep: a run in virtual time, which handles one event at a time.
 *
 * An event is usually a line or a wake-up for a process.  The process gets it with the time, and the run waits until the
 * process is idle.  Its output is then routed.  A process takes part in one of two ways:
 *   - it implements lockstep itself (FAULTLINE_LOCKSTEP=1 and FAULTLINE_SEED in its environment; faultline-protocol(7)),
 *   - or it runs under simtime, with the protocol of lib/format/virtual.h.
 *
 * Invariant: the seed and the programs determine the run.  The machine's clock only detects a process that hangs.
 */
#ifndef NETFAULT_LOCKSTEP_LOCKSTEP_H
#define NETFAULT_LOCKSTEP_LOCKSTEP_H

#include "cmd/netfault/lockstep/turn/input.h"

/* Needs signals_begin and spin_open.  A quiet run prints nothing.  Returns the run's status. */
enum exit_status lockstep_run(const struct net_options *, const struct input *, bool quiet);
/* Kills the processes of the current run, if there is one.  Call it if netfault exits during a run. */
void lockstep_abort(void);

#endif
