/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* The compression of the history of changes: round trips and sizes. */
#include "lib/base/err.h"
#include "lib/node/keys/lz.h"
#include "tests/unit/xorshift.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <cmocka.h>

enum { BYTES = 1 << 18 };

/* Compresses the bytes before and after `cut` separately, expands them as one, and returns the compressed size. */
static size_t round_trip(const char *plain, size_t len, size_t cut)
{
	char *expanded = must_malloc(len);
	struct buf packed = { 0 };
	size_t packed_len;

	buf_room(&packed, 1);
	lz_compress(plain, cut, &packed);
	lz_compress(plain + cut, len - cut, &packed);
	lz_expand(packed.at, packed.len, expanded, len);
	assert_memory_equal(expanded, plain, len);
	packed_len = packed.len;
	buf_release(&packed);
	free(expanded);
	return packed_len;
}

static void random_texts_with_repetitions_survive_a_round_trip(void **state)
{
	uint64_t random = 1;

	(void)state;
	for (uint32_t len = 0; len < 3000; len++) {
		uint32_t letters = 1U << xorshift_below(&random, 9), period = 1 + xorshift_below(&random, 300);
		char *plain = must_malloc(len);

		for (size_t i = 0; i < len; i++) {
			if (i >= period && xorshift_below(&random, 20))
				plain[i] = plain[i - period];
			else
				plain[i] = (char)xorshift_below(&random, letters);
		}
		round_trip(plain, len, xorshift_below(&random, len + 1));
		free(plain);
	}
}

static void similar_records_shrink_to_a_tenth(void **state)
{
	struct buf plain = { 0 };

	(void)state;
	for (int i = 0; plain.len < BYTES; i++)
		buf_printf(&plain, "{\"key\":\"user/%06d\",\"value\":{\"plan\":\"free\",\"active\":true}}", i);
	assert_in_range(round_trip(plain.at, plain.len, 0), 1, plain.len / 10);
	buf_release(&plain);
}

static void random_bytes_hardly_grow(void **state)
{
	static char plain[BYTES];
	uint64_t random = 1;

	(void)state;
	for (size_t i = 0; i < BYTES; i++)
		plain[i] = (char)xorshift_below(&random, 256);
	assert_in_range(round_trip(plain, BYTES, 0), BYTES, BYTES + 8);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(random_texts_with_repetitions_survive_a_round_trip),
		cmocka_unit_test(similar_records_shrink_to_a_tenth),
		cmocka_unit_test(random_bytes_hardly_grow),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
