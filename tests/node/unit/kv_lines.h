/* kv_lines: loads the lines of a snapshot of lib/node/keys from a buffer. */
#ifndef TESTS_UNIT_KV_LINES_H
#define TESTS_UNIT_KV_LINES_H

#include "lib/node/keys/kv.h"

#include <string.h>

/* Returns false if a line is refused or has no newline. */
static inline bool load_lines(struct kv *kv, const struct buf *lines)
{
	for (size_t at = 0; at < lines->len; ) {
		const char *line = lines->at + at, *newline = memchr(line, '\n', lines->len - at);

		if (!newline || !kv_snapshot_load(kv, line, (size_t)(newline - line)))
			return false;
		at += (size_t)(newline + 1 - line);
	}
	return true;
}

#endif
