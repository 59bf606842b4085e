/*
 * trail: completes the trail of a successful search to an order.
 *
 * The trail has the operations that change the state, and a hidden write once it is known to be hidden.  An operation
 * that only sees the state is inserted at the first place where its state was there.
 */
#include "lib/core/lin/inside.h"

#include <assert.h>

#define MARKED UINT32_MAX

static bool hides(const struct lin_deed *d)
{
	return d->role == LIN_WRITES || d->role == LIN_DELETES;
}

static uint32_t state_after(const struct lin_deed *d)
{
	return d->role == LIN_DELETES ? 0 : d->value;
}

/* What was there when it happened, or may have been? */
static bool fits(const struct lin_plan *p, uint32_t op, uint32_t state)
{
	const struct lin_deed *d = &p->deeds[op];

	return d->role == LIN_SEES_OTHER ? (state != 0 || d->or_missing) && state != d->from : state == d->value;
}

/* A write just before one that hides it. */
static bool hidden_by(const struct lin_plan *p, uint32_t op, uint32_t next)
{
	return p->deeds[op].role == LIN_WRITES && hides(&p->deeds[next]);
}

/*
 * Goes through the operations that left no trace in the order of calls, and finds the first place for each.  Marks happen just
 * before their triggers return, so the first that an operation can come before is known from its call.
 */
struct finder {
	const struct search_trail *trail;
	const struct lin_plan *plan;
	struct lin_place *places;
	uint32_t found;
	uint32_t first, state;          /* the first mark that comes after the call, and the state before it */
};

static void find(struct finder *f, uint32_t op)
{
	uint32_t at = f->first, state = f->state;
	bool last = false;

	while (!fits(f->plan, op, state)) {
		assert(at < f->trail->prefix_count);
		last = hidden_by(f->plan, op, f->trail->prefix[at].op);
		if (last)
			break;
		state = state_after(&f->plan->deeds[f->trail->prefix[at++].op]);
	}
	f->places[f->found++] = (struct lin_place){ op, at, last };
}

/* A lone write that is hidden, and those that see it, once all of them and it are called. */
static void find_all(struct finder *f, uint32_t write)
{
	const struct lin_plan *p = f->plan;
	uint32_t value = p->deeds[write].value;
	struct lin_place place;

	find(f, write);
	place = f->places[f->found - 1];
	for (uint32_t i = p->value[value].demands; i < p->value[value + 1].demands; i++) {
		place.op = p->demands[i];
		f->places[f->found++] = place;
	}
}

/* It saw a lone write that was hidden. */
static bool seen_with(const struct lin_plan *p, const struct lin_deed *d)
{
	const struct lin_deed *write = &p->deeds[p->value[d->value].writer];

	return d->role == LIN_SEES && p->value[d->value].writers == 1 && lin_plan_lone(p, write) && write->place != MARKED;
}

static void find_next(struct finder *f, uint32_t op)
{
	const struct lin_plan *p = f->plan;
	const struct lin_deed *d = &p->deeds[op];
	const struct lin_value *value = &p->value[d->value];
	uint32_t end = value[1].demands;

	while (f->first < f->trail->prefix_count &&
	       p->deeds[f->trail->prefix[f->first].trigger].returned <= p->ops[op].called)
		f->state = state_after(&p->deeds[f->trail->prefix[f->first++].op]);
	if (lin_plan_lone(p, d) ? value->demands == end : !seen_with(p, d))
		find(f, op);
	else if (p->ops[op].called >= p->ops[value->writer].called && p->ops[op].called >= p->ops[p->demands[end - 1]].called)
		find_all(f, value->writer);
}

static uint32_t find_places(const struct search_trail *t, const struct lin_plan *p, struct lin_place *places)
{
	struct finder f = { .trail = t, .plan = p, .places = places };

	for (uint32_t i = 0; i < t->prefix_count; i++)
		p->deeds[t->prefix[i].op].place = MARKED;
	for (uint32_t i = 0; i < p->calls_count; i++)
		if (!p->deeds[p->calls[i]].maybe && p->deeds[p->calls[i]].place != MARKED)
			find_next(&f, p->calls[i]);
	return f.found;
}

bool lin_trail_order(struct lin_search *s)
{
	struct search_frame *f = &s->frame;
	struct lin_place *places;
	uint32_t found;

	if (!search_trail_finish(f) || !MEMORY_NEW(&f->memory, places, s->plan->returns_count))
		return false;
	found = find_places(&f->trail, s->plan, places);
	return lin_order_make(&s->order, &f->memory, search_trail_ops(f), f->trail.prefix_count, places, found);
}
