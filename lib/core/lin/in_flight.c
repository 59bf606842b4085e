/* in_flight: maintains the search's sets of operations in flight, event by event, forwards and backwards. */
#include "lib/core/lin/inside.h"

#include <assert.h>

/* --- Slots --- */

static uint32_t free_slot(const struct lin_search *s)
{
	for (uint32_t w = 0; w < s->shape.words; w++)
		if (~s->busy[w])
			return bits_first(w, ~s->busy[w]);
	assert(!"a free slot");
	return 0;
}

/* Among identical operations, the one that returns first takes effect first. */
static void find_twins(struct lin_search *s, uint32_t op, uint32_t slot)
{
	const struct lin_deed *d = &s->plan->deeds[op];
	uint32_t words = s->shape.words;
	uint64_t *mine = s->twins + (size_t)slot * words;

	for (uint32_t w = 0; w < words; w++) {
		mine[w] = 0;
		for (uint64_t left = s->busy[w]; left; left &= left - 1) {
			uint32_t other = bits_first(w, left);
			uint64_t *its = s->twins + (size_t)other * words;
			const struct lin_deed *o = &s->plan->deeds[s->op_in[other]];

			bits_drop(its, slot);
			if (o->role != d->role || o->value != d->value || o->from != d->from || o->create != d->create ||
			    o->or_missing != d->or_missing)
				continue;
			bits_add(o->returned < d->returned ? mine : its, o->returned < d->returned ? other : slot);
		}
	}
}

/* Removes the operation from the prospects, or restores it if `back`. */
static void foresee(struct lin_search *s, const struct lin_deed *d, bool back)
{
	uint32_t less = back ? 1 : UINT32_MAX, more = back ? UINT32_MAX : 1;

	if (d->role == LIN_SEES_OTHER)
		s->prospects[d->from].shun += less;
	else if (d->role != LIN_SEES)
		s->prospects[d->role == LIN_DELETES ? 0 : d->value].supply += less;
	if (!d->maybe && d->role == LIN_SEES)
		s->prospects[d->value].demand += more;
	if (!d->maybe && d->role == LIN_SWAPS && !d->create)
		s->prospects[d->from].demand += more;
}

static void enter_sets(struct lin_search *s, const struct lin_deed *d, uint32_t slot)
{
	bits_add(s->busy, slot);
	if (d->role == LIN_SEES || (d->role == LIN_WRITES && d->value))
		bits_add(lin_slots_of(s, d->value, LIN_SEEN_BY), slot);
	if (d->role == LIN_SEES_OTHER) {
		bits_add(s->others, slot);
		bits_add(lin_slots_of(s, d->from, LIN_SHUNNED_BY), slot);
	}
	if (d->or_missing)
		bits_add(s->or_missing, slot);
	if (d->role == LIN_WRITES)
		bits_add(d->value ? s->writes : s->clears, slot);
	if (lin_plan_lone(s->plan, d))
		bits_add(s->lone, slot);
	if (d->role == LIN_SWAPS)
		bits_add(lin_slots_of(s, d->from, LIN_SWAPPED_BY), slot);
	if (d->role == LIN_SWAPS && d->create)
		bits_add(s->creates, slot);
	if (d->role == LIN_DELETES)
		bits_add(s->deletes, slot);
	if (d->role == LIN_SWAPS || d->role == LIN_DELETES || (d->role == LIN_WRITES && !d->value))
		bits_add(s->shape.hard, slot);
	if (d->role == LIN_WRITES || d->role == LIN_SWAPS)
		bits_add(lin_slots_of(s, d->value, LIN_LEFT_BY), slot);
}

static void enter(struct lin_search *s, uint32_t op, uint32_t slot)
{
	const struct lin_deed *d = &s->plan->deeds[op];

	s->op_in[slot] = op;
	s->shape.pool_of[slot] = lin_plan_pool(s->plan, d);
	find_twins(s, op, slot);
	enter_sets(s, d, slot);
}

static void leave(struct lin_search *s, const struct lin_deed *d)
{
	uint64_t *sets[] = { s->busy, s->others, s->or_missing, s->writes, s->clears, s->lone, s->creates, s->deletes, s->shape.hard };

	for (size_t i = 0; i < sizeof(sets) / sizeof(*sets); i++)
		bits_drop(sets[i], d->place);
	for (int of = 0; of < LIN_OFS; of++) {
		bits_drop(lin_slots_of(s, d->value, (enum lin_of)of), d->place);
		bits_drop(lin_slots_of(s, d->from, (enum lin_of)of), d->place);
	}
}

/* --- Events --- */

static void offer(struct lin_search *s, uint32_t value)
{
	if (!s->offers[value]++)
		s->offered[s->offered_count++] = value;
}

static void withdraw(struct lin_search *s, uint32_t value)
{
	uint32_t i = 0;

	if (--s->offers[value])
		return;
	while (s->offered[i] != value)
		i++;
	s->offered[i] = s->offered[--s->offered_count];
}

void lin_called(struct lin_search *s, uint32_t op)
{
	struct lin_deed *d = &s->plan->deeds[op];

	if (d->role == LIN_OFFERS) {
		offer(s, d->value);
		return;
	}
	foresee(s, d, false);
	if (d->maybe && s->aim.relaxed && d->role == LIN_WRITES) {
		offer(s, d->value);
		return;
	}
	if (d->maybe) {
		s->called[d->place]++;
		return;
	}
	d->place = free_slot(s);
	enter(s, op, d->place);
}

void lin_returned(struct lin_search *s, uint32_t op)
{
	const struct lin_deed *d = &s->plan->deeds[op];

	if (d->role == LIN_OFFERS)
		withdraw(s, d->value);
	else
		leave(s, d);
}

void lin_go_back(struct lin_search *s, uint32_t call, uint32_t ret)
{
	const struct lin_plan *p = s->plan;
	uint32_t calls = s->frame.calls, returns = s->frame.returns;

	while (calls > call || returns > ret) {
		const struct lin_deed *d = returns > ret ? &p->deeds[p->returns[returns - 1]] : nullptr;

		if (d && (calls == call || d->returned > p->ops[p->calls[calls - 1]].called)) {
			enter(s, p->returns[--returns], d->place);
			continue;
		}
		d = &p->deeds[p->calls[--calls]];
		foresee(s, d, true);
		if (d->maybe)
			s->called[d->place]--;
		else
			leave(s, d);
	}
}
