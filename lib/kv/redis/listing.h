/* listing: KEYS, SCAN, DBSIZE and FLUSHDB.  Each step handles one page of keys, so other commands run in between. */
#ifndef KV_REDIS_LISTING_H
#define KV_REDIS_LISTING_H

#include "lib/kv/redis/backend.h"
#include "lib/kv/redis/call.h"
#include "lib/kv/redis/cursors.h"

struct listing;

/* Returns NULL after it has replied with an error. */
struct listing *listing_new(struct call *, struct cursors *);
/* Accepts NULL. */
void listing_free(struct listing *);
/* Returns the memory in use for collected keys.  Accepts NULL. */
size_t listing_bytes(const struct listing *);

/* After a failure, the listing is over. */
enum backend_outcome listing_step(struct listing *, struct backend *);
bool listing_is_complete(const struct listing *);
void listing_put_reply(const struct listing *, struct cursors *, struct buf *out);

#endif
