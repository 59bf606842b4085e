/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* libFuzzer: the CRC32C in three lanes, in one lane and by tables equals the bitwise definition, wherever the text is cut. */
#include "lib/format/log/record.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

/* RFC 3720, 12.1: the polynomial 0x11edc6f41, here with its bits reversed. */
static uint32_t extend_by_bits(uint32_t start, const uint8_t *bytes, size_t len)
{
	uint32_t crc = ~start;

	for (size_t i = 0; i < len; i++) {
		crc ^= bytes[i];
		for (int bit = 0; bit < 8; bit++)
			crc = (crc >> 1) ^ ((crc & 1) * UINT32_C(0x82f63b78));
	}
	return ~crc;
}

/* The first four bytes also give the initial checksum and the cut. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *text = (const char *)data;
	uint32_t start, expected;
	size_t cut;

	if (size < sizeof(start))
		return 0;
	memcpy(&start, data, sizeof(start));
	expected = extend_by_bits(start, data, size);
	cut = start % (size + 1);
	CHECK(record_crc_software(start, text, size) == expected);
	CHECK(record_crc_extend(start, text, size) == expected);
	CHECK(record_crc_extend(record_crc_extend(start, text, cut), text + cut, size - cut) == expected);
	return 0;
}
