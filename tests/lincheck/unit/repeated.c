/* tags=tool:lincheck,tier:rest,sanitized-long */
/* cmd/lincheck/core/object/repeated: agreement with all orders of small random histories in which few values come again and again. */
#include "tests/lincheck/unit/distinct_rig.h"

#include "cmd/lincheck/core/object/repeated.h"

enum { FEW = 3, LONG = 5000, CLIENTS = 5, FEW_MORE = 5 };

/* What is taken in one call, while others are under way, may be left to search. */
static bool has_drain(const struct history *h, enum object object)
{
	(void)object;
	for (uint32_t i = 0; i < h->count; i++)
		if (h->goes_on[i])
			return true;
	return false;
}

static void test_queue_agrees(void **state)
{
	(void)state;
	assert_true(check_agreement(repeated_queue, step_queue, QUEUE, FEW, has_drain) < SEEDS / 10);
}

static void test_stack_agrees(void **state)
{
	(void)state;
	assert_true(check_agreement(repeated_stack, step_stack, STACK, FEW, has_drain) < SEEDS / 10);
}

/* --- Long ones --- */

/* A queue or a stack, and what clients see of it. */
struct object_at_work {
	struct distinct_op ops[2 * LONG];
	uint32_t count, content[2 * LONG], from, to;
	uint64_t time;
	enum object object;
};

static void call(struct object_at_work *w, bool puts)
{
	w->ops[w->count++] = (struct distinct_op){ .kind = puts ? DISTINCT_PUT : DISTINCT_TAKE, .value = draw(FEW_MORE), .called = ++w->time };
}

static void happen(struct object_at_work *w, struct distinct_op *op)
{
	if (op->kind == DISTINCT_PUT)
		w->content[w->to++] = op->value;
	else if (w->from == w->to)
		op->kind = DISTINCT_EMPTY;
	else
		op->value = w->object == STACK ? w->content[--w->to] : w->content[w->from++];
}

static void do_alone(struct object_at_work *w, bool puts, uint32_t value)
{
	call(w, puts);
	w->ops[w->count - 1].value = value;
	happen(w, &w->ops[w->count - 1]);
	w->ops[w->count - 1].returned = ++w->time;
}

/* Some clients at once; in the end two values are put one after the other, and all is taken. */
static struct object_at_work *work(enum object object)
{
	struct object_at_work *w = calloc(1, sizeof(*w));
	uint32_t doing[CLIENTS] = {}, open = 0;      /* operations, + 1 */
	bool done[CLIENTS] = { false };

	assert_non_null(w);
	w->object = object;
	while (w->count < LONG || open) {
		uint32_t c = draw(CLIENTS);

		if (!doing[c] && w->count < LONG) {
			call(w, draw(2));
			doing[c] = w->count;
			open++;
		} else if (doing[c] && !done[c]) {
			happen(w, &w->ops[doing[c] - 1]);
			done[c] = true;
		} else if (doing[c]) {
			w->ops[doing[c] - 1].returned = ++w->time;
			doing[c] = done[c] = false;
			open--;
		}
	}
	do_alone(w, true, 0);
	do_alone(w, true, 1);
	while (w->from < w->to)
		do_alone(w, false, 0);
	do_alone(w, false, 0);
	return w;
}

static void check_long(decide *d, enum object object)
{
	const struct distinct_options o = { .memory_max = 1 << 30 };

	for (uint32_t i = 1; i <= SAMPLE(5); i++) {
		struct object_at_work *w;
		struct distinct_result r;
		uint32_t first;

		seed = i * UINT64_C(0x9e3779b97f4a7c15);
		w = work(object);
		assert_int_equal(d(w->ops, w->count, &o, &r), DISTINCT_YES);
		distinct_release(&r);
		/* The last two leave it in the wrong order. */
		for (first = w->count - 3; object == STACK && w->ops[first].kind != DISTINCT_PUT;)
			first--;
		first += object == STACK;
		w->ops[first].value = !w->ops[first].value;
		w->ops[first + 1].value = !w->ops[first + 1].value;
		assert_int_equal(d(w->ops, w->count, &o, &r), DISTINCT_NO);
		assert_true(r.instead && r.count == 1 && r.at[0] >= first && r.could_count);
		distinct_release(&r);
		free(w);
	}
}

static void test_long_queue(void **state)
{
	(void)state;
	check_long(repeated_queue, QUEUE);
}

static void test_long_stack(void **state)
{
	(void)state;
	check_long(repeated_stack, STACK);
}

static void a_memory_limit_never_causes_a_wrong_verdict(void **state)
{
	(void)state;
	check_limits(repeated_queue, QUEUE, FEW);
	check_limits(repeated_stack, STACK, FEW);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_queue_agrees),
		cmocka_unit_test(test_stack_agrees),
		cmocka_unit_test(test_long_queue),
		cmocka_unit_test(test_long_stack),
		cmocka_unit_test(a_memory_limit_never_causes_a_wrong_verdict),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
