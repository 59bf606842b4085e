/* distinct_result: a result counts against the memory of its check, but outlives it. */
#include "cmd/lincheck/core/object/distinct_inside.h"

bool distinct_result_new(struct distinct_result *r, struct memory *m, uint32_t room)
{
	r->memory.parent = m;
	return MEMORY_NEW(&r->memory, r->at, room);
}

static bool list_blamed(const struct distinct_op *ops, uint32_t count, const bool *blamed, struct memory *m,
			struct distinct_result *r)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < count; i++)
		n += blamed[i];
	if (!distinct_result_new(r, m, n))
		return false;
	for (uint32_t i = 0; i < count; i++)
		if (blamed[i])
			r->at[r->count++] = i;
	return distinct_sort(m, &ops->called, sizeof(*ops), r->at, r->count);
}

enum distinct_verdict distinct_finish(enum distinct_verdict verdict, const struct distinct_op *ops, uint32_t count,
				      const bool *blamed, struct memory *m, struct distinct_result *r)
{
	if (verdict == DISTINCT_NO && blamed && !list_blamed(ops, count, blamed, m, r))
		verdict = DISTINCT_NO_MEMORY;
	if (verdict == DISTINCT_NO_MEMORY)
		distinct_release(r);
	r->memory.parent = nullptr;
	r->bytes_max = m->peak > r->bytes_max ? m->peak : r->bytes_max;
	memory_release(m);
	return verdict;
}

void distinct_release(struct distinct_result *r)
{
	memory_release(&r->memory);
	*r = (struct distinct_result){ .bytes_max = r->bytes_max };
}
