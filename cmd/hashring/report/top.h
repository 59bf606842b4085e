/*
 * top: finds the most frequent keys of a stream in bounded memory, however many distinct keys it has.
 *
 * Counts are exact until the table is full.  Then the median count is subtracted from every count, and keys with
 * nothing left are dropped: Misra and Gries (1982), with the median of Anderson et al., "A High-Performance Algorithm
 * for Identifying Frequent Items in Data Streams" (2017).  So a count is never too high, and is too low by at most
 * `missed`.  Each time, half of the keys lose as much as `missed` gains, so `missed` is at most 2 / TOP_KEYS_MAX of the
 * stream unless TOP_TEXT_BYTES_MAX is reached first.
 */
#ifndef HASHRING_TOP_H
#define HASHRING_TOP_H

#include "lib/core/ring/ring.h"

enum {
	TOP_KEYS_MAX = 1 << 20,
	TOP_TEXT_BYTES_MAX = 1 << 28,   /* of all keys together; the last key may exceed it */
	TOP_BATCH = 256,
	TOP_SECRET_BYTES = 16,
};

struct top_key {
	uint64_t hash, count;
	size_t at, len;                 /* in top.text */
};

struct top {
	struct top_key *key;
	uint32_t keys, room;
	uint32_t *slot;                 /* open addressing, 2 * room slots: 1 + an index into `key`, or 0 */
	uint8_t *text;                  /* as with records, FLOW_SLACK bytes are readable after each key */
	size_t text_len, text_room;
	uint64_t missed;
	uint8_t secret[TOP_SECRET_BYTES];       /* the hash key, so that nobody can choose keys that collide */
	unsigned cpu;                   /* as in ring_conf */
};

/* Tables that will be merged must use the same secret. */
void top_init(struct top *, const uint8_t secret[TOP_SECRET_BYTES], unsigned cpu);
void top_release(struct top *);

/* Counts up to TOP_BATCH keys, which are copied. */
void top_add(struct top *, const struct ring_key *, size_t n);
void top_merge(struct top *, const struct top *from);

/* Sorts the keys by descending count, and ties by their bytes.  No key can be added afterwards. */
void top_sort(struct top *);

#endif
