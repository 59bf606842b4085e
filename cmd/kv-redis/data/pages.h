/*
 * pages: lists the keys of one database that match a pattern, one request at a time.
 *
 * The store sorts keys by their JSON text.  So a database is two ranges of keys with a common prefix: its strings and
 * its base64 objects.  A pattern's literal prefix narrows the first range.
 */
#ifndef KV_REDIS_PAGES_H
#define KV_REDIS_PAGES_H

#include "cmd/kv-redis/cluster/backend.h"

enum { PAGES_RANGES = 2 };

struct pages {
	unsigned database;
	struct buf pattern;
	struct buf prefixes[PAGES_RANGES];      /* of the JSON text of each range's keys */

	struct buf after;               /* the last key examined, as JSON; empty at first.  The caller may set it. */
	bool deletes;                   /* set by the caller, who will delete the keys */
	bool ended;
	size_t examined;                /* the keys so far, matching or not */
	struct buf key;
};

/* Gets a matching key, as bytes and as JSON, and the outline of its value.  It must not use the backend. */
typedef void pages_visit(void *visitor, struct wire_text key, struct wire_text json, const struct wire_value *value);

void pages_init(struct pages *, unsigned database, struct wire_text pattern);
void pages_release(struct pages *);

/* Examines at most `limit` further keys, and fewer if the pattern is costly. */
enum backend_outcome pages_next(struct pages *, struct backend *, size_t limit, pages_visit *, void *visitor);

#endif
