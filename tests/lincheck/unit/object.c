/* tags=tool:lincheck,tier:quick */
/* cmd/lincheck/core/object and cmd/lincheck/model: what they say of small random histories is what trying all orders says. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "cmd/lincheck/model/model.h"
#include "tests/lincheck/unit/object_rig.h"
#include "tests/lib/sample.h"

enum { HISTORIES = SAMPLE(1000) };

static struct history *read_toy(const struct toy_history *toy)
{
	struct history *h = history_new(&(struct history_options){ .objects = true });
	char line[4 * TOY_TEXT], problem[HISTORY_PROBLEM_BYTES];

	for (int i = 0; i < toy->lines; i++) {
		toy_line(toy, i, line);
		if (history_feed(h, line, strlen(line), problem))
			fail_msg("%s: %s", line, problem);
	}
	assert_int_equal(history_end(h, problem), 0);
	return h;
}

static void print_toy(const struct toy_history *toy, uint64_t seed)
{
	char line[4 * TOY_TEXT];

	fprintf(stderr, "%s, seed %ju\n", toy_name[toy->kind], (uintmax_t)seed);
	for (int i = 0; i < toy->lines; i++) {
		toy_line(toy, i, line);
		fprintf(stderr, "%s\n", line);
	}
}

static enum object_verdict run(struct object *o, enum object_verdict (*more)(struct object *, uint64_t))
{
	enum object_verdict verdict;

	do
		verdict = more(o, 1000);
	while (verdict == OBJECT_AGAIN);
	return verdict;
}

/* The order has all that surely happened, and each answer is right in it. */
static void check_order(const struct toy_history *toy, const struct model_case *c, const uint32_t *order, uint32_t count, uint64_t seed)
{
	struct toy t = toy_begin();
	uint32_t done = 0;

	for (uint32_t i = 0; i < count; i++) {
		const struct history_call *call = &c->calls[c->call[order[i]]];
		int op = toy->line[call->called - 1].op;
		char answer[TOY_TEXT];

		for (int k = 0; k < toy->count; k++)
			if (!(done >> k & 1) && toy->op[k].returned && toy->op[k].returned < toy->op[op].called) {
				print_toy(toy, seed);
				fail_msg("line %d comes too late", toy->op[k].called);
			}
		done |= UINT32_C(1) << op;
		if (!toy_do(toy->kind, &t, &toy->op[op], answer) ||
		    (toy->op[op].returned && strcmp(answer, toy->op[op].answer) != 0)) {
			print_toy(toy, seed);
			fail_msg("line %d does not fit in the order", toy->op[op].called);
		}
	}
	for (int k = 0; k < toy->count; k++)
		if (toy->op[k].returned && !(done >> k & 1) && strcmp(toy_f(toy->kind, toy->op[k].f), "read") != 0) {
			print_toy(toy, seed);
			fail_msg("line %d is not in the order", toy->op[k].called);
		}
}

/* Is it about an element that none of those that contradict is about?  Then it did what it did. */
static bool is_apart(const struct model_case *c, const uint32_t *at, uint32_t count, int called)
{
	uint32_t part = OBJECT_WHOLE;

	for (uint32_t i = 0; i < c->ops; i++)
		if (c->op[i].called == (uint64_t)called)
			part = c->op[i].part;
	for (uint32_t i = 0; i < count; i++)
		if (c->op[at[i]].part == part)
			return false;
	return part != OBJECT_WHOLE;
}

/* What contradicts does so if the answers of all others are lost; and, of an object without parts, not if one more is. */
static void check_contradiction(const struct toy_history *toy, const struct model_case *c, const uint32_t *at, uint32_t count,
				uint64_t seed)
{
	for (uint32_t without = c->object.focus ? count : 0; without <= count; without++) {
		struct toy_history some = *toy;

		for (int k = 0; k < some.count; k++) {
			bool member = is_apart(c, at, count, toy->op[k].called);

			for (uint32_t i = 0; i < count; i++)
				member |= i != without && c->op[at[i]].called == (uint64_t)toy->op[k].called;
			if (!member)
				some.op[k].returned = 0;
		}
		if (toy_fits(&some, toy_begin(), 0) != (without < count)) {
			print_toy(toy, seed);
			for (uint32_t i = 0; i < count; i++)
				fprintf(stderr, "contradicts: line %ju\n", (uintmax_t)c->op[at[i]].called);
			fail_msg("%s", without < count ? "one could be left out" : "they do not contradict");
		}
	}
}

/* Where the values alone decide, they say the same. */
static void check_values(const struct toy_history *toy, struct model_case *c, bool fits, uint64_t seed)
{
	struct distinct_result r;
	enum distinct_verdict verdict = model_distinct(c, &(struct distinct_options){ .want_order = true }, &r);

	if (verdict != DISTINCT_NOT && verdict != (fits ? DISTINCT_YES : DISTINCT_NO)) {
		print_toy(toy, seed);
		fail_msg("%s by its values, and all orders say %s", fits ? "no" : "yes", fits ? "yes" : "no");
	}
	if (verdict == DISTINCT_YES)
		check_order(toy, c, r.at, r.count, seed);
	/* The others take it that nobody else had what was taken. */
	if (verdict == DISTINCT_NO && toy->kind == TOY_LOG)
		check_contradiction(toy, c, r.at, r.count, seed);
	distinct_release(&r);
}

/* Returns false if the memory limit left the verdict or the contradiction open. */
static bool judge_one(enum toy_kind kind, uint64_t seed, uint32_t width, size_t memory_max, int seen[2])
{
	struct object_options options = { .want_order = true, .width = width, .memory_max = memory_max };
	enum object_verdict verdict;
	const uint32_t *at;
	struct toy_history toy;
	struct model_case c;
	struct history *h;
	struct object *o;
	uint32_t count;
	uint64_t s = seed;
	bool fits;

	toy_make(&toy, kind, &s);
	fits = toy_fits(&toy, toy_begin(), 0);
	h = read_toy(&toy);
	assert_int_equal(model_take(&c, &(struct model_question){ .name = toy_name[kind], .initial = kind == TOY_BANK ? "{}" : nullptr,
								  .history = h }), 0);
	check_values(&toy, &c, fits, seed);
	o = object_new(c.op, c.ops, &c.object, &options);
	verdict = o ? run(o, object_run) : OBJECT_NO_MEMORY;
	if (verdict != OBJECT_NO_MEMORY && verdict != (fits ? OBJECT_YES : OBJECT_NO)) {
		print_toy(&toy, seed);
		fail_msg("%s, and all orders say %s", fits ? "no" : "yes", fits ? "yes" : "no");
	}
	seen[fits]++;
	if (verdict == OBJECT_YES) {
		at = object_order(o, &count);
		check_order(&toy, &c, at, count, seed);
	} else if (verdict == OBJECT_NO && (verdict = run(o, object_contradict)) != OBJECT_NO_MEMORY) {
		assert_int_equal(verdict, OBJECT_NO);
		at = object_contradiction(o, &count);
		check_contradiction(&toy, &c, at, count, seed);
	}
	if (o && memory_max)
		assert_in_range(object_figures(o).bytes_max, 1, memory_max);
	object_free(o);
	model_release(&c);
	history_free(h);
	return verdict != OBJECT_NO_MEMORY;
}

static void verdicts_are_those_of_all_orders(void **unused)
{
	(void)unused;
	for (int kind = 0; kind < TOY_KINDS; kind++) {
		int seen[2] = {};

		for (uint64_t seed = 0; seed < HISTORIES; seed++)
			assert_true(judge_one((enum toy_kind)kind, seed, seed % 3, 0, seen));
		assert_true(seen[0] > HISTORIES / 50 && seen[1] > HISTORIES / 50);
	}
}

static void a_memory_limit_never_causes_a_wrong_verdict(void **unused)
{
	int seen[2] = {};

	(void)unused;
	for (int kind = 0; kind < TOY_KINDS; kind++)
		for (uint64_t seed = 0; seed < SAMPLE(6); seed++)
			for (size_t max = 1000; !judge_one((enum toy_kind)kind, seed, seed % 3, max, seen); max += max / 64)
				assert_true(max < 1 << 24);
	assert_true(seen[0] && seen[1]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(verdicts_are_those_of_all_orders),
		cmocka_unit_test(a_memory_limit_never_causes_a_wrong_verdict),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
