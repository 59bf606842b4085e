/*
 * rejoin: a node whose directory has the marker of lib/format/log/aside.h returns to its cluster with an empty log.
 *
 * Its protocol starts without initial members, as a joiner's does.  So it can neither found a cluster nor vouch for an empty peer,
 * and it votes only after a quorum of the others has re-admitted its new incarnation.  The node then removes the marker.
 *
 * The old files are kept for seven days after that, or until the node needs their room.  Each deletion is logged.  The leader
 * had all that their intact records prove committed (damaged.h).  They are kept for a rollback that nothing could reveal.
 */
#ifndef NODE_STARTUP_REJOIN_H
#define NODE_STARTUP_REJOIN_H

#include "lib/node/runtime.h"

/* Moves the files of a locked directory aside, and leaves the marker.  Exits on failure. */
void rejoin_move_files(struct folder *);
/* Call it before the directory is opened.  Sets node->env.is_rejoining if the directory has the marker. */
void rejoin_detect(struct node *);
/* Call it once the directory is loaded. */
void rejoin_start(struct node *);
void rejoin_turn(struct node *);
/* Examines any message of a peer.  Call it only while the node is rejoining. */
void rejoin_receive(struct node *, const struct wire_line *);

#endif
