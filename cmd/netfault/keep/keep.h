/*
 * keep: puts the results of a run into the directory of --keep, which may also have the user's files.
 *
 * Invariant: a file is replaced or removed only if an earlier run wrote it, and it is unchanged since (owner.h).  An
 * edited result is renamed, because scripts expect the new one under its name.  An entry of the results that would
 * replace any other file gets another name.  A warning reports each new name.  Directories are merged.
 *
 * The results are assembled in a temporary directory, the stage, so a report never reads a file that is not its run's.
 * A process has one directory of --keep.
 */
#ifndef KEEP_KEEP_H
#define KEEP_KEEP_H

#include "cmd/netfault/kit/settings.h"

#define KEEP_PREFIX "netfault-"
enum { KEEP_NAME_BYTES = 320 };

struct keep_name {
	char s[KEEP_NAME_BYTES];
};

/* Returns the name itself for 0, then netfault-NAME, netfault-2-NAME and so on. */
struct keep_name keep_alternative(const char *name, unsigned number);

/*
 * Selects the directory, and protects the files that the command line and the standard streams use.  Changes nothing.
 * A directory that was empty needs no ledger (`recorded` false) if no later run replaces its results.
 */
void keep_open(const char *directory, const struct net_options *, bool recorded);
/* Removes the stage, if it was not published, and releases the state. */
void keep_close(void);

/* Returns the name that an entry of the directory `from` gets.  An entry that does not exist yet counts as a file. */
struct keep_name keep_name(const char *from, const char *name);

/* --- Files that are needed before the run ends.  Each function returns a path, which the caller frees. --- */

/* Writes a file.  After a warning, clears *written. */
char *keep_write(const char *name, const struct buf *contents, bool *written);
/* Makes room for `log`, and does not create it. */
char *keep_log(void);
/* Creates `node-logs`, with room for the log of each node and client. */
char *keep_node_logs(const struct net_options *);

/* --- The other results --- */

/* Creates the directory, removes an earlier run's report, and returns the empty stage; or nullptr with errno set. */
const char *keep_stage(void);
/* Moves the stage's entries to the directory.  Returns false after a warning, which names what is left. */
bool keep_publish(void);

#endif
