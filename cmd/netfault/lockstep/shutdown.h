/* shutdown: ends all processes of a run. */
#ifndef NETFAULT_LOCKSTEP_SHUTDOWN_H
#define NETFAULT_LOCKSTEP_SHUTDOWN_H

#include "cmd/netfault/lockstep/party.h"

/* Warns of each node whose output lacks its last newline. */
void shutdown_check_last_lines(const struct parties *);
/* Sends SIGTERM, and SIGKILL after a grace period. */
void shutdown_stop_all(struct parties *);
/* Kills them immediately, even in the middle of a turn. */
void shutdown_kill_all(struct parties *);

#endif
