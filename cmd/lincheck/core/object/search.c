/*
 * search: just-in-time linearization (Lowe 2017).
 *
 * Configurations exist between two events.  When an operation returns, it must have taken effect.  Where it has not,
 * the operations in flight are applied in all orders that end with it.  No operation takes effect before a return needs
 * it, except one that only observes the state.
 */
#include "cmd/lincheck/core/object/inside.h"

#include <assert.h>

#define SLACK_ALL CONFIG_SPENT_MAX

/* Limits of a narrow search within one return, in multiples of its width. */
enum {
	THEN_ROOM = 2, MID_ROOM = 4,
	STUCK_ROOM = 64,                /* of `mid`, while `then` is empty */
	MISSING_ROOM = 1024,            /* of `mid`, with model->missing: few pass, and the right one may be last */
};

/* --- Setup --- */

static bool takes_slot(const struct object_op *op)
{
	return !op->maybe && op->what != OBJECT_IDLE;
}

static bool is_pooled(const struct object_op *op)
{
	return op->maybe && op->what != OBJECT_IDLE && !op->sees;
}

/* Returns the most operations in flight at once; 0: no memory. */
static uint32_t most_under_way(struct object_search *s)
{
	uint64_t *returns = nullptr;
	uint32_t count = 0, room = 0, most = 1;

	for (uint32_t i = 0; i < s->count; i++) {
		uint32_t kept = 0;

		if (!takes_slot(&s->ops[i]))
			continue;
		for (uint32_t k = 0; k < count; k++)
			if (returns[k] > s->ops[i].called)
				returns[kept++] = returns[k];
		count = kept;
		if (!MEMORY_RESERVE(&s->frame.memory, returns, room, count + 1))
			return 0;
		returns[count++] = s->ops[i].returned;
		most = count > most ? count : most;
	}
	memory_free(&s->frame.memory, returns);
	return most;
}

static bool allocate_flight(struct object_search *s)
{
	size_t words = s->shape.words;

	s->flight_bytes = 2 * words * sizeof(uint64_t) + (64 * words + s->pools.keys.count) * sizeof(uint32_t);
	s->busy = memory_array(&s->frame.memory, 1, s->flight_bytes);
	if (!s->busy)
		return false;
	s->sees = s->busy + words;
	s->op_in = (uint32_t *)(s->sees + words);
	s->called = s->op_in + 64 * words;
	return !s->aim.width || MEMORY_NEW(&s->frame.memory, s->saved_flights, SEARCH_CHECKPOINTS * s->flight_bytes);
}

bool object_search_init(struct object_search *s, const struct object_op *ops, uint32_t count, const struct object_model *model,
			struct object_budget *budget, const struct object_aim *aim)
{
	struct search_frame *f = &s->frame;

	memory_release(&f->memory);
	object_budget_update(budget, model);
	*s = (struct object_search){ .ops = ops, .count = count, .model = model, .budget = budget, .aim = *aim,
				     .frame = { .memory.parent = &budget->memory, .width = aim->width },
				     .slot = SEARCH_NO_SLOT, .guides = aim->guided,
				     .slack = aim->width ? 0 : SLACK_ALL };
	for (uint32_t i = 0; i < count; i++)
		if (is_pooled(&ops[i]) && search_pools_add(&s->pools, &f->memory, ops[i].what, i) == INDEX_NONE)
			return false;
	s->shape.words = (most_under_way(s) + 63) / 64;
	if (!s->shape.words || !search_pools_lay_out(&s->pools, &f->memory))
		return false;
	s->shape.pools = CONFIG_BODY + s->shape.words;
	s->shape.stride = s->shape.pools + s->pools.words;
	if (model->commute) {
		s->shape.unseen = s->shape.stride;
		s->shape.stride += s->shape.words;
	}
	return allocate_flight(s) && search_start(f, s->shape.stride, model->initial) && object_checkpoint(s);
}

/* --- Calls --- */

/* Applies a new observer to each configuration that it matches. */
static bool settle_all(struct object_search *s, uint64_t *steps)
{
	uint64_t *config;

	for (uint32_t i = 0; (config = search_set_next(&s->frame.now, &i)); )
		if (!object_settle(s, config, steps))
			return false;
	return true;
}

static bool enter(struct object_search *s, uint32_t op, uint64_t *steps)
{
	uint32_t w = 0, slot;

	if (is_pooled(&s->ops[op]))
		s->called[numbering_find(&s->pools.keys, s->ops[op].what)]++;
	if (!takes_slot(&s->ops[op]))
		return true;
	while (!~s->busy[w])
		w++;
	assert(w < s->shape.words);
	slot = bits_first(w, ~s->busy[w]);
	s->op_in[slot] = op;
	bits_add(s->busy, slot);
	if (!s->ops[op].sees)
		return true;
	bits_add(s->sees, slot);
	return settle_all(s, steps);
}

/* --- Returns --- */

/* The slot that returns next; SEARCH_NO_SLOT: none is busy. */
static uint32_t next_return(const struct object_search *s)
{
	uint64_t first = OBJECT_NEVER;
	uint32_t slot = SEARCH_NO_SLOT;

	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t busy = s->busy[w]; busy; busy &= busy - 1) {
			uint32_t i = bits_first(w, busy);

			if (s->ops[s->op_in[i]].returned <= first) {
				first = s->ops[s->op_in[i]].returned;
				slot = i;
			}
		}
	return slot;
}

static uint32_t least_spent(const struct object_search *s)
{
	uint32_t least = CONFIG_SPENT_MAX;
	const uint64_t *config;

	for (uint32_t i = 0; s->pools.words && (config = search_set_next(&s->frame.now, &i)); )
		if (config_spent(config) < least)
			least = config_spent(config);
	return least;
}

static enum object_verdict next_event(struct object_search *s, uint64_t *steps)
{
	uint32_t slot = next_return(s);

	if (s->frame.calls < s->count &&
	    (slot == SEARCH_NO_SLOT || s->ops[s->frame.calls].called < s->ops[s->op_in[slot]].returned))
		return enter(s, s->frame.calls++, steps) ? OBJECT_AGAIN : OBJECT_NO_MEMORY;
	if (slot == SEARCH_NO_SLOT)
		return OBJECT_YES;
	s->slot = slot;
	s->op = s->op_in[slot];
	s->frame.cursor = s->tried = s->ahead_count = 0;
	s->held = false;
	s->limit = least_spent(s) + s->slack;
	s->frame.stage = SEARCH_CARRY;
	return OBJECT_AGAIN;
}

/* Passes a configuration on if the operation has taken effect, or queues it for expansion. */
static bool carry(struct object_search *s, uint64_t *config)
{
	if (config_dropped(config))
		return true;
	if (bits_has(config + CONFIG_BODY, s->slot))
		return object_pass_on(s, config);
	return object_configs_add(s, &s->frame.mid, config);
}

/* Lets the model forget unused states, once its memory has grown enough to justify the work. */
static bool tell_model(struct object_search *s)
{
	enum { WORTH = 1 << 20 };
	size_t bytes = object_budget_update(s->budget, s->model);
	const uint64_t *config;
	uint32_t n = 0;

	if (!s->model->keep || bytes < 2 * s->model_bytes || bytes < WORTH)
		return true;
	for (uint32_t k = 0; k <= SEARCH_CHECKPOINTS; k++)
		for (uint32_t i = 0; (config = search_set_next(search_kept(&s->frame, k), &i)); ) {
			if (!MEMORY_RESERVE(&s->frame.memory, s->states, s->states_room, n + 1))
				return false;
			s->states[n++] = config[CONFIG_STATE];
		}
	s->model->keep(s->model->self, s->states, n);
	s->model_bytes = object_budget_update(s->budget, s->model);
	return true;
}

static enum object_verdict switch_sets(struct object_search *s)
{
	struct search_frame *f = &s->frame;

	if (!f->then.live) {
		if (!s->held)
			return object_retry(s);
		s->held = false;
		s->limit++;
		s->tried = f->mid.count;
		f->cursor = 0;
		f->stage = SEARCH_EXPAND;
		return OBJECT_AGAIN;
	}
	f->cut |= s->held;
	search_switch(f, object_score, s);
	bits_drop(s->busy, s->slot);
	bits_drop(s->sees, s->slot);
	f->returns++;
	return search_trail_sweep(f, nullptr) && tell_model(s) && object_checkpoint(s) ? OBJECT_AGAIN : OBJECT_NO_MEMORY;
}

/* True if a narrow search has enough configurations for this return, or has tried too many. */
static bool is_full(const struct object_search *s)
{
	const struct search_frame *f = &s->frame;
	uint64_t width = f->width, mid_room = s->model->missing ? MISSING_ROOM : f->then.live ? MID_ROOM : STUCK_ROOM;

	return width && (f->then.live >= THEN_ROOM * width || f->mid.live >= mid_room * width);
}

static enum object_verdict step(struct object_search *s, uint64_t *steps)
{
	struct search_frame *f = &s->frame;

	switch (f->stage) {
	case SEARCH_NEXT_EVENT:
		return next_event(s, steps);
	case SEARCH_CARRY:
		if (f->cursor < f->now.count)
			return carry(s, search_set_at(&f->now, f->cursor++)) ? OBJECT_AGAIN : OBJECT_NO_MEMORY;
		f->cursor = 0;
		f->stage = SEARCH_EXPAND;
		return OBJECT_AGAIN;
	case SEARCH_EXPAND:
		if ((f->cursor < f->mid.count || s->ahead_count) && !is_full(s))
			return object_expand(s, s->ahead_count ? s->ahead[--s->ahead_count] : f->cursor++, steps) ?
			       OBJECT_AGAIN : OBJECT_NO_MEMORY;
		search_end_expansion(f);
		return OBJECT_AGAIN;
	default:
		return switch_sets(s);
	}
}

enum object_verdict object_search_run(struct object_search *s, uint64_t *steps)
{
	enum object_verdict verdict = OBJECT_AGAIN;

	object_budget_update(s->budget, s->model);
	while (*steps && verdict == OBJECT_AGAIN) {
		--*steps;
		verdict = step(s, steps);
	}
	return verdict;
}
