/* prefix: see prefix.h */
#include "lib/core/lin/prefix.h"

/* Reduces the operation to what was known at `at`.  False: no effect or result yet. */
static bool was_there(const struct lin_prefix *p, struct lin_op *op)
{
	if (op->called >= p->at)
		return false;
	if (op->returned <= p->at)
		return true;
	if (op->outcome != LIN_UNKNOWN && (op->kind == LIN_READ || op->outcome != LIN_OK))
		return false;
	op->outcome = LIN_UNKNOWN;
	op->returned = LIN_NEVER;
	return true;
}

/* Starts a check of the prefix up to position `at`.  False: no memory. */
static bool try(struct lin_prefix *p, uint64_t at)
{
	lin_free(p->lin);
	p->lin = nullptr;
	if (!p->ops &&
	    (!MEMORY_NEW(p->memory, p->index, p->whole_count) || !MEMORY_NEW(p->memory, p->ops, p->whole_count)))
		return false;
	p->at = at;
	p->count = 0;
	for (uint32_t i = 0; i < p->whole_count; i++) {
		p->ops[p->count] = p->whole[i];
		p->index[p->count] = i;
		p->count += was_there(p, &p->ops[p->count]);
	}
	p->lin = lin_new_by_values(p->ops, p->count, p->memory);
	return p->lin;
}

/* Alternates between bisection and the position just before the violation, where the prefix usually passes. */
static bool try_next(struct lin_prefix *p, enum lin_state state)
{
	if (state == LIN_NO) {
		uint64_t returned = p->ops[lin_culprit(p->lin)].returned;

		p->wrong = returned < p->at ? returned : p->at;
	} else if (p->lin) {
		p->right = p->at;
	}
	p->is_last = p->wrong - p->right <= 1;
	p->halves = !p->halves;
	return try(p, p->is_last ? p->wrong : p->halves ? p->wrong - 1 : p->right + (p->wrong - p->right) / 2);
}

/* --- Could later operations resolve the contradiction? --- */

/* Operations outside the contradiction may write at any time.  True if `later` could explain the member's result. */
static bool would_help(const struct lin_op *later, const struct lin_op *member)
{
	uint32_t value;

	if (!lin_offers(later, &value))
		return false;
	if (member->outcome == LIN_OTHER_VALUE || member->outcome == LIN_NOT_FROM || member->kind == LIN_DELETE)
		return true;
	if (member->outcome == LIN_NO_KEY || member->create)
		return value == LIN_MISSING || value == member->from;
	return value == (member->kind == LIN_CAS ? member->from : member->value);
}

static bool is_alone(const struct lin_prefix *p)
{
	for (uint32_t i = 0; i < p->whole_count; i++)
		for (uint32_t k = 0; p->whole[i].called >= p->at && k < p->blamed_count; k++)
			if (would_help(&p->whole[i], &p->whole[p->blamed[k]]))
				return false;
	return true;
}

/* --- The driver --- */

static enum lin_state take_blamed(struct lin_prefix *p)
{
	uint32_t count;
	const uint32_t *blamed = lin_blamed(p->lin, &count);

	if (!blamed || !MEMORY_NEW(p->memory, p->blamed, count))
		return LIN_YES;
	p->blamed_count = count;
	for (uint32_t i = 0; i < count; i++)
		p->blamed[i] = p->index[blamed[i]];
	p->culprit = p->index[lin_culprit(p->lin)];
	return is_alone(p) ? LIN_NO : LIN_YES;
}

enum lin_state lin_prefix_run(struct lin_prefix *p, uint64_t steps)
{
	enum lin_state state;

	if (!p->lin)
		return try_next(p, LIN_AGAIN) ? LIN_AGAIN : LIN_YES;
	state = lin_run(p->lin, steps);
	if (state == LIN_AGAIN)
		return LIN_AGAIN;
	if (p->is_last)
		return state == LIN_NO ? take_blamed(p) : LIN_YES;
	return try_next(p, state) ? LIN_AGAIN : LIN_YES;
}
