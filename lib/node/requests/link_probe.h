/*
 * link_probe: a follower finds out which of its links to the other voters carry a given rate.
 *
 * Followers exchange no data, so the probe sends padding to all voters concurrently, as a leader would send entries.  A link is
 * fast if it delivers one period's worth of that rate within a period (backlog.h).  Every release ignores the padding:
 *
 *     {"type":"tick","padding":"..."}
 *
 * Invariants:
 * - The padding in flight is what that rate delivers in a round trip and the shortest election timeout, or 30 ms to the leader.
 * - The link to a congested leader gets less padding, and counts as fast only if no quorum is possible without it.
 * - A probe ends within a period and an election timeout.  It does not wait for the link to the leader if a quorum is fast.
 * - The end of a probe drops the padding that has not started to leave.
 */
#ifndef NODE_REQUESTS_LINK_PROBE_H
#define NODE_REQUESTS_LINK_PROBE_H

#include "lib/node/requests/wait_class.h"

/* Replaces the running probe and the last result.  The rate is in bytes per second. */
void link_probe_start(struct requests *, uint64_t rate);
/* Ends the running probe without a result. */
void link_probe_stop(struct requests *);
bool link_probe_is_running(const struct requests *);

struct probe_result {
	uint64_t rate;
	uint64_t finished_ns;           /* 0: there is no result */
	struct members fast;            /* the voters behind fast links */
	uint64_t round_trip_ns;         /* of the first padding, on the slowest of those links that does not go to the leader */
	uint64_t most_bytes;            /* that any one link has delivered */
	bool reaches_quorum;            /* those and this node are a quorum */
};

const struct probe_result *link_probe_result(const struct requests *);

#endif
