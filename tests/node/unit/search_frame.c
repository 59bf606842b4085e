/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/core/kit/search: sets, narrowing, the trail, pools and the bisection, each without a checker. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "lib/core/kit/search/bisect.h"
#include "lib/core/kit/search/frame.h"
#include "lib/core/kit/search/pools.h"

enum { STRIDE = CONFIG_BODY + 1 };

static uint64_t hash(const void *unused, const uint64_t *config)
{
	(void)unused;
	return search_hash_state(config);
}

static uint64_t body(const void *unused, const uint64_t *config)
{
	(void)unused;
	return config[CONFIG_BODY];
}

static bool covers(const void *unused, const uint64_t *a, const uint64_t *b)
{
	return body(unused, a) <= body(unused, b);
}

static uint64_t *add(struct search_set *set, uint64_t state, uint64_t value)
{
	static const struct search_rule rule = { .hash = hash, .covers = covers };

	return search_set_add(set, &rule, nullptr, (uint64_t[STRIDE]){ state, 0, value }, nullptr);
}

static void a_set_keeps_only_uncovered_configurations(void **unused)
{
	enum { STATES = 1000 };
	struct memory memory = {};
	struct search_set set = { .memory = &memory, .stride = STRIDE, .limit = 2 * STATES };

	(void)unused;
	for (uint64_t state = 0; state < STATES; state++)
		assert_int_equal(add(&set, state, 5)[CONFIG_BODY], 5);
	for (uint32_t state = 0; state < STATES; state++) {
		assert_int_equal(add(&set, state, 6)[CONFIG_BODY], 5);
		assert_int_equal(add(&set, state, 4)[CONFIG_BODY], 4);
		assert_true(config_dropped(search_set_at(&set, state)));
	}
	assert_int_equal(set.live, STATES);
	assert_null(add(&set, STATES, 0));
	assert_non_null(add(&set, 0, 4));
	memory_release(&memory);
}

static void narrowing_keeps_the_best_and_then_the_earliest(void **unused)
{
	static const uint64_t scores[] = { 1007, 1003, 9000, 1007, 1000, 1007 };
	static const bool kept[] = { true, true, false, true, true, false };
	struct memory memory = {};
	struct search_set set = { .memory = &memory, .stride = STRIDE };

	(void)unused;
	for (uint32_t i = 0; i < 6; i++)
		assert_non_null(add(&set, i, scores[i]));
	assert_false(search_set_narrow(&set, 0, body, nullptr));
	assert_false(search_set_narrow(&set, 6, body, nullptr));
	assert_true(search_set_narrow(&set, 4, body, nullptr));
	for (uint32_t i = 0; i < 6; i++)
		assert_int_equal(!config_dropped(search_set_at(&set, i)), kept[i]);
	memory_release(&memory);
}

static void extend(struct search_frame *f, uint32_t op)
{
	uint64_t *config = search_set_at(&f->now, 0), abandoned[STRIDE];

	memcpy(abandoned, config, sizeof(abandoned));
	assert_true(search_trail_add(f, abandoned, (struct search_mark){ UINT32_MAX, 0 }));
	assert_true(search_trail_add(f, config, (struct search_mark){ op, 0 }));
	assert_true(search_trail_sweep(f, nullptr));
}

static void sweeps_keep_the_order_of_a_checkpoint(void **unused)
{
	enum { OPS = 20000 };
	struct search_frame f = {};
	const uint32_t *order;

	(void)unused;
	assert_true(search_start(&f, STRIDE, 0));
	for (uint32_t op = 0; op < OPS / 2; op++)
		extend(&f, op);
	assert_in_range(f.trail.count, 0, OPS / 10);
	assert_true(search_save(&f, &f.checkpoints[3]));
	for (uint32_t i = 0; i < OPS; i++)
		extend(&f, OPS);
	search_go_back(&f, &f.checkpoints[3]);
	assert_true(search_set_copy(&f.now, &f.checkpoints[3].set));
	for (uint32_t op = OPS / 2; op < OPS; op++)
		extend(&f, op);
	assert_true(search_trail_finish(&f));
	assert_int_equal(f.trail.prefix_count, OPS);
	order = search_trail_ops(&f);
	for (uint32_t op = 0; op < OPS; op++)
		assert_int_equal(order[op], op);
	memory_release(&f.memory);
}

static void full_pools_do_not_disturb_their_neighbours(void **unused)
{
	enum { POOLS = 40, MEMBERS = 7, WORDS = 3 };
	uint64_t config[CONFIG_BODY + WORDS] = {}, *fields = config + CONFIG_BODY;
	struct search_pools pools = {};
	struct memory memory = {};

	(void)unused;
	for (uint32_t op = 0; op < POOLS * MEMBERS; op++)
		assert_int_equal(search_pools_add(&pools, &memory, 100 + op % POOLS, op), op % POOLS);
	assert_true(search_pools_lay_out(&pools, &memory));
	assert_int_equal(pools.words, WORDS);
	for (uint32_t op = 0; op < POOLS * MEMBERS; op++) {
		const struct search_pool *p = &pools.pool[op % POOLS];
		uint64_t before[WORDS];

		assert_int_equal(pools.ops[p->first + search_pool_spent(p, fields)], op);
		memcpy(before, fields, sizeof(before));
		search_pool_spend(p, config, fields);
		assert_int_equal(search_pools_excess(&pools, fields, before, p->word), (p->mask + 1) << p->shift);
		assert_int_equal(search_pools_excess(&pools, before, fields, p->word), 0);
	}
	assert_int_equal(config_spent(config), POOLS * MEMBERS);
	memory_release(&memory);
}

static uint32_t probed(const struct search_bisect *b)
{
	uint32_t bits = 0;

	for (uint32_t n = 0; n < b->fixed_count + b->probe; n++)
		bits |= UINT32_C(1) << search_bisect_member(b, n);
	return bits;
}

static void bisection_finds_every_subset(void **unused)
{
	enum { CANDIDATES = 10 };
	struct search_bisect b = {};
	struct memory memory = {};

	(void)unused;
	for (uint32_t needed = 0; needed < UINT32_C(1) << CANDIDATES; needed++) {
		enum search_move move;

		search_bisect_start(&b, 0, CANDIDATES);
		while ((move = search_bisect_next(&b, &memory)) == SEARCH_PROBE || move == SEARCH_FIXED)
			if (move == SEARCH_PROBE)
				search_bisect_report(&b, (probed(&b) & needed) == needed);
		assert_int_equal(move, SEARCH_MINIMAL);
		assert_int_equal(probed(&b), needed);
	}
	memory_release(&memory);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_set_keeps_only_uncovered_configurations),
		cmocka_unit_test(narrowing_keeps_the_best_and_then_the_earliest),
		cmocka_unit_test(sweeps_keep_the_order_of_a_checkpoint),
		cmocka_unit_test(full_pools_do_not_disturb_their_neighbours),
		cmocka_unit_test(bisection_finds_every_subset),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
