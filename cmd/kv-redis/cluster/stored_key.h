/* stored_key: the state of one key, as the store has returned it. */
#ifndef KV_REDIS_STORED_KEY_H
#define KV_REDIS_STORED_KEY_H

#include "lib/base/json/value.h"

/* All zero is a missing key. */
struct stored_key {
	struct wire_value value;        /* absent: the key is missing */
	uint64_t index;                 /* of its last change; for a missing key, one at which it was missing, or 0 */
	uint64_t ttl_ms;                /* the remaining time; 0: it has no timer */
};

#endif
