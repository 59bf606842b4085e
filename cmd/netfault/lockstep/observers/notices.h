/* notices: reads the reports of each simtime about itself (lib/format/notice.h).  Ends the run if a simtime has failed. */
#ifndef NETFAULT_LOCKSTEP_OBSERVERS_NOTICES_H
#define NETFAULT_LOCKSTEP_OBSERVERS_NOTICES_H

#include "cmd/netfault/lockstep/process/disk.h"

/* Handles the notices that have arrived from all processes. */
void notices_read(struct disks *);
/* The same after process_reap, with its result. */
void notices_collect(struct disks *, struct process *, int status);

#endif
