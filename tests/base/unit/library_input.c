/* tags=tool:base,tier:quick */
/* The installed library returns errors for invalid input that a caller may have read from a file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/core/fault/fault.h"
#include "lib/core/lin/lin.h"
#include "lib/core/paxos/paxos.h"
#include "lib/core/raft/raft.h"
#include "lib/core/ring/ring.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))

static const struct ring_node two[] = { { "a", 1, 1, 0 }, { "b", 1, 1, 0 } };
static const char *const names[] = { "a", "b" };

static void ring_refuses_invalid_lists(void **state)
{
	static const char long_name[1000] = "z";
	const struct ring_node repeated[] = { two[0], two[0] }, unsorted[] = { two[1], two[0] };
	const struct ring_node beyond[] = { { "a", RING_WEIGHT_MAX + 1, 1, 0 }, { long_name, 1, sizeof long_name, 0 } };
	const struct ring_algo *algo = ring_algo_find("ring");
	struct ring_state numbering;
	struct ring *ring;

	(void)state;
	assert_int_equal(ring_new(&ring, algo, nullptr, repeated, 2), RING_EINVAL);
	assert_int_equal(ring_new(&ring, algo, nullptr, unsorted, 2), RING_EINVAL);
	assert_int_equal(ring_new(&ring, ring_algo_find("typo"), nullptr, two, 2), RING_EINVAL);
	assert_int_equal(ring_new(&ring, ring_algo_find("jump"), nullptr, two, 2), RING_EINVAL);
	assert_int_equal(ring_state_init(&numbering, algo, two, 2, 0), RING_EINVAL);
	for (size_t a = 0; (algo = ring_algo_at(a)); a++) {
		assert_int_equal(ring_new(&ring, algo, nullptr, two, 0), RING_EINVAL);
		for (size_t i = 0; i < COUNT(beyond); i++) {
			assert_int_equal(ring_new(&ring, algo, nullptr, &beyond[i], 1), RING_EINVAL);
			assert_int_equal(ring_state_init(&numbering, algo, &beyond[i], 1, 0), RING_EINVAL);
		}
	}
}

static void ring_refuses_damaged_numberings(void **state)
{
	static const char *const numbered[] = { "anchor", "jump", "slots" };
	static const uint32_t same[] = { 0, 1 }, beyond[] = { 0, 2 };

	(void)state;
	for (size_t i = 0; i < COUNT(numbered); i++) {
		const struct ring_algo *algo = ring_algo_find(numbered[i]);
		struct ring_state was, next;
		const struct ring_conf conf = { .state = &was };
		struct ring *ring;

		assert_int_equal(ring_state_init(&was, algo, two, 2, 4), RING_OK);
		assert_int_equal(ring_state_change(&next, algo, &was, beyond, 2, two, 2), RING_EINVAL);
		was.bucket[0] = 7;
		assert_int_equal(ring_state_change(&next, algo, &was, same, 2, two, 2), RING_EINVAL);
		assert_int_equal(ring_new(&ring, algo, &conf, two, 2), RING_EINVAL);
		was.bucket[0] = was.bucket[1] = RING_NONE;
		assert_int_equal(ring_new(&ring, algo, &conf, two, 2), RING_EINVAL);
		ring_state_release(&was);
	}
}

static void ring_picks_for_any_number_of_replicas(void **state)
{
	struct ring_picker *picker;
	struct ring *ring;
	uint32_t owners[2];

	(void)state;
	assert_int_equal(ring_new(&ring, ring_algo_find("hrw"), nullptr, two, 2), RING_OK);
	assert_int_equal(ring_picker_new(&picker, ring), RING_OK);
	assert_int_equal(ring_pick(picker, 1, 0, nullptr, owners, 0), 0);
	assert_int_equal(ring_pick(picker, 1, 0, nullptr, owners, 1000), 2);
	ring_picker_free(picker);
	ring_free(ring);
}

static void both_protocols_refuse_invalid_options(void **state)
{
	static struct raft_options raft[7];
	static struct paxos_options paxos[7];
	const char *many[100];

	(void)state;
	for (size_t i = 0; i < COUNT(many); i++)
		many[i] = "a";
	for (size_t i = 0; i < COUNT(raft); i++) {
		raft_options_init(&raft[i], "a", names, 2);
		paxos_options_init(&paxos[i], "a", names, 2);
	}
	raft[0].initial.count = paxos[0].initial.count = 65;
	raft[1].heartbeat_ns = paxos[1].heartbeat_ns = 0;
	raft[2].election_min_ns = paxos[2].election_min_ns = 0;
	raft[3].election_max_ns = paxos[3].election_max_ns = 1;
	raft[4].window_messages = paxos[4].window_messages = 0;
	raft[5].id = paxos[5].id = nullptr;
	raft_options_init(&raft[6], "a", many, COUNT(many));
	paxos_options_init(&paxos[6], "a", many, COUNT(many));
	for (size_t i = 0; i < COUNT(raft); i++) {
		assert_null(raft_new(&raft[i], 0));
		assert_null(paxos_new(&paxos[i], 0));
	}
	assert_string_equal(raft_options_wrong(&raft[1]), "the heartbeat interval is 0");
	assert_string_equal(paxos_options_wrong(&paxos[6]), "there are more than 64 members");
}

/* Programs written for 0.5.0 may pass these options, and do not check for nullptr. */
static void both_protocols_accept_repeated_and_empty_names(void **state)
{
	static const struct { const char *voters[3]; uint32_t count; } lists[] = { { { "a", "b", "a" }, 3 }, { { "" }, 1 } };

	(void)state;
	for (size_t i = 0; i < COUNT(lists); i++) {
		struct raft_options raft;
		struct paxos_options paxos;
		struct raft *r;
		struct paxos *px;

		raft_options_init(&raft, lists[i].voters[0], lists[i].voters, lists[i].count);
		paxos_options_init(&paxos, lists[i].voters[0], lists[i].voters, lists[i].count);
		r = raft_new(&raft, 0);
		px = paxos_new(&paxos, 0);
		assert_non_null(r);
		assert_non_null(px);
		raft_free(r);
		paxos_free(px);
	}
}

static void raft_reports_the_first_invalid_record(void **state)
{
	static const struct raft_config huge = { .count = 1000 };
	struct raft_options options;
	struct raft *r;

	(void)state;
	raft_options_init(&options, "a", names, 2);
	r = raft_new(&options, 0);
	raft_load_entry(r, &(struct raft_entry){ .term = 2 });
	assert_null(raft_load_error(r));
	raft_load_entry(r, &(struct raft_entry){ .term = 1 });
	raft_load_entry(r, &(struct raft_entry){ .term = 2, .config = &huge });
	raft_load_truncate(r, 0);
	raft_load_base(r, 9, 1);
	raft_load_snapshot(r, &(struct raft_snapshot){ .index = 1 }, &huge);
	assert_string_equal(raft_load_error(r), "an entry's term is lower than the previous entry's");
	raft_free(r);
}

static void paxos_reports_the_first_invalid_record(void **state)
{
	static const struct paxos_config huge = { .count = 1000 };
	const struct paxos_value value = { .ballot.round = 1, .config = &huge };
	struct paxos_options options;
	struct paxos *px;

	(void)state;
	paxos_options_init(&options, "a", names, 2);
	px = paxos_new(&options, 0);
	assert_null(paxos_load_error(px));
	paxos_load_again(px, 1, 9, &value.ballot);
	assert_false(paxos_load_accepted(px, 1, &value));
	paxos_load_snapshot(px, &(struct paxos_snapshot){ .index = 1 }, &huge);
	paxos_load_quorums(px, &(struct paxos_quorums){ .rows = 100, .columns = 100 });
	assert_string_equal(paxos_load_error(px), "a record refers to slots that were not loaded");
	paxos_free(px);
}

static void lin_names_the_malformed_operation(void **state)
{
	static const struct lin_op malformed[] = {
		{ .called = 4, .returned = 3 },
		{ .called = 3, .returned = LIN_NEVER },
		{ .outcome = LIN_OTHER_VALUE, .called = 3, .returned = 4 },
		{ .kind = LIN_WRITE, .outcome = LIN_NO_KEY, .called = 3, .returned = 4 },
		{ .called = 1, .returned = 3 }, { .called = 2, .returned = 3 }, { .called = 0, .returned = 2 },
		{ .kind = 9, .called = 3, .returned = 4 },
	};

	(void)state;
	for (size_t i = 0; i < COUNT(malformed); i++) {
		const struct lin_op ops[] = { { .called = 1, .returned = 2 }, malformed[i] };
		uint32_t bad;

		assert_null(lin_new(ops, 2, &(struct lin_options){}));
		assert_non_null(lin_ops_wrong(ops, 2, &bad));
		assert_int_equal(bad, 1);
	}
}

static void lin_finds_a_lost_write_at_position_zero(void **state)
{
	static const struct lin_op ops[] = {
		{ .kind = LIN_WRITE, .value = 1, .called = 0, .returned = 1 },
		{ .kind = LIN_READ, .value = LIN_MISSING, .called = 2, .returned = 3 },
	};
	struct lin *l = lin_new(ops, COUNT(ops), &(struct lin_options){ .want_order = true });

	(void)state;
	assert_int_equal(lin_run(l, 100000), LIN_NO);
	lin_free(l);
}

static void fault_refuses_invalid_options_and_nodes(void **state)
{
	const struct fault_settings shapeless = { .set = FAULT_SET_DELAY, .delay.distribution = FAULT_PARETO };
	const struct fault_order order = { .kind = FAULT_ORDER_LINK, .nodes = (char[]){ "*>*" }, .settings = shapeless };
	const struct fault_options invalid[] = {
		{ .nodes_max = FAULT_NODES_MAX + 1 }, { .local_count = 1 }, { .server_count = 1 }, { .settings = shapeless },
		{ .clients_known_count = UINT16_MAX }, { .nodes = names, .node_count = 2, .orders = &order, .order_count = 1 },
	};
	struct fault_net *net;
	const char *why;
	size_t bad;

	(void)state;
	for (size_t i = 0; i < COUNT(invalid); i++) {
		assert_null(fault_net_new(&invalid[i], &bad, &why));
		assert_non_null(why);
	}
	net = fault_net_new(&(struct fault_options){ .nodes = names, .node_count = 2, .nodes_max = 3 }, &bad, &why);
	assert_int_equal(fault_net_add(net, "a"), -1);
	fault_net_remove(net, fault_net_node(net, "typo", 4));
	assert_int_equal(fault_net_add(net, "c"), 2);
	fault_net_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ring_refuses_invalid_lists),
		cmocka_unit_test(ring_refuses_damaged_numberings),
		cmocka_unit_test(ring_picks_for_any_number_of_replicas),
		cmocka_unit_test(both_protocols_refuse_invalid_options),
		cmocka_unit_test(both_protocols_accept_repeated_and_empty_names),
		cmocka_unit_test(raft_reports_the_first_invalid_record),
		cmocka_unit_test(paxos_reports_the_first_invalid_record),
		cmocka_unit_test(lin_names_the_malformed_operation),
		cmocka_unit_test(lin_finds_a_lost_write_at_position_zero),
		cmocka_unit_test(fault_refuses_invalid_options_and_nodes),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
