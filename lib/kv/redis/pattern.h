/* pattern: the glob patterns of KEYS, SCAN and CONFIG GET: `*`, `?`, `[a-c]`, `[^a]` and backslash escapes. */
#ifndef KV_REDIS_PATTERN_H
#define KV_REDIS_PATTERN_H

#include "lib/base/buf.h"
#include "lib/base/json/value.h"

/* The time is at most proportional to the product of the lengths. */
bool pattern_matches(struct wire_text pattern, struct wire_text text);

/* Appends the bytes with which every match starts. */
void pattern_put_prefix(struct buf *, struct wire_text pattern);

#endif
