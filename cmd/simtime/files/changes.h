/* changes: updates a file's virtual timestamps when a call changes it. */
#ifndef SIMTIME_CHANGES_H
#define SIMTIME_CHANGES_H

#include "cmd/simtime/files/files.h"

void file_written(struct thread *, int fd);
/* Runs `as` for the thread's call, which changes the file `fd` if it returns at least `success`. */
void file_change(struct thread *, const struct call *as, int fd, long success);

#endif
