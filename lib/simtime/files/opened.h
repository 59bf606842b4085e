/* opened: the file behind a descriptor, for the handlers that write and flush. */
#ifndef SIMTIME_OPENED_H
#define SIMTIME_OPENED_H

#include "lib/simtime/files/files.h"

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
/* Calls lseek on the descriptor that is the first argument of the thread's call. */
off_t file_seek(struct thread *, off_t offset, int whence);

#endif
