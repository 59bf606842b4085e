/* special: the files whose open or read is emulated. */
#ifndef SIMTIME_SPECIAL_H
#define SIMTIME_SPECIAL_H

#include "cmd/simtime/files/files.h"

/* Emulates an open of a FIFO, which waits for the other end.  False: not a FIFO, or the open does not block. */
bool fifo_open(struct thread *, const char *path);
/* Emulates an open of libuuid's state, or a connection to its daemon.  False: the call is about something else. */
bool libuuid_open(struct thread *, const char *path, int flags);
bool libuuid_connect(struct thread *);
/* Handles a read of a terminal that has a timeout.  Returns false for any other read. */
bool terminal_read(struct thread *);
/* Emulates a read of a file in /proc if its text would differ from run to run. */
void proc_file_read(struct thread *);
/* Emulates getdents64 for the directory at `path`. */
void listing_read(struct thread *, const char *path, bool in_proc);

#endif
