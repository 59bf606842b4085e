/*
 * isolation: the namespaces, files and environment of each host under --hosts.  simtime runs inside the namespaces too,
 * so it resolves paths as its program does.
 *
 * With namespaces, hosts see the scratch directory as /run/netfault, so that no path depends on where netfault runs:
 *
 *     run/          the working directory; without --scratch, netfault's own is mounted here
 *     home/         netfault's working directory; `parent` links to the directory above it
 *     bin/          scripts that start the programs of the caller's PATH; `tools` links to netfault's directory
 *     private/K.I/  what host K has mounted as private[I]
 */
#ifndef NETFAULT_SANDBOX_ISOLATION_H
#define NETFAULT_SANDBOX_ISOLATION_H

#include "cmd/netfault/kit/settings.h"

#define ISOLATION_RUN "/run/netfault/run"       /* the working directory, as hosts in namespaces see it */

struct isolation_host {
	const char *name;
	size_t index;                   /* K above */
	bool has_scratch;               /* its working directory is run/ */
};

/* Enters new namespaces of these kinds, which include CLONE_NEWNS.  Returns false if the system forbids that. */
bool isolation_unshare(int kinds);
/* True if the system allows namespaces.  Sets ISOLATION_ENV, so that the scratch directory can hold programs. */
bool isolation_probe(void);
/* Prints what hosts share if the system forbids namespaces, and which programs of the caller's PATH they do not get. */
void isolation_check(const struct net_options *);

/*
 * Prepares the scratch directory for the hosts of a run, and returns its path as they see it.  `directory` is their
 * working directory, or nullptr for netfault's own.
 */
const char *isolation_open(const char *directory);
/* Rewrites the paths of input files in a host's command.  Call it before any host starts, and can create files. */
void isolation_rewrite(char **argv, const char *judge);
/* Returns a host's PATH, for that path of the scratch directory. */
const char *isolation_path(const char *scratch);
/* Call in the host's new process, which exits on failure. */
void isolation_enter(const struct isolation_host *);

/*
 * Lists the host's private directories that survive a power cut.  Returns the real path of directory i, and sets `seen` to its path
 * on the host.  Returns nullptr after the last.
 */
const char *isolation_private_directory(const struct isolation_host *, size_t i, const char **seen);

/* Undoes the changes that a journal lists.  Returns 0 or an errno value. */
typedef int isolation_undo(void *with, const char *journal);
/*
 * Empties the host's /run and /dev/shm.  If it has a journal, first calls `undo` with the host's mounts, which may need a
 * child process, and returns the result.
 */
int isolation_power_cut(const struct isolation_host *, const char *journal, isolation_undo *undo, void *with);

#endif
