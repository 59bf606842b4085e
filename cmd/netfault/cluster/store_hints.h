/* store_hints: infers from a node's command, and from the files that it names, whether the node may hold a store. */
#ifndef NETFAULT_CLUSTER_STORE_HINTS_H
#define NETFAULT_CLUSTER_STORE_HINTS_H

#include "cmd/netfault/cluster/member.h"

/* True if the node's default directory, or a directory in its command, holds a store. */
bool store_hints_has_data(const struct member *);
/* Call before any node starts.  A word such as a peer's name could otherwise match the new directory of an empty node. */
enum member_command store_hints_classify(const struct member *);

#endif
