/* tags=tool:netfault,tier:quick */
/* lib/core/fault with many faults in force: the results equal those of a walk through the list, and the work does not grow. */
#include "lib/core/fault/inside.h"
#include "tests/netfault/unit/fault_rig.h"

#include <sys/mman.h>

enum { NODES = 4, LASTING = 2000 };

static const char *const patterns[] = { "n1>n2", "n2>n1", "n1<>n2", "n1>*", "*>n2", "n*<>n3", "*>*", "n1>n1" };

static struct fault_order random_link(struct fault_stream s, uint64_t n)
{
	static const unsigned sets[] = { FAULT_SET_LOSS, FAULT_SET_DELAY, FAULT_SET_LOSS | FAULT_SET_RATE, FAULT_SET_ALL };
	struct fault_order o = rig_link(patterns[fault_below(s, 2 * n, sizeof patterns / sizeof *patterns)], fault_unit(s, n));

	o.settings.set = sets[fault_below(s, 2 * n + 1, sizeof sets / sizeof *sets)];
	o.settings.delay.a_ns = o.settings.rate_bits = n;
	return o;
}

static void assert_settings_as_listed(const struct fault_net *net, int from, int to)
{
	struct fault_settings found, merged = {}, effective = {};
	struct fault_out out;

	fault_net_list(net, 0, rig_names[from], rig_names[to], &out);
	for (size_t i = 0; i < out.count; i++)
		fault_settings_add(&merged, &out.orders[i].settings);
	fault_net_list_effective(net, rig_names[from], rig_names[to], &out);
	for (size_t i = 0; i < out.count; i++)
		fault_settings_add(&effective, &out.orders[i].settings);
	fault_net_settings(net, rig_names[from], 2, from, rig_names[to], 2, to, &found);
	assert_memory_equal(&found.loss, &merged.loss, sizeof found.loss);
	assert_memory_equal(&effective.loss, &merged.loss, sizeof found.loss);
	assert_int_equal(found.set, merged.set);
	assert_int_equal(found.delay.a_ns, merged.delay.a_ns);
	assert_int_equal(found.rate_bits, merged.rate_bits);
}

static void settings_and_counts_agree_with_the_list(void **state)
{
	const struct fault_options options = rig_options(NODES);
	const struct fault_stream s = fault_stream(1, "test", "", 0, "", 0);
	struct fault_net *net = rig_new(&options);

	(void)state;
	for (uint64_t now = 1; now < 1000; now++) {
		struct fault_order o = random_link(s, now);
		struct fault_out out;

		o.for_ns = fault_below(s, ~now, 200);
		rig_order(net, now, &o);
		for (int link = 0; link < NODES * NODES; link++)
			assert_settings_as_listed(net, link / NODES, link % NODES);
		fault_net_in_force(net, now, &out);
		assert_int_equal(fault_net_count(net, ~0U), out.count);
		assert_int_equal(fault_net_count(net, ~(1U << FAULT_ORDER_LINK)), 0);
	}
	fault_net_free(net);
}

/* Makes a walk through the list crash at this force.  Returns the force as it was. */
static struct fault_force make_unreadable(struct fault_force *f, void *unreadable)
{
	const struct fault_force before = *f;

	f->order.nodes = unreadable;
	f->after = f->before = unreadable;
	return before;
}

static void a_change_visits_no_overridden_fault(void **state)
{
	const struct fault_options options = rig_options(NODES);
	const struct fault_stream s = fault_stream(1, "test", "", 0, "", 0);
	const struct fault_order lasting_cut = rig_groups("n1|n2"), brief_cut = rig_of(FAULT_ORDER_ISOLATE, "n3", 0, 1);
	void *unreadable = mmap(nullptr, sizeof(struct fault_force), PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	struct fault_net *net = rig_new(&options);
	struct fault_force *old, saved;
	struct fault_settings settings;

	(void)state;
	for (uint64_t i = 0; i < LASTING; i++) {
		const struct fault_order o = random_link(s, i);

		rig_order(net, 0, &o);
		rig_order(net, 0, &lasting_cut);
	}
	old = net->forces.first;
	saved = make_unreadable(old, unreadable);
	rig_order(net, 1, &brief_cut);
	rig_advance(net, 2);
	rig_order(net, 3, &(struct fault_order){ .kind = FAULT_ORDER_HEAL, .id = LASTING });
	fault_net_settings(net, "n1", 2, 0, "n2", 2, 1, &settings);
	assert_int_equal(fault_net_count(net, ~0U), 2 * LASTING - 1);
	assert_string_equal(rig_cuts(net, NODES), "0100 1000 0000 0000");
	*old = saved;
	fault_net_free(net);
	munmap(unreadable, sizeof(struct fault_force));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(settings_and_counts_agree_with_the_list),
		cmocka_unit_test(a_change_visits_no_overridden_fault),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
