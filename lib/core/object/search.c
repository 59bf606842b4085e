/*
 * search: just-in-time linearization (Lowe 2017).
 *
 * Configurations exist between two events.  When an operation returns it must have happened: in those in which it has not yet,
 * what is under way happens, in all orders that end with it.  Nothing happens sooner than some return needs it, but for what only
 * sees the state.
 */
#include "lib/core/object/inside.h"

#include <assert.h>
#include <string.h>

#define SLACK_ALL OBJECT_SPENT_MAX

/* --- To begin with --- */

static bool takes_slot(const struct object_op *op)
{
	return !op->maybe && op->what != OBJECT_IDLE;
}

/* How many are under way at once; 0: no memory. */
static uint32_t most_under_way(const struct object_search *s)
{
	uint64_t *returns = NULL;
	uint32_t count = 0, room = 0, most = 1;

	for (uint32_t i = 0; i < s->count; i++) {
		uint32_t kept = 0;

		if (!takes_slot(&s->ops[i]))
			continue;
		for (uint32_t k = 0; k < count; k++)
			if (returns[k] > s->ops[i].called)
				returns[kept++] = returns[k];
		count = kept;
		if (!OBJECT_ROOM(s->memory, returns, count, room)) {
			most = 0;
			break;
		}
		returns[count++] = s->ops[i].returned;
		most = count > most ? count : most;
	}
	object_drop(s->memory, returns, room, sizeof(*returns));
	return most;
}

bool object_search_init(struct object_search *s, const struct object_op *ops, uint32_t count, const struct object_model *model,
			struct object_memory *memory, const struct object_aim *aim)
{
	uint32_t most;

	*s = (struct object_search){ .ops = ops, .count = count, .model = model, .memory = memory, .aim = *aim,
				     .slot = OBJECT_NO_SLOT, .trail = { .memory = memory }, .width = aim->width,
				     .guides = aim->guided, .slack = aim->width ? 0 : SLACK_ALL };
	s->now = s->mid = s->then = (struct object_configs){ .shape = &s->shape, .memory = memory };
	most = most_under_way(s);
	if (!most || !object_pools_init(s))
		return false;
	s->shape.words = (most + 63) / 64;
	s->shape.stride = OBJECT_DONE + s->shape.words + s->shape.pool_words;
	if (model->commute) {
		s->shape.unseen = s->shape.stride;
		s->shape.stride += s->shape.words;
	}
	s->shape.sees = object_zeros(memory, s->shape.words, sizeof(*s->shape.sees));
	s->busy = object_zeros(memory, s->shape.words, sizeof(*s->busy));
	s->op_in = object_zeros(memory, s->shape.words * (size_t)64, sizeof(*s->op_in));
	s->scratch = object_zeros(memory, 2 * (size_t)s->shape.stride, sizeof(*s->scratch));
	if (!s->shape.sees || !s->busy || !s->op_in || !s->scratch)
		return false;
	s->scratch[OBJECT_STATE] = model->initial;
	return object_configs_add(&s->now, s->scratch) == OBJECT_ADDED && object_save(s);
}

void object_search_release(struct object_search *s)
{
	if (!s->memory)
		return;
	object_saves_release(s);
	object_configs_release(&s->now);
	object_configs_release(&s->mid);
	object_configs_release(&s->then);
	object_drop(s->memory, s->trail.steps, s->trail.room, sizeof(*s->trail.steps));
	object_drop(s->memory, s->pools, s->pools_room, sizeof(*s->pools));
	object_drop(s->memory, s->pool_slot, s->pool_slots, sizeof(*s->pool_slot));
	object_drop(s->memory, s->pool_of, s->count, sizeof(*s->pool_of));
	object_drop(s->memory, s->pool_ops, s->pooled, sizeof(*s->pool_ops));
	object_drop(s->memory, s->shape.over, s->shape.pool_words, sizeof(*s->shape.over));
	object_drop(s->memory, s->shape.sees, s->shape.words, sizeof(*s->shape.sees));
	object_drop(s->memory, s->busy, s->shape.words, sizeof(*s->busy));
	object_drop(s->memory, s->op_in, s->shape.words * (size_t)64, sizeof(*s->op_in));
	object_drop(s->memory, s->scratch, 2 * (size_t)s->shape.stride, sizeof(*s->scratch));
	object_drop(s->memory, s->states, s->states_room, sizeof(*s->states));
	*s = (struct object_search){ 0 };
}

/* --- Calls --- */

/* The configurations that there are: does it fit there? */
static bool settle_all(struct object_search *s, uint64_t *steps)
{
	for (uint32_t i = 0; i < s->now.count; i++)
		if (!object_gone(object_config(&s->now, i)) && !object_settle(s, object_config(&s->now, i), steps))
			return false;
	return true;
}

static bool enter(struct object_search *s, uint32_t op, uint64_t *steps)
{
	uint32_t w = 0, slot;

	if (!takes_slot(&s->ops[op])) {
		if (s->ops[op].what != OBJECT_IDLE && !s->ops[op].sees)
			s->pools[s->pool_of[op]].called++;
		return true;
	}
	while (!~s->busy[w])
		w++;
	assert(w < s->shape.words);
	slot = w * 64 + (uint32_t)__builtin_ctzll(~s->busy[w]);
	s->op_in[slot] = op;
	object_bit_add(s->busy, slot);
	if (!s->ops[op].sees)
		return true;
	object_bit_add(s->shape.sees, slot);
	return settle_all(s, steps);
}

/* --- Returns --- */

/* The slot that returns next; OBJECT_NO_SLOT: none is busy. */
static uint32_t next_return(const struct object_search *s)
{
	uint64_t first = OBJECT_NEVER;
	uint32_t slot = OBJECT_NO_SLOT;

	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t busy = s->busy[w]; busy; busy &= busy - 1) {
			uint32_t i = w * 64 + (uint32_t)__builtin_ctzll(busy);

			if (s->ops[s->op_in[i]].returned <= first) {
				first = s->ops[s->op_in[i]].returned;
				slot = i;
			}
		}
	return slot;
}

static uint32_t least_spent(const struct object_search *s)
{
	uint32_t least = OBJECT_SPENT_MAX;

	for (uint32_t i = 0; i < s->now.count && s->pooled; i++)
		if (!object_gone(object_config(&s->now, i)) && object_spent(object_config(&s->now, i)) < least)
			least = object_spent(object_config(&s->now, i));
	return least;
}

static enum object_verdict next_event(struct object_search *s, uint64_t *steps)
{
	uint32_t slot = next_return(s);

	if (s->call < s->count &&
	    (slot == OBJECT_NO_SLOT || s->ops[s->call].called < s->ops[s->op_in[slot]].returned))
		return enter(s, s->call++, steps) ? OBJECT_AGAIN : OBJECT_NO_MEMORY;
	if (slot == OBJECT_NO_SLOT)
		return OBJECT_YES;
	s->slot = slot;
	s->op = s->op_in[slot];
	s->cursor = s->tried = s->ahead_count = 0;
	s->held = false;
	s->limit = least_spent(s) + s->slack;
	s->stage = OBJECT_CARRY;
	return OBJECT_AGAIN;
}

/* Those in which it has happened pass on; the others are worked on. */
static bool carry(struct object_search *s, uint64_t *config)
{
	if (object_gone(config))
		return true;
	if (object_bit(config + OBJECT_DONE, s->slot))
		return object_pass_on(s, config);
	return object_configs_add(&s->mid, config) != OBJECT_ADD_FAILED;
}

/* Models forget what nobody has any more, once they have grown enough to make it worth their while. */
static bool tell_model(struct object_search *s, struct object_configs *const *sets, uint32_t count)
{
	enum { WORTH = 1 << 20 };
	size_t bytes = s->model->bytes ? s->model->bytes(s->model->self) : 0;
	uint32_t n = 0;

	if (!s->model->keep || bytes < 2 * s->model_bytes || bytes < WORTH)
		return true;
	for (uint32_t k = 0; k < count; k++)
		for (uint32_t i = 0; i < sets[k]->count; i++) {
			if (object_gone(object_config(sets[k], i)))
				continue;
			if (!OBJECT_ROOM(s->memory, s->states, n, s->states_room))
				return false;
			s->states[n++] = object_config(sets[k], i)[OBJECT_STATE];
		}
	s->model->keep(s->model->self, s->states, n);
	s->model_bytes = s->model->bytes(s->model->self);
	return true;
}

static enum object_verdict switch_sets(struct object_search *s)
{
	struct object_configs before = s->now, *sets[OBJECT_SAVES + 1];
	uint32_t count;
	uint64_t kept = (uint64_t)s->now.live + s->mid.live + s->then.live;

	s->configurations_max = kept > s->configurations_max ? kept : s->configurations_max;
	if (!s->then.live) {
		if (!s->held)
			return object_go_back(s) ? OBJECT_AGAIN : OBJECT_NO;
		s->held = false;
		s->limit++;
		s->tried = s->mid.count;
		s->cursor = 0;
		s->stage = OBJECT_EXPAND;
		return OBJECT_AGAIN;
	}
	s->cut |= s->held;
	object_narrow(s);
	s->now = s->then;
	s->then = before;
	object_configs_clear(&s->then);
	object_configs_clear(&s->mid);
	object_bit_drop(s->busy, s->slot);
	object_bit_drop(s->shape.sees, s->slot);
	s->stage = OBJECT_NEXT_EVENT;
	s->returns++;
	count = object_sets(s, sets);
	return object_trail_sweep(&s->trail, sets, count) && tell_model(s, sets, count) && object_save(s) ?
	       OBJECT_AGAIN : OBJECT_NO_MEMORY;
}

static enum object_verdict step(struct object_search *s, uint64_t *steps)
{
	switch (s->stage) {
	case OBJECT_NEXT_EVENT:
		return next_event(s, steps);
	case OBJECT_CARRY:
		if (s->cursor < s->now.count)
			return carry(s, object_config(&s->now, s->cursor++)) ? OBJECT_AGAIN : OBJECT_NO_MEMORY;
		s->cursor = 0;
		s->stage = OBJECT_EXPAND;
		return OBJECT_AGAIN;
	case OBJECT_EXPAND:
		if ((s->cursor < s->mid.count || s->ahead_count) && !object_narrow_is_full(s))
			return object_expand(s, s->ahead_count ? s->ahead[--s->ahead_count] : s->cursor++, steps) ?
			       OBJECT_AGAIN : OBJECT_NO_MEMORY;
		s->cut |= s->cursor < s->mid.count;
		s->stage = OBJECT_SWITCH;
		return OBJECT_AGAIN;
	default:
		return switch_sets(s);
	}
}

enum object_verdict object_search_run(struct object_search *s, uint64_t *steps)
{
	enum object_verdict verdict = OBJECT_AGAIN;

	while (*steps && verdict == OBJECT_AGAIN) {
		--*steps;
		verdict = step(s, steps);
	}
	return verdict;
}
