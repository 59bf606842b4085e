/* tags=tool:lincheck,tier:quick */
/* lib/core/lin/count: it never refutes what has an order, and what it names is what it says it is. */
#include "lib/core/lin/count.h"
#include "tests/lincheck/unit/lin_make.h"
#include "tests/lincheck/unit/lin_rig.h"
#include "tests/lib/sample.h"

#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

static enum lin_state count(struct lin_counter *c, struct lin_plan *p)
{
	uint64_t steps = 1 << 20;
	enum lin_state state;

	while ((state = lin_plan_go(p, &steps)) == LIN_AGAIN)
		;
	assert_int_equal(state, LIN_YES);
	lin_counter_init(c, p);
	while ((state = lin_counter_go(c, &steps)) == LIN_AGAIN)
		;
	return state;
}

static void complain(const struct rig *r, const struct lin_counter *c, const char *what)
{
	fprintf(stderr, "%s: %u times, values", what, c->best.times);
	for (uint32_t i = 0; i < c->best.values; i++)
		fprintf(stderr, " %u", c->best.value[i]);
	fprintf(stderr, "%s; able", c->best.out ? " (out)" : "");
	for (uint32_t i = 0; i < c->best.able_count; i++)
		fprintf(stderr, " %u", c->best.able[i]);
	fprintf(stderr, "; shown");
	for (uint32_t i = 0; i < c->best.shown_count; i++)
		fprintf(stderr, " %u", c->best.shown[i]);
	fprintf(stderr, "\n");
	rig_print(r);
	fail();
}

static void what_has_an_order_is_never_refuted_by_counting(void **state)
{
	static const struct rig_kind kinds[] = {
		{ 9, 3, 2, 40, 0, 60, 70 }, { 10, 2, 3, 50, 0, 60, 70 }, { 9, 4, 2, 20, 10, 50, 70 }, { 8, 8, 3, 30, 10, 40, 70 },
		{ 11, 2, 2, 30, 0, 70, 70 }, { 9, 3, 5, 40, 5, 50, 70 }, { 8, 3, 0, 30, 5, 40, 70 }, { 10, 1, 2, 20, 0, 40, 90 },
	};
	uint32_t refuted = 0, missed = 0, orders = 0;
	uint64_t seed = 1;

	(void)state;
	for (uint32_t i = 0; i < SAMPLE(60000); i++) {
		struct memory memory = {};
		struct lin_plan p = { .memory.parent = &memory };
		struct lin_counter c = {};
		struct rig r;
		bool linearizable;

		rig_make(&r, &kinds[i % (sizeof(kinds) / sizeof(*kinds))], &seed);
		p.ops = r.ops;
		p.count = r.count;
		linearizable = rig_linearizable(&r);
		if (count(&c, &p) == LIN_NO) {
			if (linearizable)
				complain(&r, &c, "has an order");
			if (!rig_too_few(&r, c.members.op, c.members.count))
				complain(&r, &c, "they do not contradict");
			refuted++;
		} else {
			missed += !linearizable;
		}
		orders += linearizable;
		memory_release(&c.memory);
		memory_release(&p.memory);
		assert_int_equal(memory.used, 0);
	}
	assert_true(orders > SAMPLE(40000) && refuted > 20 * missed);
}

/* A full search never came to an end with most of these. */
static void lost_cas_that_cannot_have_done_it_all_are_counted(void **state)
{
	uint32_t refuted = 0, ordered = 0;

	(void)state;
	for (uint32_t i = 0; i < 60; i++) {
		struct make *m = make_history(&(struct make_settings){ .seed = i, .ops = 102, .values = 5, .lost = i % 3 ? 40 : 60, .twice = 50 });
		struct lin *l = lin_new(m->ops, m->count, &(struct lin_options){ .memory_max = 0 });
		enum lin_state got = lin_run(l, 10000000);
		struct lin_count why;
		uint32_t members;

		assert_true(got == LIN_YES || got == LIN_NO);
		refuted += got == LIN_NO;
		ordered += got == LIN_YES;
		if (got == LIN_NO && lin_count_reason(l, &why)) {
			assert_int_equal(lin_contradict(l, 1), LIN_NO);
			lin_contradiction(l, &members);
			assert_int_equal(members, why.able_count + why.shown_count);
			assert_true(why.able_count < why.times && why.values > 0 && why.values < 6);
		}
		lin_free(l);
		make_free(m);
	}
	assert_true(refuted > 30 && ordered > 10);
}

/* Each client takes the lock while others do, which returns late, and gives it back; but two take it that nobody gave back. */
static void a_lock_that_was_held_twice_is_told_with_those_who_held_it(void **state)
{
	enum { FREE = 1, HELD = 2, ROUNDS = 30 };
	struct lin_op ops[1 + 2 * ROUNDS] = { { .kind = LIN_WRITE, .value = FREE, .called = 1, .returned = 2 } };
	struct lin_count why;
	uint32_t count = 1;
	struct lin *l;

	(void)state;
	for (uint64_t i = 0; i < ROUNDS; i++) {
		ops[count++] = (struct lin_op){ .kind = LIN_CAS, .from = FREE, .value = HELD, .called = 10 * i + 10, .returned = 10 * i + 25 };
		if (i != 20)
			ops[count++] = (struct lin_op){ .kind = LIN_CAS, .from = HELD, .value = FREE, .called = 10 * i + 26, .returned = 10 * i + 28 };
	}
	l = lin_new(ops, count, &(struct lin_options){ .memory_max = 0 });
	assert_int_equal(lin_run(l, 1000000), LIN_NO);
	while (lin_contradict(l, 1000) == LIN_AGAIN)
		;
	assert_true(lin_count_reason(l, &why));
	assert_int_equal(why.values, 1);
	assert_int_equal(why.value[0], FREE);
	assert_int_equal(why.held_count, 2);
	for (uint32_t i = 0; i < 2; i++)
		assert_int_equal(ops[why.held[i]].value, HELD);
	lin_free(l);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_has_an_order_is_never_refuted_by_counting),
		cmocka_unit_test(a_lock_that_was_held_twice_is_told_with_those_who_held_it),
		cmocka_unit_test(lost_cas_that_cannot_have_done_it_all_are_counted),
	};

	return cmocka_run_group_tests_name("lin_count", tests, nullptr, nullptr);
}
