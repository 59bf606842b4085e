/*
 * count: proves that no valid order exists, without searching for one.
 *
 * For a set of values, tally.c checks whether the key entered the set more often than the operations can explain.
 * Merging the values inside the set, and those outside, only allows more orders.  So a contradiction found here holds
 * for the real history.  Leaving a set is the same as entering its complement.
 *
 * Each value is tried alone first.  Then come all sets of as many values as time allows, chosen from the values with
 * the fewest spare operations.
 */
#include "lib/core/lin/count.h"

#include <string.h>

enum {
	VALUES_MAX = 12,                /* values whose subsets are all tried; the rest are merged */
	SHORT = 1 << 22,
	LESSEN_MAX = 1 << 26,           /* turns to examine while shrinking the evidence */
};

void lin_counter_init(struct lin_counter *c, const struct lin_plan *p)
{
	memory_release(&c->memory);
	*c = (struct lin_counter){ .plan = p, .memory.parent = p->memory.parent };
}

/* --- Turns --- */

/*
 * The plan's inferences are ignored here, because they rest on other operations that would have to be reported too.  An
 * operation is certain only if it has a reply, and it keeps its recorded return.
 */
static void list_turns(struct lin_counter *c)
{
	const struct lin_plan *p = c->plan;
	struct lin_tally *y = &c->tally;

	for (uint32_t i = 0; i < p->calls_count; i++) {
		uint8_t role = p->deeds[p->calls[i]].role;

		if (p->ops[p->calls[i]].outcome != LIN_UNKNOWN)
			y->open[c->certain_count++] = p->calls[i];
		if (role == LIN_WRITES || role == LIN_SWAPS || role == LIN_DELETES)
			y->changes[y->changes_count++].op = p->calls[i];
	}
	sort_by_key(&p->ops->returned, sizeof(*p->ops), y->open, y->doer, c->certain_count);
	for (uint32_t i = 0; i < c->certain_count; i++)
		c->certain[i].op = y->open[i];
}

bool lin_counter_begin(struct lin_counter *c)
{
	size_t certain = c->plan->returns_count + (size_t)1, changes = c->plan->calls_count + (size_t)1;
	struct lin_tally *y = &c->tally;

	if (!MEMORY_NEW(&c->memory, c->bit, c->plan->values) || !MEMORY_NEW(&c->memory, c->slack, c->plan->values) ||
	    !MEMORY_NEW(&c->memory, c->certain, certain) || !MEMORY_NEW(&c->memory, y->changes, changes) ||
	    !MEMORY_NEW(&c->memory, y->entries, certain) || !MEMORY_NEW(&c->memory, y->doer, changes) ||
	    !MEMORY_NEW(&c->memory, y->open, changes))
		return false;
	list_turns(c);
	return true;
}

/* Returns the bits of the values that the operation may find. */
static uint32_t before(const struct lin_counter *c, const struct lin_deed *d)
{
	switch (d->role) {
	case LIN_SEES:
		return c->bit[d->value];
	case LIN_SEES_OTHER:
		return c->all & ~(((d->or_missing ? 0 : c->bit[0]) | c->bit[d->from]) & c->lone);
	case LIN_SWAPS:
		return c->bit[d->from] | (d->create ? c->bit[0] : 0);
	case LIN_DELETES:
		return c->all & ~(c->bit[0] & c->lone);
	default:
		return c->all;
	}
}

static struct lin_turn turn(const struct lin_counter *c, uint32_t op)
{
	const struct lin_deed *d = &c->plan->deeds[op];
	const struct lin_op *o = &c->plan->ops[op];
	uint32_t there = before(c, d);

	return (struct lin_turn){
		.called = o->called,
		.returned = o->outcome == LIN_UNKNOWN ? LIN_NEVER : o->returned,
		.before = (uint16_t)there,
		.after = (uint16_t)(d->role == LIN_SEES_OTHER ? there : c->bit[d->role == LIN_DELETES ? 0 : d->value]),
		.op = op,
	};
}

/* Rebuilds the turns for the current assignment of bits. */
static void take_turns(struct lin_counter *c)
{
	for (uint32_t i = 0; i < c->certain_count; i++)
		c->certain[i] = turn(c, c->certain[i].op);
	for (uint32_t i = 0; i < c->tally.changes_count; i++)
		c->tally.changes[i] = turn(c, c->tally.changes[i].op);
	c->tally.beginning = c->bit[0];
}

/* --- The contradiction --- */

bool lin_list_room(struct lin_counter *c, struct lin_list *l, uint32_t count)
{
	l->count = 0;
	return MEMORY_RESERVE(&c->memory, l->op, l->room, count);
}

void lin_list_order(const struct lin_counter *c, struct lin_list *l)
{
	uint32_t kept = 0;

	sort_by_key(&c->plan->ops->called, sizeof(*c->plan->ops), l->op, l->op + l->count, l->count);
	for (uint32_t i = 0; i < l->count; i++)
		if (!kept || l->op[kept - 1] != l->op[i])
			l->op[kept++] = l->op[i];
	l->count = kept;
}

/* Keeps only the operations that show the entries marked as needed, in order of return. */
static bool take_few(struct lin_counter *c)
{
	const struct lin_tally *y = &c->tally;
	uint32_t count = 0;

	if (!MEMORY_RESERVE(&c->memory, c->few, c->few_room, 2 * (size_t)y->entries_count))
		return false;
	for (uint32_t e = 0; e < y->entries_count; e++) {
		uint32_t ops[] = { y->entries[e].out, y->entries[e].in };

		for (int i = 0; i < 2 && y->entries[e].needed; i++)
			if (ops[i] != LIN_NO_OP && (!count || c->few[count - 1].op != ops[i]))
				c->few[count++] = turn(c, ops[i]);
	}
	c->tally.certain = c->few;
	c->tally.certain_count = count;
	return true;
}

/* Shrinks the evidence: drops each operation in turn if the others still contradict. */
static void shrink(struct lin_counter *c, uint64_t *steps)
{
	struct lin_tally *y = &c->tally;

	uint64_t effort = (uint64_t)y->certain_count * y->changes_count;

	if (effort > LESSEN_MAX - c->effort)
		return;
	c->effort += effort;
	search_spend(steps, effort / 16);
	for (uint32_t i = 0; i < y->certain_count;) {
		struct lin_turn out = c->few[i];
		size_t behind = --y->certain_count - i;

		memmove(&c->few[i], &c->few[i + 1], behind * sizeof(out));
		if (!lin_tally_fits(y))
			continue;
		memmove(&c->few[i + 1], &c->few[i], behind * sizeof(out));
		c->few[i++] = out;
		y->certain_count++;
	}
}

static uint32_t values_of(uint32_t bits)
{
	uint32_t count = 0;

	for (; bits; bits &= bits - 1)
		count++;
	return count;
}

/* Lists the caller's numbers of the set's values, or of its complement's if that is smaller or the set has the rest. */
static bool name_values(struct lin_counter *c)
{
	const struct lin_plan *p = c->plan;
	uint32_t in = values_of(c->lone & c->tally.set), out = values_of(c->lone & ~c->tally.set);

	c->best.out = (c->tally.set & ~c->lone) || (!c->has_rest && out < in);
	if (!lin_list_room(c, &c->value, c->best.out ? out : in))
		return false;
	for (uint32_t v = 0; v < p->values; v++)
		if ((c->bit[v] & c->lone) && !(c->bit[v] & c->tally.set) == c->best.out)
			c->value.op[c->value.count++] = lin_plan_name(p, v);
	return true;
}

static bool name_operations(struct lin_counter *c, uint32_t able)
{
	const struct lin_tally *y = &c->tally;
	uint32_t shown = y->certain_count;

	if (!lin_list_room(c, &c->able, 2 * able + 1) || !lin_list_room(c, &c->shown, 2 * shown) ||
	    !lin_list_room(c, &c->members, 2 * (able + shown)))
		return false;
	for (uint32_t i = 0; i < able; i++)
		c->members.op[c->members.count++] = c->able.op[c->able.count++] = y->changes[y->open[i]].op;
	for (uint32_t i = 0; i < shown; i++)
		c->members.op[c->members.count++] = c->shown.op[c->shown.count++] = c->few[i].op;
	lin_list_order(c, &c->able);
	lin_list_order(c, &c->shown);
	lin_list_order(c, &c->members);
	return true;
}

/* Records the contradiction of the current set if it is the smallest so far.  False: no memory. */
static bool keep(struct lin_counter *c, uint64_t *steps)
{
	struct lin_tally *y = &c->tally;
	uint32_t able = lin_tally_needed(y);

	if (c->best.values && able > c->best.able_count)
		return true;
	if (!take_few(c))
		return false;
	shrink(c, steps);
	if (lin_tally_fits(y))
		return true;
	able = lin_tally_needed(y);
	if (c->best.values && able + y->certain_count >= c->best.able_count + c->best.shown_count)
		return true;
	if (!name_values(c) || !name_operations(c, able))
		return false;
	c->by = y->entries[y->entries_count - 1].to;
	c->best = (struct lin_count){
		.value = c->value.op, .values = c->value.count, .out = c->best.out, .times = able + 1,
		.shown = c->shown.op, .shown_count = c->shown.count, .able = c->able.op, .able_count = c->able.count,
	};
	return true;
}

/* --- Sets --- */

static bool look(struct lin_counter *c, uint32_t set, uint64_t *steps)
{
	c->tally.set = set;
	c->tally.certain = c->certain;
	c->tally.certain_count = c->certain_count;
	return lin_tally_fits(&c->tally) || keep(c, steps);
}

void lin_counter_deal(struct lin_counter *c, uint32_t value)
{
	for (uint32_t v = 0; v < c->plan->values; v++)
		c->bit[v] = v == value ? 1 : 2;
	c->lone = 1;
	c->all = 3;
	c->has_rest = true;
	take_turns(c);
}

/* Checks both the entries into the value and the exits from it. */
static bool look_at_value(struct lin_counter *c, uint32_t value, uint64_t *steps)
{
	lin_counter_deal(c, value);
	if (!c->best.values && lin_counter_taken(c, value, LIN_NEVER - 1))
		return true;
	if (!look(c, 1, steps))
		return false;
	c->slack[value] = c->tally.left;
	if (!look(c, 2, steps))
		return false;
	if (c->tally.left < c->slack[value])
		c->slack[value] = c->tally.left;
	return true;
}

static uint32_t next_best(const struct lin_counter *c)
{
	uint32_t best = UINT32_MAX;

	for (uint32_t v = 0; v < c->plan->values; v++)
		if (!c->bit[v] && (v == 0 || v >= LIN_VALUES_OWN) && (best == UINT32_MAX || c->slack[v] < c->slack[best]))
			best = v;
	return best;
}

/* Assigns a bit of its own to each of the values with the fewest spare operations. */
static void choose_values(struct lin_counter *c)
{
	uint32_t bits = 0, most = VALUES_MAX, value;

	while (most > 1 && ((uint64_t)c->plan->calls_count << most) > LIN_TURNS_MAX)
		most--;
	memset(c->bit, 0, c->plan->values * sizeof(*c->bit));
	for (; bits < most && (value = next_best(c)) != UINT32_MAX; bits++)
		c->bit[value] = UINT32_C(1) << bits;
	c->lone = (UINT32_C(1) << bits) - 1;
	c->all = 2 * c->lone + 1;
	c->has_rest = c->plan->value[LIN_ANONYMOUS].writers > 0 || next_best(c) != UINT32_MAX;
	for (uint32_t v = 0; v < c->plan->values; v++)
		if (!c->bit[v])
			c->bit[v] = UINT32_C(1) << bits;
	take_turns(c);
	c->next = 1;
	c->end = c->has_rest ? c->all : c->lone;
}

enum lin_state lin_counter_go(struct lin_counter *c, uint64_t *steps)
{
	uint64_t cost = c->plan->calls_count / 8 + 1;

	search_spend(steps, cost);
	switch (c->stage) {
	case LIN_COUNT_BEGIN:
		c->stage = LIN_COUNT_VALUES;
		c->end = c->plan->values;
		return lin_counter_begin(c) ? LIN_AGAIN : LIN_NO_MEMORY;
	case LIN_COUNT_VALUES:
		c->slack[c->next] = UINT32_MAX;
		if ((c->next == 0 || c->next >= LIN_VALUES_OWN) && (uint64_t)c->next * c->plan->calls_count < LIN_TURNS_MAX &&
		    !look_at_value(c, c->next, steps))
			return LIN_NO_MEMORY;
		if (++c->next < c->end)
			return LIN_AGAIN;
		choose_values(c);
		c->stage = LIN_COUNT_SETS;
		/* A contradiction is known, and sets could only shorten it.  Skip them if that is expensive. */
		if (c->best.values && (uint64_t)c->plan->calls_count * c->end > SHORT)
			c->next = c->end;
		return LIN_AGAIN;
	default:
		if (c->next >= c->end)
			return c->best.values ? LIN_NO : LIN_YES;
		return look(c, c->next++, steps) ? LIN_AGAIN : LIN_NO_MEMORY;
	}
}
