/*
 * origin: finds the segments and snapshots that were copied from another cluster.
 *
 * A file's *label* names its cluster.  It is the first cluster id in a segment, and the cluster id or else the restore id in a
 * snapshot's header.  A file without a label, such as a snapshot of release 0.6.0, counts as the node's own.
 *
 * At a start, the newest segment with a record of the cluster id is the *reference*.  The directory is refused if another file, or
 * the id in the manifest, contradicts it, because either of the two may be the copy.  Two differences are normal in a cluster that
 * was created from one survivor.  The survivor's older segments have the former id, but the same incarnation.  Any member may still
 * have a snapshot of the former cluster, but the manifest then lists it.
 *
 * A running store knows its own labels: those of the files that its start has accepted, and those that it has adopted since.
 * A file with any other label is *foreign*.
 *
 * Invariant: a foreign file is never read as data, deleted or overwritten.  If the store needs its name, or would delete a file
 * of that name, it renames the file to NAME.foreign.
 */
#ifndef LOG_ORIGIN_H
#define LOG_ORIGIN_H

#include "lib/format/log/folder.h"

struct manifest;

struct origins {
	pthread_mutex_t lock;
	uint64_t *own;                  /* labels */
	size_t count, room;
};

void origin_init(struct origins *);
void origin_release(struct origins *);

/* STORE_EFOREIGN if the directory has files of several clusters.  Call it once the manifest is read. */
[[nodiscard]]
int origin_check_directory(struct store *, struct store_report *);
/* The same for a salvage, except that it passes each foreign snapshot to `ignore`. */
[[nodiscard]]
int origin_check_remains(struct folder *, const struct manifest *, void (*ignore)(void *ctx, uint64_t index), void *ctx,
			 struct store_report *);

/* The calls from here on may run in any thread. */

/* STORE_ECORRUPT if this open segment or snapshot is foreign.  Resets the file's offset. */
[[nodiscard]]
int origin_check_file(struct store *, int fd, const char *name, struct store_report *);
/* Makes the label of a snapshot that a leader has sent an own one.  Returns true if that label is new. */
bool origin_adopt_snapshot(struct store *, const char *name);
/* Renames the file if it is foreign.  Returns 1 if it was, 0 if it is not, or -1 and errno. */
[[nodiscard]]
int origin_keep_foreign(struct store *, const char *name);

#endif
