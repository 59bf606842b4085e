/*
 * rejoin: a node whose directory has the marker of lib/format/log/aside.h returns to its cluster with an empty log.
 *
 * Its protocol starts without initial members, as a joiner's does.  So it can neither found a cluster nor vouch for an empty peer,
 * and it votes only after a quorum of the others has re-admitted its new incarnation.  The node then deletes its old files and
 * the marker.  If the disk has no room for both copies, it deletes the old files as soon as the leader has demoted it.
 */
#ifndef NODE_STARTUP_REJOIN_H
#define NODE_STARTUP_REJOIN_H

#include "lib/node/runtime.h"

/* Call it before the directory is opened.  Sets node->env.is_rejoining if the directory has the marker. */
void rejoin_detect(struct node *);
/* Call these only while that flag is set.  The second examines any message of a peer. */
void rejoin_turn(struct node *);
void rejoin_receive(struct node *, const struct wire_line *);

#endif
