/*
 * local_state: decides whether a stale read, a backup or a Paxos register may use this node's state.
 *
 * A client that names the node always gets that state.  A request for any node never gets the state of a node that is outvoted
 * (apply/outvoted.h), that is not a member, or that is empty and has no leader.  The error is 11, after which a router chooses
 * another node.
 *
 * A node that was removed while it was down or cut off still lists itself, and has no leader.  So the first such request at a
 * node without a leader starts a poll of the other members' statuses, and waits for it, for at most an election timeout.  The
 * poll is repeated each second until there is a leader.  If no member replies, the node cannot know, and serves its state.
 * If a member belongs to another cluster, either directory may be the wrong one, so the node refuses until it has a leader.
 */
#ifndef NODE_REQUESTS_LOCAL_STATE_H
#define NODE_REQUESTS_LOCAL_STATE_H

#include "lib/node/requests/wait_class.h"

/* Returns error 11.  Its text is nullptr if this node's state may be served to a request for any node. */
struct wire_failure local_state_refusal(struct requests *);
/* Returns true if it has taken the request, which is dispatched again after the poll. */
bool local_state_await_poll(struct requests *, const struct origin *, struct wire_text body);
/* For a request that stores data outside the log.  Returns true if it has refused it, or holds it until no other node can have data. */
bool local_state_await_founding(struct requests *, const struct origin *, struct wire_text body);
/* Examines a peer's reply to a status request. */
void local_state_receive_status(struct requests *, const struct wire_line *);

#endif
