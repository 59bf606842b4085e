/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/space/growers: the recent growth of the state, by client. */
#include "lib/node/space/growers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

enum { WINDOW = 1 << 20, NOBODY = 0, FLOOD = 1, MODEST = 2 };

static void a_client_that_keeps_growing_stays_between_one_and_two_windows(void **state)
{
	struct growers all = {};

	(void)state;
	growers_add(&all, FLOOD, WINDOW, WINDOW);
	for (int i = 0; i < 10000; i++) {
		growers_add(&all, FLOOD, 1000, WINDOW);
		assert_in_range(growers_bytes(&all, FLOOD), WINDOW, 2 * WINDOW);
	}
}

static void old_growth_fades_as_another_client_grows(void **state)
{
	struct growers all = {};

	(void)state;
	growers_add(&all, MODEST, WINDOW, WINDOW);
	for (int i = 0; i < 8 * WINDOW; i += 1024)
		growers_add(&all, FLOOD, 1024, WINDOW);
	assert_in_range(growers_bytes(&all, MODEST), 0, WINDOW / 64);
}

static void deleted_and_expired_keys_of_one_client_do_not_relieve_a_larger_one(void **state)
{
	struct growers all = {};

	(void)state;
	growers_add(&all, FLOOD, WINDOW, WINDOW);
	for (int i = 0; i < 10000; i++) {
		growers_add(&all, MODEST, 1000, WINDOW);
		growers_add(&all, i % 2 ? MODEST : NOBODY, -1000, WINDOW);
	}
	assert_int_equal(growers_bytes(&all, FLOOD), WINDOW);
	assert_int_equal(growers_bytes(&all, MODEST), 0);
}

static void a_delete_relieves_its_own_client_first(void **state)
{
	struct growers all = {};

	(void)state;
	growers_add(&all, FLOOD, 5000, WINDOW);
	growers_add(&all, MODEST, 100, WINDOW);
	growers_add(&all, FLOOD, -5040, WINDOW);
	assert_int_equal(growers_bytes(&all, FLOOD), 0);
	assert_int_equal(growers_bytes(&all, MODEST), 60);
}

static void many_small_clients_do_not_displace_a_large_one(void **state)
{
	struct growers all = {};

	(void)state;
	growers_add(&all, FLOOD, WINDOW, WINDOW);
	for (uint64_t client = 100; client < 1000; client++)
		growers_add(&all, client, 10, WINDOW);
	assert_int_equal(growers_bytes(&all, FLOOD), WINDOW);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_client_that_keeps_growing_stays_between_one_and_two_windows),
		cmocka_unit_test(old_growth_fades_as_another_client_grows),
		cmocka_unit_test(deleted_and_expired_keys_of_one_client_do_not_relieve_a_larger_one),
		cmocka_unit_test(a_delete_relieves_its_own_client_first),
		cmocka_unit_test(many_small_clients_do_not_displace_a_large_one),
	};

	return cmocka_run_group_tests_name("node_growers", tests, nullptr, nullptr);
}
