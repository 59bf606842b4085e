/* sender: decides what goes to one peer next, and when.  lane.c holds the messages, and stream.c their fragments. */
#include "lib/core/flow/lane.h"
#include "lib/core/flow/meter.h"
#include "lib/core/flow/stream.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

static const uint64_t SECOND_NS = 1000000000;
static const uint64_t PACE_SLACK_NS = 2000000;  /* the caller's timers may be this late */

enum { BACKLOG_WINDOWS_MIN = 8, LOOKAHEAD_MESSAGES = 32 };

struct flow_sender {
	struct flow *flow;
	struct flow_lane lane[FLOW_LANES];
	struct flow_stream stream;
	struct flow_meter delivered, waited;    /* bytes, and the time in which messages have waited */
	uint64_t waiting_ns;            /* since when they wait, as far as that is not counted yet; 0: none does */
	uint64_t gate;

	uint64_t now_ns;                /* of the last pass_time */
	uint64_t served;                /* by the lane that went last */
	uint64_t pace_ns;               /* nothing leaves a lane before this time */
	uint64_t deadline_ns;
	bool wants_probe;
	struct flow_copy *returned;     /* the whole message of the last output */
};

struct flow_sender *flow_sender_new(struct flow *flow)
{
	struct flow_sender *s = calloc(1, sizeof(*s));

	assert(s);
	assert(flow->fragment_bytes >= 4);
	s->flow = flow;
	s->deadline_ns = UINT64_MAX;
	flow_stream_init(&s->stream, flow);
	return s;
}

void flow_sender_free(struct flow_sender *s)
{
	for (unsigned i = 0; i < FLOW_LANES; i++)
		flow_lane_clear(&s->lane[i]);
	flow_stream_release(&s->stream);
	free(s->returned);
	free(s);
}

/* The receiver has lost the stream.  The messages that it may lack start again in a new one. */
static void restart(struct flow_sender *s)
{
	for (unsigned i = 0; i < FLOW_LANES; i++)
		flow_lane_rewind(&s->lane[i]);
	flow_stream_release(&s->stream);
	flow_stream_init(&s->stream, s->flow);
	s->pace_ns = 0;
}

/* --- The window --- */

static bool has_waiting(const struct flow_sender *s)
{
	for (unsigned i = 0; i < FLOW_LANES; i++)
		if (s->lane[i].waiting.head)
			return true;
	return false;
}

/* False if the lane is empty, paused or at a closed gate. */
static bool waits_for_link(const struct flow_sender *s, const struct flow_lane *lane)
{
	return lane->waiting.head && lane->waiting.head->gate <= s->gate && !(s->flow->paused_lanes >> (lane - s->lane) & 1);
}

static bool has_backlog(const struct flow_sender *s)
{
	for (unsigned i = 0; i < FLOW_LANES; i++)
		if (waits_for_link(s, &s->lane[i]))
			return true;
	return false;
}

/* While nothing measures the link, short messages are assumed to leave it at a low rate.  Those of a backlog must cause probes. */
static void pass_time(struct flow_sender *s, uint64_t now_ns)
{
	if (now_ns == s->now_ns)
		return;
	if (!flow_stream_span(&s->stream)) {
		uint64_t gone = MIN(now_ns - s->now_ns, 1000 * SECOND_NS) * FLOW_UNMEASURED_RATE / SECOND_NS;

		if (!has_backlog(s))
			s->stream.short_bytes -= MIN(s->stream.short_bytes, gone);
		if (flow_window_age(&s->stream.window, now_ns))
			s->stream.short_bytes = MIN(s->stream.short_bytes, s->stream.window.size / 4);
	}
	s->now_ns = now_ns;
}

/* The limit is soft: the message or fragment that fills the window may exceed it. */
static bool window_is_open(const struct flow_sender *s, uint64_t now_ns)
{
	const struct flow_stream *stream = &s->stream;

	return stream->in_flight + stream->short_bytes < stream->window.size &&
	       !(flow_stream_carries_data(stream) && flow_window_must_drain(&stream->window, now_ns));
}

static bool needs_probe(const struct flow_sender *s)
{
	const struct flow_window *window = &s->stream.window;

	if (s->wants_probe)
		return true;
	return s->stream.short_bytes >= (flow_stream_span(&s->stream) ? flow_window_probe_bytes(window) : window->size / 2);
}

static bool is_disordered(const struct flow_sender *s, uint64_t now_ns)
{
	return s->stream.disorder_ns && now_ns - s->stream.disorder_ns < s->flow->abandon_ns;
}

static bool goes_whole(const struct flow_sender *s, size_t len, bool tracked, uint64_t now_ns)
{
	if (len <= s->flow->short_bytes)
		return true;
	return !tracked && !is_disordered(s, now_ns) && len <= flow_window_whole_bytes(&s->stream.window, now_ns);
}

/* On a link that loses or reorders, a whole message could overtake the fragments of its lane. */
static bool keeps_order(const struct flow_sender *s, const struct flow_lane *lane, uint64_t now_ns)
{
	return !lane->sent.head || !is_disordered(s, now_ns);
}

/* --- Inputs --- */

bool flow_sender_offer(struct flow_sender *s, const struct flow_message *m, uint64_t now_ns)
{
	struct flow_lane *lane = &s->lane[m->lane];

	assert(m->lane < FLOW_LANES);
	pass_time(s, now_ns);
	if (!lane->waiting.head && m->gate <= s->gate && window_is_open(s, now_ns) && keeps_order(s, lane, now_ns) &&
	    goes_whole(s, m->len, m->tracked, now_ns)) {
		flow_stream_send_whole(&s->stream, m->len, now_ns);
		return true;
	}
	/* A lane gets no credit for the time in which it was empty. */
	if (!lane->waiting.head)
		lane->served = MAX(lane->served, s->served);
	flow_lane_push(lane, m, s->gate, now_ns);
	return false;
}

unsigned flow_sender_ack(struct flow_sender *s, const struct flow_ack *ack, uint64_t now_ns)
{
	struct flow_stream *stream = &s->stream;
	uint64_t delivered = stream->delivered;
	unsigned lanes;

	if (ack->stream != stream->id || ack->next > stream->next)
		return 0;
	if (stream->receiver && ack->receiver != stream->receiver) {
		/* The peer may have been back for a while before a probe found it. */
		for (unsigned i = 0; i < FLOW_LANES && stream->probes; i++)
			flow_lane_mark_stale(&s->lane[i], now_ns - MIN(now_ns, 2 * s->flow->retry_ns));
		restart(s);
		return 0;
	}
	stream->receiver = ack->receiver;
	lanes = flow_stream_ack(stream, ack, now_ns);
	flow_meter_add(&s->delivered, stream->delivered - delivered, now_ns);
	/* The interval may come from a round trip that included a pause of the peer. */
	s->pace_ns = MIN(s->pace_ns, now_ns + stream->window.last_ns);
	for (unsigned i = 0; i < FLOW_LANES; i++) {
		flow_lane_acknowledge(&s->lane[i], stream->first);
		if (lanes >> i & 1)
			s->lane[i].progress_ns = now_ns;
	}
	return lanes;
}

void flow_sender_slow_start(struct flow_sender *s)
{
	flow_window_slow_start(&s->stream.window);
}

void flow_sender_measure(struct flow_sender *s)
{
	s->wants_probe = s->stream.short_bytes;
}

void flow_sender_measure_if_idle(struct flow_sender *s)
{
	if (!flow_stream_span(&s->stream))
		flow_sender_measure(s);
}

void flow_sender_note_reverse_data(struct flow_sender *s, uint64_t now_ns)
{
	s->stream.window.reverse_ns = now_ns;
}

void flow_sender_open_gate(struct flow_sender *s, uint64_t gate)
{
	s->gate = gate;
}

void flow_sender_cancel(struct flow_sender *s, unsigned lane)
{
	flow_lane_cancel(&s->lane[lane]);
	flow_lane_acknowledge(&s->lane[lane], s->stream.first);
}

void flow_sender_cancel_after(struct flow_sender *s, unsigned lane, uint64_t subject, uint64_t end)
{
	flow_lane_cancel_after(&s->lane[lane], subject, end);
	flow_lane_acknowledge(&s->lane[lane], s->stream.first);
}

void flow_sender_expire_unlabelled(struct flow_sender *s, unsigned lane)
{
	flow_lane_expire_unlabelled(&s->lane[lane]);
}

/* --- Outputs --- */

/* Returns true if the time has come.  Otherwise it becomes a deadline. */
static bool is_due(struct flow_sender *s, uint64_t at_ns, uint64_t now_ns)
{
	if (at_ns > now_ns)
		s->deadline_ns = MIN(s->deadline_ns, at_ns);
	return at_ns <= now_ns;
}

static bool may_send_fragment(const struct flow_sender *s)
{
	const struct flow_stream *stream = &s->stream;

	/* A few fragments are enough to measure the link. */
	if (!flow_window_has_rate(&stream->window) && stream->in_flight > stream->window.size / 2)
		return false;
	/* The other half of the span is for probes. */
	return flow_stream_span(stream) < FLOW_SPAN_MAX / 2;
}

static bool precedes_long_message(const struct flow_sender *s, const struct flow_copy *m)
{
	for (unsigned i = 0; m && i < LOOKAHEAD_MESSAGES; i++, m = m->next)
		if (m->len > s->flow->short_bytes)
			return true;
	return false;
}

/* Between long messages, a short one is cut too if it would otherwise idle the link until all earlier losses are repaired. */
static bool first_goes_whole(const struct flow_sender *s, const struct flow_lane *lane, uint64_t now_ns)
{
	const struct flow_copy *m = lane->waiting.head;

	return !m->sent && goes_whole(s, m->len, m->tracked, now_ns) && (keeps_order(s, lane, now_ns) || !precedes_long_message(s, m));
}

static struct flow_lane *next_lane(struct flow_sender *s, uint64_t now_ns)
{
	struct flow_lane *best = nullptr;

	for (struct flow_lane *lane = s->lane; lane < s->lane + FLOW_LANES; lane++) {
		if (!waits_for_link(s, lane) || (best && best->served <= lane->served))
			continue;
		if (first_goes_whole(s, lane, now_ns) ? keeps_order(s, lane, now_ns) : may_send_fragment(s))
			best = lane;
	}
	return best;
}

static void pace(struct flow_sender *s, size_t bytes, uint64_t now_ns)
{
	uint64_t earliest_ns = now_ns - MIN(now_ns, PACE_SLACK_NS);

	s->pace_ns = MAX(s->pace_ns, earliest_ns) + flow_window_pace_ns(&s->stream.window, bytes);
}

static void output_fragment(struct flow_sender *s, struct flow_fragment fragment, uint64_t now_ns, struct flow_output *out)
{
	bool backlogged = fragment.len || has_backlog(s) || s->stream.in_flight > s->stream.window.size / 2;

	s->wants_probe = false;
	flow_stream_send(&s->stream, &fragment, backlogged, now_ns);
	*out = (struct flow_output){ FLOW_FRAGMENT, fragment };
}

static void drop_expired(struct flow_sender *s, uint64_t now_ns)
{
	for (unsigned i = 0; i < FLOW_LANES; i++)
		flow_lane_expire(&s->lane[i], now_ns - MIN(now_ns, s->flow->abandon_ns));
}

static bool next_message(struct flow_sender *s, uint64_t now_ns, struct flow_output *out)
{
	struct flow_fragment fragment;
	struct flow_lane *lane;

	drop_expired(s, now_ns);
	lane = window_is_open(s, now_ns) ? next_lane(s, now_ns) : nullptr;
	if (!lane || !is_due(s, s->pace_ns, now_ns))
		return false;
	s->served = lane->served;
	if (first_goes_whole(s, lane, now_ns)) {
		s->returned = flow_lane_pop(lane);
		lane->progress_ns = now_ns;
		flow_stream_send_whole(&s->stream, s->returned->len, now_ns);
		pace(s, s->returned->len, now_ns);
		*out = (struct flow_output){ FLOW_WHOLE, { .data = s->returned->text, .len = s->returned->len } };
		return true;
	}
	fragment = flow_lane_cut(lane, s->stream.window.fragment_bytes, s->stream.next);
	fragment.lane = (unsigned)(lane - s->lane);
	pace(s, fragment.len, now_ns);
	output_fragment(s, fragment, now_ns, out);
	return true;
}

static bool next_repetition(struct flow_sender *s, uint64_t now_ns, struct flow_output *out)
{
	if (now_ns >= s->stream.loss_ns)
		flow_stream_find_losses(&s->stream, now_ns);
	s->deadline_ns = MIN(s->deadline_ns, s->stream.loss_ns);
	/* The window may be full of fragments that the receiver cannot acknowledge without the first one. */
	if (!s->stream.lost || !(window_is_open(s, now_ns) || flow_stream_first_is_lost(&s->stream)) ||
	    !is_due(s, s->pace_ns, now_ns))
		return false;
	*out = (struct flow_output){ FLOW_FRAGMENT, flow_stream_resend(&s->stream, now_ns) };
	pace(s, out->fragment.len, now_ns);
	return true;
}

/* The link has run empty, and the first thing in it measures the base. */
static bool next_unloaded_probe(struct flow_sender *s, uint64_t now_ns, struct flow_output *out)
{
	if (flow_stream_carries_data(&s->stream) || !flow_window_must_drain(&s->stream.window, now_ns))
		return false;
	output_fragment(s, (struct flow_fragment){}, now_ns, out);
	return true;
}

static bool next_probe(struct flow_sender *s, uint64_t now_ns, struct flow_output *out)
{
	bool silence = is_due(s, flow_stream_probe_ns(&s->stream), now_ns);

	if (!silence && !needs_probe(s))
		return false;
	if (silence) {
		s->stream.probes++;
		s->stream.probed_order = s->stream.order;
	}
	output_fragment(s, (struct flow_fragment){}, now_ns, out);
	return true;
}

static void give_up_on_silence(struct flow_sender *s, uint64_t now_ns)
{
	const struct flow_stream *stream = &s->stream;

	if (flow_stream_span(stream) == FLOW_SPAN_MAX ||
	    (flow_stream_span(stream) && is_due(s, stream->silent_ns + s->flow->abandon_ns, now_ns))) {
		for (unsigned i = 0; i < FLOW_LANES; i++)
			flow_lane_clear(&s->lane[i]);
		restart(s);
	}
}

bool flow_sender_next(struct flow_sender *s, uint64_t now_ns, struct flow_output *out)
{
	bool has_output;

	s->deadline_ns = UINT64_MAX;
	if (s->returned) {
		free(s->returned);
		s->returned = nullptr;
	}
	if (s->waiting_ns) {
		flow_meter_add(&s->waited, now_ns - s->waiting_ns, now_ns);
		s->waiting_ns = 0;
	}
	if (!flow_stream_span(&s->stream) && !has_waiting(s) && !needs_probe(s))
		return false;
	pass_time(s, now_ns);
	give_up_on_silence(s, now_ns);
	has_output = next_unloaded_probe(s, now_ns, out) || next_repetition(s, now_ns, out) || next_probe(s, now_ns, out) ||
		     next_message(s, now_ns, out);
	if (has_backlog(s))
		s->waiting_ns = now_ns;
	return has_output;
}

uint64_t flow_sender_deadline(const struct flow_sender *s)
{
	return s->deadline_ns;
}

/* --- Queries --- */

struct flow_transit flow_sender_find(const struct flow_sender *s, unsigned lane, uint64_t subject, uint64_t position)
{
	return flow_labels_find(&s->lane[lane].labels, subject, position);
}

size_t flow_sender_bytes(const struct flow_sender *s, unsigned lane)
{
	return s->lane[lane].bytes;
}

bool flow_sender_wants_more(const struct flow_sender *s, unsigned lane)
{
	size_t backlog = MAX(flow_window_capacity(&s->stream.window), BACKLOG_WINDOWS_MIN * s->flow->window_bytes);

	return s->lane[lane].unsent < backlog;
}

uint64_t flow_sender_progress_ns(const struct flow_sender *s, unsigned lane)
{
	return s->lane[lane].progress_ns;
}

struct flow_load flow_sender_load(const struct flow_sender *s, unsigned lane, uint64_t now_ns)
{
	uint64_t waited_ns = flow_meter_rate(&s->waited, now_ns) + (s->waiting_ns ? now_ns - s->waiting_ns : 0);
	struct flow_load load = {
		.delivered = s->delivered.total, .rate = flow_meter_rate(&s->delivered, now_ns), .unsent = s->lane[lane].unsent,
		.is_lossy = is_disordered(s, now_ns),
	};

	if (waited_ns >= SECOND_NS / 2)
		load.capacity = MAX((uint64_t)((double)load.rate * (double)SECOND_NS / (double)MIN(waited_ns, SECOND_NS)), 1);
	if (s->lane[lane].waiting.head)
		load.first = s->lane[lane].waiting.head->len;
	for (const struct flow_copy *m = s->lane[lane].waiting.head; m; m = m->next)
		load.largest = MAX(load.largest, m->len - m->sent);
	return load;
}
