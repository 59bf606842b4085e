/*
 * distinct_queue: checks a queue in which no value is put twice.
 *
 * The possible violations are (Henzinger, Sezgin and Vafeiadis, "Aspect-oriented linearizability proofs", 2013): a
 * value is taken without a put, twice, or before its put; two values are taken out of order; or the queue is found
 * empty although it never was.  Without these, some order of the values suits both the puts and the takes.  It is built
 * by repeatedly choosing a value that no other must precede (Lee and Mathur, "Efficient decrease-and-conquer
 * linearizability monitoring", 2025).
 *
 * A dequeue of unknown outcome may take any value that no other took.  Such values leave in FIFO order, so the one
 * whose put returned first goes to the dequeue called first, and so on.  If any assignment is valid, this one is.
 */
#include "cmd/lincheck/core/object/distinct_inside.h"

#include <string.h>

/* Assigns the untaken values to the dequeues of unknown outcome.  False: no memory. */
static bool share_out(struct distinct_spans *all)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (all->span[i].take == DISTINCT_NONE)
			all->left[all->left_count++] = i;
	if (!distinct_sort(&all->memory, &all->span->put_to, sizeof(*all->span), all->left, all->left_count) ||
	    !distinct_sort(&all->memory, &all->ops->called, sizeof(*all->ops), all->maybe, all->maybe_count))
		return false;
	for (uint32_t i = 0; i < all->left_count && i < all->maybe_count; i++) {
		all->span[all->left[i]].take = all->maybe[i];
		all->span[all->left[i]].take_from = all->ops[all->maybe[i]].called;
	}
	distinct_spans_tighten(all);
	return true;
}

/* --- The order of the values --- */

/* One end of the queue, puts or takes.  It finds the spans that no other span must precede at this end. */
struct end {
	uint32_t *by_from, *by_to;
	uint32_t from, to;              /* cursors in the two arrays */
};

static bool end_init(struct distinct_spans *all, struct end *e, const uint64_t *from, const uint64_t *to)
{
	*e = (struct end){ .by_from = memory_array(&all->memory, all->count, sizeof(*e->by_from)),
			   .by_to = memory_array(&all->memory, all->count, sizeof(*e->by_to)) };
	if (!e->by_from || !e->by_to)
		return false;
	for (uint32_t i = 0; i < all->count; i++)
		e->by_from[i] = e->by_to[i] = i;
	return distinct_sort(&all->memory, from, sizeof(*all->span), e->by_from, all->count) &&
	       distinct_sort(&all->memory, to, sizeof(*all->span), e->by_to, all->count);
}

static uint64_t time_of(const uint64_t *first, uint32_t span)
{
	return first[span * (sizeof(struct distinct_span) / sizeof(*first))];
}

enum { FREE_PUT = 1, FREE_TAKE = 2, FREE_CALL = 4, FREE = 7, GONE = 8 };

struct chain {
	struct distinct_spans *all;
	uint8_t *state;                 /* by span */
	struct end put, take;
};

/* Marks one constraint on the span as met.  Once all are met, the span joins the chain. */
static void set_free(struct chain *c, uint32_t span, uint8_t freed)
{
	c->state[span] |= freed;
	if (c->state[span] == FREE)
		c->all->chain[c->all->chain_count++] = span;
}

static void advance(struct chain *c, struct end *e, const uint64_t *from, const uint64_t *to, uint8_t freed)
{
	uint32_t count = c->all->count;

	while (e->to < count && c->state[e->by_to[e->to]] & GONE)
		e->to++;
	while (e->to < count && e->from < count && time_of(from, e->by_from[e->from]) <= time_of(to, e->by_to[e->to]))
		set_free(c, e->by_from[e->from++], freed);
}

/* Returns the earlier span of the same call that blocks this one, or the span itself. */
static uint32_t held_up(const struct chain *c, uint32_t span)
{
	while (c->state[span] == (FREE_PUT | FREE_TAKE))
		span = c->all->span_of[c->all->span[span].take - 1];
	return span;
}

/*
 * No span can be next.  Each blocked span must follow the one with the earliest put deadline or the one with the
 * earliest take deadline, so these dependencies lead into a short cycle.
 */
static enum distinct_verdict blame_cycle(struct chain *c)
{
	enum { ENOUGH = 4 };
	uint32_t span = c->put.by_to[c->put.to];

	for (int i = 0; i < 2 * ENOUGH; i++) {
		uint32_t held = held_up(c, span);

		if (i >= ENOUGH) {
			distinct_spans_blame(c->all, span);
			distinct_spans_blame(c->all, held);
		}
		span = c->state[held] & FREE_PUT ? c->take.by_to[c->take.to] : c->put.by_to[c->put.to];
	}
	return DISTINCT_NO;
}

static enum distinct_verdict make_chain(struct distinct_spans *all)
{
	const struct distinct_span *s = all->span;
	struct chain c = { .all = all, .state = memory_array(&all->memory, all->count, sizeof(*c.state)) };

	if (!MEMORY_NEW(&all->memory, all->chain, all->count) || !c.state ||
	    !end_init(all, &c.put, &s->put_from, &s->put_to) || !end_init(all, &c.take, &s->take_from, &s->take_to))
		return DISTINCT_NO_MEMORY;
	for (uint32_t i = 0; i < all->count; i++)
		if (s[i].take == DISTINCT_NONE || !distinct_goes_on(all->ops, s[i].take))
			c.state[i] = FREE_CALL;
	for (uint32_t next = 0; next < all->count; next++) {
		uint32_t take;

		advance(&c, &c.put, &s->put_from, &s->put_to, FREE_PUT);
		advance(&c, &c.take, &s->take_from, &s->take_to, FREE_TAKE);
		if (next == all->chain_count)
			return blame_cycle(&c);
		c.state[all->chain[next]] |= GONE;
		take = s[all->chain[next]].take;
		if (take != DISTINCT_NONE && take + 1 < all->ops_count && distinct_goes_on(all->ops, take + 1))
			set_free(&c, all->span_of[take + 1], FREE_CALL);
	}
	return DISTINCT_YES;
}

/* --- The order of the operations --- */

/* Appends the next take.  Returns false if the value is never taken, and so blocks all later values. */
static bool take_next(struct distinct_spans *all, uint32_t *taken, struct distinct_result *r)
{
	const struct distinct_span *s = &all->span[all->chain[*taken]];

	if (s->take == DISTINCT_NONE)
		return false;
	r->at[r->count++] = s->take;
	++*taken;
	return true;
}

/* Each take comes as early as possible, provided that the next put can wait for it. */
static enum distinct_verdict make_order(struct distinct_spans *all, struct distinct_result *r)
{
	uint64_t *put_by = memory_array(&all->memory, all->count + (size_t)1, sizeof(*put_by)), take_from = 0;
	uint32_t taken = 0;

	if (!put_by || !distinct_result_new(r, &all->memory, all->ops_count))
		return DISTINCT_NO_MEMORY;
	put_by[all->count] = DISTINCT_NEVER;
	for (uint32_t i = all->count; i-- > 0;)
		put_by[i] = all->span[all->chain[i]].put_to < put_by[i + 1] ? all->span[all->chain[i]].put_to : put_by[i + 1];
	for (uint32_t i = 0; i < all->count; i++) {
		const struct distinct_span *s = &all->span[all->chain[i]];

		for (; taken < i; take_next(all, &taken, r)) {
			uint64_t from = all->span[all->chain[taken]].take_from;

			take_from = take_from > from ? take_from : from;
			if (take_from > put_by[i])
				break;
		}
		if (s->put != DISTINCT_NONE)
			r->at[r->count++] = s->put;
		else
			take_next(all, &taken, r);
	}
	while (taken < all->count && take_next(all, &taken, r))
		;
	return DISTINCT_YES;
}

enum distinct_verdict distinct_queue(const struct distinct_op *ops, uint32_t count, const struct distinct_options *o,
				     struct distinct_result *r)
{
	struct distinct_spans all;
	enum distinct_verdict verdict = distinct_spans_init(&all, ops, count, o->memory_max);

	*r = (struct distinct_result){};
	if (verdict == DISTINCT_YES)
		verdict = share_out(&all) ? distinct_spans_place_empties(&all) : DISTINCT_NO_MEMORY;
	if (verdict == DISTINCT_YES)
		verdict = make_chain(&all);
	if (verdict == DISTINCT_YES && o->want_order)
		verdict = make_order(&all, r);
	return distinct_finish(verdict, ops, count, all.blamed, &all.memory, r);
}
