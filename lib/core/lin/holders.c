/*
 * holders: finds a value that was taken more often than it was restored, such as a lock's "free" by cas to "held".
 *
 * Between any two successful swaps that take the value, some operation must restore it.  So of the swaps that lie
 * within an interval, all but one need their own restoring operation in flight during that interval.  The report uses
 * the shortest such interval that ends with the swap at which the contradiction shows.
 */
#include "lib/core/lin/count.h"

/* The counts for the interval that starts at call `from`. */
struct stretch { uint32_t takers, givers; uint64_t from; };

static bool takes(const struct lin_turn *t, uint64_t by)
{
	return t->before == 1 && t->after == 2 && t->returned <= by;
}

static bool gives(const struct lin_turn *t, uint64_t by)
{
	return t->after == 1 && t->before != 1 && t->called < by;
}

/* Extends the interval backwards, one taker at a time.  False: every interval has enough givers. */
static bool find(const struct lin_counter *c, uint64_t by, struct stretch *s)
{
	uint32_t certain = c->certain_count;

	*s = (struct stretch){};
	for (uint32_t i = 0; i < c->tally.changes_count; i++)
		s->givers += c->tally.changes[i].returned == LIN_NEVER && gives(&c->tally.changes[i], by);
	for (uint32_t i = c->tally.changes_count; i-- > 0 && s->takers < s->givers + 2;) {
		const struct lin_turn *t = &c->tally.changes[i];

		if (!takes(t, by))
			continue;
		s->takers++;
		s->from = t->called;
		for (; certain && c->certain[certain - 1].returned > t->called; certain--)
			s->givers += gives(&c->certain[certain - 1], by);
	}
	return s->takers >= s->givers + 2;
}

static bool keep(struct lin_counter *c, const struct stretch *s, uint64_t by)
{
	uint32_t left = s->takers - s->givers;

	if (!lin_list_room(c, &c->shown, 2 * s->takers) || !lin_list_room(c, &c->able, 2 * s->givers + 1) ||
	    !lin_list_room(c, &c->members, 2 * (s->takers + s->givers)) || !lin_list_room(c, &c->held, 2 * left))
		return false;
	for (uint32_t i = 0; i < c->tally.changes_count; i++) {
		const struct lin_turn *t = &c->tally.changes[i];

		if (takes(t, by) && t->called >= s->from)
			c->members.op[c->members.count++] = c->shown.op[c->shown.count++] = t->op;
		else if (gives(t, by) && t->returned > s->from)
			c->members.op[c->members.count++] = c->able.op[c->able.count++] = t->op;
	}
	for (uint32_t i = c->certain_count; i-- > 0 && c->held.count < left;)
		if (takes(&c->certain[i], by) && c->certain[i].called >= s->from)
			c->held.op[c->held.count++] = c->certain[i].op;
	lin_list_order(c, &c->held);
	return true;
}

bool lin_counter_taken(struct lin_counter *c, uint32_t value, uint64_t by)
{
	struct stretch s;

	if (!find(c, by, &s) || !keep(c, &s, by) || !lin_list_room(c, &c->value, 1))
		return false;
	c->value.op[c->value.count++] = lin_plan_name(c->plan, value);
	c->by = 0;
	for (uint32_t i = 0; i < c->held.count; i++)
		if (c->plan->ops[c->held.op[i]].returned > c->by)
			c->by = c->plan->ops[c->held.op[i]].returned;
	c->best = (struct lin_count){
		.value = c->value.op, .values = 1, .times = s.takers - 1,
		.shown = c->shown.op, .shown_count = c->shown.count, .able = c->able.op, .able_count = c->able.count,
		.held = c->held.op, .held_count = c->held.count,
	};
	return true;
}

bool lin_counter_holders(struct lin_counter *c, uint32_t taker)
{
	const struct lin_deed *d = &c->plan->deeds[taker];

	if (d->role != LIN_SWAPS || d->create || c->plan->ops[taker].outcome != LIN_OK || !lin_counter_begin(c))
		return false;
	lin_counter_deal(c, d->from);
	return lin_counter_taken(c, d->from, c->plan->ops[taker].returned);
}
