/*
 * distinct_spans: the intervals in which each value of a queue or a stack can be put and taken.
 *
 * An operation that found nothing needs a moment at which no value was certainly present.  It is treated as a value
 * that is put and taken at that moment.
 */
#include "cmd/lincheck/core/object/distinct_inside.h"

/* --- Blame --- */

/* Blames the span's put and take.  Without a certain take, blames the values that use up the unknown dequeues. */
void distinct_spans_blame(struct distinct_spans *all, uint32_t span)
{
	const struct distinct_span *s = &all->span[span];
	uint32_t rank = 0;

	if (s->put != DISTINCT_NONE)
		all->blamed[s->put] = true;
	if (s->take != DISTINCT_NONE && !all->ops[s->take].unknown) {
		all->blamed[s->take] = true;
		return;
	}
	for (; rank < all->left_count && all->left[rank] != span; rank++) {
		all->blamed[all->span[all->left[rank]].put] = true;
		all->blamed[all->maybe[rank]] = true;
	}
}

/* --- Values --- */

static enum distinct_verdict match_take(struct distinct_spans *all, const struct numbering *names, uint32_t i)
{
	uint32_t at = numbering_find(names, all->ops[i].value);
	struct distinct_span *s = at == DISTINCT_NONE ? nullptr : &all->span[at];

	if (s && s->take == DISTINCT_NONE && distinct_to(&all->ops[i]) >= s->put_from) {
		s->take = i;
		s->take_from = all->ops[i].called;
		s->take_to = distinct_to(&all->ops[i]);
		return DISTINCT_YES;
	}
	all->blamed[i] = true;
	if (s)
		all->blamed[s->put] = true;
	if (s && s->take != DISTINCT_NONE)
		all->blamed[s->take] = true;
	return DISTINCT_NO;
}

static enum distinct_verdict match(struct distinct_spans *all)
{
	struct numbering names = {};
	enum distinct_verdict verdict = DISTINCT_YES;

	for (uint32_t i = 0; i < all->ops_count; i++) {
		const struct distinct_op *op = &all->ops[i];

		if (op->kind == DISTINCT_READ)
			return DISTINCT_NOT;
		if (op->kind != DISTINCT_PUT)
			continue;
		if (numbering_add(&names, &all->memory, op->value) == INDEX_NONE)
			return DISTINCT_NO_MEMORY;
		if (names.count == all->count)
			return DISTINCT_NOT;
		all->span[all->count++] = (struct distinct_span){ op->called, distinct_to(op), DISTINCT_NEVER, DISTINCT_NEVER, i, DISTINCT_NONE };
	}
	for (uint32_t i = 0; i < all->ops_count && verdict == DISTINCT_YES; i++) {
		if (all->ops[i].kind == DISTINCT_TAKE && !all->ops[i].unknown)
			verdict = match_take(all, &names, i);
		else if (all->ops[i].kind == DISTINCT_TAKE)
			all->maybe[all->maybe_count++] = i;
		else if (all->ops[i].kind == DISTINCT_EMPTY && !all->ops[i].unknown)
			all->empty[all->empty_count++] = i;
	}
	numbering_release(&names, &all->memory);
	return verdict;
}

/* Drops the untaken puts of unknown outcome, which need not have happened. */
static void forget_idle(struct distinct_spans *all)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < all->count; i++)
		if (all->span[i].take != DISTINCT_NONE || !all->ops[all->span[i].put].unknown)
			all->span[kept++] = all->span[i];
	all->count = kept;
}

enum distinct_verdict distinct_spans_init(struct distinct_spans *all, const struct distinct_op *ops, uint32_t count, size_t memory_max)
{
	enum distinct_verdict verdict;

	*all = (struct distinct_spans){ .ops = ops, .ops_count = count, .memory = { .max = memory_max } };
	if (!MEMORY_NEW(&all->memory, all->span, count) || !MEMORY_NEW(&all->memory, all->left, count) ||
	    !MEMORY_NEW(&all->memory, all->maybe, count) || !MEMORY_NEW(&all->memory, all->empty, count) ||
	    !MEMORY_NEW(&all->memory, all->blamed, count) || !MEMORY_NEW(&all->memory, all->from, count) ||
	    !MEMORY_NEW(&all->memory, all->span_of, count))
		return DISTINCT_NO_MEMORY;
	verdict = match(all);
	if (verdict == DISTINCT_YES)
		forget_idle(all);
	return verdict;
}

void distinct_spans_tighten(struct distinct_spans *all)
{
	for (uint32_t i = 0; i < all->ops_count; i++)
		all->from[i] = all->ops[i].called;
	for (uint32_t i = 0; i < all->count; i++) {
		struct distinct_span *s = &all->span[i];

		s->take_from = s->take_from > s->put_from ? s->take_from : s->put_from;
		if (s->take != DISTINCT_NONE) {
			all->from[s->take] = s->take_from;
			all->span_of[s->take] = i;
		}
	}
	for (uint32_t i = 1; i < all->ops_count; i++)
		if (distinct_goes_on(all->ops, i) && all->from[i] < all->from[i - 1])
			all->from[i] = all->from[i - 1];
}

/* --- Operations that found nothing --- */

/* Blames the late put, and its take, that delayed the end of a drain. */
static void blame_delay(struct distinct_spans *all, uint32_t op)
{
	uint32_t first = op;

	while (distinct_goes_on(all->ops, first) && all->from[first - 1] == all->from[op])
		first--;
	if (first == op || all->from[op] == all->ops[op].called)
		return;
	all->blamed[first] = true;
	all->blamed[all->span[all->span_of[first]].put] = true;
}

/* Blames the fewest values whose certain presence covers the whole interval of the operation. */
static void blame_cover(struct distinct_spans *all, const uint32_t *by_put, uint32_t empty)
{
	uint64_t at = all->from[empty];
	uint32_t last = DISTINCT_NONE;

	all->blamed[empty] = true;
	blame_delay(all, empty);
	for (uint32_t i = 0; at <= distinct_to(&all->ops[empty]); i++) {
		if (i < all->count && all->span[by_put[i]].put_to < at) {
			if (last == DISTINCT_NONE || all->span[by_put[i]].take_from > all->span[last].take_from)
				last = by_put[i];
			continue;
		}
		distinct_spans_blame(all, last);
		at = all->span[last].take_from;
		i--;
	}
}

/* Finds for each operation the first moment at which the object can be empty. */
enum distinct_verdict distinct_spans_place_empties(struct distinct_spans *all)
{
	uint32_t *by_put = memory_array(&all->memory, all->count, sizeof(*by_put)), next = 0, values = all->count;
	uint64_t inside = 0;            /* a value is certainly present until then */

	if (!by_put || !distinct_sort(&all->memory, all->from, sizeof(*all->from), all->empty, all->empty_count))
		return DISTINCT_NO_MEMORY;
	for (uint32_t i = 0; i < values; i++)
		by_put[i] = i;
	if (!distinct_sort(&all->memory, &all->span->put_to, sizeof(*all->span), by_put, values))
		return DISTINCT_NO_MEMORY;
	for (uint32_t i = 0; i < all->empty_count; i++) {
		uint64_t at = all->from[all->empty[i]];

		at = at > inside ? at : inside;
		for (; next < values && all->span[by_put[next]].put_to < at; next++) {
			inside = inside > all->span[by_put[next]].take_from ? inside : all->span[by_put[next]].take_from;
			at = at > inside ? at : inside;
		}
		if (at > distinct_to(&all->ops[all->empty[i]])) {
			all->count = values;
			blame_cover(all, by_put, all->empty[i]);
			return DISTINCT_NO;
		}
		all->span_of[all->empty[i]] = all->count;
		all->span[all->count++] = (struct distinct_span){ at, at, at, at, DISTINCT_NONE, all->empty[i] };
	}
	return DISTINCT_YES;
}
