/* isolation: the namespaces and directories of each host under --hosts. */
#ifndef LOCKSTEP_ISOLATION_H
#define LOCKSTEP_ISOLATION_H

struct party;

/* Tests whether the system allows namespaces, and prints what is shared if not.  Child netfaults inherit the result. */
void isolation_check(void);
/*
 * After a power cut: calls `undo` where paths mean what they meant to the party, and empties a host's /run and
 * /dev/shm.  Returns the result of `undo`, which is 0 or an errno value.  `undo` may run in a child process.
 */
int isolation_power_cut(struct party *, int (*undo)(struct party *));

#endif
