/* net: the words of `kv net`, for its help, its completion and its usage errors. */
#ifndef KV_NET_H
#define KV_NET_H

#include "lib/base/cli/opt.h"
#include "cmd/kv/command/command.h"

/* Returns the i-th command of `kv net`, or nullptr after the last.  The faults come first. */
const struct opt_command *net_command(size_t i);

/* Appends the names of the faults, as "a, b and c". */
void net_list_faults(struct buf *);

/*
 * Exits with a usage error unless the first operand is a command of `kv net`.  Needs no server.  The operands end with nullptr.
 * `kv` is the start of a command that the user can paste.
 */
void net_check_command(const char *kv, char **operand);

/* In a fault, this word stands for the cluster's leader, unless a node has this name. */
#define NET_LEADER "leader"

/*
 * Call this after the network has refused a fault.  Replaces NET_LEADER in the fault with the name of a node, which is also
 * stored in `leader`.  Returns false if there is nothing to replace, and exits if the word does not stand for one node.
 */
struct fault_order;
bool net_name_leader(struct command *, struct fault_order *, char leader[static WIRE_NAME_BYTES_MAX + 1]);

/*
 * Call this after the network has refused a fault.  If the fault has another role, such as `follower`, in place of a node's
 * name, prints the same command with the node that has the role.
 */
void net_advise_on_roles(struct command *);

#endif
