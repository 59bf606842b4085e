/*
 * startup: brings a node from its options, or from an `init` message, to the point where it serves.
 *
 * Once the node knows its name, it restores a backup if asked to, opens its directory, and loads the snapshot and the
 * log.  A long load continues over several turns.  A damaged directory makes the node wait to rejoin (damaged.h).
 * A list of members that contradicts the directory needs a peer's confirmation (member_poll.h).
 * Every other error in the options or in the directory ends the process.
 */
#ifndef NODE_STARTUP_STARTUP_H
#define NODE_STARTUP_STARTUP_H

#include "lib/node/runtime.h"

/* The contents of an init, or of the options that replace it. */
struct startup_request {
	const char *id;
	const char *const *members;
	size_t count;
	bool restarted;
	bool from_netfault;
};

/* Starts the node if the options and the directory suffice.  Otherwise the node waits for an init. */
void startup_begin(struct node *);
/*
 * Starts the node with the name and the members of an init, or checks them if it has started.  Returns nullptr, or the text of
 * the mismatch, which is valid until the next call.
 */
const char *startup_init(struct node *, const struct startup_request *);
/* Sends `init_ok` now, or once the directory is loaded. */
void startup_reply_to_init(struct node *, const struct origin *);
/* Call in each turn while node->loading, node->damaged or node->member_poll is set. */
void startup_continue(struct node *);
void startup_release(struct node *);

/* In place of all of the above: makes the directory that of a new cluster of this node alone (force_new_cluster.c). */
void startup_force_new_cluster(struct node *);

#endif
