/* names: turns the paths in a call into paths that the tracer can use. */
#ifndef SIMTIME_NAMES_H
#define SIMTIME_NAMES_H

#include "cmd/simtime/files/files.h"
#include "lib/format/unsynced/journal.h"

enum { FILE_PATH_BYTES = 4096 + 64 };

enum named { BY_NOTHING, BY_DESCRIPTOR, BY_PATH };

/*
 * Returns the thread's call as one of a few general calls, which have each path after its directory: openat,
 * newfstatat, mknodat for any new name, linkat, unlinkat, renameat2, utimensat and truncate.
 */
struct call file_call_normalize(const struct thread *);
/* Resolves the program's `dir` and the path at `at` (0: the descriptor itself). */
enum named file_path(const struct thread *, int dir, uint64_t at, char path[FILE_PATH_BYTES]);
/* The same, to a canonical path.  Returns false if its directory does not exist. */
bool file_place(const struct thread *, uint64_t dir, uint64_t at, struct place *);
/* The same for a normalized open or truncate.  It follows symbolic links as that call does, also to a missing file. */
bool file_place_opened(const struct thread *, const struct call *, struct place *);
/* True if the descriptor's link in /proc has the name that Linux gives to a file from O_TMPFILE. */
bool file_was_unnamed(const char *link);
/*
 * Finds a path of the file behind a descriptor's link in /proc.  If the name under which it was opened is gone, that is another
 * hard link.  A file from O_TMPFILE is called #unnamed until it has one.  Returns false for a removed file.
 */
bool file_find_name(const char *link, char path[PATH_MAX]);
/* Runs the thread's call, with kernel ids in the path at `at`, and returns the result. */
long file_call_execute(struct thread *, int dir, uint64_t at);

/* --- proc.c --- */

void proc_translate_path(const struct thread *, int dir, char *path, size_t n);         /* to kernel ids */
/* Runs the call with kernel ids in the path at `at`.  Returns false, and does nothing, if the path has no ids. */
bool proc_call(struct thread *, int dir, uint64_t at);

#endif
