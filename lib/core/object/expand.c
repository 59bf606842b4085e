/*
 * expand: what can happen before an operation returns.
 *
 * Of those that are alike the one that returns first happens first, and one that must happen anyway before one that need not.
 * What only sees the state happens as soon as it can: that takes nothing away.
 */
#include "lib/core/object/inside.h"

#include <assert.h>
#include <string.h>

enum { GENEROUS = 2 };                          /* slack with which what shows to nobody is tried */

static bool note(struct object_search *s, uint64_t *config, uint32_t op)
{
	uint32_t end;

	if (!s->aim.want_order)
		return true;
	end = object_trail_add(&s->trail, object_end(config), op);
	config[OBJECT_END] += (uint64_t)end - object_end(config);
	return end;
}

/* Is the other to happen first, as both are of one call? */
static inline bool comes_first(const struct object_op *other, const struct object_op *op)
{
	return other->called == op->called && other < op;
}

static bool is_held_back(const struct object_search *s, const uint64_t *config, const struct object_op *op)
{
	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t open = s->busy[w] & ~config[OBJECT_DONE + w]; open; open &= open - 1)
			if (comes_first(&s->ops[s->op_in[w * 64 + (uint32_t)__builtin_ctzll(open)]], op))
				return true;
	return false;
}

bool object_settle(struct object_search *s, uint64_t *config, uint64_t *steps)
{
	uint64_t next[OBJECT_NEXT_MAX];

	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t open = s->busy[w] & s->shape.sees[w] & ~config[OBJECT_DONE + w]; open; open &= open - 1) {
			uint32_t slot = w * 64 + (uint32_t)__builtin_ctzll(open), op = s->op_in[slot], n;

			if (is_held_back(s, config, &s->ops[op]))
				continue;
			n = s->model->step(s->model->self, config[OBJECT_STATE], s->ops[op].what, next);
			object_spend(steps, 1);
			if (n == OBJECT_STUCK || (n && !note(s, config, op)))
				return false;
			if (n)
				object_bit_add(config + OBJECT_DONE, slot);
		}
	return true;
}

bool object_pass_on(struct object_search *s, uint64_t *config)
{
	object_bit_drop(config + OBJECT_DONE, s->slot);
	if (s->shape.unseen)
		memset(config + s->shape.unseen, 0, s->shape.words * sizeof(*config));
	return object_configs_add(&s->then, config) != OBJECT_ADD_FAILED;
}

/* Do more see the state than before? */
static bool is_seen(const struct object_search *s, const uint64_t *config)
{
	for (uint32_t w = 0; w < s->shape.words; w++)
		if (config[OBJECT_DONE + w] & ~s->scratch[OBJECT_DONE + w] & s->shape.sees[w])
			return true;
	return false;
}

/* Does it come to the same whether it happens before all of these, or after them? */
static bool commutes(const struct object_search *s, uint32_t slot, uint64_t others, uint32_t w)
{
	for (; others; others &= others - 1) {
		uint32_t other = w * 64 + (uint32_t)__builtin_ctzll(others);

		if (other != slot && !s->model->commute(s->model->self, s->ops[s->op_in[slot]].what, s->ops[s->op_in[other]].what))
			return false;
	}
	return true;
}

/*
 * Of those that commute, one order is enough: that in which they return, until somebody sees the state.  So the one that returns
 * now is the first, and the others happen only for somebody to see.
 */
static bool is_out_of_turn(const struct object_search *s, uint32_t slot)
{
	const uint64_t *unseen = s->scratch + s->shape.unseen;
	bool late = false, watched = slot == s->slot;

	for (uint32_t w = 0; w < s->shape.words && s->shape.unseen; w++) {
		uint64_t open = s->busy[w] & ~s->scratch[OBJECT_DONE + w];

		watched |= open & s->shape.sees[w];
		for (uint64_t left = unseen[w]; left; left &= left - 1)
			late |= s->ops[s->op_in[w * 64 + (uint32_t)__builtin_ctzll(left)]].returned > s->ops[s->op_in[slot]].returned;
	}
	if (!s->shape.unseen || (watched && !late))
		return false;
	for (uint32_t w = 0; w < s->shape.words; w++)
		if (!commutes(s, slot, watched ? unseen[w] : s->busy[w] & ~s->scratch[OBJECT_DONE + w], w))
			return false;
	return true;
}

static void note_unseen(const struct object_search *s, uint64_t *config, uint32_t slot, bool seen)
{
	if (s->shape.unseen && seen)
		memset(config + s->shape.unseen, 0, s->shape.words * sizeof(*config));
	else if (s->shape.unseen && slot != OBJECT_NO_SLOT)
		object_bit_add(config + s->shape.unseen, slot);
}

static uint64_t spent_of(const struct object_search *s, const uint64_t *config, const struct object_pool *p)
{
	return config[OBJECT_DONE + s->shape.words + p->word] >> p->shift & p->mask;
}

/* What the operation in a slot lacks to see the state, if that is of unknown outcome and not spent; else NULL. */
static const struct object_pool *missing(const struct object_search *s, const uint64_t *config, uint32_t slot)
{
	uint32_t what = s->model->missing(s->model->self, config[OBJECT_STATE], s->ops[s->op_in[slot]].what);
	const struct object_pool *p = what == OBJECT_IDLE ? NULL : object_pool_find(s, what);

	return p && spent_of(s, config, p) < p->called ? p : NULL;
}

/* Would one more of unknown outcome show to somebody? */
static bool is_promising(const struct object_search *s, const uint64_t *config, uint64_t *steps)
{
	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t open = s->busy[w] & s->shape.sees[w] & ~config[OBJECT_DONE + w]; open; open &= open - 1) {
			object_spend(steps, 1);
			if (missing(s, config, w * 64 + (uint32_t)__builtin_ctzll(open)))
				return true;
		}
	return false;
}

/*
 * What need not happen, and shows to nobody, could happen later: a narrow search that wants something seen leaves it out at first.
 */
static bool is_idle(struct object_search *s, const uint64_t *config, uint32_t slot, uint64_t *steps)
{
	if (slot != OBJECT_NO_SLOT || !s->width)
		return false;
	if (s->model->missing ? is_promising(s, config, steps) : s->slack >= GENEROUS || !s->ops[s->op].sees)
		return false;
	s->cut = true;
	return true;
}

/* A state that somebody saw is most likely one that there was: it is gone on from first. */
static bool add_to_mid(struct object_search *s, const uint64_t *config, bool seen)
{
	enum object_added added = object_configs_add(&s->mid, config);

	if (added == OBJECT_ADDED && seen && s->ahead_count < OBJECT_AHEAD)
		s->ahead[s->ahead_count++] = s->mid.count - 1;
	return added != OBJECT_ADD_FAILED;
}

/* What is in scratch, and the operation in a slot or of a pool (then slot is OBJECT_NO_SLOT). */
static bool happen(struct object_search *s, uint32_t op, uint32_t slot, uint64_t *steps)
{
	uint64_t next[OBJECT_NEXT_MAX], *config = s->scratch + s->shape.stride;
	uint32_t n = s->model->step(s->model->self, s->scratch[OBJECT_STATE], s->ops[op].what, next);

	object_spend(steps, 1);
	if (n == OBJECT_STUCK)
		return false;
	assert(n <= OBJECT_NEXT_MAX);
	for (uint32_t i = 0; i < n; i++) {
		bool seen;

		memcpy(config, s->scratch, s->shape.stride * sizeof(*config));
		config[OBJECT_STATE] = next[i];
		if (slot != OBJECT_NO_SLOT) {
			object_bit_add(config + OBJECT_DONE, slot);
		} else {
			const struct object_pool *p = &s->pools[s->pool_of[op]];

			config[OBJECT_DONE + s->shape.words + p->word] += UINT64_C(1) << p->shift;
			config[OBJECT_END] += OBJECT_SPENT_ONE;
		}
		if (!note(s, config, op) || !object_settle(s, config, steps))
			return false;
		seen = is_seen(s, config);
		if (!seen && is_idle(s, config, slot, steps))
			continue;
		note_unseen(s, config, slot, seen);
		if (object_bit(config + OBJECT_DONE, s->slot) ? !object_pass_on(s, config) : !add_to_mid(s, config, seen))
			return false;
	}
	return true;
}

/* Is there one under way that has to happen before it, or had better? */
static bool has_better(struct object_search *s, const struct object_op *op, uint32_t slot)
{
	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t open = s->busy[w] & ~s->scratch[OBJECT_DONE + w]; open; open &= open - 1) {
			uint32_t other = w * 64 + (uint32_t)__builtin_ctzll(open);
			const struct object_op *o = &s->ops[s->op_in[other]];

			if (comes_first(o, op))
				return true;
			if (other != slot && o->what == op->what && (op->maybe || o->returned < op->returned))
				return true;
			if (s->guides && o->due_to < op->due_from) {
				s->guided = true;
				return true;
			}
		}
	return false;
}

/* What is asked of the model next, for one that had better know. */
static void expect(const struct object_search *s)
{
	for (uint32_t w = 0; w < s->shape.words && s->model->expect; w++)
		for (uint64_t open = s->busy[w] & ~s->scratch[OBJECT_DONE + w]; open; open &= open - 1)
			s->model->expect(s->model->self, s->scratch[OBJECT_STATE],
					 s->ops[s->op_in[w * 64 + (uint32_t)__builtin_ctzll(open)]].what);
}

static bool try_slots(struct object_search *s, uint64_t *steps)
{
	expect(s);
	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t open = s->busy[w] & ~s->shape.sees[w] & ~s->scratch[OBJECT_DONE + w]; open; open &= open - 1) {
			uint32_t slot = w * 64 + (uint32_t)__builtin_ctzll(open), op = s->op_in[slot];

			if (!is_out_of_turn(s, slot) && !has_better(s, &s->ops[op], slot) && !happen(s, op, slot, steps))
				return false;
		}
	return true;
}

static bool try_pool(struct object_search *s, const struct object_pool *p, uint64_t *steps)
{
	uint64_t n = spent_of(s, s->scratch, p);

	return n == p->called || has_better(s, &s->ops[s->pool_ops[p->first + n]], OBJECT_NO_SLOT) ||
	       happen(s, s->pool_ops[p->first + n], OBJECT_NO_SLOT, steps);
}

static bool try_pools(struct object_search *s, uint64_t *steps)
{
	for (uint32_t k = 0; k < s->pools_count; k++)
		if (!try_pool(s, &s->pools[k], steps))
			return false;
	return true;
}

/* What those lack that see the state. */
static bool try_missing(struct object_search *s, uint64_t *steps)
{
	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t open = s->busy[w] & s->shape.sees[w] & ~s->scratch[OBJECT_DONE + w]; open; open &= open - 1) {
			const struct object_pool *p = missing(s, s->scratch, w * 64 + (uint32_t)__builtin_ctzll(open));

			object_spend(steps, 1);
			if (p && !try_pool(s, p, steps))
				return false;
		}
	return true;
}

bool object_expand(struct object_search *s, uint32_t mid, uint64_t *steps)
{
	uint64_t *config = object_config(&s->mid, mid);
	bool again = mid < s->tried;            /* since the limit was raised */

	if (object_gone(config) || (!again && config[OBJECT_END] & OBJECT_TRIED))
		return true;
	config[OBJECT_END] |= OBJECT_TRIED;
	memcpy(s->scratch, config, s->shape.stride * sizeof(*s->scratch));
	s->scratch[OBJECT_END] &= ~OBJECT_TRIED;
	if (!again && !try_slots(s, steps))
		return false;
	if (s->pooled && s->width && s->model->missing) {
		s->cut = true;
		return s->slack < GENEROUS ? try_missing(s, steps) : try_pools(s, steps);
	}
	if (!s->pooled || (again && object_spent(s->scratch) != s->limit - 1))
		return true;
	s->held |= object_spent(s->scratch) >= s->limit;
	return object_spent(s->scratch) >= s->limit || try_pools(s, steps);
}
