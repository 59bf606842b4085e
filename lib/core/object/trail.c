/*
 * trail: how each configuration came about, as a tree whose leaves are the configurations.
 *
 * A step comes after the one before it in the array, so one way through it finds what is still wanted, and another moves that
 * together.  What is kept beyond the order itself follows the number of configurations.
 */
#include "lib/core/object/inside.h"

enum { SWEEP_LEAST = 4096 };

uint32_t object_trail_add(struct object_trail *t, uint32_t end, uint32_t op)
{
	if (t->count == UINT32_MAX - 1 || !OBJECT_ROOM(t->memory, t->steps, t->count, t->room))
		return 0;
	t->steps[t->count] = (struct object_step){ op, end };
	return ++t->count;
}

/* By end: 0, or the end that it becomes. */
static void move_together(struct object_trail *t, uint32_t *place)
{
	uint32_t kept = 0;

	for (uint32_t end = t->count; end; end--)
		if (place[end])
			place[t->steps[end - 1].before] = 1;
	place[0] = 0;
	for (uint32_t end = 1; end <= t->count; end++) {
		struct object_step s = t->steps[end - 1];

		if (!place[end])
			continue;
		t->steps[kept++] = (struct object_step){ s.op, place[s.before] };
		place[end] = kept;
	}
	t->count = kept;
}

bool object_trail_sweep(struct object_trail *t, struct object_configs *const *sets, uint32_t count)
{
	size_t places = t->count + (size_t)1;
	uint32_t *place;

	if (t->count < t->sweep_at || t->count < SWEEP_LEAST)
		return true;
	place = object_zeros(t->memory, places, sizeof(*place));
	if (!place)
		return false;
	for (uint32_t k = 0; k < count; k++)
		for (uint32_t i = 0; i < sets[k]->count; i++)
			if (!object_gone(object_config(sets[k], i)))
				place[object_end(object_config(sets[k], i))] = 1;
	move_together(t, place);
	for (uint32_t k = 0; k < count; k++)
		for (uint32_t i = 0; i < sets[k]->count; i++) {
			uint64_t *config = object_config(sets[k], i);

			if (!object_gone(config))
				config[OBJECT_END] += (uint64_t)place[object_end(config)] - object_end(config);
		}
	object_drop(t->memory, place, places, sizeof(*place));
	t->sweep_at = 2 * t->count;
	return true;
}

uint32_t *object_trail_order(struct object_trail *t, uint32_t end, uint32_t *count)
{
	uint32_t *order, n = 0;

	for (uint32_t e = end; e; e = t->steps[e - 1].before)
		n++;
	order = object_zeros(t->memory, n, sizeof(*order));
	*count = n;
	for (uint32_t e = end; order && e; e = t->steps[e - 1].before)
		order[--n] = t->steps[e - 1].op;
	return order;
}
