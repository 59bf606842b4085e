/* tags=tool:base,tier:quick */
/* Unit tests of lib/core/kit.  The containers are compared with plain arrays under seeded random operations. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include "lib/core/kit/digits.h"
#include "lib/core/kit/heap.h"
#include "lib/core/kit/index.h"
#include "lib/core/kit/sort.h"

#include <cmocka.h>

static void splitmix_gives_the_reference_sequence(void **state)
{
	uint64_t seed = 1234567;

	(void)state;
	assert_int_equal(splitmix_next(&seed), UINT64_C(6457827717110365317));
	assert_int_equal(splitmix_next(&seed), UINT64_C(3203168211198807973));
}

static void memory_counts_and_frees_all_that_it_owns(void **state)
{
	enum { BLOCKS = 20 };
	struct memory m = {};
	char *block[BLOCKS] = {};
	size_t size[BLOCKS] = {}, used = 0, peak = 0;
	uint64_t seed = 1;

	(void)state;
	for (int step = 0; step < 5000; step++) {
		size_t i = splitmix_next(&seed) % BLOCKS, bytes = splitmix_next(&seed) % 3 ? splitmix_next(&seed) % 999 : 0;

		assert_true(!size[i] || block[i][size[i] - 1] == (char)i);
		if (!bytes)
			memory_free(&m, block[i]);
		block[i] = bytes ? memory_resize(&m, block[i], bytes, 1) : nullptr;
		if (bytes)
			memset(block[i], (int)i, bytes);
		used += bytes - size[i];
		size[i] = bytes;
		peak = used > peak ? used : peak;
		assert_int_equal(m.used, used);
	}
	memory_release(&m);
	assert_int_equal(m.used, 0);
	assert_int_equal(m.peak, peak);
}

static void a_scope_counts_against_the_limit_of_its_parent(void **state)
{
	struct memory m = { .max = 100 }, scope = { .parent = &m };
	char *block = memory_array(&scope, 30, 2);

	(void)state;
	assert_int_equal(block[59], 0);
	assert_null(memory_array(&m, 41, 1));
	assert_null(memory_resize(&scope, block, 101, 1));
	assert_null(memory_array(&scope, SIZE_MAX / 2, 4));
	assert_non_null(memory_array(&m, 40, 1));
	assert_non_null(memory_array(&m, 0, 1));
	memory_release(&scope);
	assert_int_equal(m.used, 40);
	memory_release(&m);
}

static void an_array_that_cannot_grow_stays_as_it_is(void **state)
{
	struct memory m = { .max = 1000 };
	uint32_t *array = nullptr, room = 0, count = 0;

	(void)state;
	for (; MEMORY_RESERVE(&m, array, room, count + 1); count++)
		array[count] = count;
	assert_in_range(count, 150, 250);
	assert_int_equal(room, count);
	for (uint32_t i = 0; i < count; i++)
		assert_int_equal(array[i], i);
	memory_release(&m);
}

static void an_index_yields_each_id_of_a_hash_once(void **state)
{
	struct memory m = {};
	struct index x = {};
	uint32_t id, sum = 0;

	(void)state;
	for (uint32_t i = 0; i < 100; i++)
		assert_true(index_add(&x, &m, UINT32_MAX - i % 10, i));
	for (struct index_probe p = index_probe(&x, UINT32_MAX); index_next(&p, &id); )
		sum += id + 1;
	assert_int_equal(sum, 460);
	index_release(&x, &m);
	assert_int_equal(m.used, 0);
}

static void a_numbering_survives_its_memory_limit(void **state)
{
	struct memory m = { .max = 100000 };
	struct numbering n = {};
	uint64_t count = 0;

	(void)state;
	assert_int_equal(numbering_find(&n, 0), INDEX_NONE);
	while (numbering_add(&n, &m, count << 40) != INDEX_NONE)
		count++;
	assert_true(count > 1000);
	for (uint64_t i = 0; i < count; i++)
		assert_int_equal(numbering_add(&n, &m, i << 40), i);
	assert_int_equal(numbering_find(&n, count << 40), INDEX_NONE);
	memory_release(&m);
}

struct task {
	uint64_t due;
	size_t place;
};

static bool sooner(const void *context, const void *a, const void *b)
{
	(void)context;
	return (*(struct task *const *)a)->due < (*(struct task *const *)b)->due;
}

static void moved(const void *item, size_t place)
{
	(*(struct task *const *)item)->place = place;
}

static void a_heap_keeps_its_order_and_reports_places(void **state)
{
	enum { TASKS = 40 };
	static const struct heap_order order = { sizeof(struct task *), sooner, moved };
	struct task tasks[TASKS] = {}, *heap[TASKS];
	size_t count = 0;
	uint64_t seed = 2;

	(void)state;
	for (int step = 0; step < 5000; step++) {
		struct task *t = &tasks[splitmix_next(&seed) % TASKS];
		size_t place = t->due ? t->place : count++;

		t->due = splitmix_next(&seed) % 3 ? 1 + splitmix_next(&seed) % 50 : 0;
		if (t->due)
			heap_put(&order, nullptr, heap, count, place, &t);
		else
			heap_remove(&order, nullptr, heap, count--, place);
		for (size_t i = 0; i < count; i++)
			assert_true(heap[i]->place == i && heap[i]->due && (!i || heap[(i - 1) / 2]->due <= heap[i]->due));
	}
}

static void the_sort_is_stable_at_every_size(void **state)
{
	enum { MOST = 300 };
	static const uint64_t masks[] = { 0, 7, UINT64_C(7) << 61, 0x70000700, UINT64_MAX };
	struct task tasks[MOST];
	uint32_t items[MOST], spare[MOST];
	uint64_t seed = 3;

	(void)state;
	for (uint32_t run = 0; run < 5 * MOST; run++) {
		uint32_t count = run / 5;

		for (uint32_t i = 0; i < count; i++)
			tasks[items[i] = i].due = splitmix_next(&seed) & masks[run % 5];
		sort_by_key(&tasks->due, sizeof(*tasks), items, spare, count);
		for (uint32_t i = 1; i < count; i++) {
			uint64_t a = tasks[items[i - 1]].due, b = tasks[items[i]].due;

			assert_true(a < b || (a == b && items[i - 1] < items[i]));
		}
	}
}

static void digits_end_at_the_bound_and_refuse_overflow(void **state)
{
	static const char most[] = "18446744073709551615x";
	uint64_t n;

	(void)state;
	assert_ptr_equal(digits_read(most, nullptr, &n), most + 20);
	assert_true(n == UINT64_MAX);
	assert_ptr_equal(digits_read(most, most + 2, &n), most + 2);
	assert_int_equal(n, 18);
	assert_null(digits_read("18446744073709551616", nullptr, &n));
	assert_null(digits_read("-1", nullptr, &n));
	assert_null(digits_read(most, most, &n));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(splitmix_gives_the_reference_sequence),
		cmocka_unit_test(memory_counts_and_frees_all_that_it_owns),
		cmocka_unit_test(a_scope_counts_against_the_limit_of_its_parent),
		cmocka_unit_test(an_array_that_cannot_grow_stays_as_it_is),
		cmocka_unit_test(an_index_yields_each_id_of_a_hash_once),
		cmocka_unit_test(a_numbering_survives_its_memory_limit),
		cmocka_unit_test(a_heap_keeps_its_order_and_reports_places),
		cmocka_unit_test(the_sort_is_stable_at_every_size),
		cmocka_unit_test(digits_end_at_the_bound_and_refuse_overflow),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
