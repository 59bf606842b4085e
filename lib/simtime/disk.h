/* disk: what the handlers of file calls share. */
#ifndef SIMTIME_DISK_H
#define SIMTIME_DISK_H

#include "lib/simtime/linux.h"

/* A descriptor's link in /proc, file, open flags and offset. */
struct opened { struct kernel_path link; struct stat st; int flags; off_t at; };

/* Returns false unless fsync of the descriptor would flush a file or directory. */
bool disk_look(const struct thread *, uint64_t fd, struct opened *);

/* Records the closes of watched files (closes.c).  A file is watched from a truncation to length 0. */
void closes_check(void);
void closes_watch(const struct stat *);
void closes_opened(const struct stat *);        /* the file is open, or is about to be */

/*
 * Returns the thread's call as one of a few general calls, which have each path after its directory: openat,
 * newfstatat, mknodat for any new name, linkat, unlinkat, renameat2, utimensat and truncate.
 */
struct call file_call(const struct thread *);
/* Calls lseek on the descriptor that is the first argument of the thread's call. */
off_t file_seek(struct thread *, off_t offset, int whence);
/* Returns the inode number that a directory entry shows. */
uint64_t file_entry_number(const char *path, uint64_t real);
/* Emulates getdents64 for the directory at `path`. */
void listing_read(struct thread *, const char *path, bool in_proc);

#endif
