/*
 * reload: reloads the nodes while a stream runs (--reload).  The file is checked before each block of lines is
 * processed, and is read again if it has changed.  A failed reload is reported once, and the old nodes stay in use.
 */
#ifndef HASHRING_RELOAD_H
#define HASHRING_RELOAD_H

#include <sys/stat.h>

#include "cmd/hashring/job.h"

struct reload {
	const struct fleet_conf *conf;
	struct fleet *fleet;            /* the current nodes: one of room[] */
	struct fleet room[2];
	const char *path;               /* the state file, or else the node file; nullptr: no reloading */
	struct stat seen;               /* the file at the last check; all zero if it was missing */
	bool young;                     /* changed so recently that `seen` could miss another change */
	uint8_t digest[32];             /* of its text */
	struct fleet_fault logged;      /* why the last reload failed, or "" */
};

/* Loads the nodes, and remembers their file if the job has --reload.  Exits on failure, as fleet_load does. */
void reload_init(struct reload *, const struct job *);

/* True if reload->fleet has new nodes.  Release everything derived from the old nodes before the next call. */
bool reload_poll(struct reload *);
void reload_release(struct reload *);

/* Prints the lines of standard input with their owners. */
enum exit_status reload_run(const struct job *);

#endif
