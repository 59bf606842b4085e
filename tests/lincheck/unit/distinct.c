/* tags=tool:lincheck,tier:quick */
/* cmd/lincheck/core/object/distinct: agreement with all orders of small random histories, the orders and contradictions that it gives, large ones. */
#include "tests/lincheck/unit/distinct_rig.h"

enum { MANY = 300000 };

/* Only then is a set or a stack left to search. */
static bool has_unsure_take(const struct history *h, enum object object)
{
	for (uint32_t i = 0; i < h->count && object != QUEUE; i++)
		if (h->ops[i].kind == DISTINCT_TAKE && (object == SET || h->ops[i].unknown))
			return true;
	return false;
}

static void test_queue_agrees(void **state)
{
	(void)state;
	check_agreement(distinct_queue, step_queue, QUEUE, 0, has_unsure_take);
}

static void test_stack_agrees(void **state)
{
	(void)state;
	check_agreement(distinct_stack, step_stack, STACK, 0, has_unsure_take);
}

static void test_set_agrees(void **state)
{
	(void)state;
	check_agreement(distinct_set, step_set, SET, 0, has_unsure_take);
}

#define PUT(v, from, to) { .kind = DISTINCT_PUT, .value = (v), .called = (from), .returned = (to) }
#define TAKE(v, from, to) { .kind = DISTINCT_TAKE, .value = (v), .called = (from), .returned = (to) }

/* The drain found nothing only after what came while it went on; before that another did. */
static void test_late_in_drain(void **state)
{
	const struct distinct_op ops[] = {
		PUT(1, 10, 11), TAKE(1, 1, 20), { .kind = DISTINCT_EMPTY, .called = 1, .returned = 20 },
		{ .kind = DISTINCT_EMPTY, .called = 5, .returned = 8 },
	};
	const struct distinct_options o = {};
	struct distinct_result r;

	(void)state;
	assert_int_equal(distinct_queue(ops, 4, &o, &r), DISTINCT_YES);
	distinct_release(&r);
}

/* Values come and go, and each read tells which are there: that needs no search. */
static void test_removed(void **state)
{
	static const uint32_t list[] = { 0, 1, 2, 3, 4, 5 };
	const struct distinct_options o = {};
	struct distinct_op ops[18];
	struct distinct_result r;

	(void)state;
	for (uint32_t i = 0; i < 18; i += 3) {
		ops[i] = (struct distinct_op)PUT(i / 3, 10 * i + 1, 10 * i + 2);
		ops[i + 1] = (struct distinct_op){ .kind = DISTINCT_READ, .list = &list[i / 3], .list_count = 1, .called = 10 * i + 3,
						   .returned = 10 * i + 4 };
		ops[i + 2] = (struct distinct_op)TAKE(i / 3, 10 * i + 5, 10 * i + 6);
	}
	assert_int_equal(distinct_set(ops, 18, &o, &r), DISTINCT_YES);
	distinct_release(&r);
}

/* Ten puts at a time, each as long as all of them, then their takes: `late` is taken last, after all that came behind it. */
static struct distinct_op *make_many(uint32_t late)
{
	struct distinct_op *ops = calloc(MANY, sizeof(*ops));

	assert_non_null(ops);
	for (uint32_t i = 0; i < MANY; i++) {
		uint32_t round = i / 20, value = 10 * round + i % 10;

		ops[i] = (struct distinct_op){ .kind = i % 20 < 10 ? DISTINCT_PUT : DISTINCT_TAKE, .value = value,
					       .called = 2 * (uint64_t)(i - i % 10) + i % 10 + 1 };
		ops[i].returned = ops[i].called + 10;
		if (ops[i].kind == DISTINCT_TAKE && value == late) {
			ops[i].called = 2 * MANY + 1;
			ops[i].returned = 2 * MANY + 2;
		}
	}
	return ops;
}

static void test_many(void **state)
{
	const struct distinct_options o = { .want_order = true }, little = { .memory_max = 1 << 20 };
	struct distinct_op *ops = make_many(UINT32_MAX);
	struct distinct_result r;

	(void)state;
	assert_int_equal(distinct_queue(ops, MANY, &o, &r), DISTINCT_YES);
	assert_int_equal(r.count, MANY);
	distinct_release(&r);
	assert_int_equal(distinct_set(ops, MANY, &o, &r), DISTINCT_YES);
	assert_int_equal(r.count, MANY);
	distinct_release(&r);
	assert_int_equal(distinct_queue(ops, MANY, &little, &r), DISTINCT_NO_MEMORY);
	assert_int_equal(distinct_set(ops, MANY, &little, &r), DISTINCT_NO_MEMORY);
	free(ops);
	ops = make_many(25);
	assert_int_equal(distinct_queue(ops, MANY, &o, &r), DISTINCT_NO);
	assert_int_equal(r.count, 4);
	distinct_release(&r);
	free(ops);
}

static void a_memory_limit_never_causes_a_wrong_verdict(void **state)
{
	(void)state;
	check_limits(distinct_queue, QUEUE, 0);
	check_limits(distinct_stack, STACK, 0);
	check_limits(distinct_set, SET, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_queue_agrees),
		cmocka_unit_test(test_stack_agrees),
		cmocka_unit_test(test_set_agrees),
		cmocka_unit_test(test_late_in_drain),
		cmocka_unit_test(test_removed),
		cmocka_unit_test(test_many),
		cmocka_unit_test(a_memory_limit_never_causes_a_wrong_verdict),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
