/* disk: what disk.c and journal.c share. */
#ifndef SIMTIME_DISK_H
#define SIMTIME_DISK_H

#include "lib/simtime/inside.h"

/* A descriptor's file, open flags and offset. */
struct opened { struct stat st; int flags; off_t at; };

/* Returns false if the descriptor is not open. */
bool descriptor_look(const struct thread *, uint64_t fd, struct opened *);
/* True if fsync of the descriptor would flush a file or directory. */
bool disk_holds(const struct opened *);

#endif
