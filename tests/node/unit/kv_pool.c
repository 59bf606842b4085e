/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* The slab allocator of the store: size classes, reuse, purging and evacuation. */
#include "lib/node/keys/pool.h"
#include "tests/lib/sample.h"
#include "tests/lib/xorshift.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>
#include <cmocka.h>
#if SANITIZED
#include <sanitizer/asan_interface.h>
#endif

enum { OBJECTS = 40000, OBJECT_BYTES = 512 };   /* enough to reach the regions with huge pages */

static unsigned char *objects[OBJECTS];

static void fill(struct pool *pool)
{
	for (size_t i = 0; i < OBJECTS; i++) {
		objects[i] = pool_alloc(pool, OBJECT_BYTES);
		memset(objects[i], (unsigned char)i, OBJECT_BYTES);
	}
}

static void assert_intact(size_t i, size_t bytes)
{
	assert_int_equal(objects[i][0], (unsigned char)i);
	assert_memory_equal(objects[i], objects[i] + 1, bytes - 1);
}

static bool is_resident(unsigned char *address)
{
	unsigned char state = 0;

	assert_int_equal(mincore(address - (uintptr_t)address % (uintptr_t)getpagesize(), 1, &state), 0);
	return state & 1;
}

static void a_size_is_rounded_up_by_at_most_a_sixteenth_or_15_bytes(void **state)
{
	struct pool pool = {};

	(void)state;
	for (size_t bytes = 1; bytes <= POOL_OBJECT_BYTES_MAX + 1; bytes++) {
		size_t usable = pool_usable_bytes(bytes);
		char *object = pool_alloc(&pool, bytes);

		assert_in_range(usable, bytes, bytes + (bytes < 256 ? 15 : bytes / 16));
		assert_int_equal(pool_usable_bytes(usable), usable);
		assert_int_equal((uintptr_t)object % 16, 0);
		object[usable - 1] = 1;
		pool_free(&pool, object, usable);
	}
	assert_int_equal(pool.live_bytes, 0);
	pool_release(&pool);
}

static void objects_of_random_sizes_do_not_overlap(void **state)
{
	enum { SLOTS = 2000, OPERATIONS = 50000 };
	size_t bytes[SLOTS] = {};
	struct pool pool = {};
	uint64_t random = 1;

	(void)state;
	for (int operation = 0; operation < OPERATIONS; operation++) {
		size_t i = xorshift_below(&random, SLOTS);

		if (bytes[i]) {
			assert_intact(i, bytes[i]);
			pool_free(&pool, objects[i], bytes[i]);
		}
		bytes[i] = pool_usable_bytes(1 + xorshift_below(&random, 1U << xorshift_below(&random, 16)));
		objects[i] = pool_alloc(&pool, bytes[i]);
		memset(objects[i], (unsigned char)i, bytes[i]);
		if (operation % 100 == 0)
			pool_purge(&pool, 1);
	}
	pool_release(&pool);
}

static void empty_slabs_are_reused_and_then_returned_in_steps(void **state)
{
	struct pool pool = {};
	size_t full_bytes = 0;

	(void)state;
	pool_use_huge_pages(true);
	for (int round = 0; round < 2; round++) {
		fill(&pool);
		assert_false(pool_has_surplus(&pool));
		assert_true(!round || pool.resident_bytes <= full_bytes + POOL_SLAB_BYTES);
		full_bytes = pool.resident_bytes;
		for (size_t i = 0; i < OBJECTS; i++)
			pool_free(&pool, objects[i], OBJECT_BYTES);
	}
	assert_true(pool_has_surplus(&pool));
	assert_true(pool_purge(&pool, 1));
	assert_in_range(full_bytes - pool.resident_bytes, 1, POOL_SLAB_BYTES);
	while (pool_purge(&pool, 1))
		;
	assert_int_equal(pool.resident_bytes, 0);
	for (size_t i = 0; i < OBJECTS; i += 100)
		assert_false(is_resident(objects[i]));
	pool_use_huge_pages(false);
	pool_release(&pool);
}

static void an_evacuation_empties_sparse_slabs_and_tolerates_a_missed_object(void **state)
{
	struct pool pool = {};

	(void)state;
	fill(&pool);
	assert_false(pool_is_fragmented(&pool));
	for (size_t i = 0; i < OBJECTS; i++)
		if (i % 10)
			pool_free(&pool, objects[i], OBJECT_BYTES);
	assert_true(pool_is_fragmented(&pool));
	pool_begin_evacuation(&pool);
	for (size_t i = 10; i < OBJECTS; i += 10)
		objects[i] = pool_move(&pool, objects[i], OBJECT_BYTES);
	pool_end_evacuation(&pool);
	pool_purge(&pool, SIZE_MAX);
	assert_false(pool_is_fragmented(&pool));
	assert_in_range(pool.resident_bytes, pool.live_bytes, pool.live_bytes + POOL_SLACK_BYTES);
	assert_ptr_equal(pool_move(&pool, objects[0], OBJECT_BYTES), objects[0]);
	for (size_t i = 0; i < OBJECTS; i += 10)
		assert_intact(i, OBJECT_BYTES);
	pool_release(&pool);
}

/* Allocates objects of up to a random size, and frees a random part of them.  A freed object has the size 0. */
static void fragment(struct pool *pool, size_t bytes[OBJECTS], uint64_t *random)
{
	uint32_t most = 16U << xorshift_below(random, 12), least = 1 + xorshift_below(random, most);
	uint32_t freed_percent = xorshift_below(random, 100);

	for (size_t i = 0; i < OBJECTS; i++) {
		bytes[i] = pool->live_bytes < 16 << 20 ? pool_usable_bytes(least + xorshift_below(random, most - least + 1)) : 0;
		if (bytes[i])
			objects[i] = memset(pool_alloc(pool, bytes[i]), (unsigned char)i, bytes[i]);
	}
	for (size_t i = 0; i < OBJECTS; i++) {
		if (bytes[i] && xorshift_below(random, 100) < freed_percent) {
			pool_free(pool, objects[i], bytes[i]);
			bytes[i] = 0;
		}
	}
}

/* Each class may start one slab.  No slab is purged meanwhile, which is the worst case. */
static void an_evacuation_hardly_grows_the_pool_and_leaves_only_the_lasting_gaps(void **state)
{
	static size_t bytes[OBJECTS];

	(void)state;
	for (uint64_t seed = 1; seed <= 30; seed++) {
		uint64_t random = seed * UINT64_C(0x9e3779b97f4a7c15);
		struct pool pool = {};
		size_t allowed;

		fragment(&pool, bytes, &random);
		allowed = pool.resident_bytes;
		for (size_t i = 0; i < POOL_CLASSES; i++)
			allowed += MIN(pool.class[i].objects * pool.class[i].object_bytes + 64, POOL_SLAB_BYTES);
		pool_begin_evacuation(&pool);
		for (size_t i = 0; i < OBJECTS; i++)
			if (bytes[i])
				objects[i] = pool_move(&pool, objects[i], bytes[i]);
		pool_end_evacuation(&pool);
		assert_in_range(pool.resident_bytes, pool.live_bytes, allowed);
		pool_purge(&pool, SIZE_MAX);
		assert_in_range(pool_gap_bytes(&pool), 0, pool_lasting_gap_bytes(&pool));
		for (size_t i = 0; i < OBJECTS; i++) {
			if (bytes[i]) {
				assert_intact(i, bytes[i]);
				assert_true(bytes[i] <= pool_object_bytes_max(&pool));
			}
		}
		pool_release(&pool);
	}
}

#if SANITIZED
static void address_sanitizer_knows_that_an_object_is_freed(void **state)
{
	struct pool pool = {};
	void *object = pool_alloc(&pool, OBJECT_BYTES);

	(void)state;
	assert_false(__asan_address_is_poisoned(object));
	pool_free(&pool, object, OBJECT_BYTES);
	assert_true(__asan_address_is_poisoned(object));
	pool_release(&pool);
}
#endif

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_size_is_rounded_up_by_at_most_a_sixteenth_or_15_bytes),
		cmocka_unit_test(objects_of_random_sizes_do_not_overlap),
		cmocka_unit_test(empty_slabs_are_reused_and_then_returned_in_steps),
		cmocka_unit_test(an_evacuation_empties_sparse_slabs_and_tolerates_a_missed_object),
		cmocka_unit_test(an_evacuation_hardly_grows_the_pool_and_leaves_only_the_lasting_gaps),
#if SANITIZED
		cmocka_unit_test(address_sanitizer_knows_that_an_object_is_freed),
#endif
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
