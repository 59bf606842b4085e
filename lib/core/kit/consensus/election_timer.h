/*
 * election_timer: the randomized election timeout (Raft 5.2), and the quiet period after a message from a leader.
 *
 * Random timeouts make it unlikely that two servers start an election together and split the vote.  During the quiet
 * period a server supports no other candidate, which protects a working leader and is the basis of its read lease.
 *
 * Invariant: the quiet period is shorter than min_ns, so the servers that lost a leader together can elect another.
 */
#ifndef KIT_CONSENSUS_ELECTION_TIMER_H
#define KIT_CONSENSUS_ELECTION_TIMER_H

#include <stdint.h>

struct election_timer {
	uint64_t min_ns, max_ns;
	uint64_t random;                /* the state of the generator */
	uint64_t deadline_ns;
	uint64_t quiet_until_ns;
	uint32_t attempts;              /* elections since there was a leader */
};

/* The name is mixed into the seed, so that one seed can serve a whole cluster.  The timer has expired until it is reset. */
void election_timer_init(struct election_timer *, uint64_t min_ns, uint64_t max_ns, uint64_t seed, const char *name);

/* Chooses a new timeout from min_ns to max_ns. */
void election_timer_reset(struct election_timer *, uint64_t now_ns);
/* The same at the start of an election.  The first few attempts in a row get half of the timeout. */
void election_timer_retry(struct election_timer *, uint64_t now_ns);
/* Brings the deadline forward to a random time less than `spread_ns` from now, but not before `earliest_ns`. */
void election_timer_expedite(struct election_timer *, uint64_t now_ns, uint64_t spread_ns, uint64_t earliest_ns);
/* A number below the limit, or 0 if that is 0.  It serves a core's other random delays, so that one seed determines all. */
uint64_t election_timer_random(struct election_timer *, uint64_t limit);

static inline void election_timer_expire(struct election_timer *t, uint64_t now_ns)
{
	t->deadline_ns = now_ns;
}

static inline bool election_timer_has_expired(const struct election_timer *t, uint64_t now_ns)
{
	return now_ns >= t->deadline_ns;
}

/* There is a leader, so the next election counts as a first attempt. */
static inline void election_timer_clear_attempts(struct election_timer *t)
{
	t->attempts = 0;
}

/* --- The quiet period --- */

static inline uint64_t election_timer_quiet_ns(const struct election_timer *t)
{
	return t->min_ns / 10 * 9;
}

static inline void election_timer_start_quiet(struct election_timer *t, uint64_t now_ns)
{
	t->quiet_until_ns = now_ns + election_timer_quiet_ns(t);
}

static inline void election_timer_end_quiet(struct election_timer *t)
{
	t->quiet_until_ns = 0;
}

static inline bool election_timer_is_quiet(const struct election_timer *t, uint64_t now_ns)
{
	return now_ns < t->quiet_until_ns;
}

#endif
