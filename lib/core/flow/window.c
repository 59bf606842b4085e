/* window: see window.h. */
#include "lib/core/flow/window.h"

#include <sys/param.h>

#define MS UINT64_C(1000000)

static const uint64_t QUEUE_NS = 12 * MS;       /* that a heartbeat waits in the network, without jitter */
static const uint64_t FRAGMENT_NS = 4 * MS;     /* that one fragment occupies the link */
static const uint64_t PERIOD_NS = 50 * MS;
static const uint64_t IDLE_NS = 1000 * MS;      /* halves the ceiling */
static const uint64_t DRAIN_NS = 1000 * MS;
static const double RATE_MAX = 4;               /* bytes per ns */
static const double PACE_GAIN = 1.4;

enum {
	GROWTH = 8,                     /* of the ceiling, per round trip */
	FRAGMENT_GROWTH = 8,
	WINDOW_FRAGMENTS_MIN = 3,
	WINDOW_FRAGMENTS_MAX = FLOW_SPAN_MAX / 16,
	DRAIN_ROUND_TRIPS = 32,         /* a drain idles the link for one round trip in so many */
};

/* --- Results --- */

static bool has_rate(const struct flow_window *w)
{
	return w->bytes > 0;
}

/* In bytes per ns. */
static double rate(const struct flow_window *w)
{
	return w->bytes < RATE_MAX * w->busy_ns ? w->bytes / w->busy_ns : RATE_MAX;
}

static size_t bytes_in(const struct flow_window *w, uint64_t ns)
{
	return has_rate(w) ? (size_t)(rate(w) * (double)ns) : 0;
}

static size_t fragment_for_rate(const struct flow_window *w)
{
	size_t least = w->flow->fragment_bytes;

	return MAX(least, MIN(bytes_in(w, FRAGMENT_NS), FRAGMENT_GROWTH * least));
}

/* On a link with jitter, a late acknowledgment is weak evidence of a queue. */
static uint64_t queue_ns(const struct flow_window *w)
{
	return MIN(QUEUE_NS + 3 * w->jitter_ns, QUEUE_NS + w->base_ns + PERIOD_NS);
}

size_t flow_window_capacity(const struct flow_window *w)
{
	size_t fragment = fragment_for_rate(w), bytes;

	if (!has_rate(w))
		return w->flow->window_bytes;
	bytes = bytes_in(w, w->base_ns + queue_ns(w)) + 2 * fragment;
	return MAX(WINDOW_FRAGMENTS_MIN * fragment, MIN(bytes, WINDOW_FRAGMENTS_MAX * fragment));
}

static void derive(struct flow_window *w)
{
	size_t capacity = flow_window_capacity(w);

	w->ceiling = MAX(w->flow->window_bytes, MIN(w->ceiling, 2 * capacity));
	w->size = MIN(capacity, w->ceiling);
	w->fragment_bytes = MAX(w->flow->fragment_bytes, MIN(fragment_for_rate(w), w->size / 4));
}

/* A fast link may be throttled at any time.  So a message beyond the longest fragment needs recent traffic as proof. */
size_t flow_window_whole_bytes(const struct flow_window *w, uint64_t now_ns)
{
	uint64_t age = now_ns / PERIOD_NS - w->period;
	size_t recent = age > 1 ? 0 : MAX(w->period_bytes[0], age ? 0 : w->period_bytes[1]);

	return MAX(fragment_for_rate(w), MIN(bytes_in(w, QUEUE_NS), recent));
}

uint64_t flow_window_pace_ns(const struct flow_window *w, size_t bytes)
{
	if (!has_rate(w) || w->base_ns < QUEUE_NS)
		return 0;
	return (uint64_t)((double)bytes / (PACE_GAIN * rate(w)));
}

bool flow_window_must_drain(const struct flow_window *w, uint64_t now_ns)
{
	return w->timed && w->mean_ns > w->base_ns + QUEUE_NS / 2 &&
	       now_ns - w->base_at_ns > MAX(DRAIN_NS, DRAIN_ROUND_TRIPS * w->base_ns);
}

/* --- Measuring --- */

void flow_window_init(struct flow_window *w, const struct flow *flow)
{
	*w = (struct flow_window){ .flow = flow };
	derive(w);
}

static void add_round_trip(struct flow_window *w, const struct flow_sample *sample, uint64_t now_ns)
{
	uint64_t ns = sample->round_trip_ns;

	if (!w->timed)
		w->last_ns = w->mean_ns = ns;
	if (!w->timed || sample->unloaded_bytes) {
		w->base_ns = ns;
		w->base_at_ns = now_ns;
	} else {
		w->base_ns = MIN(w->base_ns, ns);
		w->jitter_ns = (15 * w->jitter_ns + MAX(ns, w->last_ns) - MIN(ns, w->last_ns)) / 16;
	}
	w->timed = true;
	w->last_ns = ns;
	w->mean_ns = (7 * w->mean_ns + ns) / 8;
}

static void add_busy_time(struct flow_window *w, const struct flow_sample *sample, uint64_t now_ns)
{
	uint64_t start_ns = MAX(w->ack_ns, sample->first_sent_ns + w->base_ns);
	double horizon = 2 * (double)w->size;

	/* The time of a fragment that defines the base is part of that base. */
	w->bytes += (double)(sample->bytes - sample->unloaded_bytes);
	w->busy_ns += now_ns > start_ns ? (double)(now_ns - start_ns) : 0;
	if (w->bytes > horizon) {
		w->busy_ns *= horizon / w->bytes;
		w->bytes = horizon;
	}
}

static void add_to_period(struct flow_window *w, size_t bytes, uint64_t now_ns)
{
	uint64_t period = now_ns / PERIOD_NS;

	if (period != w->period) {
		w->period_bytes[1] = period == w->period + 1 ? w->period_bytes[0] : 0;
		w->period_bytes[0] = 0;
		w->period = period;
	}
	w->period_bytes[0] += bytes;
}

void flow_window_sample(struct flow_window *w, const struct flow_sample *sample, uint64_t now_ns)
{
	if (sample->has_round_trip)
		add_round_trip(w, sample, now_ns);
	/* The short messages before a probe may have arrived long ago, unless the probe itself had to wait. */
	if (w->timed && (sample->backlogged || w->last_ns > w->base_ns + queue_ns(w)))
		add_busy_time(w, sample, now_ns);
	if (sample->backlogged) {
		w->ceiling += (GROWTH - 1) * sample->bytes;
		w->used_ns = now_ns;
	}
	add_to_period(w, sample->bytes, now_ns);
	w->ack_ns = now_ns;
	derive(w);
}

void flow_window_age(struct flow_window *w, uint64_t now_ns)
{
	uint64_t halvings;

	if (now_ns - w->used_ns < IDLE_NS)
		return;
	halvings = (now_ns - w->used_ns) / IDLE_NS;
	w->ceiling = halvings < 32 ? w->ceiling >> halvings : 0;
	w->used_ns = now_ns;
	derive(w);
}
