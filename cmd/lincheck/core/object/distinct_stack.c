/*
 * distinct_stack: checks a stack on which no value is pushed twice.
 *
 * A value is certainly present from the return of its push to the call of its pop: that interval is its zone.  A value
 * without a zone can be pushed and popped in one moment, and constrains nothing.  Overlapping zones form a block,
 * during which the stack is never empty.  So some value must lie at the bottom throughout, and its push and pop must
 * allow that.  Any such value will do, because an earlier push can be delayed until the block starts.  Removing it
 * splits the block into smaller ones, which are checked in the same way (Lee and Mathur, "Efficient
 * decrease-and-conquer linearizability monitoring", 2025).
 *
 * A segment tree over the zones, sorted by start, finds the candidates for the bottom and the starts of blocks.
 */
#include "cmd/lincheck/core/object/distinct_inside.h"

struct node {
	uint64_t from;                  /* the earliest push not yet found early enough; or NEVER */
	uint64_t to;                    /* the latest pop not yet found late enough; or 0 */
	uint64_t until;                 /* the latest end of a zone; or 0 */
	uint32_t cover;                 /* the fewest zones over any zone's start, before ancestors' `less` */
	uint32_t less;
};

struct block { uint32_t first, last; };

struct stack {
	struct distinct_spans all;
	uint32_t values;                /* the count of spans that are not empty moments */
	uint32_t *zone, zones;          /* spans, by the start of their zones */
	struct node *node;              /* 1 is the root, i has children 2i and 2i + 1, zone k is size + k */
	uint32_t size;
	uint8_t *fits;                  /* by zone: how many of its push and pop suit the bottom */
	struct block *block;            /* blocks still to check */
	uint32_t blocks;
	uint32_t *bottom, bottoms;      /* zones placed at a bottom, outermost first */
	uint64_t *pushed, *popped;      /* by zone: the chosen times */
};

#define GONE (UINT32_MAX / 2)

static const struct distinct_span *span_of(const struct stack *s, uint32_t zone)
{
	return &s->all.span[s->zone[zone]];
}

/* --- The tree --- */

static void pull_up(struct stack *s, uint32_t node)
{
	while (node /= 2) {
		const struct node *a = &s->node[2 * (size_t)node], *b = a + 1;
		struct node *n = &s->node[node];

		n->from = a->from < b->from ? a->from : b->from;
		n->to = a->to > b->to ? a->to : b->to;
		n->until = a->until > b->until ? a->until : b->until;
		n->cover = (a->cover < b->cover ? a->cover : b->cover) - n->less;
	}
}

/* Decrements the cover of zones first to last. */
static void uncover(struct stack *s, uint32_t first, uint32_t last)
{
	uint32_t a = first + s->size, b = last + s->size + 1;

	for (; a < b; a /= 2, b /= 2) {
		if (a & 1) {
			s->node[a].cover--;
			s->node[a++].less++;
		}
		if (b & 1) {
			s->node[--b].cover--;
			s->node[b].less++;
		}
	}
	pull_up(s, first + s->size);
	pull_up(s, last + s->size);
}

static uint64_t last_end(const struct stack *s, const struct block *b)
{
	uint64_t until = 0;

	for (uint32_t i = b->first + s->size, j = b->last + s->size + 1; i < j; i /= 2, j /= 2) {
		if (i & 1) {
			until = until > s->node[i].until ? until : s->node[i].until;
			i++;
		}
		if (j & 1) {
			j--;
			until = until > s->node[j].until ? until : s->node[j].until;
		}
	}
	return until;
}

enum aim { BEGINS, PUSHED_BY, POPPED_FROM };

static bool has(const struct stack *s, uint32_t node, enum aim aim, uint64_t time)
{
	uint32_t cover = s->node[node].cover;

	if (aim != BEGINS)
		return aim == PUSHED_BY ? s->node[node].from <= time : s->node[node].to >= time;
	while (node /= 2)
		cover -= s->node[node].less;
	return !cover;
}

/* Returns the first zone from `zone` to `last` that meets the aim, or DISTINCT_NONE. */
static uint32_t next(const struct stack *s, uint32_t zone, uint32_t last, enum aim aim, uint64_t time)
{
	uint32_t node = zone + s->size;

	if (zone > last)
		return DISTINCT_NONE;
	while (!has(s, node, aim, time)) {
		while (node & 1)
			node /= 2;
		if (!node)
			return DISTINCT_NONE;
		node++;
	}
	while (node < s->size)
		node = 2 * node + !has(s, 2 * node, aim, time);
	return node - s->size <= last ? node - s->size : DISTINCT_NONE;
}

/* The last zone that begins before the end of this one. */
static uint32_t last_under(const struct stack *s, uint32_t zone)
{
	uint32_t low = zone, high = s->zones;

	while (high - low > 1) {
		uint32_t middle = low + (high - low) / 2;

		if (span_of(s, middle)->put_to < span_of(s, zone)->take_from)
			low = middle;
		else
			high = middle;
	}
	return low;
}

static void build_tree(struct stack *s)
{
	uint32_t cover = 0;

	/* During construction, a leaf's `less` counts the zones that end just before it. */
	for (uint32_t k = 0; k < s->zones; k++) {
		const struct distinct_span *v = span_of(s, k);
		uint32_t under = last_under(s, k) + 1;

		cover -= s->node[s->size + k].less;
		s->node[s->size + k] = (struct node){ .from = v->put_from, .to = v->take_to, .until = v->take_from, .cover = cover };
		cover++;
		if (under < s->zones)
			s->node[s->size + under].less++;
	}
	for (uint32_t k = s->zones; k < s->size; k++)
		s->node[s->size + k] = (struct node){ .from = DISTINCT_NEVER, .cover = GONE };
	for (uint32_t k = 0; k < s->size; k += 2)
		pull_up(s, s->size + k);
}

/* --- Blocks --- */

static void add_blocks(struct stack *s, uint32_t first, uint32_t last)
{
	uint32_t begin = next(s, first, last, BEGINS, 0);

	while (begin != DISTINCT_NONE) {
		uint32_t end = next(s, begin + 1, last, BEGINS, 0);

		s->block[s->blocks++] = (struct block){ begin, end == DISTINCT_NONE ? last : end - 1 };
		begin = end;
	}
}

static void remove_zone(struct stack *s, uint32_t zone)
{
	uint32_t last = last_under(s, zone);

	s->node[s->size + zone] = (struct node){ .from = DISTINCT_NEVER, .cover = GONE };
	pull_up(s, s->size + zone);
	if (last > zone)
		uncover(s, zone + 1, last);
}

static void note_fit(struct stack *s, uint32_t zone)
{
	if (++s->fits[zone] == 2)
		s->bottom[s->bottoms++] = zone;
}

/* Blames a few values whose zones cover the block.  None of them can lie at its bottom. */
static enum distinct_verdict blame_block(struct stack *s, const struct block *b, uint64_t end)
{
	uint32_t best = b->first;
	uint64_t reach = 0;

	for (uint32_t k = b->first; reach < end; k++) {
		if (k > b->last || (reach && span_of(s, k)->put_to >= reach) || !reach) {
			distinct_spans_blame(&s->all, s->zone[best]);
			reach = span_of(s, best)->take_from;
			k -= k > b->first;
		} else if (s->node[s->size + k].until > span_of(s, best)->take_from) {
			best = k;
		}
	}
	return DISTINCT_NO;
}

/* Takes the next block, removes all values that can lie at its bottom, and splits the rest. */
static enum distinct_verdict look_at_block(struct stack *s)
{
	struct block b = s->block[--s->blocks];
	uint64_t begin = span_of(s, b.first)->put_to, end = last_end(s, &b);
	uint32_t before = s->bottoms;

	for (uint32_t k = b.first; (k = next(s, k, b.last, PUSHED_BY, begin)) != DISTINCT_NONE; k++) {
		s->node[s->size + k].from = DISTINCT_NEVER;
		pull_up(s, s->size + k);
		note_fit(s, k);
	}
	for (uint32_t k = b.first; (k = next(s, k, b.last, POPPED_FROM, end)) != DISTINCT_NONE; k++) {
		s->node[s->size + k].to = 0;
		pull_up(s, s->size + k);
		note_fit(s, k);
	}
	if (s->bottoms == before)
		return blame_block(s, &b, end);
	for (uint32_t i = before; i < s->bottoms; i++) {
		s->pushed[s->bottom[i]] = begin;
		s->popped[s->bottom[i]] = end;
		remove_zone(s, s->bottom[i]);
	}
	add_blocks(s, b.first, b.last);
	return DISTINCT_YES;
}

/* --- The order --- */

enum { FIRST, EMPTY, LAST, PHASES };    /* the order within one gap: pops, empty moments, pushes */

struct moment { uint64_t key; uint32_t op; };

static void add_moment(struct moment *m, uint32_t *count, uint64_t time, int phase, uint32_t op)
{
	if (time != DISTINCT_NEVER)
		m[(*count)++] = (struct moment){ time * PHASES + (uint64_t)phase, op };
}

static enum distinct_verdict make_order(struct stack *s, struct distinct_result *r)
{
	struct moment *m = memory_array(&s->all.memory, s->all.ops_count, sizeof(*m));
	uint32_t count = 0;

	if (!m || !distinct_result_new(r, &s->all.memory, s->all.ops_count))
		return DISTINCT_NO_MEMORY;
	for (uint32_t i = s->bottoms; i-- > 0;)
		add_moment(m, &count, s->popped[s->bottom[i]], FIRST, span_of(s, s->bottom[i])->take);
	for (uint32_t i = 0; i < s->all.count; i++) {
		const struct distinct_span *v = &s->all.span[i];

		if (i >= s->values) {
			add_moment(m, &count, v->take_from, EMPTY, v->take);
		} else if (v->put_to >= v->take_from) {
			add_moment(m, &count, v->take_from, FIRST, v->put);
			add_moment(m, &count, v->take_from, FIRST, v->take);
		}
	}
	for (uint32_t i = 0; i < s->bottoms; i++)
		add_moment(m, &count, s->pushed[s->bottom[i]], LAST, span_of(s, s->bottom[i])->put);
	for (uint32_t i = 0; i < count; i++)
		r->at[i] = i;
	r->count = count;
	if (!distinct_sort(&s->all.memory, &m->key, sizeof(*m), r->at, count))
		return DISTINCT_NO_MEMORY;
	for (uint32_t i = 0; i < count; i++)
		r->at[i] = m[r->at[i]].op;
	return DISTINCT_YES;
}

/* --- The verdict --- */

/* False: no memory. */
static bool find_zones(struct stack *s)
{
	struct memory *m = &s->all.memory;

	if (!MEMORY_NEW(m, s->zone, s->values))
		return false;
	for (uint32_t i = 0; i < s->values; i++)
		if (s->all.span[i].put_to < s->all.span[i].take_from)
			s->zone[s->zones++] = i;
	for (s->size = 2; s->size < s->zones;)
		s->size *= 2;
	return MEMORY_NEW(m, s->node, 2 * (size_t)s->size) && MEMORY_NEW(m, s->fits, s->zones) &&
	       MEMORY_NEW(m, s->block, s->zones) && MEMORY_NEW(m, s->bottom, s->zones) &&
	       MEMORY_NEW(m, s->pushed, s->zones) && MEMORY_NEW(m, s->popped, s->zones) &&
	       distinct_sort(m, &s->all.span->put_to, sizeof(*s->all.span), s->zone, s->zones);
}

static enum distinct_verdict decide(struct stack *s)
{
	enum distinct_verdict verdict;

	distinct_spans_tighten(&s->all);
	s->values = s->all.count;
	verdict = distinct_spans_place_empties(&s->all);
	if (verdict != DISTINCT_YES)
		return verdict;
	if (!find_zones(s))
		return DISTINCT_NO_MEMORY;
	build_tree(s);
	if (s->zones)
		add_blocks(s, 0, s->zones - 1);
	while (s->blocks && verdict == DISTINCT_YES)
		verdict = look_at_block(s);
	return verdict;
}

enum distinct_verdict distinct_stack(const struct distinct_op *ops, uint32_t count, const struct distinct_options *o,
				     struct distinct_result *r)
{
	struct stack s = {};
	enum distinct_verdict verdict = distinct_spans_init(&s.all, ops, count, o->memory_max);

	*r = (struct distinct_result){};
	if (verdict == DISTINCT_YES) {
		verdict = decide(&s);
		/* Pops of unknown outcome were ignored, and they may have removed the obstacle. */
		if (verdict == DISTINCT_NO && s.all.maybe_count)
			verdict = DISTINCT_NOT;
	}
	if (verdict == DISTINCT_YES && o->want_order)
		verdict = make_order(&s, r);
	return distinct_finish(verdict, ops, count, s.all.blamed, &s.all.memory, r);
}
