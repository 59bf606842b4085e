/* window: see window.h. */
#include "lib/core/flow/window.h"

#include <sys/param.h>

#define MS UINT64_C(1000000)

static const uint64_t QUEUE_NS = 10 * MS;       /* that a heartbeat waits in the network, without jitter */
static const uint64_t FRAGMENT_NS = 4 * MS;     /* that one fragment occupies the link */
static const uint64_t LOCAL_NS = 8 * MS, LOCAL_QUEUE_NS = 50 * MS;
static const uint64_t JITTER_NS = 50 * MS;      /* with the base: the most that jitter adds to the queue */
static const uint64_t REVERSE_QUEUE_NS = 100 * MS;      /* the most that the peer's queue adds to the base */
static const uint64_t PERIOD_NS = 100 * MS;
static const uint64_t IDLE_NS = 1000 * MS;      /* halves the ceiling */
static const uint64_t DRAIN_NS = 1000 * MS;
static const double RATE_MAX = 4, LOCAL_RATE = 0.02, SLOW_RATE = 0.0004; /* bytes per ns */
static const double PACE_GAIN = 1.4;
static const double DRAIN_BELOW = 0.8;          /* of the peak rate */

enum {
	GROWTH = 8,                     /* of the ceiling, per round trip */
	FRAGMENT_GROWTH = 8,
	WINDOW_FRAGMENTS_MIN = 3,
	PACED_FRAGMENTS_MIN = 2,        /* per round trip */
	WINDOW_FRAGMENTS_MAX = FLOW_SPAN_MAX / 16,
	ROUND_TRIP_FRAGMENTS = 16,      /* a long link gets longer fragments, which save headers */
	WHOLE_BYTES_MAX = 2 << 20,      /* a relay passes on nothing else until it has read the whole line */
	DRAIN_ROUND_TRIPS = 16,         /* a drain idles the link for at most one round trip in so many */
};

/* --- Results --- */

/* In bytes per ns. */
static double rate(const struct flow_window *w)
{
	return w->bytes < RATE_MAX * w->busy_ns ? w->bytes / w->busy_ns : RATE_MAX;
}

static size_t bytes_in(const struct flow_window *w, uint64_t ns)
{
	return flow_window_has_rate(w) ? (size_t)(rate(w) * (double)ns) : 0;
}

static size_t fragment_for_rate(const struct flow_window *w)
{
	size_t least = w->flow->fragment_bytes;
	uint64_t ns = MAX(FRAGMENT_NS, MIN(w->base_ns / ROUND_TRIP_FRAGMENTS, QUEUE_NS));

	return MAX(least, MIN(bytes_in(w, ns), FRAGMENT_GROWTH * least));
}

/* Within a host or a rack, the processes are slower than the network.  A longer queue saves them copies and wake-ups. */
static bool is_local(const struct flow_window *w)
{
	return w->least_ns < LOCAL_NS && rate(w) > LOCAL_RATE;
}

/* On a link with jitter, a late acknowledgment is weak evidence of a queue. */
static uint64_t queue_ns(const struct flow_window *w)
{
	if (is_local(w))
		return LOCAL_QUEUE_NS;
	return MIN(QUEUE_NS + 3 * w->jitter_ns, QUEUE_NS + w->base_ns + JITTER_NS);
}

/* Jitter counts as busy time, so the rate is only a lower bound while some fragments still find the link empty. */
static unsigned gain(const struct flow_window *w)
{
	return w->jitter_ns > QUEUE_NS / 8 && w->ack_ns - w->empty_ns < w->mean_ns ? 2 : 1;
}

size_t flow_window_capacity(const struct flow_window *w)
{
	size_t fragment = fragment_for_rate(w), bytes;

	if (!flow_window_has_rate(w))
		return w->flow->window_bytes;
	bytes = gain(w) * bytes_in(w, w->base_ns + queue_ns(w)) + fragment + w->flow->fragment_bytes;
	return MAX(WINDOW_FRAGMENTS_MIN * fragment, MIN(bytes, WINDOW_FRAGMENTS_MAX * fragment));
}

static void derive(struct flow_window *w)
{
	size_t capacity = flow_window_capacity(w);

	w->ceiling = MAX(w->flow->window_bytes, MIN(w->ceiling, 2 * capacity));
	w->size = MIN(capacity, w->ceiling);
	w->fragment_bytes = MAX(w->flow->fragment_bytes, MIN(fragment_for_rate(w), w->size / 4));
}

static bool is_short(const struct flow_window *w)
{
	return w->base_ns < QUEUE_NS || is_local(w);
}

/*
 * On a local link, the cost of fragments would limit the throughput.  But such a link may be throttled at any
 * time, so a message beyond the longest fragment needs recent traffic as proof.
 */
size_t flow_window_whole_bytes(const struct flow_window *w, uint64_t now_ns)
{
	uint64_t age = now_ns / PERIOD_NS - w->period;
	size_t recent = age > 1 || !is_local(w) ? 0 : MAX(w->period_bytes[0], age ? 0 : w->period_bytes[1]);

	return MAX(fragment_for_rate(w), MIN(MIN(bytes_in(w, LOCAL_QUEUE_NS), recent), WHOLE_BYTES_MAX));
}

/*
 * A fragment that finds the link empty measures no rate.  So an estimate that is far too low, as after a pause of the peer,
 * recovers only if the next fragment leaves before the acknowledgment arrives.
 */
uint64_t flow_window_pace_ns(const struct flow_window *w, size_t bytes)
{
	uint64_t overlapping_ns = w->last_ns * bytes / (PACED_FRAGMENTS_MIN * w->fragment_bytes);

	if (!flow_window_has_rate(w) || is_short(w))
		return 0;
	return MIN((uint64_t)((double)bytes / (PACE_GAIN * gain(w) * rate(w))), overlapping_ns);
}

size_t flow_window_probe_bytes(const struct flow_window *w)
{
	return is_short(w) || !flow_window_has_rate(w) ? w->size / 4 : MIN(w->size / 4, 2 * w->fragment_bytes);
}

/* A link that is much faster than the reverse one needs a window for the whole delay, and builds no queue of its own. */
static bool has_reverse_queue(const struct flow_window *w, uint64_t now_ns)
{
	return w->reverse_ns && now_ns - w->reverse_ns < w->mean_ns + PERIOD_NS && flow_window_has_rate(w) && rate(w) < SLOW_RATE;
}

bool flow_window_must_drain(const struct flow_window *w, uint64_t now_ns)
{
	return w->mean_ns > w->base_ns + QUEUE_NS / 2 && now_ns - w->base_at_ns > MAX(DRAIN_NS, DRAIN_ROUND_TRIPS * w->base_ns) &&
	       w->bytes < DRAIN_BELOW * w->peak * w->busy_ns;
}

/* --- Measuring --- */

void flow_window_init(struct flow_window *w, const struct flow *flow)
{
	*w = (struct flow_window){ .flow = flow };
	derive(w);
}

/* A queue can raise the round trip only by the time that the link needs for the new bytes.  Jitter raises every other. */
static void add_jitter(struct flow_window *w, const struct flow_sample *sample)
{
	double rise_ns = (double)sample->round_trip_ns - (double)w->last_ns - (double)sample->bytes / rate(w);

	if (flow_window_has_rate(w))
		w->jitter_ns = (15 * w->jitter_ns + 2 * (uint64_t)MAX(rise_ns, 0)) / 16;
}

static void add_round_trip(struct flow_window *w, const struct flow_sample *sample, uint64_t now_ns)
{
	uint64_t ns = sample->round_trip_ns;

	if (!w->timed)
		w->last_ns = w->mean_ns = w->least_ns = ns;
	if (!w->timed || sample->unloaded_bytes) {
		w->base_ns = has_reverse_queue(w, now_ns) ? MIN(ns, w->least_ns + REVERSE_QUEUE_NS) : ns;
		w->peak = 0;
	} else {
		w->base_ns = MIN(w->base_ns, ns);
		if (!has_reverse_queue(w, now_ns))
			add_jitter(w, sample);
	}
	w->timed = true;
	w->last_ns = ns;
	w->least_ns = MIN(w->least_ns, ns);
	w->mean_ns = (7 * w->mean_ns + ns) / 8;
}

/* Limits the weight of the samples so far, and keeps their rate.  Returns false if it is within the limit. */
static bool fade(struct flow_window *w, size_t bytes)
{
	if (w->bytes <= (double)bytes)
		return false;
	w->busy_ns *= (double)bytes / w->bytes;
	w->bytes = (double)bytes;
	return true;
}

static void add_busy_time(struct flow_window *w, const struct flow_sample *sample, uint64_t now_ns)
{
	uint64_t start_ns = MAX(w->ack_ns, sample->first_sent_ns + w->base_ns);

	/* The time of a fragment that defines the base is part of that base. */
	w->bytes += (double)(sample->bytes - sample->unloaded_bytes);
	/* If the link was idle before the fragment, the earlier messages took none of this time. */
	if (start_ns > w->ack_ns)
		w->bytes -= (double)sample->earlier_bytes;
	w->busy_ns += now_ns > start_ns ? (double)(now_ns - start_ns) : 0;
	if (fade(w, w->size / gain(w)))
		w->peak = MAX(w->peak, rate(w));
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
	if (sample->has_round_trip && sample->round_trip_ns <= w->base_ns + w->jitter_ns)
		w->empty_ns = now_ns;
	/* The short messages before a probe may have arrived long ago, unless the probe itself had to wait. */
	if (w->timed && (sample->backlogged || w->last_ns > w->base_ns + queue_ns(w)))
		add_busy_time(w, sample, now_ns);
	if (sample->backlogged) {
		w->ceiling += (GROWTH - 1) * (sample->bytes - sample->unloaded_bytes);
		w->used_ns = now_ns;
	}
	add_to_period(w, sample->bytes, now_ns);
	w->ack_ns = now_ns;
	derive(w);
}

void flow_window_slow_start(struct flow_window *w)
{
	w->ceiling = 0;
	w->period_bytes[0] = w->period_bytes[1] = 0;
	derive(w);
}

bool flow_window_age(struct flow_window *w, uint64_t now_ns)
{
	uint64_t halvings;

	if (now_ns - w->used_ns < IDLE_NS)
		return false;
	halvings = (now_ns - w->used_ns) / IDLE_NS;
	w->ceiling = halvings < 32 ? w->ceiling >> halvings : 0;
	w->used_ns = now_ns;
	fade(w, w->flow->fragment_bytes);
	derive(w);
	return true;
}
