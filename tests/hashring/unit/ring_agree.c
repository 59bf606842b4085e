/* tags=tool:hashring,tier:rest,sanitized-long */
/*
 * ring: one key has one owner, by whatever call it is asked for: alone, in a batch, as the first of several, or explained.
 * Every algorithm, over lists drawn from a seed; the keys are random, and those around points that several nodes have.
 */
#include "tests/hashring/unit/ring_rig.h"
#include "tests/lib/sample.h"

enum { NODES_MAX = 3000, KEYS_MAX = 4096, NAME_BYTES = 24 };

struct fleet {
	char name[NODES_MAX][NAME_BYTES];
	struct ring_node node[NODES_MAX];
	uint32_t n;
};

static int by_name(const void *a, const void *b)
{
	return ring_node_cmp(a, b);
}

/* Distinct names of different lengths; weights where the algorithm takes them, one node in eight drained. */
static void draw_fleet(struct fleet *f, uint32_t n, unsigned traits)
{
	f->n = n;
	for (uint32_t i = 0; i < n; i++) {
		uint32_t weight = !(next_random() % 8) ? 0 : traits & RING_UNWEIGHTED ? 1 : 1 + (uint32_t)(next_random() % 3);
		int len = snprintf(f->name[i], NAME_BYTES, "%x.%u:%u", (unsigned)(next_random() % 4096), i,
				   11211 + (unsigned)(next_random() % 2));

		f->node[i] = (struct ring_node){ .name = f->name[i], .name_len = (uint16_t)len, .weight = i ? weight : 1 };
		if (traits & RING_PARTITIONED)
			f->node[i].weight = 1;
	}
	if (!(traits & (RING_LISTED | RING_NUMBERED)))
		qsort(f->node, n, sizeof *f->node, by_name);
}

/* Hashes at and around equal points first, as far as there is room, then those of random keys; returns how many equal points. */
static size_t draw_hashes(const struct ring *r, uint64_t hash[KEYS_MAX])
{
	const struct points *p = &r->points;
	size_t n = 0, equal = 0;

	for (uint32_t i = 1; i < p->n && n + 4 < KEYS_MAX; i++) {
		uint64_t at = point_hash(&p->at[i]);

		if (point_hash(&p->at[i - 1]) != at)
			continue;
		equal++;
		hash[n++] = at;
		hash[n++] = at + 1;
		hash[n++] = at - 1;
		hash[n++] = at - (UINT64_C(1) << 32);
	}
	for (; n < KEYS_MAX; n++) {
		uint64_t bytes[8] = { next_random() };

		ring_hash(r, &(struct ring_key){ (const uint8_t *)bytes, sizeof *bytes }, 1, &hash[n]);
	}
	return equal;
}

static size_t check(const struct ring_algo *algo, const struct fleet *f)
{
	static uint64_t hash[KEYS_MAX];
	static uint32_t owner[KEYS_MAX];
	struct ring_state state = {};
	struct ring_conf conf = { .cpu = cpus[cpus_n - 1] };
	struct ring_picker *picker;
	struct ring *r;
	size_t equal;

	if (ring_algo_traits(algo) & RING_NUMBERED) {
		assert_int_equal(ring_state_init(&state, algo, f->node, f->n, 0), RING_OK);
		conf.state = &state;
	}
	assert_int_equal(ring_new(&r, algo, &conf, f->node, f->n), RING_OK);
	assert_int_equal(ring_picker_new(&picker, r), RING_OK);
	equal = draw_hashes(r, hash);
	ring_owner(r, hash, KEYS_MAX, owner);
	for (size_t i = 0; i < KEYS_MAX; i++) {
		uint32_t alone, several[2];
		struct ring_why why;

		ring_owner(r, &hash[i], 1, &alone);
		ring_explain(r, hash[i], &why);
		ring_pick(picker, hash[i], owner[i], nullptr, several, 2);
		if (alone != owner[i] || why.owner != owner[i] || several[0] != owner[i])
			fail_msg("%s, %u nodes, hash %#llx: %u in a batch, %u alone, %u explained, %u with replicas",
				 ring_algo_name(algo), f->n, (unsigned long long)hash[i], owner[i], alone, why.owner,
				 several[0]);
	}
	ring_picker_free(picker);
	ring_free(r);
	ring_state_release(&state);
	return equal;
}

static void every_way_to_ask_gives_one_owner(void **state)
{
	static struct fleet f;
	const struct ring_algo *algo;

	(void)state;
	for (size_t a = 0; (algo = ring_algo_at(a)); a++) {
		/* A ketama layout has few points per node, and needs all nodes for two points to be equal. */
		uint32_t most = ring_algo_traits(algo) & RING_KETAMA ? NODES_MAX : SAMPLE(NODES_MAX);
		const uint32_t sizes[] = { 1, 2, 7, 100, most };
		size_t equal = 0;

		for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
			draw_fleet(&f, sizes[i], ring_algo_traits(algo));
			equal += check(algo, &f);
		}
		/* So many points of 32 bits meet. */
		if (ring_algo_traits(algo) & RING_KETAMA)
			assert_true(equal > 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_way_to_ask_gives_one_owner),
	};

	find_cpus();
	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
