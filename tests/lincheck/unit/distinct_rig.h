/* What tests of cmd/lincheck/core/object/distinct.h and repeated.h share: small random histories, and a judge that tries all orders of them. */
#ifndef TESTS_UNIT_DISTINCT_RIG_H
#define TESTS_UNIT_DISTINCT_RIG_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "cmd/lincheck/core/object/distinct.h"
#include "tests/lib/sample.h"
#include "tests/lib/xorshift.h"

enum { OPS_MAX = 12, VALUES = 5, LIST_MAX = 8 };

typedef enum distinct_verdict decide(const struct distinct_op *, uint32_t, const struct distinct_options *, struct distinct_result *);

/* --- A judge that tries all orders --- */

struct contents { uint32_t at[OPS_MAX], count; };

static inline uint32_t place_of(const struct contents *c, uint32_t value)
{
	uint32_t i = 0;

	while (i < c->count && c->at[i] != value)
		i++;
	return i;
}

static inline void drop(struct contents *c, uint32_t i)
{
	memmove(&c->at[i], &c->at[i + 1], (--c->count - i) * sizeof(*c->at));
}

static inline bool step_queue(struct contents *c, const struct distinct_op *op)
{
	switch (op->kind) {
	case DISTINCT_PUT:
		c->at[c->count++] = op->value;
		return true;
	case DISTINCT_TAKE:
		if (!c->count || (!op->unknown && c->at[0] != op->value))
			return false;
		drop(c, 0);
		return true;
	default:
		return !c->count;
	}
}

static inline bool step_stack(struct contents *c, const struct distinct_op *op)
{
	switch (op->kind) {
	case DISTINCT_PUT:
		c->at[c->count++] = op->value;
		return true;
	case DISTINCT_TAKE:
		return c->count && (op->unknown || c->at[c->count - 1] == op->value) && c->count--;
	default:
		return !c->count;
	}
}

static inline bool is_list(const struct contents *c, const struct distinct_op *op)
{
	for (uint32_t i = 0; i < op->list_count; i++)
		if (place_of(c, op->list[i]) == c->count)
			return false;
	return op->list_count == c->count;
}

static inline bool step_set(struct contents *c, const struct distinct_op *op)
{
	uint32_t place = place_of(c, op->value);

	switch (op->kind) {
	case DISTINCT_PUT:
		if (place == c->count)
			c->at[c->count++] = op->value;
		return true;
	case DISTINCT_TAKE:
		if (place < c->count)
			drop(c, place);
		return true;
	default:
		return is_list(c, op);
	}
}

typedef bool step(struct contents *, const struct distinct_op *);

static inline bool is_free(const struct distinct_op *ops, uint32_t count, uint32_t left, uint32_t i)
{
	if (i && ops[i].called == ops[i - 1].called && left >> (i - 1) & 1)
		return false;
	for (uint32_t j = 0; j < count; j++)
		if (left >> j & 1 && !ops[j].unknown && ops[j].returned < ops[i].called)
			return false;
	return true;
}

/* left: bits of those that have not happened. */
static inline bool fits(step *s, const struct distinct_op *ops, uint32_t count, uint32_t left, const struct contents *c)
{
	bool done = true;

	for (uint32_t i = 0; i < count; i++) {
		struct contents next = *c;

		if (!(left >> i & 1))
			continue;
		done &= ops[i].unknown;
		if (is_free(ops, count, left, i) && s(&next, &ops[i]) && fits(s, ops, count, left & ~(1u << i), &next))
			return true;
	}
	return done;
}

static inline bool is_right(step *s, const struct distinct_op *ops, uint32_t count)
{
	return fits(s, ops, count, (1u << count) - 1, &(struct contents){ .count = 0 });
}

/* --- Histories --- */

enum object { QUEUE, STACK, SET };

struct history {
	struct distinct_op ops[OPS_MAX];
	uint32_t count, lists[OPS_MAX][LIST_MAX];
	bool goes_on[OPS_MAX];          /* it is of the call of the one before it */
};

static uint64_t seed;

static inline uint32_t draw(uint32_t below)
{
	return (uint32_t)((xorshift_next(&seed) >> 20) % below);
}

static inline void print(const struct history *h)
{
	static const char *const kind[] = { "put", "take", "empty", "read" };

	for (uint32_t i = 0; i < h->count; i++) {
		const struct distinct_op *op = &h->ops[i];

		fprintf(stderr, "%2u: %2d-%2d %s %u%s [", i, (int)op->called, (int)op->returned, kind[op->kind], op->value,
			op->unknown ? " ?" : "");
		for (uint32_t e = 0; e < op->list_count; e++)
			fprintf(stderr, "%u ", op->list[e]);
		fprintf(stderr, "]\n");
	}
}

/* The next of an order that is right.  few: so many values are put again and again; 0: each is put once. */
static inline void make_op(struct distinct_op *op, struct contents *c, uint32_t *values, uint32_t few, enum object object, uint32_t *list)
{
	bool set = object == SET;
	uint32_t what = draw(8), from = !c->count ? 0 : set ? draw(c->count) : object == STACK ? c->count - 1 : 0;

	*op = (struct distinct_op){ .unknown = !draw(6) };
	if (what < 3 && (few || *values < VALUES)) {
		op->kind = DISTINCT_PUT;
		op->value = 7 * (few ? draw(few) : (*values)++);
		if (!op->unknown || draw(2))
			c->at[c->count++] = op->value;
	} else if (c->count && !(set && what < 6)) {
		op->kind = DISTINCT_TAKE;
		op->value = c->at[from];
		if (!op->unknown || draw(2))
			drop(c, from);
	} else {
		op->kind = set ? DISTINCT_READ : DISTINCT_EMPTY;
		op->unknown = false;
		op->list = list;
		op->list_count = c->count;
		memcpy(list, c->at, c->count * sizeof(*list));
	}
}

/* Each operation lasts a while before and after its place in the order, and each call and return has a number of its own. */
static inline void spread(struct history *h)
{
	uint32_t wide = 10 * (1 + draw(40)), called[OPS_MAX] = {}, returned[OPS_MAX] = {};

	for (uint32_t i = 0; i < h->count; i++) {
		called[i] = 2 * OPS_MAX * (1000 + 100 * i - draw(wide)) + i;
		returned[i] = 2 * OPS_MAX * (1001 + 100 * i + draw(wide)) + OPS_MAX + i;
	}
	for (uint32_t i = 0; i < h->count; i++) {
		h->ops[i].called = h->ops[i].returned = 1;
		for (uint32_t j = 0; j < h->count; j++) {
			h->ops[i].called += (called[j] < called[i]) + (returned[j] < called[i]);
			h->ops[i].returned += (called[j] < returned[i]) + (returned[j] < returned[i]);
		}
		if (h->ops[i].unknown)
			h->ops[i].returned = DISTINCT_NEVER;
	}
	for (uint32_t i = 1; i < h->count; i++)
		if (h->goes_on[i]) {
			h->ops[i].called = h->ops[i - 1].called;
			h->ops[i].returned = h->ops[i - 1].returned;
		}
}

/* Dequeues one after the other, until nothing is left. */
static inline uint32_t drain(struct history *h, uint32_t i, struct contents *c)
{
	for (; c->count && i + 1 < h->count; i++) {
		h->ops[i] = (struct distinct_op){ .kind = DISTINCT_TAKE, .value = c->at[0] };
		h->goes_on[i + 1] = true;
		drop(c, 0);
	}
	h->ops[i] = (struct distinct_op){ .kind = c->count ? DISTINCT_TAKE : DISTINCT_EMPTY, .value = c->at[0] };
	if (c->count)
		drop(c, 0);
	return i;
}

static inline bool drains(const struct history *h, const struct distinct_op *op)
{
	size_t i = (size_t)(op - h->ops);

	return h->goes_on[i] || (i + 1 < h->count && h->goes_on[i + 1]);
}

static inline void add_to_list(struct distinct_op *op, uint32_t *list, uint32_t value)
{
	for (uint32_t i = 0; i < op->list_count; i++)
		if (list[i] == value)
			return;
	if (op->list_count < LIST_MAX)
		list[op->list_count++] = value;
}

/* An answer, or a time, becomes another. */
static inline void change(struct history *h, enum object object)
{
	uint32_t at = draw(h->count);
	struct distinct_op *op = &h->ops[at], *other = &h->ops[draw(h->count)], moved = *op;

	if (op->kind == DISTINCT_TAKE && other->kind == DISTINCT_TAKE) {
		op->value = other->value;
		other->value = moved.value;
	} else if (op->kind == DISTINCT_READ && op->list_count && draw(2)) {
		op->list_count--;
	} else if (op->kind == DISTINCT_READ) {
		add_to_list(op, h->lists[at], 7 * draw(VALUES));
	} else if (op->kind == DISTINCT_TAKE && object != SET && !op->unknown && !drains(h, op) && draw(2)) {
		op->kind = DISTINCT_EMPTY;
	} else if (!op->unknown && !other->unknown && !drains(h, op) && !drains(h, other)) {
		op->called = other->called;
		op->returned = other->returned;
		other->called = moved.called;
		other->returned = moved.returned;
	}
}

/* They need not be in the order of their calls. */
static inline void trade_places(struct history *h, uint32_t a, uint32_t b)
{
	struct distinct_op op = h->ops[a];

	if (drains(h, &h->ops[a]) || drains(h, &h->ops[b]))
		return;
	h->ops[a] = h->ops[b];
	h->ops[b] = op;
}

static inline void make(struct history *h, enum object object, uint32_t few)
{
	struct contents c = { .count = 0 };
	uint32_t values = 0;

	*h = (struct history){ .count = 2 + draw(OPS_MAX - 3) };
	for (uint32_t i = 0; i < h->count; i++)
		if (object == QUEUE && !draw(6))
			i = drain(h, i, &c);
		else
			make_op(&h->ops[i], &c, &values, few, object, h->lists[i]);
	spread(h);
	for (uint32_t changes = draw(5); changes; changes--)
		change(h, object);
	for (uint32_t i = 0; i < h->count; i++)
		trade_places(h, i, draw(h->count));
}

/* --- What is said of them --- */

static inline void complain(const struct history *h, const char *what, const struct distinct_result *r)
{
	fprintf(stderr, "%s:", what);
	for (uint32_t i = 0; i < r->count; i++)
		fprintf(stderr, " %u", r->at[i]);
	fprintf(stderr, "\n");
	print(h);
	fail();
}

static inline void check_order(step *s, const struct history *h, const struct distinct_result *r)
{
	struct contents c = { .count = 0 };
	uint32_t left = (1u << h->count) - 1;

	for (uint32_t i = 0; i < r->count; i++) {
		uint32_t op = r->at[i];

		if (!(left >> op & 1) || !is_free(h->ops, h->count, left, op) || !s(&c, &h->ops[op]))
			complain(h, "an order that does not fit", r);
		left &= ~(1u << op);
	}
	for (uint32_t i = 0; i < h->count; i++)
		if (left >> i & 1 && !h->ops[i].unknown)
			complain(h, "an order that lacks operations", r);
}

/* What was blamed contradicts by itself. */
static inline void check_contradiction(step *s, const struct history *h, const struct distinct_result *r)
{
	struct distinct_op few[OPS_MAX];

	for (uint32_t i = 0; i < r->count; i++)
		few[i] = h->ops[r->at[i]];
	if (!r->count || is_right(s, few, r->count))
		complain(h, "no contradiction", r);
}

enum { SEEDS = SAMPLE(40000) };

/*
 * Compares the verdicts on random histories with those of all orders, and returns how many histories were not decided.
 * With `few`, at most so many values are put again and again, and a "no" comes without a contradiction.
 */
static inline uint32_t check_agreement(decide *d, step *s, enum object object, uint32_t few,
				       bool (*may_leave)(const struct history *, enum object))
{
	const struct distinct_options o = { .want_order = true };
	uint32_t seen[4] = {};

	for (uint32_t i = 1; i <= SEEDS; i++) {
		struct history h;
		struct distinct_result r;
		enum distinct_verdict verdict;

		seed = i * UINT64_C(0x9e3779b97f4a7c15);
		make(&h, object, few ? 1 + draw(few) : 0);
		verdict = d(h.ops, h.count, &o, &r);
		seen[verdict]++;
		if (verdict == DISTINCT_NOT && !may_leave(&h, object))
			complain(&h, "not decided", &r);
		if (verdict != DISTINCT_NOT && (verdict == DISTINCT_YES) != is_right(s, h.ops, h.count))
			complain(&h, verdict == DISTINCT_YES ? "a wrong yes" : "a wrong no", &r);
		if (verdict == DISTINCT_YES)
			check_order(s, &h, &r);
		else if (verdict == DISTINCT_NO && !few)
			check_contradiction(s, &h, &r);
		distinct_release(&r);
	}
	print_message("%u yes, %u no, %u not decided\n", seen[DISTINCT_YES], seen[DISTINCT_NO], seen[DISTINCT_NOT]);
	assert_true(seen[DISTINCT_YES] > SEEDS / 10 && seen[DISTINCT_NO] > SEEDS / 10);
	return seen[DISTINCT_NOT];
}

/* Under a rising memory limit, a check is undecided until it gives the verdict that it gives without a limit. */
static inline void check_limits(decide *d, enum object object, uint32_t values)
{
	for (uint32_t i = 1; i <= SAMPLE(20); i++) {
		struct distinct_options o = { .want_order = true };
		enum distinct_verdict wanted, verdict;
		struct distinct_result r;
		struct history h;

		seed = i * UINT64_C(0x9e3779b97f4a7c15);
		make(&h, object, values);
		wanted = d(h.ops, h.count, &o, &r);
		distinct_release(&r);
		do {
			o.memory_max += 4 + o.memory_max / 64;
			assert_true(o.memory_max < 1 << 28);
			verdict = d(h.ops, h.count, &o, &r);
			assert_true(verdict == wanted || verdict == DISTINCT_NO_MEMORY || verdict == DISTINCT_NOT);
			assert_in_range(r.bytes_max, 0, o.memory_max);
			distinct_release(&r);
		} while (verdict != wanted);
	}
}

#endif
