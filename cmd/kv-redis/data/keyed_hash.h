/* keyed_hash: a hash with a secret of this process, so that an application's users cannot choose names that collide. */
#ifndef KV_REDIS_KEYED_HASH_H
#define KV_REDIS_KEYED_HASH_H

#include "lib/base/json/value.h"

uint64_t keyed_hash(struct wire_text);

#endif
