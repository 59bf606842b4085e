/*
 * follower_links: decides when a follower probes its links, and sends and reads the field `links`.  slow_leader.h has the terms.
 *
 * A follower probes for three reasons:
 * - Its leader runs a survey.  It takes no part if it is unfit to lead, has only just given way, or has twice found
 *   all its links far too slow.
 * - Its link to the leader is overloaded.  The result can be a complaint.
 * - It has a higher priority than its leader, but has once given way or failed in a survey.  It is not ready to lead (readiness.h)
 *   while the load exceeds what its links have been seen to carry.
 */
#ifndef NODE_REQUESTS_FOLLOWER_LINKS_H
#define NODE_REQUESTS_FOLLOWER_LINKS_H

#include "lib/node/requests/wait_class.h"

/* False while the third reason applies, or the link to the leader is overloaded.  Ask only when the leader requests this node's readiness. */
bool follower_links_carry_load(struct requests *);
/* At a leader: the rate of the survey by which it has got the leadership, if it has been congested ever since; else 0. */
uint64_t follower_links_promised_rate(const struct requests *);

#endif
