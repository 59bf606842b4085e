/* disk: the disk model, for a write or flush that completes after its call has returned. */
#ifndef SIMTIME_DISK_H
#define SIMTIME_DISK_H

#include "lib/simtime/files/files.h"
#include "lib/format/unsynced/journal.h"

/* --- disk.c --- */

/* Returns the time at which a flush on a host completes if it starts now.  Each call chooses a new duration. */
uint64_t disk_flush_deadline(void);

/* --- journal.c: the caller passes the flush to journal_flush when it has completed --- */

/*
 * Records a write of n bytes before it is made.  `at` is its offset, or -1 for the descriptor's, and `rw_flags` has the
 * flags of pwritev2.  Returns true if the write includes a flush.
 */
bool journal_before_write(struct thread *, uint64_t fd, int64_t at, size_t n, uint64_t rw_flags, struct flush *);
/* Returns the flush of an fsync, or of an fdatasync if `data_only`, that starts now. */
struct flush journal_before_fsync(const struct stat *, bool data_only);

#endif
