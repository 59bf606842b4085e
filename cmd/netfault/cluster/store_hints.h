/*
 * store_hints: infers from a node's command, and from the files that it names, whether the node may hold a store.
 *
 * It may if the command, or a script, link or variable that it uses, names raft-node, paxos-node, a program such as ssh or
 * docker, or a directory with a store.  It also may if the command cannot be inspected, for example because of a command
 * substitution, until the node has read its input or sent a message.
 */
#ifndef NETFAULT_CLUSTER_STORE_HINTS_H
#define NETFAULT_CLUSTER_STORE_HINTS_H

#include "cmd/netfault/cluster/member.h"

/* True if the node's default directory, or a directory in its command, holds a store. */
bool store_hints_has_data(const struct member *);
/* Call before any node starts.  A word such as a peer's name could otherwise match the new directory of an empty node. */
enum member_command store_hints_classify(const struct member *);

#endif
