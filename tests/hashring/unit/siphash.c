/* tags=tool:hashring,tier:quick */
/* lib/core/ring/siphash: the native hash is that of libsodium, by every instruction set, and reads no byte too many. */
#include "tests/hashring/unit/ring_rig.h"

#include <sodium.h>

static void siphash_is_libsodiums_at_every_length(void **state)
{
	uint8_t key[16], text[600];
	struct ring_key keys[600];
	uint64_t hash[600], want;

	(void)state;
	for (size_t i = 0; i < sizeof key; i++)
		key[i] = (uint8_t)next_random();
	for (size_t i = 0; i < sizeof text; i++)
		text[i] = (uint8_t)next_random();
	for (size_t c = 0; c < cpus_n; c++) {
		for (size_t i = 0; i < 600; i++) {
			size_t len = c ? next_random() % 300 : i % 300;

			keys[i] = (struct ring_key){ text + next_random() % 300, len };
		}
		siphash_batch(key, keys, 600, hash, cpus[c]);
		for (size_t i = 0; i < 600; i++) {
			crypto_shorthash((unsigned char *)&want, keys[i].p, keys[i].len, key);
			assert_true(hash[i] == want);
			assert_true(siphash(key, keys[i].p, keys[i].len) == want);
		}
	}
}

/* Runs of keys with the same number of words skip the sorting into groups. */
static void siphash_of_runs_of_similar_keys(void **state)
{
	enum { KEYS = 37 };
	static const uint8_t key[16] = { 1, [15] = 2 };
	uint8_t text[400];
	struct ring_key keys[KEYS];
	uint64_t hash[KEYS];

	(void)state;
	for (size_t i = 0; i < sizeof text; i++)
		text[i] = (uint8_t)next_random();
	for (size_t words = 0; words < 40; words++) {
		for (size_t i = 0; i < KEYS; i++)
			keys[i] = (struct ring_key){ text + i, 8 * words + next_random() % 8 };
		keys[next_random() % KEYS].len = 8 * (words + words % 2);
		for (size_t c = 0; c < cpus_n; c++) {
			siphash_batch(key, keys, KEYS, hash, cpus[c]);
			for (size_t i = 0; i < KEYS; i++)
				assert_true(hash[i] == siphash(key, keys[i].p, keys[i].len));
		}
	}
}

static void siphash_of_a_series_is_libsodiums(void **state)
{
	enum { NUMBERS = 21 };
	static const uint8_t key[16] = { 3, [15] = 4 };
	uint8_t text[RING_NAME_BYTES_MAX + 4];
	uint64_t hash[NUMBERS], want;

	(void)state;
	for (size_t len = 0; len <= RING_NAME_BYTES_MAX; len++) {
		const uint32_t first = len % 3 ? (uint32_t)next_random() / 2 : 0xfffff0;

		for (size_t i = 0; i < sizeof text; i++)
			text[i] = (uint8_t)next_random();
		for (size_t c = 0; c < cpus_n; c++) {
			siphash_series(key, text, len, first, NUMBERS, hash, cpus[c]);
			for (uint32_t i = 0; i < NUMBERS; i++) {
				for (size_t byte = 0; byte < 4; byte++)
					text[len + byte] = (uint8_t)((first + i) >> 8 * byte);
				crypto_shorthash((unsigned char *)&want, text, len + 4, key);
				assert_true(hash[i] == want);
			}
		}
	}
}

static void siphash_reads_nothing_beyond_a_key(void **state)
{
	static const uint8_t key[16];

	(void)state;
	for (size_t len = 0; len < 40; len++) {
		uint8_t *exact = malloc(len ? len : 1);         /* a sanitizer sees a byte too many */
		struct ring_key keys[9];
		uint64_t hash[9];

		memset(exact, 'x', len);
		for (size_t i = 0; i < 9; i++)
			keys[i] = (struct ring_key){ exact, len };
		for (size_t c = 0; c < cpus_n; c++) {
			siphash_batch(key, keys, 9, hash, cpus[c]);
			assert_true(hash[8] == siphash(key, exact, len));
		}
		free(exact);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(siphash_is_libsodiums_at_every_length),
		cmocka_unit_test(siphash_of_runs_of_similar_keys),
		cmocka_unit_test(siphash_of_a_series_is_libsodiums),
		cmocka_unit_test(siphash_reads_nothing_beyond_a_key),
	};

	find_cpus();
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
