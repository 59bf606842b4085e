/*
 * siblings: notifies empty nodes of the other local nodes of their group, so that they found no second cluster.
 *
 *     node -> net   cluster_exists                    its directory holds data; this outlasts its process
 *     node -> net   init_ok {empty: true}             it holds none, and wants the following message
 *     net -> node   siblings {starting, with_data}    whenever these lists change
 *
 * A node that fails on a mistyped option or program sends neither. The directories in its command are then inspected instead.
 *
 * A user's own node need not reply to init.  A store reports its data as soon as it has read init.  So a node that reads its
 * input and stays silent is no longer listed as starting, unless its command shows a store.  A slow wrapper has not read yet.
 *
 * A simulation must show what separate hosts would do. So in virtual time, a node's data counts only if its start has failed.
 */
#ifndef NETFAULT_CLUSTER_SIBLINGS_H
#define NETFAULT_CLUSTER_SIBLINGS_H

#include "cmd/netfault/cluster/member.h"

enum { SIBLINGS_CHECK_MS = 250 };

/* Call for each node in real time, before any of them starts, or before a later node's own start. */
void siblings_inspect(struct member *);
/* True if the node's group has a node that --members does not list. */
bool siblings_include_outsider(const struct member *);
/* Call when a node's process has started.  Appends fields to its init, if it needs them before its first step. */
void siblings_start(const struct members *, struct member *, struct buf *init);
/* Then call this every SIBLINGS_CHECK_MS while it returns true.  `is_active`: the process has read its input or sent a message. */
bool siblings_check_silence(const struct members *, struct member *, bool is_active);
/* Examines a node's line for `net`. */
void siblings_receive(const struct members *, struct member *, const struct wire_line *);
void siblings_exit(const struct members *, struct member *, int status, bool requested);

#endif
