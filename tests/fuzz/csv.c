/* tags=tool:hashring,tier:quick */
/*
 * libFuzzer: the CSV reader finds the same records however the input is cut into reads, agrees with itself on which quotes
 * are open, and decodes any quoted text to the original bytes.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"
#include "cmd/hashring/input/csv.h"
#include "tests/fuzz/fuzz.h"

static const uint8_t *record_end_by_bytes(const uint8_t *at, const uint8_t *end)
{
	struct csv_scan scan = { .separator = ',', .terminator = '\n' };

	for (; at < end; at++)
		if (csv_record_end(&scan, at, at + 1))
			return at;
	return nullptr;
}

static void check_record(struct ring_key record, bool terminated)
{
	uint8_t *text = must_malloc(record.len + !record.len);

	for (uint64_t field = 1; field <= 3; field++) {
		struct ring_key key;
		uint64_t bad;
		const char *error = csv_field(record, ',', field, text, &key, &bad);

		assert(error || key.len <= record.len);
		assert(!error || !terminated || !strstr(error, "no closing quote"));
	}
	free(text);
}

/* Writes the data as the quoted field 2 of a record, and reads it back. */
static void check_round_trip(const uint8_t *data, size_t size)
{
	struct csv_scan scan = { .separator = ',', .terminator = '\n' };
	uint8_t *record = must_malloc(2 * size + 6), *text = must_malloc(2 * size + 6), *end = mempcpy(record, "a,\"", 3);
	struct ring_key key;
	const char *error;
	uint64_t bad;

	for (size_t i = 0; i < size; i++) {
		if (data[i] == '"')
			*end++ = '"';
		*end++ = data[i];
	}
	end = mempcpy(end, "\"\r\n", 3);
	if (csv_record_end(&scan, record, end) != end - 1)
		abort();
	error = csv_field((struct ring_key){ record, (size_t)(end - 1 - record) }, ',', 2, text, &key, &bad);
	assert(!error && key.len == size && !memcmp(key.p, data, size));
	free(text);
	free(record);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct csv_scan scan = { .separator = ',', .terminator = '\n' };
	const uint8_t *end = data + size;

	if (!size)
		return 0;
	for (const uint8_t *at = data; at < end; ) {
		const uint8_t *stop = csv_record_end(&scan, at, end);

		assert(stop == record_end_by_bytes(at, end));
		check_record((struct ring_key){ at, (size_t)((stop ? stop : end) - at) }, stop != nullptr);
		at = stop ? stop + 1 : end;
	}
	check_round_trip(data, size);
	return 0;
}
