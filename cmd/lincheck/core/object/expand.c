/*
 * expand: generates the configurations that can arise before an operation returns.
 *
 * Among identical operations, the one that returns first goes first, and a certain one precedes one of unknown outcome.
 * That does not hold if the exchange could reorder the operations of one call.
 * An operation that only observes the state takes effect as early as possible, which excludes no order.
 */
#include "cmd/lincheck/core/object/inside.h"

#include <assert.h>

enum { GENEROUS = 2 };                          /* the slack at which unobserved operations are tried */

/* Word w of the slots whose operations have not happened in the configuration. */
static uint64_t pending(const struct object_search *s, const uint64_t *config, uint32_t w)
{
	return s->busy[w] & ~config[CONFIG_BODY + w];
}

static bool note(struct object_search *s, uint64_t *config, uint32_t op)
{
	return !s->aim.want_order || search_trail_add(&s->frame, config, (struct search_mark){ op, s->op });
}

/* True if both operations belong to one call and `other` is the earlier. */
static inline bool comes_first(const struct object_op *other, const struct object_op *op)
{
	return other->called == op->called && other < op;
}

static bool is_held_back(const struct object_search *s, const uint64_t *config, const struct object_op *op)
{
	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t open = pending(s, config, w); open; open &= open - 1)
			if (comes_first(&s->ops[s->op_in[bits_first(w, open)]], op))
				return true;
	return false;
}

bool object_settle(struct object_search *s, uint64_t *config, uint64_t *steps)
{
	uint64_t next[OBJECT_NEXT_MAX];

	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t open = pending(s, config, w) & s->sees[w]; open; open &= open - 1) {
			uint32_t slot = bits_first(w, open), op = s->op_in[slot], n;

			if (is_held_back(s, config, &s->ops[op]))
				continue;
			n = s->model->step(s->model->self, config[CONFIG_STATE], s->ops[op].what, next);
			search_spend(steps, 1);
			if (n == OBJECT_STUCK || (n && !note(s, config, op)))
				return false;
			if (n)
				bits_add(config + CONFIG_BODY, slot);
		}
	return true;
}

bool object_pass_on(struct object_search *s, uint64_t *config)
{
	bits_drop(config + CONFIG_BODY, s->slot);
	if (s->shape.unseen)
		memset(config + s->shape.unseen, 0, s->shape.words * sizeof(*config));
	return object_configs_add(s, &s->frame.then, config);
}

/* True if more observers have taken effect than in the parent. */
static bool is_seen(const struct object_search *s, const uint64_t *config)
{
	for (uint32_t w = 0; w < s->shape.words; w++)
		if (config[CONFIG_BODY + w] & ~s->frame.scratch[CONFIG_BODY + w] & s->sees[w])
			return true;
	return false;
}

/* True if the slot's operation commutes with all operations in `others`, which is word w of a set of slots. */
static bool commutes(const struct object_search *s, uint32_t slot, uint64_t others, uint32_t w)
{
	for (; others; others &= others - 1) {
		uint32_t other = bits_first(w, others);

		if (other != slot && !s->model->commute(s->model->self, s->ops[s->op_in[slot]].what, s->ops[s->op_in[other]].what))
			return false;
	}
	return true;
}

/*
 * Commuting operations need only one order, that of their returns, until an operation observes the state.  So the
 * returning operation goes first, and the others take effect only if an observer is pending.
 */
static bool is_out_of_turn(const struct object_search *s, uint32_t slot)
{
	const uint64_t *unseen = s->frame.scratch + s->shape.unseen;
	bool late = false, watched = slot == s->slot;

	for (uint32_t w = 0; w < s->shape.words && s->shape.unseen; w++) {
		uint64_t open = pending(s, s->frame.scratch, w);

		watched |= open & s->sees[w];
		for (uint64_t left = unseen[w]; left; left &= left - 1)
			late |= s->ops[s->op_in[bits_first(w, left)]].returned > s->ops[s->op_in[slot]].returned;
	}
	if (!s->shape.unseen || (watched && !late))
		return false;
	for (uint32_t w = 0; w < s->shape.words; w++)
		if (!commutes(s, slot, watched ? unseen[w] : pending(s, s->frame.scratch, w), w))
			return false;
	return true;
}

static void note_unseen(const struct object_search *s, uint64_t *config, uint32_t slot, bool seen)
{
	if (s->shape.unseen && seen)
		memset(config + s->shape.unseen, 0, s->shape.words * sizeof(*config));
	else if (s->shape.unseen && slot != SEARCH_NO_SLOT)
		bits_add(config + s->shape.unseen, slot);
}

static uint64_t spent_of(const struct object_search *s, const uint64_t *config, uint32_t pool)
{
	return search_pool_spent(&s->pools.pool[pool], config + s->shape.pools);
}

/* Returns a pool with an unspent operation that the observer in this slot needs, or INDEX_NONE. */
static uint32_t missing(const struct object_search *s, const uint64_t *config, uint32_t slot)
{
	uint32_t what = s->model->missing(s->model->self, config[CONFIG_STATE], s->ops[s->op_in[slot]].what);
	uint32_t pool = what == OBJECT_IDLE ? INDEX_NONE : numbering_find(&s->pools.keys, what);

	return pool != INDEX_NONE && spent_of(s, config, pool) < s->called[pool] ? pool : INDEX_NONE;
}

/* True if a pending observer needs one more operation of unknown outcome. */
static bool is_promising(const struct object_search *s, const uint64_t *config, uint64_t *steps)
{
	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t open = pending(s, config, w) & s->sees[w]; open; open &= open - 1) {
			search_spend(steps, 1);
			if (missing(s, config, bits_first(w, open)) != INDEX_NONE)
				return true;
		}
	return false;
}

/* An unobserved operation of unknown outcome can also happen later, so a narrow search skips it at first. */
static bool is_idle(struct object_search *s, const uint64_t *config, uint32_t slot, uint64_t *steps)
{
	if (slot != SEARCH_NO_SLOT || !s->frame.width)
		return false;
	if (s->model->missing ? is_promising(s, config, steps) : s->slack >= GENEROUS || !s->ops[s->op].sees)
		return false;
	s->frame.cut = true;
	return true;
}

/* A state that an operation has observed is probably a real one, so it is expanded first. */
static bool add_to_mid(struct object_search *s, const uint64_t *config, bool seen)
{
	uint32_t count = s->frame.mid.count;

	if (!object_configs_add(s, &s->frame.mid, config))
		return false;
	if (s->frame.mid.count > count && seen && s->ahead_count < OBJECT_AHEAD)
		s->ahead[s->ahead_count++] = count;
	return true;
}

/* Applies an operation to the configuration in scratch.  It comes from a slot, or (SEARCH_NO_SLOT) from a pool. */
static bool happen(struct object_search *s, uint32_t op, uint32_t slot, uint32_t pool, uint64_t *steps)
{
	uint64_t next[OBJECT_NEXT_MAX], *config = s->frame.scratch + s->shape.stride;
	uint32_t n = s->model->step(s->model->self, s->frame.scratch[CONFIG_STATE], s->ops[op].what, next);

	search_spend(steps, 1);
	if (n == OBJECT_STUCK)
		return false;
	assert(n <= OBJECT_NEXT_MAX);
	for (uint32_t i = 0; i < n; i++) {
		bool seen;

		memcpy(config, s->frame.scratch, s->shape.stride * sizeof(*config));
		config[CONFIG_STATE] = next[i];
		if (slot != SEARCH_NO_SLOT)
			bits_add(config + CONFIG_BODY, slot);
		else
			search_pool_spend(&s->pools.pool[pool], config, config + s->shape.pools);
		if (!note(s, config, op) || !object_settle(s, config, steps))
			return false;
		seen = is_seen(s, config);
		if (!seen && is_idle(s, config, slot, steps))
			continue;
		note_unseen(s, config, slot, seen);
		if (bits_has(config + CONFIG_BODY, s->slot) ? !object_pass_on(s, config) : !add_to_mid(s, config, seen))
			return false;
	}
	return true;
}

/* True if another pending operation must, or by the guide should, take effect first. */
static bool has_better(struct object_search *s, const struct object_op *op, uint32_t slot)
{
	bool is_last = op + 1 == s->ops + s->count || !comes_first(op, op + 1);

	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t open = pending(s, s->frame.scratch, w); open; open &= open - 1) {
			uint32_t other = bits_first(w, open);
			const struct object_op *o = &s->ops[s->op_in[other]];

			if (comes_first(o, op))
				return true;
			if (other != slot && o->what == op->what && (op->maybe || o->returned < op->returned) &&
			    is_last && !is_held_back(s, s->frame.scratch, o))
				return true;
			if (s->guides && o->due_to < op->due_from) {
				s->guided = true;
				return true;
			}
		}
	return false;
}

/* Announces the next steps to a model that can prepare for them. */
static void expect(const struct object_search *s)
{
	for (uint32_t w = 0; w < s->shape.words && s->model->expect; w++)
		for (uint64_t open = pending(s, s->frame.scratch, w); open; open &= open - 1)
			s->model->expect(s->model->self, s->frame.scratch[CONFIG_STATE],
					 s->ops[s->op_in[bits_first(w, open)]].what);
}

static bool try_slots(struct object_search *s, uint64_t *steps)
{
	expect(s);
	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t open = pending(s, s->frame.scratch, w) & ~s->sees[w]; open; open &= open - 1) {
			uint32_t slot = bits_first(w, open), op = s->op_in[slot];

			if (!is_out_of_turn(s, slot) && !has_better(s, &s->ops[op], slot) &&
			    !happen(s, op, slot, INDEX_NONE, steps))
				return false;
		}
	return true;
}

static bool try_pool(struct object_search *s, uint32_t pool, uint64_t *steps)
{
	uint64_t spent = spent_of(s, s->frame.scratch, pool);
	uint32_t op;

	if (spent == s->called[pool])
		return true;
	op = s->pools.ops[s->pools.pool[pool].first + spent];
	return has_better(s, &s->ops[op], SEARCH_NO_SLOT) || happen(s, op, SEARCH_NO_SLOT, pool, steps);
}

static bool try_pools(struct object_search *s, uint64_t *steps)
{
	for (uint32_t k = 0; k < s->pools.keys.count; k++)
		if (!try_pool(s, k, steps))
			return false;
	return true;
}

/* Tries only the pools that pending observers need. */
static bool try_missing(struct object_search *s, uint64_t *steps)
{
	for (uint32_t w = 0; w < s->shape.words; w++)
		for (uint64_t open = pending(s, s->frame.scratch, w) & s->sees[w]; open; open &= open - 1) {
			uint32_t pool = missing(s, s->frame.scratch, bits_first(w, open));

			search_spend(steps, 1);
			if (pool != INDEX_NONE && !try_pool(s, pool, steps))
				return false;
		}
	return true;
}

bool object_expand(struct object_search *s, uint32_t mid, uint64_t *steps)
{
	uint64_t *config = search_set_at(&s->frame.mid, mid);
	bool again = mid < s->tried;            /* the limit was raised since */

	if (config_dropped(config) || (!again && config[CONFIG_HEADER] & CONFIG_VISITED))
		return true;
	config[CONFIG_HEADER] |= CONFIG_VISITED;
	memcpy(s->frame.scratch, config, s->shape.stride * sizeof(*s->frame.scratch));
	s->frame.scratch[CONFIG_HEADER] &= ~CONFIG_VISITED;
	if (!again && !try_slots(s, steps))
		return false;
	if (s->pools.words && s->frame.width && s->model->missing) {
		s->frame.cut = true;
		return s->slack < GENEROUS ? try_missing(s, steps) : try_pools(s, steps);
	}
	if (!s->pools.words || (again && config_spent(s->frame.scratch) != s->limit - 1))
		return true;
	s->held |= config_spent(s->frame.scratch) >= s->limit;
	return config_spent(s->frame.scratch) >= s->limit || try_pools(s, steps);
}
