/*
 * ledger: the file in a directory of --keep that proves which files netfault has written there.
 *
 *     netfault files 1
 *     directory node-logs
 *     open node-logs/n1.log
 *     9f2c61d07ab3e845 trace
 *
 * Each line after the first has a mark and a path, with `\n` for a newline and `\\` for a backslash.  The mark of a
 * file is a checksum of its type, its owner's write permission and its contents.  `open` marks a log that is still
 * growing.  A path is netfault's while it matches one of its marks.  `edited` matches nothing, and records that the
 * path has been a result.  A line is written before its file appears, so a killed run leaves no file without one.
 */
#ifndef KEEP_LEDGER_H
#define KEEP_LEDGER_H

#include "cmd/netfault/keep/listing.h"

#define LEDGER_NAME ".netfault-files"
#define LEDGER_DIRECTORY "directory"
#define LEDGER_OPEN "open"
#define LEDGER_EDITED "edited"

/* Empty if the file is missing or unreadable. */
struct ledger_mark {
	char s[20];
};

/* Returns the present mark of ROOT/PATH. */
struct ledger_mark ledger_mark(const char *root, const char *path);
/*
 * Opens the directory's ledger, or creates it, and waits for its lock.  A foreign file of that name makes it use
 * LEDGER_NAME.2 and so on.  Returns the descriptor, or -1 with errno set.
 */
int ledger_open(const char *directory);
/*
 * Adds each path that matches its mark to `owned`, and each other path of a file to `edited`.  A path with two marks may
 * be in both.  Sorts them.  Returns false if the ledger has never been written.
 */
bool ledger_read(int fd, const char *directory, struct listing *owned, struct listing *edited);
/* Removes the file LEDGER_NAME, unless it is foreign.  Returns true if it has. */
bool ledger_remove(const char *directory);
/* Removes all paths from the ledger.  This function and the next two return false with errno set. */
bool ledger_clear(int fd);
bool ledger_add(int fd, const char *mark, const char *path);
/* Adds the present mark of each of the paths that exists. */
bool ledger_add_existing(int fd, const char *directory, const struct listing *);

#endif
