/* bad_input: recognizes a host that has exited because of a missing or misused command, so that nothing was tested. */
#ifndef NETFAULT_LOCKSTEP_BAD_INPUT_H
#define NETFAULT_LOCKSTEP_BAD_INPUT_H

#include "cmd/netfault/lockstep/process/disk.h"

/* Returns the line that names the problem, or nullptr.  The process was reaped with this status. */
const char *bad_input_find(const struct disks *, const struct process *, int status);

#endif
