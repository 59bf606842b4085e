/* tags=tool:hashring,tier:quick */
/* lib/core/ring/circle: a lazy ring gives the owners, replicas and explanations of the whole ring, for random nodes. */
#include "tests/hashring/unit/ring_rig.h"

enum { FLEETS = 150, CALLS = 8, NODES_MAX = 40, NAME_BYTES = 32, HASHES_MAX = 40 };

static const struct ring_settings lazy_settings = { .lazy = true };

static uint32_t below(uint32_t n)
{
	return (uint32_t)(next_random() % n);
}

/* The names are sorted and have different lengths.  Some nodes are drained, and the first has weight. */
static uint32_t random_nodes(struct ring_node node[NODES_MAX])
{
	static char name[NODES_MAX][NAME_BYTES];
	const uint32_t n = 1 + below(NODES_MAX), zones = 1 + below(6);

	for (uint32_t i = 0; i < n; i++) {
		snprintf(name[i], NAME_BYTES, "%02u.%llx", i, (unsigned long long)next_random() >> below(64));
		node[i] = (struct ring_node){
			.name = name[i], .name_len = (uint16_t)strlen(name[i]), .weight = below(4) + !i, .zone = (uint16_t)below(zones),
		};
	}
	return n;
}

/* Half of the hashes are at or beside a point, or at the ends of the circle. */
static uint64_t random_hash(const struct ring *whole)
{
	const uint64_t near = below(8) ? point_hash(&whole->points.at[below(whole->points.n)]) : 0;

	return below(2) ? next_random() : near + below(3) - 1;
}

struct lookup {
	uint64_t point;
	uint32_t owner, replicas, replica[NODES_MAX + 2];
};

static void look_up(struct ring *r, uint64_t hash, uint32_t want, struct lookup *result)
{
	struct ring_picker *picker;
	struct ring_why why;

	memset(result, 0, sizeof *result);
	assert_int_equal(ring_picker_new(&picker, r), RING_OK);
	ring_owner(r, &hash, 1, &result->owner);
	result->replicas = ring_pick(picker, hash, result->owner, nullptr, result->replica, want);
	ring_explain(r, hash, &why);
	result->point = why.point;
	ring_picker_free(picker);
}

static void compare_call(struct ring *whole, struct ring *lazy)
{
	const uint32_t n = 1 + below(below(8) ? 3 : HASHES_MAX);
	uint64_t hash[HASHES_MAX];

	for (uint32_t k = 0; k < n; k++)
		hash[k] = k && !below(8) ? hash[k - 1] : random_hash(whole);
	assert_int_equal(ring_prepare(lazy, hash, n), RING_OK);
	for (uint32_t k = 0; k < n; k++) {
		const uint32_t want = 1 + below(below(2) ? 5 : whole->n + 2);
		struct lookup expected, actual;

		look_up(whole, hash[k], want, &expected);
		look_up(lazy, hash[k], want, &actual);
		assert_memory_equal(&actual, &expected, sizeof actual);
	}
}

static void a_lazy_ring_agrees_before_and_after_it_becomes_whole(void **state)
{
	unsigned scans = 0;

	(void)state;
	for (unsigned fleet = 0; fleet < FLEETS; fleet++) {
		struct ring_conf conf = { .key = { (uint8_t)fleet }, .points = 1 + below(600), .cpu = cpus[fleet % cpus_n] };
		struct ring_node node[NODES_MAX];
		const uint32_t n = random_nodes(node);
		struct ring *whole, *lazy;

		assert_int_equal(ring_new(&whole, &ring_algo_ring, &conf, node, n), RING_OK);
		conf.set = &lazy_settings;
		for (unsigned call = 0; call < CALLS; call++) {
			assert_int_equal(ring_new(&lazy, &ring_algo_ring, &conf, node, n), RING_OK);
			compare_call(whole, lazy);
			scans += ring_points(lazy) < ring_points(whole);
			if (!call) {
				compare_call(whole, lazy);
				compare_call(whole, lazy);
				assert_int_equal(ring_points(lazy), ring_points(whole));
			}
			ring_free(lazy);
		}
		ring_free(whole);
	}
	assert_true(scans > 3 * FLEETS);
}

static void a_lazy_ring_refuses_too_many_points_when_it_is_made(void **state)
{
	const struct ring_node node = { .name = "a", .name_len = 1, .weight = RING_WEIGHT_MAX };
	const struct ring_conf conf = { .set = &lazy_settings };
	struct ring *r;

	(void)state;
	assert_int_equal(ring_new(&r, &ring_algo_ring, &conf, &node, 1), RING_ETOOBIG);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_lazy_ring_agrees_before_and_after_it_becomes_whole),
		cmocka_unit_test(a_lazy_ring_refuses_too_many_points_when_it_is_made),
	};

	find_cpus();
	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
