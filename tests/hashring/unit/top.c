/* tags=tool:hashring,tier:quick,sanitized-long */
/* cmd/hashring/report/top against the counts of all keys, which it stands for. */
#include "cmd/hashring/report/top.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "lib/core/ring/hash.h"

static const uint8_t secret[TOP_SECRET_BYTES + 1] = "any sixteen byte";
static uint64_t seed = 17;

static uint64_t random_below(uint64_t below)
{
	return splitmix_mix(seed += UINT64_C(0x9e3779b97f4a7c15)) % below;
}

static void add_number(struct top *t, uint64_t number)
{
	char text[24];
	int len = snprintf(text, sizeof(text), "%llu", (unsigned long long)number);

	top_add(t, &(struct ring_key){ (const uint8_t *)text, (size_t)len }, 1);
}

static uint64_t number_at(const struct top *t, uint32_t i)
{
	char text[24] = "";

	assert_in_range(t->key[i].len, 1, sizeof(text) - 1);
	memcpy(text, t->text + t->key[i].at, t->key[i].len);
	return strtoull(text, nullptr, 10);
}

static void counts_are_exact_while_all_keys_have_room(void **state)
{
	enum { KEYS = 50000, ADDED = 300000 };
	uint64_t *count = calloc(KEYS, sizeof(*count)), before = UINT64_MAX;
	struct top t[2];

	(void)state;
	assert_non_null(count);
	top_init(&t[0], secret, 0);
	top_init(&t[1], secret, 0);
	for (int i = 0; i < ADDED; i++) {
		uint64_t key = random_below(1 + random_below(KEYS));

		count[key]++;
		add_number(&t[random_below(2)], key);
	}
	top_merge(&t[0], &t[1]);
	top_sort(&t[0]);
	assert_int_equal(t[0].missed, 0);
	for (uint32_t i = 0; i < t[0].keys; i++) {
		uint64_t key = number_at(&t[0], i);

		assert_int_equal(t[0].key[i].count, count[key]);
		assert_true(t[0].key[i].count <= before);
		before = t[0].key[i].count;
		count[key] = 0;
	}
	for (int i = 0; i < KEYS; i++)
		assert_int_equal(count[i], 0);
	top_release(&t[0]);
	top_release(&t[1]);
	free(count);
}

/* Every second key is one of ten; the others never come again. */
static void hot_keys_are_found_among_more_than_have_room(void **state)
{
	enum { HOT = 10, ADDED = 2 * TOP_KEYS_MAX };
	uint64_t count[HOT] = {};
	struct top t[2];

	(void)state;
	top_init(&t[0], secret, 0);
	top_init(&t[1], secret, 0);
	for (uint64_t i = 0; i < ADDED; i++) {
		uint64_t hot = random_below(1 + random_below(HOT));

		count[hot]++;
		add_number(&t[i & 1], hot);
		add_number(&t[i & 1], HOT + i);
	}
	top_merge(&t[0], &t[1]);
	top_sort(&t[0]);
	assert_in_range(t[0].keys, HOT, TOP_KEYS_MAX);
	assert_in_range(t[0].missed, 1, 2 * (2 * (uint64_t)ADDED / TOP_KEYS_MAX));
	for (uint32_t i = 0; i < HOT; i++) {
		uint64_t key = number_at(&t[0], i);

		assert_in_range(key, 0, HOT - 1);
		assert_in_range(count[key], t[0].key[i].count, t[0].key[i].count + t[0].missed);
		count[key] = 0;
	}
	top_release(&t[0]);
	top_release(&t[1]);
}

static void long_keys_are_bounded_too(void **state)
{
	enum { LEN = 1 << 20, ADDED = 300 };
	uint8_t *text = calloc(1, LEN);
	struct top t;

	(void)state;
	assert_non_null(text);
	top_init(&t, secret, 0);
	for (uint32_t i = 0; i < ADDED; i++) {
		memcpy(text, &i, sizeof(i));
		top_add(&t, &(struct ring_key){ text, LEN }, 1);
		top_add(&t, &(struct ring_key){ (const uint8_t *)"hot", 3 }, 1);
		top_add(&t, &(struct ring_key){ nullptr, 0 }, 1);
		assert_in_range(t.text_len, 0, TOP_TEXT_BYTES_MAX + LEN + 3);
	}
	top_sort(&t);
	assert_in_range(t.missed, 1, ADDED - 1);
	assert_int_equal(t.key[0].len, 0);
	assert_int_equal(t.key[0].count + t.missed, ADDED);
	assert_int_equal(t.key[1].len, 3);
	assert_int_equal(t.key[1].count, t.key[0].count);
	top_release(&t);
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(counts_are_exact_while_all_keys_have_room),
		cmocka_unit_test(hot_keys_are_found_among_more_than_have_room),
		cmocka_unit_test(long_keys_are_bounded_too),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
