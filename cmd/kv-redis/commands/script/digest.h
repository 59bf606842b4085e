/* digest: the name of a script, which is the SHA-1 of its text. */
#ifndef KV_REDIS_SCRIPT_DIGEST_H
#define KV_REDIS_SCRIPT_DIGEST_H

#include "lib/base/json/value.h"

enum { DIGEST_DIGITS = 40 };

struct digest { char hex[DIGEST_DIGITS + 1]; };         /* in lower case */

struct digest digest_of(struct wire_text);
/* Accepts either case. */
bool digest_parse(struct wire_text, struct digest *);

#endif
