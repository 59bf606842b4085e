/*
 * Chooses the messages that a diagram with --spotlight shows, in one pass over the trace.
 *
 * The latest messages wait in a ring.  A spotlighted request, reply or instant moves the whole ring into the diagram,
 * and the next few messages follow directly.  A message that falls out of the ring is only counted: between two shown
 * parts, such messages form a gap.  Faults, crashes and leaders do not pass through the ring, so gaps show them too.
 */
#include <assert.h>
#include <sys/param.h>

#include "cmd/spacetime/inside.h"

/* Empties the ring's next slot, which holds the oldest message, and returns that slot. */
static struct message **release_oldest(struct spacetime *s, bool show)
{
	struct message **slot, *m;

	assert(s->light.room > 0);
	slot = &s->light.ring[s->light.next++ % s->light.room];
	m = *slot;
	if (!m)
		return slot;
	*slot = nullptr;
	m->kept = false;
	s->light.skipped += !show;
	if (show)
		spacetime_keep(s, m, m->sent);
	flights_settle(&s->flights, m);
	return slot;
}

static void show_around(struct spacetime *s, uint64_t at)
{
	struct spotlight *l = &s->light;

	/* A host may have flushed before the first message. */
	if (!l->skipped && l->from == UINT64_MAX)
		l->from = flushes_recent_start(&s->flushes, l->room);
	if (l->skipped && l->from != UINT64_MAX)
		l->gap[l->gaps++] = (struct gap){ l->shown_to, l->ring[l->next % l->room]->sent, l->skipped };
	for (size_t i = 0; i < l->room; i++)
		release_oldest(s, true);
	l->from = MIN(l->from, s->messages ? MIN(at, s->message[0]->sent) : at);
	l->shown_to = MAX(l->shown_to, at);
	l->skipped = 0;
	l->to_follow = l->room / 2 + 1;
}

void spotlight_time(struct spacetime *s, uint64_t at)
{
	for (struct spot *spot = s->light.spot; spot < s->light.spot + s->o.spots; spot++)
		if (spot->state == SPOT_NODE && at >= spot->given->at) {
			spot->state = SPOT_DONE;
			spot->from = spot->to = spot->given->at;
			show_around(s, spot->from);
		}
}

static bool is_reply(const struct spot *spot, const struct message *m)
{
	return wire_text_equal(m->dest, spot->given->name) && m->body.in_reply_to == spot->request.msg_id;
}

void spotlight_sent(struct spacetime *s, struct message *m)
{
	struct spotlight *l = &s->light;

	for (struct spot *spot = l->spot; spot < l->spot + s->o.spots; spot++)
		if (spot->state == SPOT_CLIENT && m->sent >= spot->given->at &&
		    wire_text_equal(m->src, spot->given->name)) {
			spot->state = SPOT_WAITING;
			spot->from = spot->to = m->sent;
			spot->request = m->body;
			m->lit = true;
		} else if (spot->state == SPOT_WAITING && is_reply(spot, m)) {
			spot->state = SPOT_DONE;
			m->lit = true;
		}
	if (m->lit)
		show_around(s, m->sent);
	else if (!spacetime_selects(s, m))
		return;
	if (l->to_follow) {
		l->to_follow--;
		l->shown_to = m->sent;
		spacetime_keep(s, m, m->sent);
	} else {
		*release_oldest(s, false) = m;
		m->kept = true;
	}
}

void spotlight_arrived(struct spacetime *s, const struct message *m, const struct copy *c)
{
	s->light.arrived = c->at;
	for (struct spot *spot = s->light.spot; spot < s->light.spot + s->o.spots; spot++)
		if (c->fate == DELIVERED && spot->state == SPOT_DONE && !*spot->result && is_reply(spot, m)) {
			spot->to = c->at;
			memcpy(spot->result, m->body.result, sizeof spot->result);
		}
}

void spotlight_close(struct spacetime *s)
{
	for (size_t i = 0; i < s->light.room; i++)
		release_oldest(s, false);
	s->o.from_ns = s->light.from;
	s->o.to_ns = MAX(s->light.shown_to, s->light.arrived);
}

const struct spacetime_spot *spacetime_unmatched(const struct spacetime *s)
{
	for (size_t i = 0; i < s->o.spots; i++)
		if (s->light.spot[i].state != SPOT_WAITING && s->light.spot[i].state != SPOT_DONE)
			return &s->o.spot[i];
	return nullptr;
}
