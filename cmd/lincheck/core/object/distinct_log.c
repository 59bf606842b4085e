/*
 * distinct_log: checks a log, with appends of values that may repeat, and reads of the whole list.
 *
 * Every read is a prefix of the longest read, which therefore gives the order of the values.  Appends of one value
 * differ only in their intervals.  Each position is filled at the earliest time known to be possible, by the called
 * append with the earliest deadline.  If an append misses its deadline, an earlier position must be filled later, and
 * the filling starts over.  Certain appends that no read contains go at the end.
 */
#include "lib/core/kit/heap.h"
#include "cmd/lincheck/core/object/distinct_inside.h"

#include <string.h>

struct log {
	const struct distinct_op *ops;
	uint32_t count;
	struct memory memory;
	const uint32_t *list;           /* the longest read */
	uint32_t places, *value;        /* by position: its value's number; DISTINCT_NONE: never appended */
	struct numbering names;    /* numbers the appended values */
	uint32_t *first;                /* by value: where its appends start in by_value */
	uint32_t *by_value, appends;    /* the appends of each value, in call order */
	uint32_t *heap;                 /* like by_value: per value, a heap of called, unplaced appends */
	uint32_t *next, *waiting;       /* by value; waiting: how many are in its heap */
	uint64_t *from, *to;            /* by position: when the reads allow it to be filled */
	uint32_t *put;                  /* by position: its append */
	uint32_t *last, *before;        /* by value, by position: the value's previous position, from 1 */
	bool *blamed;                   /* by operation */
	uint32_t considered;            /* later operations lose their results, unless blamed */
};

static bool counts(const struct log *l, uint32_t op)
{
	return l->blamed[op] || op < l->considered;
}

static uint64_t end_of(const struct log *l, uint32_t op)
{
	return counts(l, op) ? distinct_to(&l->ops[op]) : DISTINCT_NEVER;
}

/* --- The appends of a value --- */

static bool ends_sooner(const void *log, const void *a, const void *b)
{
	return end_of(log, *(const uint32_t *)a) < end_of(log, *(const uint32_t *)b);
}

static const struct heap_order by_end = { .size = sizeof(uint32_t), .before = ends_sooner };

static uint32_t pop(struct log *l, uint32_t value)
{
	uint32_t *heap = l->heap + l->first[value], top = heap[0];

	heap_remove(&by_end, l, heap, l->waiting[value]--, 0);
	return top;
}

static void call_until(struct log *l, uint32_t value, uint64_t now)
{
	while (l->next[value] < l->first[value + 1] && l->ops[l->heap[l->next[value]]].called <= now) {
		size_t place = l->waiting[value]++;

		heap_put(&by_end, l, l->heap + l->first[value], place + 1, place, &l->heap[l->next[value]++]);
	}
}

/* --- Positions --- */

/* Bounds each position's time by the reads and appends.  Returns the count, or DISTINCT_NONE for too few appends. */
static uint32_t set_times(struct log *l)
{
	uint32_t places = 0;

	for (uint32_t i = 0; i <= l->places; i++) {
		l->from[i] = 0;
		l->to[i] = DISTINCT_NEVER;
	}
	for (uint32_t i = 0; i < l->count; i++) {
		const struct distinct_op *op = &l->ops[i];
		uint32_t seen = op->list_count;

		if (op->kind != DISTINCT_READ || !counts(l, i))
			continue;
		places = seen > places ? seen : places;
		l->from[seen] = op->called > l->from[seen] ? op->called : l->from[seen];
		if (seen && distinct_to(op) < l->to[seen - 1])
			l->to[seen - 1] = distinct_to(op);
	}
	for (uint32_t i = places; i-- > 1;)
		l->to[i - 1] = l->to[i] < l->to[i - 1] ? l->to[i] : l->to[i - 1];
	memcpy(l->next, l->first, l->names.count * sizeof(*l->next));
	for (uint32_t i = 0; i < places; i++) {
		uint32_t value = l->value[i], at = value == DISTINCT_NONE ? 0 : l->next[value]++;

		if (value == DISTINCT_NONE || at == l->first[value + 1])
			return DISTINCT_NONE;
		if (l->ops[l->by_value[at]].called > l->from[i])
			l->from[i] = l->ops[l->by_value[at]].called;
	}
	return places;
}

/*
 * Handles an append that missed its deadline.  Skips the value's last positions, whose appends were due no later.  The
 * position before them went to an append that could wait, so it is delayed until one of these was called.
 */
static bool make_room(struct log *l, uint32_t value, uint32_t op)
{
	uint64_t by = end_of(l, op), from = l->ops[op].called;
	uint32_t place = l->last[value];

	while (place && l->put[place - 1] != DISTINCT_NONE && end_of(l, l->put[place - 1]) <= by) {
		uint64_t called = l->ops[l->put[place - 1]].called;

		from = called < from ? called : from;
		place = l->before[place - 1];
	}
	if (place && from > l->from[place - 1])
		l->from[place - 1] = from;
	return place;
}

enum filling { FILLED, MOVED, IMPOSSIBLE };

/* Places the remaining appends after all positions. */
static enum filling fill_end(struct log *l, uint64_t now)
{
	enum filling filling = FILLED;

	for (uint32_t value = 0; value < l->names.count; value++) {
		call_until(l, value, DISTINCT_NEVER);
		while (l->waiting[value] && end_of(l, l->heap[l->first[value]]) < now) {
			if (!make_room(l, value, pop(l, value)))
				return IMPOSSIBLE;
			filling = MOVED;
		}
	}
	return filling;
}

/* Fills each position as early as possible.  MOVED: some were delayed. */
static enum filling fill(struct log *l, uint32_t places)
{
	enum filling filling = FILLED, end;
	uint64_t now = 0;

	memcpy(l->heap, l->by_value, l->appends * sizeof(*l->heap));
	memcpy(l->next, l->first, l->names.count * sizeof(*l->next));
	memset(l->waiting, 0, l->names.count * sizeof(*l->waiting));
	memset(l->last, 0, l->names.count * sizeof(*l->last));
	for (uint32_t i = 0; i < places; i++) {
		uint32_t value = l->value[i], op = DISTINCT_NONE;

		now = l->from[i] = l->from[i] > now ? l->from[i] : now;
		if (now > l->to[i])
			return IMPOSSIBLE;
		call_until(l, value, now);
		while (op == DISTINCT_NONE && l->waiting[value]) {
			op = pop(l, value);
			if (end_of(l, op) >= now)
				break;
			if (!make_room(l, value, op))
				return IMPOSSIBLE;
			filling = MOVED;
			op = DISTINCT_NONE;
		}
		l->put[i] = op;
		l->before[i] = l->last[value];
		l->last[value] = i + 1;
	}
	end = fill_end(l, l->from[places] > now ? l->from[places] : now);
	return end == FILLED ? filling : end;
}

static bool fits(struct log *l)
{
	uint32_t places = set_times(l);
	enum filling filling = IMPOSSIBLE;

	if (places != DISTINCT_NONE)
		while ((filling = fill(l, places)) == MOVED)
			;
	return filling == FILLED;
}

/* --- Setup --- */

static enum distinct_verdict find_longest(struct log *l)
{
	uint32_t longest = 0;

	for (uint32_t i = 0; i < l->count; i++)
		if (l->ops[i].kind == DISTINCT_READ && l->ops[i].list_count >= l->places) {
			longest = i;
			l->list = l->ops[i].list;
			l->places = l->ops[i].list_count;
		}
	for (uint32_t i = 0; i < l->count; i++)
		if (l->ops[i].kind == DISTINCT_READ && l->ops[i].list_count &&
		    memcmp(l->ops[i].list, l->list, l->ops[i].list_count * sizeof(*l->list)) != 0) {
			l->blamed[i] = l->blamed[longest] = true;
			return DISTINCT_NO;
		}
	return DISTINCT_YES;
}

static bool sort_appends(struct log *l)
{
	for (uint32_t i = 0; i < l->count; i++)
		if (l->ops[i].kind == DISTINCT_PUT) {
			uint32_t value = numbering_add(&l->names, &l->memory, l->ops[i].value);

			if (value == INDEX_NONE)
				return false;
			l->first[value + 1]++;
			l->heap[l->appends++] = i;
		}
	for (uint32_t value = 0; value < l->names.count; value++)
		l->first[value + 1] += l->first[value];
	if (!distinct_sort(&l->memory, &l->ops->called, sizeof(*l->ops), l->heap, l->appends))
		return false;
	memcpy(l->next, l->first, l->names.count * sizeof(*l->next));
	for (uint32_t i = 0; i < l->appends; i++)
		l->by_value[l->next[numbering_find(&l->names, l->ops[l->heap[i]].value)]++] = l->heap[i];
	return true;
}

static enum distinct_verdict begin(struct log *l)
{
	size_t room = l->count + (size_t)1;
	enum distinct_verdict verdict;

	if (!MEMORY_NEW(&l->memory, l->blamed, room) || !MEMORY_NEW(&l->memory, l->first, room) ||
	    !MEMORY_NEW(&l->memory, l->by_value, room) || !MEMORY_NEW(&l->memory, l->heap, room) ||
	    !MEMORY_NEW(&l->memory, l->next, room) || !MEMORY_NEW(&l->memory, l->waiting, room) ||
	    !MEMORY_NEW(&l->memory, l->last, room) || !sort_appends(l))
		return DISTINCT_NO_MEMORY;
	verdict = find_longest(l);
	room = l->places + (size_t)1;
	if (!MEMORY_NEW(&l->memory, l->from, room) || !MEMORY_NEW(&l->memory, l->to, room) ||
	    !MEMORY_NEW(&l->memory, l->put, room) || !MEMORY_NEW(&l->memory, l->before, room) ||
	    !MEMORY_NEW(&l->memory, l->value, room))
		return DISTINCT_NO_MEMORY;
	for (uint32_t i = 0; i < l->places; i++)
		l->value[i] = numbering_find(&l->names, l->list[i]);
	return verdict;
}

/* --- Results --- */

/* Finds a minimal contradiction: bisects for the last operation needed, then for the last before it, and so on. */
static void blame(struct log *l)
{
	uint32_t high = l->count;

	for (;;) {
		for (uint32_t low = 0; low < high;) {
			l->considered = low + (high - low) / 2;
			if (fits(l))
				low = l->considered + 1;
			else
				high = l->considered;
		}
		if (!high)
			return;
		l->blamed[--high] = true;
	}
}

/* Lists the append of each position, after the reads that end before that position. */
static enum distinct_verdict make_order(struct log *l, struct distinct_result *r)
{
	uint32_t *reads = memory_array(&l->memory, l->count, sizeof(*reads)), count = 0, at = 0;
	uint64_t *seen = memory_array(&l->memory, l->count, sizeof(*seen));
	bool *placed = memory_array(&l->memory, l->count, sizeof(*placed));

	if (!reads || !seen || !placed || !distinct_result_new(r, &l->memory, l->count))
		return DISTINCT_NO_MEMORY;
	for (uint32_t i = 0; i < l->count; i++)
		if (l->ops[i].kind == DISTINCT_READ) {
			seen[i] = l->ops[i].list_count;
			reads[count++] = i;
		}
	if (!distinct_sort(&l->memory, &l->ops->called, sizeof(*l->ops), reads, count) ||
	    !distinct_sort(&l->memory, seen, sizeof(*seen), reads, count))
		return DISTINCT_NO_MEMORY;
	for (uint32_t place = 0; place <= l->places; place++) {
		for (; at < count && seen[reads[at]] == place; at++)
			r->at[r->count++] = reads[at];
		if (place < l->places) {
			r->at[r->count++] = l->put[place];
			placed[l->put[place]] = true;
		}
	}
	count = 0;
	for (uint32_t i = 0; i < l->count; i++)
		if (l->ops[i].kind == DISTINCT_PUT && !l->ops[i].unknown && !placed[i])
			reads[count++] = i;
	if (!distinct_sort(&l->memory, &l->ops->called, sizeof(*l->ops), reads, count))
		return DISTINCT_NO_MEMORY;
	memcpy(r->at + r->count, reads, count * sizeof(*reads));
	r->count += count;
	return DISTINCT_YES;
}

enum distinct_verdict distinct_log(const struct distinct_op *ops, uint32_t count, const struct distinct_options *o,
				   struct distinct_result *r)
{
	struct log l = { .ops = ops, .count = count, .memory = { .max = o->memory_max }, .considered = count };
	enum distinct_verdict verdict = begin(&l);

	*r = (struct distinct_result){};
	if (verdict == DISTINCT_YES && !fits(&l)) {
		blame(&l);
		verdict = DISTINCT_NO;
	}
	if (verdict == DISTINCT_YES && o->want_order)
		verdict = make_order(&l, r);
	return distinct_finish(verdict, ops, count, l.blamed, &l.memory, r);
}
