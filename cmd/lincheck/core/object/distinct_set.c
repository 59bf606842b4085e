/*
 * distinct_set: checks a set to which no value is added twice, and in which each remove starts after its add returns.
 *
 * A read returns the whole set, so reads that differ are ordered.  Without removes, each read contains all earlier
 * ones, and the sizes give the order.  A value that was certainly added before a read but is missing from it must have
 * been removed.  So reads are ordered by rank, the number of changes up to the read,
 *
 *     rank = values in it + 2 * values that are not, but had been added before
 *
 * provided that no value is added and removed within one read.  The adds and removes by which two consecutive reads
 * differ go between them.  Each operation is then placed as early as possible, and the order is valid if none is late.
 *
 * If that fails and values were removed, the checker looks for a contradiction in a single removed value, and then
 * among the values that were never removed.  If it finds neither, the history has to be searched.
 */
#include "cmd/lincheck/core/object/distinct_inside.h"

#include <string.h>

/* A value.  Identical reads form a class, and classes are numbered in order from 1. */
struct item {
	uint32_t put, take;             /* take: DISTINCT_NONE if never removed */
	uint32_t first, last;           /* the range of classes that contain it; 0: none */
};

struct set {
	const struct distinct_op *ops;
	uint32_t count;
	struct memory memory;
	struct item *items;
	uint32_t items_count;
	uint32_t **list;                /* by operation: the items of a read */
	uint32_t *reads, reads_count;
	uint32_t *gone, gone_count;     /* items that are or may be removed, by the end of their adds */
	uint64_t *gone_from;            /* those ends */
	uint32_t *mark;                 /* by item: 1 + the last read that contained it */
	bool *blamed;                   /* by operation */
	/* The state of one call of arrange. */
	bool whole;                     /* false: removed values are ignored */
	uint64_t *rank;                 /* by operation */
	uint32_t *head, classes;        /* the first read of each class, from 1 */
	uint32_t class_size;            /* of the last one */
	uint64_t now;                   /* the latest time of any placed operation */
	uint32_t because;
	uint32_t latest;                /* a read of the last class placed */
	uint32_t next_hidden;           /* a cursor in `gone` */
	uint64_t hidden_to;             /* until then the set holds a value that no read contains */
	uint32_t *placed, placed_count; /* operations, class after class */
	uint64_t *key;                  /* by operation: when it happens */
};

static enum distinct_verdict blame(struct set *s, uint32_t a, uint32_t b, uint32_t c)
{
	s->blamed[a] = s->blamed[b] = s->blamed[c] = true;
	return DISTINCT_NO;
}

/* --- Values --- */

static enum distinct_verdict match_take(struct set *s, const struct numbering *names, uint32_t i)
{
	uint32_t at = numbering_find(names, s->ops[i].value);
	struct item *item = at == DISTINCT_NONE ? nullptr : &s->items[at];

	if (!item || item->take != DISTINCT_NONE || distinct_to(&s->ops[item->put]) >= s->ops[i].called)
		return DISTINCT_NOT;
	item->take = i;
	s->gone[s->gone_count++] = at;
	return DISTINCT_YES;
}

static enum distinct_verdict match_read(struct set *s, const struct numbering *names, uint32_t i)
{
	const struct distinct_op *op = &s->ops[i];

	s->reads[s->reads_count++] = i;
	s->list[i] = memory_array(&s->memory, op->list_count, sizeof(**s->list));
	if (!s->list[i])
		return DISTINCT_NO_MEMORY;
	for (uint32_t e = 0; e < op->list_count; e++) {
		uint32_t at = numbering_find(names, op->list[e]);

		if (at == DISTINCT_NONE)
			return blame(s, i, i, i);
		if (s->mark[at] == i + 1)
			return DISTINCT_NOT;
		s->mark[at] = i + 1;
		s->list[i][e] = at;
	}
	return DISTINCT_YES;
}

static enum distinct_verdict match(struct set *s)
{
	struct numbering names = {};
	enum distinct_verdict verdict = DISTINCT_YES;

	for (uint32_t i = 0; i < s->count; i++) {
		if (s->ops[i].kind == DISTINCT_EMPTY)
			return DISTINCT_NOT;
		if (s->ops[i].kind != DISTINCT_PUT)
			continue;
		if (numbering_add(&names, &s->memory, s->ops[i].value) == INDEX_NONE)
			return DISTINCT_NO_MEMORY;
		if (names.count == s->items_count)
			return DISTINCT_NOT;
		s->items[s->items_count++] = (struct item){ .put = i, .take = DISTINCT_NONE };
	}
	for (uint32_t i = 0; i < s->count && verdict == DISTINCT_YES; i++)
		if (s->ops[i].kind == DISTINCT_TAKE)
			verdict = match_take(s, &names, i);
	for (uint32_t i = 0; i < s->count && verdict == DISTINCT_YES; i++)
		if (s->ops[i].kind == DISTINCT_READ && !s->ops[i].unknown)
			verdict = match_read(s, &names, i);
	return verdict;
}

static bool sort_gone(struct set *s)
{
	uint64_t *put_to = memory_array(&s->memory, s->items_count, sizeof(*put_to));

	if (!MEMORY_NEW(&s->memory, s->gone_from, s->gone_count) || !put_to)
		return false;
	for (uint32_t i = 0; i < s->items_count; i++)
		put_to[i] = distinct_to(&s->ops[s->items[i].put]);
	if (!distinct_sort(&s->memory, put_to, sizeof(*put_to), s->gone, s->gone_count))
		return false;
	for (uint32_t i = 0; i < s->gone_count; i++)
		s->gone_from[i] = put_to[s->gone[i]];
	return true;
}

/* --- The order of the reads --- */

static bool is_removed(const struct set *s, uint32_t item)
{
	return s->items[item].take != DISTINCT_NONE;
}

static bool is_in(const struct set *s, uint32_t item)
{
	return s->whole || !is_removed(s, item);
}

/* Counts the removed values that were certainly added before `called`. */
static uint32_t gone_before(const struct set *s, uint64_t called)
{
	uint32_t low = 0, high = s->gone_count;

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;

		if (s->gone_from[middle] < called)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static void rank_read(struct set *s, uint32_t read)
{
	const struct distinct_op *op = &s->ops[read];
	uint64_t present = 0, removed = s->whole ? gone_before(s, op->called) : 0;

	for (uint32_t e = 0; e < op->list_count; e++) {
		uint32_t item = s->list[read][e];

		present += is_in(s, item);
		removed -= s->whole && is_removed(s, item) && distinct_to(&s->ops[s->items[item].put]) < op->called;
	}
	s->rank[read] = present + 2 * removed;
}

/* Starts a class with this read, which must contain all values of the previous class that are never removed. */
static enum distinct_verdict begin_class(struct set *s, uint32_t read)
{
	uint32_t before = s->head[s->classes], stay = 0, now = ++s->classes;

	s->head[now] = read;
	s->class_size = 0;
	for (uint32_t e = 0; e < s->ops[read].list_count; e++) {
		struct item *item = &s->items[s->list[read][e]];

		if (!is_in(s, s->list[read][e]))
			continue;
		if (item->last && item->last != now - 1)
			return blame(s, before, read, read);
		stay += item->last && item->take == DISTINCT_NONE;
		item->first = item->first ? item->first : now;
		item->last = now;
		s->class_size++;
	}
	for (uint32_t e = 0; now > 1 && e < s->ops[before].list_count; e++)
		stay -= !is_removed(s, s->list[before][e]);
	return stay ? blame(s, before, read, read) : DISTINCT_YES;
}

static enum distinct_verdict join_class(struct set *s, uint32_t read)
{
	uint32_t size = 0, alike = 0;

	for (uint32_t e = 0; e < s->ops[read].list_count; e++)
		if (is_in(s, s->list[read][e])) {
			size++;
			alike += s->items[s->list[read][e]].last == s->classes;
		}
	return size == alike && size == s->class_size ? DISTINCT_YES : blame(s, s->head[s->classes], read, read);
}

static enum distinct_verdict make_classes(struct set *s)
{
	enum distinct_verdict verdict = DISTINCT_YES;

	for (uint32_t i = 0; i < s->items_count; i++)
		s->items[i].first = s->items[i].last = 0;
	for (uint32_t i = 0; i < s->reads_count; i++)
		rank_read(s, s->reads[i]);
	if (!distinct_sort(&s->memory, &s->ops->called, sizeof(*s->ops), s->reads, s->reads_count) ||
	    !distinct_sort(&s->memory, s->rank, sizeof(*s->rank), s->reads, s->reads_count))
		return DISTINCT_NO_MEMORY;
	s->classes = 0;
	for (uint32_t i = 0; i < s->reads_count && verdict == DISTINCT_YES; i++) {
		bool joins = i && s->rank[s->reads[i]] == s->rank[s->reads[i - 1]];

		verdict = joins ? join_class(s, s->reads[i]) : begin_class(s, s->reads[i]);
	}
	return verdict;
}

/* --- Placing operations in time --- */

enum { EARLY, AMONG, LATE, PHASES };    /* the order within one gap */

/* The time by which all earlier operations have happened, and the operation that determines it. */
struct start { uint64_t at; uint32_t because; };

/* Only a read can order two adds, so a late add blames that read too. */
static enum distinct_verdict place(struct set *s, uint32_t op, const struct start *start, uint64_t from)
{
	bool adds = s->ops[op].kind == DISTINCT_PUT && s->ops[start->because].kind == DISTINCT_PUT;

	if (distinct_to(&s->ops[op]) < from)
		return blame(s, op, start->because, adds ? s->latest : op);
	s->key[op] = from * PHASES + AMONG;
	s->placed[s->placed_count++] = op;
	if (from > s->now) {
		s->now = from;
		s->because = op;
	}
	return DISTINCT_YES;
}

static enum distinct_verdict place_change(struct set *s, uint32_t op, const struct start *start)
{
	return place(s, op, start, s->ops[op].called > start->at ? s->ops[op].called : start->at);
}

/* A read must wait while the set holds a value that no read contains. */
static enum distinct_verdict place_read(struct set *s, uint32_t op, const struct start *start)
{
	uint64_t at = s->ops[op].called > start->at ? s->ops[op].called : start->at;

	at = s->whole && at < s->hidden_to ? s->hidden_to : at;
	for (; s->whole && s->next_hidden < s->gone_count && s->gone_from[s->next_hidden] < at; s->next_hidden++) {
		const struct item *item = &s->items[s->gone[s->next_hidden]];

		if (!item->first && s->ops[item->take].called > s->hidden_to)
			s->hidden_to = s->ops[item->take].called;
		at = at < s->hidden_to ? s->hidden_to : at;
	}
	return place(s, op, start, at);
}

/* Places the changes between two classes.  After the last class (next 0), places the changes that no read saw. */
static enum distinct_verdict place_changes(struct set *s, uint32_t before, uint32_t next)
{
	const struct start start = { s->now, s->because };
	enum distinct_verdict verdict = DISTINCT_YES;

	for (uint32_t e = 0; before && e < s->ops[s->head[before]].list_count && verdict == DISTINCT_YES; e++) {
		const struct item *item = &s->items[s->list[s->head[before]][e]];

		if (s->whole && item->take != DISTINCT_NONE && item->last == before && (next || !s->ops[item->take].unknown))
			verdict = place_change(s, item->take, &start);
	}
	for (uint32_t e = 0; next && e < s->ops[s->head[next]].list_count && verdict == DISTINCT_YES; e++) {
		uint32_t item = s->list[s->head[next]][e];

		if (is_in(s, item) && s->items[item].first == next)
			verdict = place_change(s, s->items[item].put, &start);
	}
	for (uint32_t i = 0; !next && i < s->items_count && verdict == DISTINCT_YES; i++)
		if (!s->items[i].first && !is_removed(s, i) && !s->ops[s->items[i].put].unknown)
			verdict = place_change(s, s->items[i].put, &start);
	return verdict;
}

static enum distinct_verdict arrange(struct set *s, bool whole)
{
	enum distinct_verdict verdict;
	uint32_t read = 0;

	s->whole = whole;
	verdict = make_classes(s);
	s->now = s->hidden_to = s->next_hidden = s->placed_count = 0;
	for (uint32_t class = 1; class <= s->classes && verdict == DISTINCT_YES; class++) {
		struct start start;

		verdict = place_changes(s, class - 1, class);
		start = (struct start){ s->now, s->because };
		for (; read < s->reads_count && s->rank[s->reads[read]] == s->rank[s->head[class]] && verdict == DISTINCT_YES; read++)
			verdict = place_read(s, s->reads[read], &start);
		s->latest = s->head[class];
	}
	return verdict == DISTINCT_YES ? place_changes(s, s->classes, 0) : verdict;
}

/* --- Checks of single removed values --- */

static bool had_come(const struct set *s, uint32_t op, uint32_t read)
{
	return distinct_to(&s->ops[op]) < s->ops[read].called;
}

static bool is_to_come(const struct set *s, uint32_t op, uint32_t read)
{
	return distinct_to(&s->ops[read]) < s->ops[op].called;
}

/* Finds a value that the read contains before its add or after its remove. */
static enum distinct_verdict check_present(struct set *s, uint32_t read)
{
	for (uint32_t e = 0; e < s->ops[read].list_count; e++) {
		const struct item *item = &s->items[s->list[read][e]];

		s->mark[s->list[read][e]] = read + 1;
		if (is_removed(s, s->list[read][e]) && (is_to_come(s, item->put, read) || had_come(s, item->take, read)))
			return blame(s, item->put, is_to_come(s, item->put, read) ? item->put : item->take, read);
	}
	return DISTINCT_YES;
}

/* Finds a value that the read lacks between its add and its remove.  The front of `gone` holds the candidates. */
static enum distinct_verdict check_absent(struct set *s, uint32_t read, uint32_t *there, uint32_t *next)
{
	uint32_t kept = 0;

	for (; *next < s->gone_count && s->gone_from[*next] < s->ops[read].called; ++*next)
		s->gone[(*there)++] = s->gone[*next];
	for (uint32_t i = 0; i < *there; i++) {
		const struct item *item = &s->items[s->gone[i]];

		if (is_to_come(s, item->take, read) && s->mark[s->gone[i]] != read + 1)
			return blame(s, item->put, item->take, read);
		if (s->ops[item->take].called > s->ops[read].called)
			s->gone[kept++] = s->gone[i];
	}
	*there = kept;
	return DISTINCT_YES;
}

static enum distinct_verdict check_removed(struct set *s)
{
	enum distinct_verdict verdict = DISTINCT_YES;
	uint32_t there = 0, next = 0;

	if (!distinct_sort(&s->memory, &s->ops->called, sizeof(*s->ops), s->reads, s->reads_count))
		return DISTINCT_NO_MEMORY;
	for (uint32_t i = 0; i < s->reads_count && verdict == DISTINCT_YES; i++) {
		verdict = check_present(s, s->reads[i]);
		if (verdict == DISTINCT_YES)
			verdict = check_absent(s, s->reads[i], &there, &next);
	}
	return verdict;
}

/* The order by rank has failed.  Returns NO only if no other order can be valid either. */
static enum distinct_verdict look_closer(struct set *s)
{
	enum distinct_verdict verdict;

	memset(s->blamed, 0, s->count);
	verdict = check_removed(s);
	if (verdict == DISTINCT_YES)
		verdict = arrange(s, false);
	return verdict == DISTINCT_YES ? DISTINCT_NOT : verdict;
}

/* --- The verdict --- */

static enum distinct_verdict make_order(struct set *s, struct distinct_result *r)
{
	if (!distinct_result_new(r, &s->memory, s->count))
		return DISTINCT_NO_MEMORY;
	for (uint32_t i = 0; i < s->gone_count; i++) {
		const struct item *item = &s->items[s->gone[i]];

		if (item->first)
			continue;
		s->key[item->put] = s->gone_from[i] * PHASES + LATE;
		s->key[item->take] = s->ops[item->take].called * PHASES + EARLY;
		s->placed[s->placed_count++] = item->put;
		s->placed[s->placed_count++] = item->take;
	}
	memcpy(r->at, s->placed, s->placed_count * sizeof(*r->at));
	r->count = s->placed_count;
	return distinct_sort(&s->memory, s->key, sizeof(*s->key), r->at, r->count) ? DISTINCT_YES : DISTINCT_NO_MEMORY;
}

static enum distinct_verdict decide(struct set *s, const struct distinct_options *o, struct distinct_result *r)
{
	enum distinct_verdict verdict;

	if (!MEMORY_NEW(&s->memory, s->items, s->count) || !MEMORY_NEW(&s->memory, s->list, s->count) ||
	    !MEMORY_NEW(&s->memory, s->reads, s->count) || !MEMORY_NEW(&s->memory, s->gone, s->count) ||
	    !MEMORY_NEW(&s->memory, s->mark, s->count) || !MEMORY_NEW(&s->memory, s->rank, s->count) ||
	    !MEMORY_NEW(&s->memory, s->head, s->count + (size_t)1) || !MEMORY_NEW(&s->memory, s->placed, s->count) ||
	    !MEMORY_NEW(&s->memory, s->key, s->count) || !MEMORY_NEW(&s->memory, s->blamed, s->count))
		return DISTINCT_NO_MEMORY;
	verdict = match(s);
	if (verdict == DISTINCT_YES && !sort_gone(s))
		verdict = DISTINCT_NO_MEMORY;
	if (verdict == DISTINCT_YES) {
		verdict = arrange(s, true);
		if (verdict == DISTINCT_NO && s->gone_count)
			verdict = look_closer(s);
	}
	return verdict == DISTINCT_YES && o->want_order ? make_order(s, r) : verdict;
}

enum distinct_verdict distinct_set(const struct distinct_op *ops, uint32_t count, const struct distinct_options *o,
				   struct distinct_result *r)
{
	struct set s = { .ops = ops, .count = count, .memory = { .max = o->memory_max } };
	enum distinct_verdict verdict;

	*r = (struct distinct_result){};
	verdict = decide(&s, o, r);
	return distinct_finish(verdict, ops, count, s.blamed, &s.memory, r);
}
