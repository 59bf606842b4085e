/*
 * successor: chooses who gets the leadership, and keeps it away from the members that should not lead.
 *
 * An outvoted member (apply/outvoted.h) never gets a transfer.  A node is slow for five minutes after it has given up the leadership
 * because of its links.  It gets a transfer without a named target only if no other follower is as suitable.
 */
#ifndef NODE_CONSENSUS_SUCCESSOR_H
#define NODE_CONSENSUS_SUCCESSOR_H

#include "lib/node/consensus/consensus.h"

struct successor {
	bool gives_way;                 /* this node's last transfer was one for slow links */
	struct members slow_peers;
};

/* Passes the transfer to the core. */
const struct outcome *successor_start_transfer(struct consensus *, const char *name);

#endif
