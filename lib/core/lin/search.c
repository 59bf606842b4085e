/*
 * search: just-in-time linearization (Lowe 2017).
 *
 * Configurations exist between two events.  When an operation returns it must have happened: in those in which it has not yet,
 * what is under way happens, in all orders that end with it.  Nothing happens sooner than some return needs it; but what
 * only sees the state is settled at once wherever it fits, as that takes nothing away.
 *
 * A write that another hides at once, or of what is there already, has no trace, so which of them happened so is left open
 * (expand.c).
 */
#include "lib/core/lin/inside.h"

/* Limits of a narrow search within one return, in multiples of its width. */
enum {
	THEN_ROOM = 2, MID_ROOM = 4,
	STUCK_ROOM = 64,                /* of `mid`, while `then` is empty */
};

/* --- To begin with --- */

static uint32_t most_under_way(const struct lin_plan *p)
{
	uint32_t ret = 0, under_way = 0, most = 0;

	for (uint32_t i = 0; i < p->calls_count; i++) {
		uint32_t op = p->calls[i];

		if (p->deeds[op].maybe || p->deeds[op].role == LIN_OFFERS)
			continue;
		for (; ret < p->returns_count && p->deeds[p->returns[ret]].returned < p->ops[op].called; ret++)
			under_way -= p->deeds[p->returns[ret]].role != LIN_OFFERS;
		under_way++;
		most = under_way > most ? under_way : most;
	}
	return most;
}

static bool allocate(struct lin_search *s)
{
	uint64_t **sets[] = { &s->busy, &s->writes, &s->deletes, &s->creates, &s->others, &s->or_missing, &s->clears,
			      &s->lone, &s->at_hand, &s->shape.hard };
	size_t words = s->shape.words, slots = 64 * words, values = s->plan->values;
	struct memory *m = &s->frame.memory;

	for (size_t i = 0; i < sizeof(sets) / sizeof(*sets); i++)
		if (!MEMORY_NEW(m, *sets[i], words))
			return false;
	return MEMORY_NEW(m, s->op_in, slots) && MEMORY_NEW(m, s->asked, slots) &&
	       MEMORY_NEW(m, s->shape.pool_of, slots) && MEMORY_NEW(m, s->twins, slots * words) &&
	       MEMORY_NEW(m, s->of_value, values * LIN_OFS * words) && MEMORY_NEW(m, s->prospects, values) &&
	       MEMORY_NEW(m, s->offers, values) && MEMORY_NEW(m, s->offered, values) &&
	       MEMORY_NEW(m, s->called, s->plan->pools_count);
}

bool lin_search_init(struct lin_search *s, const struct lin_plan *p, const struct lin_aim *aim)
{
	struct search_frame *f = &s->frame;

	memory_release(&f->memory);
	*s = (struct lin_search){ .plan = p, .aim = *aim,
				  .frame = { .memory.parent = p->memory.parent, .width = aim->width } };
	s->shape.words = most_under_way(p) / 64 + 1;
	if (!aim->relaxed && p->pools_count && !lin_pools_init(&s->shape, p, &f->memory))
		return false;
	s->shape.stride = lin_pools_at(&s->shape) + s->shape.pool_words;
	if (!allocate(s) || !search_start(f, s->shape.stride, LIN_MISSING))
		return false;
	for (uint32_t v = 0; v < p->values; v++)
		s->prospects[v] = (struct lin_prospect){ p->value[v].writers, p->value[v].demands,
							 p->value[v].shunners };
	for (uint32_t i = 0; i < SEARCH_CHECKPOINTS && aim->width; i++)
		if (!search_save(f, &f->checkpoints[i]))
			return false;
	return true;
}

/* --- Returns --- */

static void list_asked(struct lin_search *s)
{
	s->asked_count = 0;
	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t left = s->busy[w]; left; left &= left - 1) {
			const struct lin_deed *d = &s->plan->deeds[s->op_in[bits_first(w, left)]];

			if (d->role == LIN_SEES)
				s->asked[s->asked_count++] = d->value;
			if (d->role == LIN_SWAPS)
				s->asked[s->asked_count++] = d->from;
		}
}

static bool next_event(struct lin_search *s)
{
	const struct lin_plan *p = s->plan;

	if (s->frame.returns == p->returns_count)
		return false;
	s->op = p->returns[s->frame.returns];
	if (s->frame.calls < p->calls_count && p->ops[p->calls[s->frame.calls]].called < p->deeds[s->op].returned) {
		lin_called(s, p->calls[s->frame.calls++]);
		return true;
	}
	s->frame.returns++;
	if (p->deeds[s->op].role == LIN_OFFERS && s->offers[p->deeds[s->op].value] > 1) {
		lin_returned(s, s->op);
		return true;
	}
	s->slot = p->deeds[s->op].role == LIN_OFFERS ? SEARCH_NO_SLOT : p->deeds[s->op].place;
	s->sees = p->deeds[s->op].role == LIN_SEES || p->deeds[s->op].role == LIN_SEES_OTHER;
	for (uint32_t w = 0; w < s->shape.words; w++) {
		s->at_hand[w] = 0;
		for (uint32_t i = 0; i < s->offered_count; i++)
			s->at_hand[w] |= lin_content(s, s->offered[i], w);
	}
	s->frame.cursor = 0;
	s->frame.stage = SEARCH_CARRY;
	s->bold = !s->frame.width || s->aim.relaxed || !s->plan->pools_count;
	if (!s->bold)
		list_asked(s);
	return true;
}

/*
 * A read that was settled with a write that left no trace: that has happened, or happens now.  The write, or
 * SEARCH_NO_SLOT.
 */
static uint32_t settled_with(const struct lin_search *s, const uint64_t *config)
{
	const struct lin_deed *d = &s->plan->deeds[s->op];

	if (d->role != LIN_SEES || lin_state_of(config) == d->value)
		return SEARCH_NO_SLOT;
	for (uint32_t w = 0; w < s->shape.words; w++) {
		uint64_t write = lin_slots_of(s, d->value, LIN_LEFT_BY)[w] & s->lone[w] &
				 ~config[lin_used_at(&s->shape) + w];

		if (write)
			return bits_first(w, write);
	}
	return SEARCH_NO_SLOT;
}

/* Those in which it is settled pass on; the others, and those in which it may yet happen, are worked on. */
static bool carry(struct lin_search *s, const uint64_t *from, uint64_t *steps)
{
	uint64_t *config = s->frame.scratch, *settled = config + CONFIG_BODY, *used = settled + s->shape.words;
	bool is_settled, may_yet;
	uint32_t with;

	if (config_dropped(from))
		return true;
	memcpy(config, from, s->shape.stride * sizeof(*config));
	lin_settle(s, config);
	lin_forget_state(s, config);
	if (s->slot == SEARCH_NO_SLOT)
		return lin_configs_add(&s->shape, &s->frame.mid, config, steps) && lin_pass_on(s, config, steps);
	is_settled = bits_has(settled, s->slot);
	may_yet = bits_has(s->writes, s->slot) && !bits_has(used, s->slot);
	with = is_settled ? settled_with(s, config) : SEARCH_NO_SLOT;
	if (with != SEARCH_NO_SLOT)
		bits_drop(settled, s->slot);
	if ((!is_settled || may_yet || with != SEARCH_NO_SLOT) &&
	    !lin_configs_add(&s->shape, &s->frame.mid, config, steps))
		return false;
	if (with != SEARCH_NO_SLOT)
		bits_add(used, with);
	return !is_settled || lin_pass_on(s, config, steps);
}

/* True if a narrow search has enough configurations for this return, or has tried too many. */
static bool is_full(const struct lin_search *s)
{
	const struct search_frame *f = &s->frame;
	uint64_t width = f->width;

	return width && (f->then.live >= THEN_ROOM * width ||
			 f->mid.live >= (f->then.live || s->aim.relaxed ? MID_ROOM : STUCK_ROOM) * width);
}

static enum lin_state step(struct lin_search *s, uint64_t *steps)
{
	struct search_frame *f = &s->frame;

	switch (f->stage) {
	case SEARCH_NEXT_EVENT:
		return next_event(s) ? LIN_AGAIN : LIN_YES;
	case SEARCH_CARRY:
		if (f->cursor < f->now.count)
			return carry(s, search_set_at(&f->now, f->cursor++), steps) ? LIN_AGAIN : LIN_NO_MEMORY;
		f->cursor = 0;
		f->stage = SEARCH_EXPAND;
		return LIN_AGAIN;
	case SEARCH_EXPAND:
		if (f->cursor < f->mid.count && !is_full(s))
			return lin_expand(s, f->cursor++, steps) ? LIN_AGAIN : LIN_NO_MEMORY;
		if (!s->bold && f->then.live < f->width) {
			s->bold = true;
			f->cursor = 0;
			return LIN_AGAIN;
		}
		f->cut |= !s->bold;
		search_end_expansion(f);
		return LIN_AGAIN;
	default:
		if (!f->then.live)
			return lin_retry(s);
		search_switch(f, lin_score, &s->shape);
		lin_returned(s, s->op);
		if (!lin_checkpoint(s) || !search_trail_sweep(f, steps))
			return LIN_NO_MEMORY;
		return LIN_AGAIN;
	}
}

enum lin_state lin_search_run(struct lin_search *s, uint64_t *steps)
{
	enum lin_state state = LIN_AGAIN;

	while (*steps && state == LIN_AGAIN) {
		--*steps;
		state = step(s, steps);
	}
	return state == LIN_YES && s->aim.want_order && !lin_trail_order(s) ? LIN_NO_MEMORY : state;
}
