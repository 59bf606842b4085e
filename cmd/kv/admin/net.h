/* net: the words of `kv net`, for its help, its completion and its usage errors. */
#ifndef KV_NET_H
#define KV_NET_H

#include "lib/base/cli/opt.h"
#include "cmd/kv/command/command.h"

/* Returns the i-th command of `kv net`, or NULL after the last.  The faults come first. */
const struct opt_command *net_command(size_t i);

/* Appends the names of the faults, as "a, b and c". */
void net_list_faults(struct buf *);

/*
 * Exits with a usage error unless the first operand is a command of `kv net`.  Needs no server.  The operands end with NULL.
 * `kv` is the start of a command that the user can paste.
 */
void net_check_command(const char *kv, char **operand);

/*
 * Call this after the network has refused a fault.  If the fault has a role such as `leader` in place of a node's name,
 * prints the same command with the node that has the role.
 */
void net_advise_on_roles(struct command *);

#endif
