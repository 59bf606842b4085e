/* variables: the solver's memory, by variable (which may become more) and by node. */
#include "cmd/lincheck/core/serial/inside.h"

#include <string.h>

enum { VARIABLES_FIRST = 64 };

/* Enlarges an array from `old` to `count` elements and fills the new ones with the byte `fill`. */
static bool widen(struct memory *m, void *array_address, size_t old, size_t count, size_t size, int fill)
{
	char *array;

	memcpy(&array, array_address, sizeof(array));
	array = memory_resize(m, array, count, size);
	if (!array)
		return false;
	memset(array + old * size, fill, (count - old) * size);
	memcpy(array_address, &array, sizeof(array));
	return true;
}

#define WIDEN(memory, array, old, count) widen(memory, &(array), old, count, sizeof(*(array)), 0)

bool variables_widen(struct serial *s)
{
	struct solver *v = &s->solver;
	struct memory *m = &s->search;
	size_t old = v->room, n = old ? old + old / 2 : VARIABLES_FIRST + 2;

	if (!WIDEN(m, v->choice, old, n) || !WIDEN(m, v->is, old, n) || !WIDEN(m, v->seen, old, n) ||
	    !WIDEN(m, v->level_of, old, n) || !WIDEN(m, v->reason, old, n) || !WIDEN(m, v->trail, old, n) ||
	    !WIDEN(m, v->trail_added, old, n) || !WIDEN(m, v->level, old, n) || !WIDEN(m, v->turn, old, n) ||
	    !WIDEN(m, v->conflict, old, n) || !widen(m, &v->watch, 2 * old, 2 * n, sizeof(*v->watch), 0xff))
		return false;
	v->room = (uint32_t)n;
	return true;
}

bool solver_arrays(struct serial *s)
{
	struct solver *v = &s->solver;
	struct memory *m = &s->search;
	size_t nodes = s->graph.nodes;

	v->empty_txn = NONE;
	if (!MEMORY_NEW(m, v->awake, s->txns) || !MEMORY_NEW(m, v->look, s->txns) ||
	    !MEMORY_NEW(m, v->absent, s->txns) || !MEMORY_NEW(m, v->read_at, s->txns) ||
	    !MEMORY_NEW(m, v->found, s->txns) || !MEMORY_NEW(m, v->found_block, s->block_count))
		return false;
	if (!MEMORY_NEW(m, v->added_first, nodes) || !MEMORY_NEW(m, v->added_in, nodes) ||
	    !MEMORY_NEW(m, v->in_start, nodes + 2) || !MEMORY_NEW(m, v->in_from, s->graph.edges))
		return false;
	if (!MEMORY_NEW(m, v->rank, nodes) || !MEMORY_NEW(m, v->before, nodes + 1) ||
	    !MEMORY_NEW(m, v->after, nodes + 1) || !MEMORY_NEW(m, v->queue, nodes) ||
	    !MEMORY_NEW(m, v->came_from, nodes) || !MEMORY_NEW(m, v->came_by, nodes) ||
	    !MEMORY_NEW(m, v->mark, nodes) || !MEMORY_NEW(m, v->spare, nodes))
		return false;
	memset(v->added_first, 0xff, nodes * sizeof(*v->added_first));
	memset(v->added_in, 0xff, nodes * sizeof(*v->added_in));
	memset(v->absent, 0xff, s->txns * sizeof(*v->absent));
	return variables_widen(s);
}
