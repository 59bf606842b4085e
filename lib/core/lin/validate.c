/* validate: see validate.h */
#include "lib/core/lin/validate.h"

#include "lib/core/kit/memory.h"
#include "lib/core/kit/sort.h"

static const char *op_wrong(const struct lin_op *op)
{
	if ((unsigned)op->kind > LIN_DELETE || (unsigned)op->outcome > LIN_NOT_FROM)
		return "the kind or the outcome is out of range";
	if (op->called >= op->returned)
		return "the return is not after the call";
	if (op->returned == LIN_NEVER && op->outcome != LIN_UNKNOWN)
		return "the operation has an outcome but never returned";
	if (op->kind != LIN_CAS && (op->outcome == LIN_OTHER_VALUE || op->outcome == LIN_NOT_FROM))
		return "only a cas can fail its comparison";
	if (op->kind == LIN_WRITE && op->outcome == LIN_NO_KEY)
		return "a write cannot fail for a missing key";
	return nullptr;
}

/* Merges the sorted calls and returns.  Returns an operation that repeats a position, or `count`.  `room` has 3 * count items. */
static uint32_t find_tie(const struct lin_op *ops, uint32_t count, uint32_t *room)
{
	uint32_t *calls = room, *returns = calls + count, *spare = returns + count;
	uint64_t previous = LIN_NEVER;

	for (uint32_t i = 0; i < count; i++)
		calls[i] = returns[i] = i;
	sort_by_key(&ops->called, sizeof *ops, calls, spare, count);
	sort_by_key(&ops->returned, sizeof *ops, returns, spare, count);
	for (uint32_t c = 0, r = 0; r < count; ) {
		const bool is_call = c < count && ops[calls[c]].called < ops[returns[r]].returned;
		const uint32_t op = is_call ? calls[c++] : returns[r++];
		const uint64_t position = is_call ? ops[op].called : ops[op].returned;

		if (position == previous && position != LIN_NEVER)
			return op;
		previous = position;
	}
	return count;
}

static const char *history_wrong(const struct lin_op *ops, uint32_t count, size_t memory_max, uint32_t *bad)
{
	struct memory memory = { .max = memory_max };
	uint32_t *room;

	*bad = count;
	if (count > LIN_OPS_MAX)
		return "there are more than 2^31 operations";
	for (uint32_t i = 0; i < count; i++) {
		const char *wrong = op_wrong(&ops[i]);

		if (wrong) {
			*bad = i;
			return wrong;
		}
	}
	if (count < 2)
		return nullptr;
	if (!MEMORY_NEW(&memory, room, 3 * (size_t)count))
		return "there is too little memory to check the positions";
	*bad = find_tie(ops, count, room);
	memory_release(&memory);
	return *bad < count ? "the operation shares a position with another one" : nullptr;
}

const char *lin_ops_wrong(const struct lin_op *ops, uint32_t count, uint32_t *bad)
{
	return history_wrong(ops, count, 0, bad);
}

struct lin *lin_new(const struct lin_op *ops, uint32_t count, const struct lin_options *options)
{
	uint32_t bad;

	if (history_wrong(ops, count, options->memory_max, &bad))
		return nullptr;
	return lin_new_unchecked(ops, count, options);
}
