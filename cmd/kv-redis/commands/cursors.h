/*
 * cursors: the positions of running SCANs.  Clients require an integer, so each cursor is a random number below 2^53
 * that stands for the last key examined.
 *
 * A full table drops the oldest cursor that a client has already continued from.  So a fast scan does not displace the
 * cursor of a slow one.
 */
#ifndef KV_REDIS_CURSORS_H
#define KV_REDIS_CURSORS_H

#include "lib/base/buf.h"
#include "lib/base/json/value.h"
#include "cmd/kv-redis/protocol/limits.h"

/* All zero is an empty table. */
struct cursors {
	struct scan_cursor {
		uint64_t number;        /* 0: the slot is free */
		uint64_t serial;        /* the order of creation */
		bool is_latest;         /* no client has continued from it */
		struct buf key;
	} slots[REDIS_CURSORS_MAX];
	uint64_t created;
};

uint64_t cursors_add(struct cursors *, struct wire_text key);

/* Appends the cursor's key.  Returns false if the cursor is unknown. */
bool cursors_find(struct cursors *, uint64_t number, struct buf *key);

#endif
