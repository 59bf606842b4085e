/* disk: the disk model, for a write or flush that completes after its call has returned. */
#ifndef SIMTIME_DISK_H
#define SIMTIME_DISK_H

#include "cmd/simtime/files/opened.h"
#include "lib/format/unsynced/journal.h"

/* --- disk.c --- */

/* Returns the time at which a flush on a host completes if it starts now.  Each call chooses a new duration. */
uint64_t disk_flush_deadline(const struct thread *, int fd);    /* fd is unused for sync and msync */
/* Lets the flushes in progress complete no later than one that starts now with this delay. */
void disk_shorten_flushes(uint64_t delay_ns);
/* True if the thread's call is a syncfs of a file system that the journal does not model. */
bool disk_syncs_elsewhere(const struct thread *);

/* --- disk_fault.c: each error is 0 or a negative errno value --- */

/* False for a device, and for a file in memory. */
bool disk_has_path(const char *path);
/* Finds the first shared mapping of a file on the disk in the range of the thread's msync. */
bool disk_find_msync_file(const struct thread *, struct mapping *);
/* Notifies netfault that the program gets this errno value, and returns its negative. */
int disk_inject_error(int error);
/* Makes the flush of this point fail, which is about to complete.  nullptr ends that. */
void disk_fail_flush(const struct point *);
uint64_t disk_fault_delay(const struct thread *, int fd);
/* True if the thread's statfs or fstatfs is to report no free space. */
bool disk_is_full(struct thread *);
int disk_write_error(struct thread *, const struct file_write *);
/* Call these when the flush completes. */
int disk_flush_error(struct process *, int fd);
int disk_msync_error(const struct thread *);
/* Replaces journal_flush after such an error. */
void disk_record_failed_flush(const struct flush *);

/* --- journal.c: the caller passes the flush to journal_flush when it has completed --- */

/* Records a write before it is made.  Returns true if the write includes a flush. */
bool journal_before_write(struct thread *, const struct file_write *, struct flush *);
/* Returns the flush of an fsync, or of an fdatasync if `data_only`, that starts now. */
struct flush journal_before_fsync(const struct stat *, bool data_only);

#endif
