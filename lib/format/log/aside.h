/*
 * aside: moves a damaged directory's files out of the way, so that its node can rejoin its cluster with an empty log.
 *
 *     1. `rejoining.part` is written.  Its one record names a new subdirectory: CRC {"aside":"damaged"}
 *        On a full disk, the file is first created empty, and old files are deleted until a new log has room.
 *     2. The segments, the snapshots and the manifest move there.
 *     3. The file is renamed to `rejoining`, the marker.
 *     4. Once the node is re-admitted, the marker moves into the subdirectory as `rejoined`, the stamp.  The subdirectory is
 *        renamed to `before-rejoin`, so that a salvage no longer reads it.  The stamp's modification time is that of this step.
 *        If that name is taken, the new name has a number, and the stamp's record is replaced by one with that name.
 *
 * Nothing leaves the directory, so it may be a mount point.  An operator may create an empty marker in an empty directory.
 *
 * Invariants:
 * - Until step 4, a directory that lacks some of its files has one of the two markers.
 * - A subdirectory is deleted only under the name that the node gave it: the marker or its stamp has that name, or it is
 *   `before-rejoin` with a stamp of step 4.  Any other one is the operator's, even a copy or a renamed one.
 * - The caller starts step 1 only if the cluster has all that the files prove committed (lib/node/startup/damaged.h).  That also
 *   justifies each later deletion, whose time lib/node/startup/rejoin.h chooses.
 */
#ifndef LOG_ASIDE_H
#define LOG_ASIDE_H

#include "lib/format/log/folder.h"

#define ASIDE_MARKER "rejoining"
#define ASIDE_KEPT "before-rejoin"

/* True if the directory at this path has one of the markers.  It need not be locked. */
bool aside_is_marked(const char *path);
/* True if a crash has interrupted steps 1 to 3.  Call aside_move before the store is opened. */
bool aside_is_moving(const char *path);
/* An irregular file is no marker for those two calls, but may have replaced one.  So it is damage: STORE_ECORRUPT. */
[[nodiscard]]
int aside_check_markers(const struct folder *, struct store_report *);

/* The subdirectory with the files of an unfinished rejoin.  It may not exist. */
struct aside_place {
	char name[FOLDER_NAME_BYTES_MAX];
	bool is_moving;                 /* the files may be divided between the directory and the subdirectory */
	bool is_guess;                  /* the marker is damaged: of the subdirectories with files, this has the highest number */
	bool is_ambiguous;              /* there are several of them, and their numbers do not show which is the newest */
};

/* The directory at this path need not be locked. */
struct aside_place aside_locate(const char *path);
/* True for the name of a segment, a snapshot or the manifest. */
bool aside_is_data_file(const char *name);

/* Reports a file or a subdirectory that was deleted for lack of room. */
typedef void aside_deleted_fn(const char *directory, const char *name);

/* Steps 1 to 3, or the rest of them. */
[[nodiscard]]
int aside_move(struct folder *, aside_deleted_fn *, struct store_report *);

/* The files of all rejoins.  The calls from here on may run in any thread. */
struct aside_files {
	uint64_t bytes;
	char oldest[FOLDER_NAME_BYTES_MAX];     /* a subdirectory, or "" if there is none */
	int64_t since_s;                        /* its stamp, in seconds since 1970; ASIDE_UNFINISHED before step 4 */
};

#define ASIDE_UNFINISHED INT64_MAX

/* Step 4. */
[[nodiscard]]
int aside_finish(struct folder *, uint64_t now_s, struct store_report *);
void aside_find(struct folder *, struct aside_files *);
/* Deletes the node's files in a subdirectory that aside_find has reported.  The marker stays. */
[[nodiscard]]
int aside_delete(struct folder *, const char *name, struct store_report *);

#endif
