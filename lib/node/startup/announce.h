/*
 * announce: reports that this node's directory holds data while the node cannot reply to hello.
 *
 * Otherwise empty nodes would take its silence for absence, and found a second cluster (consensus/founding.h).  The message is
 * `cluster_exists`.  It goes to netfault, which remembers it and informs the empty nodes, and to the peers, for other networks.
 */
#ifndef NODE_STARTUP_ANNOUNCE_H
#define NODE_STARTUP_ANNOUNCE_H

#include "lib/node/runtime.h"

void announce_data(struct node *, struct wire_text dest);
/* Call it at netfault's init.  If the directory has a log, the message leaves before the log is read. */
void announce_opening(struct node *);
/* Call it when the node's cluster id has changed. */
void announce_cluster_id(struct node *);
/* Call it if the directory has a log.  Until announce_started, a fatal error is announced to the members of --nodes and to netfault. */
void announce_starting(struct node *);
void announce_started(void);

#endif
