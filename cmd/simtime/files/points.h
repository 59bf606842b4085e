/*
 * points: reports a host's file calls to netfault, and carries out the verdicts (lib/format/call_report.h).
 *
 * Each function may end the turn before it returns, and netfault may then kill the host.  No thread runs meanwhile, so the
 * fault starts exactly at that point.  Only calls on named files of the host's disk are reported.
 */
#ifndef SIMTIME_POINTS_H
#define SIMTIME_POINTS_H

#include "cmd/simtime/files/opened.h"

/* Call before a write, which `as` would perform.  Returns 0 if the caller is to perform it, and otherwise its result. */
long points_begin_write(struct thread *, struct point *, const struct file_write *, struct call as);
/* Call before the duration of a flush is chosen.  fd is unused for sync and msync. */
void points_begin_flush(const struct thread *, struct point *, int fd);
/* Call before a change of permissions. */
void points_begin_chmod(struct thread *, const char *path);

#endif
