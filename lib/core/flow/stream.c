/* stream: see stream.h. */
#include "lib/core/flow/stream.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

enum { HEADER_BYTES = 160, PROBE_DOUBLINGS_MAX = 16 };  /* HEADER_BYTES: about those of a fragment's line */
static const uint64_t PROBE_NS_MIN = 10000000, BURST_NS = 2000000;

void flow_stream_init(struct flow_stream *s, struct flow *flow)
{
	*s = (struct flow_stream){ .id = flow->next_id++, .loss_ns = UINT64_MAX };
	flow_window_init(&s->window, flow);
}

void flow_stream_release(struct flow_stream *s)
{
	free(s->slot);
}

static struct flow_slot *slot_of(const struct flow_stream *s, uint64_t seq)
{
	return &s->slot[seq & (s->room - 1)];
}

/* --- Sending --- */

static void grow(struct flow_stream *s)
{
	size_t room = s->room ? 2 * s->room : 16;
	struct flow_slot *slot = calloc(room, sizeof(*slot));

	assert(slot);
	for (uint64_t seq = s->first; seq < s->next; seq++)
		slot[seq & (room - 1)] = *slot_of(s, seq);
	free(s->slot);
	s->slot = slot;
	s->room = room;
}

void flow_stream_send_whole(struct flow_stream *s, size_t bytes, uint64_t now_ns)
{
	if (!s->short_bytes)
		s->short_ns = now_ns;
	s->short_bytes += bytes;
}

static void transmit(struct flow_stream *s, struct flow_slot *slot, uint64_t now_ns)
{
	if (slot->fragment.len || s->short_bytes > s->window.flow->fragment_bytes / 4)
		s->data_end = MAX(s->data_end, slot->fragment.seq + 1);
	slot->bytes = s->short_bytes + slot->fragment.len + MIN(HEADER_BYTES, s->window.flow->fragment_bytes / 4);
	slot->earlier_bytes = slot->fragment.len && now_ns - s->short_ns > BURST_NS ? s->short_bytes : 0;
	s->short_bytes = 0;
	slot->state = FLOW_IN_FLIGHT;
	slot->presumed_loss_ns = 0;
	slot->order = ++s->order;
	slot->sent_ns = s->sent_ns = now_ns;
	s->in_flight += slot->bytes;
}

void flow_stream_send(struct flow_stream *s, struct flow_fragment *fragment, bool backlogged, uint64_t now_ns)
{
	bool unloaded = flow_window_must_drain(&s->window, now_ns) ? !flow_stream_carries_data(s) : !s->in_flight && !s->short_bytes;
	struct flow_slot *slot;

	assert(flow_stream_span(s) < FLOW_SPAN_MAX);
	if (flow_stream_span(s) == s->room)
		grow(s);
	if (!flow_stream_span(s))
		s->silent_ns = now_ns;
	fragment->stream = s->id;
	fragment->seq = s->next++;
	slot = slot_of(s, fragment->seq);
	*slot = (struct flow_slot){ .fragment = *fragment, .first_sent_ns = now_ns, .unloaded = unloaded, .backlogged = backlogged };
	transmit(s, slot, now_ns);
	slot->first_order = slot->order;
	if (unloaded)
		s->window.base_at_ns = now_ns;
}

struct flow_fragment flow_stream_resend(struct flow_stream *s, uint64_t now_ns)
{
	uint64_t seq = s->first;
	struct flow_slot *slot;

	assert(s->lost);
	while (slot_of(s, seq)->state != FLOW_LOST)
		seq++;
	slot = slot_of(s, seq);
	slot->repeated = true;
	s->lost--;
	transmit(s, slot, now_ns);
	return slot->fragment;
}

uint64_t flow_stream_probe_ns(const struct flow_stream *s)
{
	const struct flow_window *w = &s->window;
	uint64_t retry_ns = w->flow->retry_ns;
	uint64_t wait_ns = w->timed ? 2 * w->mean_ns + 4 * w->jitter_ns + PROBE_NS_MIN : retry_ns;

	if (!flow_stream_span(s))
		return UINT64_MAX;
	/* The mean may include a pause of either process. */
	wait_ns = MIN(wait_ns, 2 * w->least_ns + w->flow->reorder_max_ns);
	if (s->probes)
		wait_ns = MIN(wait_ns << MIN(s->probes, PROBE_DOUBLINGS_MAX), retry_ns);
	return MAX(s->sent_ns, s->silent_ns) + wait_ns;
}

/* --- Losses --- */

static void mark_lost(struct flow_stream *s, struct flow_slot *slot)
{
	slot->state = FLOW_LOST;
	s->in_flight -= slot->bytes;
	s->lost++;
}

void flow_stream_find_losses(struct flow_stream *s, uint64_t now_ns)
{
	const struct flow_window *w = &s->window;
	uint64_t round_trip_ns = MAX(w->mean_ns, w->last_ns);
	uint64_t wait_ns = round_trip_ns + MAX(round_trip_ns / 4 + 2 * w->jitter_ns, s->reorder_ns);
	uint64_t latest = MAX(s->acked_order, s->presumed_order);

	s->loss_ns = UINT64_MAX;
	for (uint64_t seq = s->first; seq < s->next; seq++) {
		struct flow_slot *slot = slot_of(s, seq);
		uint64_t due_ns = slot->sent_ns + wait_ns;

		/* First transmissions are in order. */
		if (slot->order > latest && !slot->repeated)
			break;
		if (slot->state != FLOW_IN_FLIGHT || slot->order > latest)
			continue;
		s->disorder_ns = now_ns;
		if (slot->order > s->acked_order) {
			if (!slot->presumed_loss_ns)
				slot->presumed_loss_ns = slot->sent_ns + s->presumed_wait_ns;
			due_ns = MAX(due_ns, slot->presumed_loss_ns);
		}
		if (now_ns < due_ns) {
			s->loss_ns = MIN(s->loss_ns, due_ns);
			continue;
		}
		mark_lost(s, slot);
	}
}

bool flow_stream_first_is_lost(const struct flow_stream *s)
{
	return s->lost && slot_of(s, s->first)->state == FLOW_LOST;
}

/* --- Acknowledgments --- */

struct coverage {
	struct flow_sample sample;
	uint64_t order;                 /* of the latest transmission that is known to have arrived */
	unsigned lanes;
};

static void note_reordering(struct flow_stream *s, const struct flow_slot *slot, uint64_t now_ns)
{
	uint64_t took_ns = now_ns - slot->first_sent_ns, usual_ns = s->window.mean_ns;

	if (took_ns > usual_ns)
		s->reorder_ns = MAX(s->reorder_ns, MIN((took_ns - usual_ns) / 4 * 5, s->window.flow->reorder_max_ns));
}

/* If acknowledgments queue, this one may belong to the original.  The later fragments then take as long as that one did. */
static void presume_repetition_arrived(struct flow_stream *s, const struct flow_slot *slot, uint64_t now_ns)
{
	uint64_t took_ns = now_ns - slot->first_sent_ns;

	if (slot->order < s->presumed_order)
		return;
	s->presumed_order = slot->order;
	s->presumed_wait_ns = took_ns + MIN(took_ns, s->window.flow->reorder_max_ns);
}

static void cover(struct flow_stream *s, struct flow_slot *slot, struct coverage *c, uint64_t now_ns)
{
	/* An acknowledgment that comes sooner than a round trip after a retransmission belongs to the original. */
	bool too_soon = slot->repeated && now_ns - slot->sent_ns < s->window.least_ns;

	if (slot->state == FLOW_ACKED)
		return;
	if (too_soon || (!slot->repeated && slot->order < s->acked_order))
		note_reordering(s, slot, now_ns);
	else if (slot->repeated)
		s->reorder_ns -= s->reorder_ns / 16;
	if (slot->state == FLOW_LOST)
		s->lost--;
	else
		s->in_flight -= slot->bytes;
	slot->state = FLOW_ACKED;
	c->order = MAX(c->order, slot->first_order);
	if (slot->repeated && !too_soon)
		presume_repetition_arrived(s, slot, now_ns);
	if (slot->fragment.len)
		c->lanes |= 1U << slot->fragment.lane;
	c->sample.bytes += slot->bytes;
	c->sample.first_sent_ns = MIN(c->sample.first_sent_ns, slot->sent_ns);
	c->sample.backlogged |= slot->backlogged;
	if (!slot->unloaded)
		c->sample.earlier_bytes += slot->earlier_bytes;
	if (slot->repeated)
		return;
	c->sample.round_trip_ns = now_ns - slot->sent_ns;
	c->sample.has_round_trip = true;
	if (slot->unloaded && slot->order > s->acked_order)
		c->sample.unloaded_bytes = slot->bytes;
}

/*
 * A receiver that lacks memory or ranges replies to a probe without listing it.  Each probe causes only one repetition.  Otherwise
 * the duplicate acknowledgments in the queue of a slow link would each cause another, and that queue would never drain.
 *
 * A needless repetition of a probe causes one more duplicate, which is ignored.  Otherwise every probe would be repeated, and a
 * repeated probe measures no round trip.
 */
static void repeat_first_after_probe(struct flow_stream *s)
{
	struct flow_slot *first = slot_of(s, s->first);

	if (!first->fragment.len && s->expects_duplicate) {
		s->expects_duplicate = false;
	} else if (first->state == FLOW_IN_FLIGHT && first->order <= s->probed_order) {
		s->expects_duplicate |= !first->fragment.len;
		mark_lost(s, first);
	}
}

unsigned flow_stream_ack(struct flow_stream *s, const struct flow_ack *ack, uint64_t now_ns)
{
	struct coverage c = { .sample.first_sent_ns = UINT64_MAX };

	for (; s->first < ack->next; s->first++)
		cover(s, slot_of(s, s->first), &c, now_ns);
	for (size_t i = 0; i < ack->ranges; i++)
		for (uint64_t seq = MAX(ack->range[i].first, s->first); seq <= ack->range[i].last && seq < s->next; seq++)
			cover(s, slot_of(s, seq), &c, now_ns);
	if (!c.sample.bytes) {
		if (s->probes && flow_stream_span(s) && ack->next == s->first)
			repeat_first_after_probe(s);
		return 0;
	}
	s->delivered += c.sample.bytes;
	s->silent_ns = now_ns;
	s->probes = 0;
	s->acked_order = MAX(s->acked_order, c.order);
	flow_window_sample(&s->window, &c.sample, now_ns);
	flow_stream_find_losses(s, now_ns);
	return c.lanes;
}
