/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/*
 * libFuzzer: the fast paths parse a transaction as the general paths do, and `mget` agrees with single reads.
 *
 * An input is lines of JSON.  An object is a command, which is also applied.  Any other value is the keys of an `mget`.
 */
#include "lib/base/cli/value.h"
#include "tests/fuzz/fuzz.h"
#include "tests/node/unit/kv_paths.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char mark[] = "[\"version\",4,7,0]";
	struct kv *kv = kv_new(1);
	struct buf answer = {};
	uint64_t index = 1;

	kv_apply(kv, index, mark, strlen(mark), &answer);
	CHECK(kv_version(kv) == 4);
	for (size_t at = 0, len; at < size; at += len + 1) {
		const char *line = (const char *)data + at, *newline = memchr(line, '\n', size - at);
		struct wire_value value;
		struct json_scan why;

		len = newline ? (size_t)(newline - line) : size - at;
		value = value_read(line, len, &why);
		if (value.kind == WIRE_ABSENT)
			continue;
		if (*value.json.p == '{') {
			compare_parsers(value.json);
			answer.len = 0;
			kv_apply(kv, ++index, value.json.p, value.json.len, &answer);
		} else {
			compare_mget(kv, value.json);
		}
	}
	buf_release(&answer);
	kv_free(kv);
	return 0;
}
