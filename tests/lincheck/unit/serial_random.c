/* tags=tool:lincheck,tier:rest,sanitized-long */
/* cmd/lincheck/core/serial beside all orders, on small random histories of every kind. */
#include "tests/lincheck/unit/serial_draw.h"

/* --- Beside all orders --- */

/* Everything may happen at any time: then real time says nothing. */
static void forget_time(struct model *h)
{
	for (uint32_t t = 0; t < h->count; t++) {
		h->txn[t].called = 1;
		h->txn[t].returned = SERIAL_NEVER;
	}
}

static bool agrees(struct model *h, enum serial_level level, uint32_t round, uint64_t steps, uint32_t *yes)
{
	struct serial_options options = { .level = level, .any_time = round % 4 == 1 };
	struct serial_txn txn[MODEL_TXNS];
	struct serial *s;
	bool expected, good;
	enum serial_state state;
	uint32_t count, members;

	memcpy(txn, h->txn, sizeof(txn));
	s = serial_new(txn, h->count, &options);
	if (options.any_time)
		forget_time(h);
	expected = model_serializable(h, (1u << h->count) - 1);
	assert_non_null(s);
	state = judged(s, steps);
	good = state == (expected ? SERIAL_YES : SERIAL_NO);
	if (good && expected) {
		const uint32_t *order = serial_order(s, &count);

		good = model_order_holds(h, order, count);
		if (!good)
			print_error("the order does not hold\n");
	} else if (good) {
		const struct serial_step *step;
		const uint32_t *member;

		state = contradicted(s, steps);
		step = serial_contradiction(s, &count);
		member = serial_members(s, &members);
		good = state == SERIAL_NO && count &&
		       model_members_hold(h, member, members, step, count) && model_cycle_holds(h, step, count);
		if (!good)
			print_contradiction(s, state);
	} else {
		print_error("state %d, and all orders say %s\n", state, expected ? "yes" : "no");
	}
	*yes += expected;
	serial_free(s);
	return good;
}

static void lists_are_judged_as_all_orders_do(void **state)
{
	static const struct taste taste = { .txns = 6, .micros = 4, .keys = 1, .lists = true, .unknown = 6, .spread = 300 };
	struct taste t = taste;

	(void)state;
	compare(agrees, &t, SERIAL_SERIALIZABLE, rounds_of(10000), seed_of(1));
	t.keys = 3;
	t.unique = true;
	compare(agrees, &t, SERIAL_SERIALIZABLE, rounds_of(20000), seed_of(2));
}

static void registers_are_judged_as_all_orders_do(void **state)
{
	struct taste t = { .txns = 6, .micros = 3, .keys = 2, .unique = true, .values = 2, .spread = 300 };

	(void)state;
	compare(agrees, &t, SERIAL_SERIALIZABLE, rounds_of(20000), seed_of(3));
	t.unknown = 4;
	t.spread = 600;
	compare(agrees, &t, SERIAL_SERIALIZABLE, rounds_of(10000), seed_of(4));
	t.keys = 1;
	compare(agrees, &t, SERIAL_SERIALIZABLE, rounds_of(6000), seed_of(5));
}

static void registers_whose_values_are_written_again_are_judged_as_all_orders_do(void **state)
{
	struct taste t = { .txns = 6, .micros = 3, .keys = 2, .values = 2, .unknown = 5, .spread = 300 };

	(void)state;
	compare(agrees, &t, SERIAL_SERIALIZABLE, rounds_of(14000), seed_of(6));
	t.spread = 800;
	compare(agrees, &t, SERIAL_SERIALIZABLE, rounds_of(6000), seed_of(7));
}

static void a_stores_operations_are_judged_as_all_orders_do(void **state)
{
	struct taste t = { .txns = 6, .micros = 3, .keys = 1, .values = 3, .store = true, .unknown = 5, .spread = 300 };

	(void)state;
	compare(agrees, &t, SERIAL_SERIALIZABLE, rounds_of(12000), seed_of(8));
	t.keys = 2;
	t.spread = 700;
	compare(agrees, &t, SERIAL_SERIALIZABLE, rounds_of(12000), seed_of(9));
	t.unknown = 2;
	compare(agrees, &t, SERIAL_SERIALIZABLE, rounds_of(6000), seed_of(10));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lists_are_judged_as_all_orders_do),
		cmocka_unit_test(registers_are_judged_as_all_orders_do),
		cmocka_unit_test(registers_whose_values_are_written_again_are_judged_as_all_orders_do),
		cmocka_unit_test(a_stores_operations_are_judged_as_all_orders_do),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
