/* opened: the file behind a descriptor, for the handlers that write and flush. */
#ifndef SIMTIME_OPENED_H
#define SIMTIME_OPENED_H

#include "cmd/simtime/files/files.h"

struct opened {
	struct procfs_path link;
	struct stat st;
	int flags;                      /* of open */
	off_t at;
};

/* Returns false unless fsync of the descriptor would flush a file or directory. */
bool opened_read(const struct thread *, uint64_t fd, struct opened *);
/* False if the thread's call will leave this file as it is: it is not open for writing, or the write is invalid. */
bool descriptor_will_change(struct thread *, int fd);
/* A write to a file, by any call. */
struct file_write {
	uint64_t fd, bytes;             /* bytes: at most */
	int64_t at;                     /* -1: at the descriptor's offset */
	uint64_t rw_flags;              /* of pwritev2 */
};
/* Returns the descriptor to which the thread's call writes, or which it flushes. */
uint64_t file_write_target(const struct thread *);
/* Reads the arguments of write, writev, their variants, or a copy between descriptors.  False: they are invalid. */
bool file_write_read(struct thread *, struct file_write *);
off_t file_write_offset(const struct file_write *, const struct opened *);

/* Calls lseek on the descriptor that is the first argument of the thread's call. */
off_t file_seek(struct thread *, off_t offset, int whence);

#endif
