/* listing: KEYS, SCAN, DBSIZE and FLUSHDB.  Each step handles one page of keys, so other commands run in between. */
#ifndef KV_REDIS_LISTING_H
#define KV_REDIS_LISTING_H

#include "cmd/kv-redis/cluster/backend.h"
#include "cmd/kv-redis/commands/call.h"
#include "cmd/kv-redis/commands/cursors.h"

struct listing;

/* Returns nullptr after it has replied with an error. */
struct listing *listing_new(struct call *, struct cursors *);
/* Accepts nullptr. */
void listing_free(struct listing *);
/* Returns the memory in use for collected keys.  Accepts nullptr. */
size_t listing_bytes(const struct listing *);

/* After a failure, the listing is over. */
enum backend_outcome listing_step(struct listing *, struct backend *);
bool listing_is_complete(const struct listing *);
void listing_put_reply(const struct listing *, struct cursors *, struct buf *out);

/* --- Also for HSCAN and SSCAN --- */

#define LISTING_INVALID_CURSOR "ERR invalid cursor"

struct scan_options {
	struct wire_text pattern, type; /* p nullptr: any type */
	int64_t count;
};

bool listing_parse_cursor(struct wire_text, uint64_t *);
/* Parses the arguments from this position on.  Returns nullptr, or the error. */
const char *listing_parse_options(const struct call *, size_t first, struct scan_options *);

#endif
