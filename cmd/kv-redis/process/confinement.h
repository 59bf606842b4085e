/*
 * confinement: confines kv-redis to its sockets, so that a client that takes over the process gains only a client's rights.
 *
 * A seccomp filter allows the system calls that compute, wait, and use the open sockets.  Every other call fails with
 * EPERM.  No allowed call takes a path, an address or another process, so the result is the same for root.
 *
 * A separate user would need privileges.  In Debian 12 and 13, Landlock cannot deny a connection to a socket file.
 */
#ifndef KV_CONFINEMENT_H
#define KV_CONFINEMENT_H

/* Both functions exit with status 4 if the system does not support them. */

/* Closes all descriptors above standard error.  Call it before any is opened. */
void confinement_close_inherited(void);

/* Installs the filter, which cannot be removed.  The process must have one thread. */
void confinement_enter(void);

#endif
