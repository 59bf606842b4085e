/*
 * announce: reports that this node's directory holds data while the node cannot reply to hello.
 *
 * Otherwise empty nodes would take its silence for absence, and found a second cluster (consensus/founding.h).  The message is
 * `cluster_exists`.  It goes to netfault, which remembers it and informs the empty nodes, and to the peers, for other networks.
 */
#ifndef NODE_STARTUP_ANNOUNCE_H
#define NODE_STARTUP_ANNOUNCE_H

#include "lib/node/runtime.h"

/* Sends a message without the fields that need an open directory. */
void announce_send(struct node *, struct wire_text dest, const char *fields);
void announce_data(struct node *, struct wire_text dest);
/* Call it at netfault's init.  If the node has a log or a backup, the message leaves before either is read. */
void announce_opening(struct node *);
/* Call it when the node's cluster id has changed. */
void announce_cluster_id(struct node *);
/* Until announce_started, a node with a log or a backup announces a fatal error to the members of --nodes and to netfault. */
void announce_starting(struct node *);
void announce_started(void);

#endif
