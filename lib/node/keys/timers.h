/*
 * timers: the timers of keys, as a data structure.  expiry.h has the rules of their clock.
 *
 * A timer is pending until a tick starts it.  It then runs, and has a deadline.  A record knows the place of its timer,
 * so a running timer costs only its 16 bytes in the heap.
 *
 * Invariant: a record whose `timer` is not TIMER_NONE is at `timer_place` of the array for that state, and nowhere else.
 */
#ifndef KEYS_TIMERS_H
#define KEYS_TIMERS_H

#include "lib/node/keys/record.h"

struct pending_timer {
	struct record *record;
	uint64_t ttl_ms;
	uint64_t index;                 /* of the command that set it; the key may have changed since */
};

struct running_timer {
	struct record *record;
	uint64_t deadline_us;           /* on the replicated clock */
};

/* All zero is empty. */
struct key_timers {
	struct pending_timer *pending;  /* in no order */
	size_t pending_count, pending_room;
	struct running_timer *running;  /* a heap by deadline and then key, so its first timer is the same on all nodes */
	size_t running_count, running_room;
};

void timers_release(struct key_timers *);

/* Both replace any timer that the record has. */
void timers_set_pending(struct key_timers *, struct pending_timer);
void timers_set_running(struct key_timers *, struct running_timer);
/* Removes the record's timer, if any.  The last pending timer fills the place of a pending one. */
void timers_remove(struct key_timers *, struct record *);
/* Call when a record with a timer has a new address. */
void timers_relocate(struct key_timers *, struct record *);

#endif
