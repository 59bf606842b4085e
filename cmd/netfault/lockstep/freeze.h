/*
 * freeze: --stop leaves the processes stopped at the end of a run, so that a debugger can attach.
 *
 * simtime detaches from its processes and prints their ids. A process that implements lockstep itself gets SIGSTOP.
 */
#ifndef NETFAULT_LOCKSTEP_FREEZE_H
#define NETFAULT_LOCKSTEP_FREEZE_H

#include "cmd/netfault/lockstep/party.h"

/* If the run has reached --until, stops all processes, and waits until they have exited or a signal arrives. */
void freeze_all(struct parties *, struct console *);
bool freeze_has_happened(void);

#endif
