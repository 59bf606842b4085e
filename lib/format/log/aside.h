/*
 * aside: moves a damaged directory's files out of the way, so that its node can rejoin its cluster with an empty log.
 *
 *     1. `rejoining.part` is written.  Its one record names a new subdirectory: CRC {"aside":"damaged"}
 *        On a full disk, the file is first created empty, and old files are deleted until a new log has room.
 *     2. The segments, the snapshots and the manifest move there.
 *     3. The file is renamed to `rejoining`, the marker.
 *     4. Once the node is re-admitted, the subdirectory is deleted, and then the marker.
 *
 * Nothing leaves the directory, so it may be a mount point.  An operator may create an empty marker in an empty directory.
 * Invariant: until step 4, a directory that lacks some of its files has one of the two markers.
 */
#ifndef LOG_ASIDE_H
#define LOG_ASIDE_H

#include "lib/format/log/folder.h"

#define ASIDE_MARKER "rejoining"

/* True if the directory at this path has one of the markers.  It need not be locked. */
bool aside_is_marked(const char *path);
/* Steps 1 to 3. */
__attribute__((warn_unused_result))
int aside_move(struct folder *, struct store_report *);
/* Completes these steps after a crash, if `rejoining.part` exists. */
__attribute__((warn_unused_result))
int aside_resume(struct folder *, struct store_report *);
/* The size of the files that were moved. */
uint64_t aside_bytes(struct folder *);
/* Step 4, or with `keeps_marker` its first half.  It may run in any thread. */
__attribute__((warn_unused_result))
int aside_delete(struct folder *, bool keeps_marker, struct store_report *);

typedef void aside_record_fn(void *ctx, const char *json, size_t len);

/*
 * Passes each intact record of the segments, and the header of each snapshot, to `record`.
 * Returns STORE_EOTHER if an intact header or manifest shows that the directory is not that of this kind of log and this node.
 */
__attribute__((warn_unused_result))
int aside_inspect(struct folder *, const char *kind, const char *id, aside_record_fn *record, void *ctx, struct store_report *);

#endif
