/* virtual: a whole command in virtual time, which is one run or two, with their scratch directory and their judge. */
#ifndef NETFAULT_TRIAL_VIRTUAL_H
#define NETFAULT_TRIAL_VIRTUAL_H

#include "cmd/netfault/kit/settings.h"

/* Returns the exit status, or dies of a signal.  A difference between two runs, or a failed check, is status 1. */
enum exit_status virtual_run(const struct net_options *);

#endif
