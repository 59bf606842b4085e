/* fleet_read: reads the lists and files that a fleet is built from, and words the errors.  For fleet.c only. */
#ifndef HASHRING_FLEET_READ_H
#define HASHRING_FLEET_READ_H

#include "cmd/hashring/layout/fleet.h"

/* Fills in the fault and returns -1. */
[[gnu::format(printf, 3, 4)]]
int fleet_fail(struct fleet_fault *, enum exit_status, const char *fmt, ...);

/* Exits with the fault's message if rc is not 0. */
void fleet_or_die(int rc, const struct fleet_fault *);

/* `given` is the option that has the list.  Returns 0, or -1 with the fault set. */
int fleet_read_list(struct nodes *, const char *given, const char *list, struct fleet_fault *);

/* Reads a file of nodes, a configuration, or a state file, which also sets the algorithm and the numbering. */
int fleet_read_file(struct state *, const char *path, struct fleet_fault *);

#endif
