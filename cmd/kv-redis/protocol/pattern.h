/* pattern: the glob patterns of KEYS, SCAN and CONFIG GET: `*`, `?`, `[a-c]`, `[^a]` and backslash escapes. */
#ifndef KV_REDIS_PATTERN_H
#define KV_REDIS_PATTERN_H

#include "lib/base/buf.h"
#include "lib/base/json/value.h"

enum pattern_result { PATTERN_DIFFERS, PATTERN_MATCHES, PATTERN_TOO_COSTLY };

/* Subtracts its steps from *steps_left, and gives up when that is negative.  A step reads one byte of the pattern or text. */
enum pattern_result pattern_match(struct wire_text pattern, struct wire_text text, int64_t *steps_left);

#define PATTERN_TOO_COSTLY_TEXT "the pattern needs too many steps to match: use a shorter pattern"

/* Appends the bytes with which every match starts. */
void pattern_put_prefix(struct buf *, struct wire_text pattern);

/* The same into an empty buffer, as far as those bytes are UTF-8 and worth sending. */
void pattern_put_text_prefix(struct buf *, struct wire_text pattern);

#endif
