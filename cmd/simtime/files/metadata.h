/*
 * metadata: virtualizes the timestamps and inode numbers of files, which would differ from run to run.
 *
 * A timestamp set since the run began is shown as the wall clock's time at the call that changed the file.  A file
 * created since then has a virtual inode number.  Both are stored in the run's table (lib/format/inodes.h).  A change
 * without a trapped call, such as one through mapped memory, gets the time at which a program first observes it.
 */
#ifndef SIMTIME_METADATA_H
#define SIMTIME_METADATA_H

#include "cmd/simtime/kit/config.h"
#include "lib/format/inodes.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

enum { BLOCK_BYTES = 4096 };            /* of a host's disk */

static inline uint64_t ns_of(struct statx_timestamp t)
{
	return t.tv_sec < 0 ? 0 : (uint64_t)t.tv_sec * SECOND_NS + t.tv_nsec;
}

static inline uint64_t dev_of(const struct statx *x)
{
	return makedev(x->stx_dev_major, x->stx_dev_minor);
}

uint64_t metadata_tag(void);            /* for the journal: identifies the file that has each real inode now */
/* Returns the inode number that a directory entry shows. */
uint64_t file_entry_number(const char *path, uint64_t real);

/* Call this before a file changes.  The kernel's file clock ticks every few milliseconds, and must be past the start. */
void metadata_await_tick(void);
/* Reads the real metadata, with the flags of statx. */
bool metadata_read(const char *path, int flags, struct statx *);

/*
 * Returns a file's entry, which is created if needed.  `by_name`: a path leads to the file, so it is not a removed one,
 * unless that path is in /proc/PID/fd.
 */
struct inode *metadata_of(const struct statx *, bool by_name);
struct inode *metadata_add(const struct statx *);       /* for a file that has just been created */
void metadata_changed(struct inode *);                  /* sets its ctime */
void metadata_written(struct inode *);                  /* sets its mtime too */

bool metadata_is_recent(struct statx_timestamp real);   /* is it after the start of the run? */
bool metadata_is_virtual(const struct statx *);         /* false: the program may see the real metadata */
/* Replaces the real metadata with the virtual one. */
void metadata_virtualize(struct statx *, bool by_name);

#endif
