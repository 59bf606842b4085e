/*
 * expiry: the replicated clock, on which keys expire.
 *
 * The clock counts microseconds.  Only this entry, which only a leader proposes, advances it:
 *
 *     {"type":"tick","after":INDEX,"elapsed":MICROSECONDS,"upto":INDEX}
 *
 * A tick also starts pending timers, and deletes keys that are due.  Reads never decide that a key has expired.
 * Three rules keep a key from expiring early:
 *
 * 1. A tick takes effect only if `after` is the index of the last effective tick, from which `elapsed` is measured.  So
 *    no time counts twice, even if the proposal of a deposed leader is committed later.
 * 2. A new timer is pending, and has no deadline, because the clock is as old as the last tick.
 * 3. A tick starts only the timers up to `upto`, which its leader had applied when it read the time.  Paxos can commit
 *    an old proposal after a newer write.
 *
 * Invariant: between two effective ticks, the clock advances by at most the time between their proposals.
 *
 * Every node notes when it has applied the last tick, so a new leader continues the count.  For its own tick, a node
 * uses the time of the proposal.  Otherwise each commit would slow the clock.  These local times are not replicated.
 */
#ifndef KEYS_EXPIRY_H
#define KEYS_EXPIRY_H

#include "lib/node/keys/timers.h"

struct kv;

/* --- For the runtime --- */

struct expiry_pause {
	uint64_t pending_index;         /* the entry that set the timer, or 0 once a tick has started it */
	uint64_t end_ns;                /* the node's time at which the timer is due; a pending one counts from now */
};

/* Passes the node's monotonic time.  Call it after entries were applied or loaded, and before a read or a proposal. */
void kv_set_time(struct kv *, uint64_t now_ns);
/* The number of keys that have a timer. */
uint64_t kv_timers(const struct kv *);
/* The node's time from which a tick would start a timer or delete a key, or UINT64_MAX without timers. */
uint64_t kv_tick_useful_ns(const struct kv *);
/* True if the last tick has left keys that are due. */
bool kv_expiry_is_behind(const struct kv *);
/* Describes the timer of WIRE_EXPIRY_PAUSE_KEY, which may be overdue.  Returns false if that key has no timer. */
bool kv_expiry_pause(const struct kv *, struct expiry_pause *);
/* Appends the tick for the current time, which the caller proposes. */
void kv_tick_prepare(struct kv *, struct buf *command);

/* --- Inside the kv module --- */

struct tick { uint64_t after, elapsed_us, upto; };

/* All zero is the state before the first tick. */
struct expiry {
	struct key_timers timers;
	uint64_t clock_us;
	uint64_t last_tick;             /* the index of the last effective tick, or 0 */

	/* Local to this node */
	uint64_t now_us;
	bool has_base;                  /* false until kv_set_time follows another node's tick or a snapshot */
	uint64_t base_us;               /* when the clock had its value, or later */
	struct tick proposed;           /* this node's last proposal; `upto` is 0 without one */
	uint64_t proposed_us;
};

/*
 * Returns the time that the key has left, at least 1, or 0 if it has no timer.  The reply to an entry must be the same
 * on all nodes, so with `is_logged` the time since the last tick is not deducted.
 */
uint64_t expiry_remaining_ms(const struct expiry *, const struct record *, bool is_logged);

/* Appends the fields for the key's timer to its line of a snapshot. */
void expiry_write_timer(const struct expiry *, const struct record *, struct buf *line);

#endif
