/* tags=tool:netfault,tier:quick */
/* lib/core/fault's nodes that come and go while faults are in force. */
#include "tests/netfault/unit/fault_rig.h"

enum { HERE = 2, MOST = 8 };

static struct fault_net *net_of(size_t nodes)
{
	struct fault_options o = rig_options(nodes);

	o.local_count = HERE;
	o.nodes_max = MOST;
	return rig_new(&o);
}

static int index_of(const struct fault_net *net, const char *name)
{
	return fault_net_node(net, name, strlen(name));
}

static void assert_cuts(const struct fault_order *o, const char *without, const char *with)
{
	struct fault_net *net = net_of(3);

	rig_order(net, 0, o);
	for (int i = 0; i < 2; i++) {
		assert_string_equal(rig_cuts(net, 3), without);
		assert_int_equal(fault_net_add(net, "n4"), 3);
		assert_string_equal(rig_cuts(net, 4), with);
		fault_net_remove(net, 3);
	}
	fault_net_free(net);
}

static void a_newcomer_is_in_no_group_and_among_all_others(void **state)
{
	struct fault_order groups = rig_groups("n1|n2,n3"), single = rig_groups("n1"), one_way = rig_groups("n1");
	struct fault_order isolated = rig_of(FAULT_ORDER_ISOLATE, "n1", 0, 0);

	(void)state;
	one_way.one_way = true;
	assert_cuts(&groups, "011 100 100", "0110 1000 1000 0000");
	assert_cuts(&single, "011 100 100", "0111 1000 1000 1000");
	assert_cuts(&one_way, "011 000 000", "0111 0000 0000 0000");
	assert_cuts(&isolated, "011 100 100", "0111 1000 1000 1000");
}

static void who_comes_back_is_where_it_was_and_the_others_stay_meanwhile(void **state)
{
	struct fault_order groups = rig_groups("n3|n1|n2"), one_way = rig_groups("n3|n1");
	struct fault_net *net = net_of(4);
	struct fault_out out;

	(void)state;
	one_way.one_way = true;
	rig_order(net, 0, &groups);
	fault_net_remove(net, 2);
	assert_int_equal(index_of(net, "n3"), -1);
	assert_int_equal(index_of(net, "n4"), 2);
	assert_string_equal(rig_cuts(net, 3), "010 100 000");
	assert_int_equal(fault_net_add(net, "n3"), 3);
	assert_string_equal(rig_cuts(net, 4), "0101 1001 0000 1100");
	fault_net_in_force(net, 0, &out);
	assert_told(out, "0.000 partition n3|n1|n2 #1");
	out = rig_advance(net, 1);
	out = rig_order(net, 1, &(struct fault_order){ .kind = FAULT_ORDER_HEAL });
	rig_order(net, 1, &one_way);
	fault_net_remove(net, 3);
	assert_string_equal(rig_cuts(net, 3), "000 000 000");
	fault_net_free(net);
}

static void what_is_planned_for_one_that_has_gone_is_left_out(void **state)
{
	struct fault_order plan[] = {
		rig_of(FAULT_ORDER_ISOLATE, "n3", SECOND, 0), rig_link("n3>n1", 1), rig_of(FAULT_ORDER_ISOLATE, "*", 2 * SECOND, 0),
	};
	struct fault_options o = rig_options(3);
	struct fault_net *net;
	struct fault_out out;

	(void)state;
	plan[1].at_ns = SECOND;
	o.orders = plan;
	o.order_count = 3;
	o.local_count = HERE;
	net = rig_new(&o);
	fault_net_remove(net, 2);
	out = rig_advance(net, 3 * SECOND);
	assert_told(out, "2.000 isolate n1,n2 #1");
	fault_net_free(net);
}

static void there_are_as_many_as_there_may_be(void **state)
{
	struct fault_net *net = net_of(MOST - 1);

	(void)state;
	assert_int_equal(fault_net_add(net, "a"), MOST - 1);
	assert_int_equal(fault_net_add(net, "b"), -1);
	fault_net_remove(net, HERE);
	assert_int_equal(fault_net_add(net, "b"), MOST - 1);
	assert_int_equal(index_of(net, "a"), MOST - 2);
	fault_net_free(net);
}

/* What is in force means what it would mean if the nodes of now had been there from the beginning. */
static void assert_as_if_new(struct fault_net *net, const char *const *nodes, size_t count)
{
	struct fault_options o = rig_options(0);
	struct fault_net *other;
	struct fault_out force, out;

	o.nodes = nodes;
	o.node_count = count;
	o.local_count = HERE;
	other = rig_new(&o);
	fault_net_in_force(net, 0, &force);
	for (size_t i = 0; i < force.count; i++)
		if (fault_net_order(other, 0, &force.orders[i], &out)) {
			fault_net_free(other);  /* it names one that has gone */
			return;
		}
	for (size_t from = 0; from < count; from++)
		for (size_t to = 0; to < count; to++)
			assert_int_equal(fault_net_cut(net, index_of(net, nodes[from]), index_of(net, nodes[to])),
					 fault_net_cut(other, (int)from, (int)to));
	fault_net_free(other);
}

static void whoever_comes_and_goes_a_fault_means_the_same(void **state)
{
	static const char *const texts[] = { "n1", "n1|n2", "n3,n4", "n5|n1,n2", "*", "?|*", "?2", "n7", "n1,n2,n3,n4,n5" };
	struct fault_stream s = fault_stream(7, "test", "", 0, "", 0);
	const char *nodes[MOST];
	size_t count = HERE;
	uint64_t n = 0;

	(void)state;
	for (int run = 0; run < 300; run++) {
		struct fault_net *net = net_of(HERE);

		for (size_t i = 0; i < HERE; i++)
			nodes[i] = rig_names[i];
		count = HERE;
		for (int step = 0; step < 30; step++) {
			struct fault_order o = rig_groups(texts[fault_below(s, n++, sizeof texts / sizeof *texts)]);
			const char *name = rig_names[HERE + fault_below(s, n++, MOST - HERE)];
			int index = index_of(net, name);
			struct fault_out out;

			if (index < 0) {
				assert_int_equal(fault_net_add(net, name), count);
				nodes[count++] = name;
			} else {
				fault_net_remove(net, index);
				memmove(&nodes[index], &nodes[index + 1], (--count - (size_t)index) * sizeof *nodes);
			}
			o.one_way = fault_below(s, n++, 2);
			o.shape = fault_below(s, n++, 4) ? FAULT_GROUPS : FAULT_RING;
			if (fault_below(s, n++, 3) == 0)
				o.kind = FAULT_ORDER_ISOLATE;
			if (fault_below(s, n++, 5) == 0)
				o.kind = FAULT_ORDER_HEAL;
			(void)!fault_net_order(net, 0, &o, &out);
			assert_as_if_new(net, nodes, count);
		}
		fault_net_free(net);
	}
}

static void draws_do_not_remember_who_was_there(void **state)
{
	struct fault_order halves = { .kind = FAULT_ORDER_PARTITION, .shape = FAULT_HALVES };
	struct fault_net *net = net_of(5), *other = net_of(5);

	(void)state;
	fault_net_add(other, "n6");
	fault_net_remove(other, 5);
	for (int i = 0; i < 20; i++) {
		struct fault_out out = rig_order(net, 0, &halves), same = rig_order(other, 0, &halves);

		assert_int_equal(out.count, 1);
		assert_string_equal(out.orders[0].nodes, same.orders[0].nodes);
	}
	fault_net_free(net);
	fault_net_free(other);
}

static void the_nemesis_goes_on_with_those_that_are_left(void **state)
{
	struct fault_options o = rig_options(4);
	struct fault_net *net;

	(void)state;
	o.local_count = 0;
	o.nodes_max = 4;
	o.nemesis = FAULT_NEMESIS_ALL;
	o.every_ns = SECOND;
	net = rig_new(&o);
	for (uint64_t at = 0; at < 400; at++) {
		struct fault_out out = rig_advance(net, at * SECOND);

		for (size_t i = 0; i < out.count && at % 100 > 80; i++)
			assert_true(out.orders[i].ends || out.orders[i].kind == FAULT_ORDER_LINK);
		if (at % 100 == 80)
			while (index_of(net, "n1") >= 0 || index_of(net, "n2") >= 0 || index_of(net, "n3") >= 0 || index_of(net, "n4") >= 0)
				fault_net_remove(net, 0);
		for (size_t i = 0; i < 4 && at % 100 == 99; i++)
			fault_net_add(net, rig_names[i]);
	}
	fault_net_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_newcomer_is_in_no_group_and_among_all_others),
		cmocka_unit_test(who_comes_back_is_where_it_was_and_the_others_stay_meanwhile),
		cmocka_unit_test(what_is_planned_for_one_that_has_gone_is_left_out),
		cmocka_unit_test(there_are_as_many_as_there_may_be),
		cmocka_unit_test(whoever_comes_and_goes_a_fault_means_the_same),
		cmocka_unit_test(draws_do_not_remember_who_was_there),
		cmocka_unit_test(the_nemesis_goes_on_with_those_that_are_left),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
