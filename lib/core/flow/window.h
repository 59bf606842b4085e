/*
 * window: measures a link, and derives from it how many bytes may be in flight.
 *
 * The model is a queue that drains at a fixed rate, followed by a fixed delay.  `base` is the round trip with an empty
 * queue.  A fragment that is acknowledged later than that has waited for the link, or for the fragment before it.  The
 * bytes that were delivered in such busy time give the rate, even if the sender does not fill the link.
 *
 *     window = rate * (base + a short queue) + about two fragments
 *
 * While the peer sends data over a slow link too, the acknowledgments wait in its queue.  That delay is not jitter, and raises the base only up to
 * a limit.  Each side would otherwise enlarge its window by the other side's queue, again and again.
 *
 * A shaper can pass a burst much faster than its rate.  So the window also stays below a ceiling, which grows only
 * with delivered bytes, and falls back while the link is idle.
 */
#ifndef FLOW_WINDOW_H
#define FLOW_WINDOW_H

#include "lib/core/flow/flow.h"

struct flow_window {
	const struct flow *flow;
	bool timed;                     /* the next six fields are known */
	uint64_t base_ns, base_at_ns;   /* base_at_ns: when a fragment was last sent into an empty link */
	uint64_t last_ns, mean_ns, least_ns;    /* round trips */
	uint64_t jitter_ns;             /* about the mean difference between consecutive round trips */
	double bytes, busy_ns;          /* their quotient is the rate; older samples fade */
	double peak;                    /* the highest rate since the base was last measured */
	uint64_t ack_ns, empty_ns;      /* of the last sample, and of the last one that shows no queue */
	uint64_t reverse_ns;            /* when data last arrived from the peer, or 0 */
	size_t ceiling;
	uint64_t used_ns;               /* when the ceiling last grew or fell */
	size_t period_bytes[2];         /* delivered in the current period, and in the one before */
	uint64_t period;

	size_t size, fragment_bytes;    /* the results */
};

/* The fragments that one acknowledgment has newly covered. */
struct flow_sample {
	size_t bytes;
	size_t earlier_bytes;           /* of those: short messages that were sent well before a fragment with data */
	uint64_t first_sent_ns;         /* of the earliest */
	uint64_t round_trip_ns;         /* of the latest that was sent only once */
	bool has_round_trip;
	size_t unloaded_bytes;          /* of a fragment that was sent into an empty link, or 0 */
	bool backlogged;                /* they had data, or the window was a limit */
};

void flow_window_init(struct flow_window *, const struct flow *);
void flow_window_sample(struct flow_window *, const struct flow_sample *, uint64_t now_ns);
/* Lowers the ceiling to that of a new link. */
void flow_window_slow_start(struct flow_window *);
/* Lowers the ceiling for the time that has passed without use.  Returns false if that time is short. */
bool flow_window_age(struct flow_window *, uint64_t now_ns);

static inline bool flow_window_has_rate(const struct flow_window *w)
{
	return w->bytes > 0;
}

/* The window without its ceiling. */
size_t flow_window_capacity(const struct flow_window *);
/* The longest message that delays a heartbeat so little that it need not be cut. */
size_t flow_window_whole_bytes(const struct flow_window *, uint64_t now_ns);
/* The interval that spreads a window over its round trip, for this many bytes.  0 on a short link. */
uint64_t flow_window_pace_ns(const struct flow_window *, size_t bytes);
/* The bytes of whole messages after which a probe is due, while the link is being measured. */
size_t flow_window_probe_bytes(const struct flow_window *);
/* True if the link should run empty once: the rate seems to have fallen, but the route may have become longer. */
bool flow_window_must_drain(const struct flow_window *, uint64_t now_ns);

#endif
