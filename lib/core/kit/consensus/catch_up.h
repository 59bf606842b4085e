/*
 * catch_up: decides when a learner is close enough to the leader to become a voter (Raft dissertation 4.2.1).
 *
 * The catch-up runs in rounds.  A round's goal is the leader's last index when the round starts.  A voter that lags far behind
 * could stop commitment until it has caught up, so a learner is promoted only after a short round.
 */
#ifndef KIT_CONSENSUS_CATCH_UP_H
#define KIT_CONSENSUS_CATCH_UP_H

#include <stdint.h>

struct catch_up {
	uint64_t target_index;          /* the running round ends when the learner has this entry */
	uint64_t started_ns;            /* of that round */
	uint64_t previous_ns;           /* the duration of the round before */
	bool is_caught_up;
};

/* Starts the first round. */
void catch_up_start(struct catch_up *, uint64_t last_index, uint64_t now_ns);

static inline bool catch_up_round_is_complete(const struct catch_up *c, uint64_t match_index)
{
	return match_index >= c->target_index;
}

/* Sets `is_caught_up` from the duration of the round that is complete, and starts the next one. */
void catch_up_next_round(struct catch_up *, uint64_t last_index, uint64_t now_ns, uint64_t timeout_ns);

#endif
