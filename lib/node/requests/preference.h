/*
 * preference: moves the leadership to the healthy voter with the highest --priority.
 *
 * Terms:
 *     candidate       a follower whose priority is higher than its leader's
 *     readiness       what a candidate reports about itself, because the leader cannot observe it (readiness.h)
 *     obstacle        a reason why a candidate may not lead now
 *     probation       the time for which a candidate must have had no obstacle
 *     failure         a node has lost the leadership, has given way (slow_leader.h), or a transfer to it has failed
 *     backoff         the time for which a candidate must have run and replied; each failure triples it
 *     hold            the time after any other transfer in which the new leader ignores the priorities
 *
 * Only the leader decides, and it uses the ordinary transfer, so elections and safety do not depend on this module.  Every node
 * counts the failures of its peers, because a crash erases a node's own memory and any node may lead next.
 *
 * The fields travel in the messages of the protocol:
 *
 *     "priority":5            in each message of a node whose priority is not 0
 *     "candidate":true        from the leader, which requests the follower's readiness
 *     "readiness":{...}       from that follower
 *     "preferred":true        from the leader, while it transfers the leadership to the receiver because of its priority
 *
 * Invariant: in a cluster without priorities, this module adds nothing to a message and starts no transfer.
 */
#ifndef NODE_REQUESTS_PREFERENCE_H
#define NODE_REQUESTS_PREFERENCE_H

#include "lib/node/requests/wait_class.h"

uint64_t preference_priority_of(const struct requests *, const char *name);
/* Starts a hold at this node. */
void preference_hold(struct requests *);
/* At a leader: returns why this follower does not lead despite its priority, or nullptr if it is not a candidate. */
const char *preference_obstacle(const struct requests *, const char *name);

#endif
