/* script: finds the script that made a process fail because it cannot run (lib/base/os/script.h). */
#ifndef NETFAULT_CLUSTER_SCRIPT_H
#define NETFAULT_CLUSTER_SCRIPT_H

#include "cmd/netfault/cluster/member.h"

/* Returns the cause, or nullptr if the exit has another one.  The status is that of waitpid. */
const char *script_fault_of_member(const struct member *, int status);

#endif
