/* isolation: the namespaces, files and environment of each host under --hosts. */
#ifndef LOCKSTEP_ISOLATION_H
#define LOCKSTEP_ISOLATION_H

/* "1" if the system allows namespaces, and "0" if not.  isolation_check sets it, and child netfaults inherit it. */
#define ISOLATION_ENV "NETFAULT_ISOLATION"

struct party;

/* Tests whether the system allows namespaces, and prints what is shared if not. */
void isolation_check(void);
/* Call this before each start of a host.  Returns the path of the scratch directory as hosts see it. */
const char *isolation_open(struct party *);
const char *isolation_path(const char *scratch);        /* a host's PATH, for that path of the directory */
void isolation_enter(void *party);      /* in the host's new process, which exits on failure */
/* Calls `undo` with the party's mounts, and empties a host's /run and /dev/shm.  Returns the errno value of `undo`. */
int isolation_power_cut(struct party *, int (*undo)(struct party *));

char *process_simtime(void);            /* the path of simtime */
__attribute__((format(printf, 1, 2)))
char *scratch_text(const char *fmt, ...);       /* formats a text that is valid until scratch_remove */

#endif
