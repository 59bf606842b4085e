/*
 * top: the keys that occur most in a stream, in bounded memory however many different ones there are.
 *
 * Exact while all different keys have room.  When they have none, the median of the counts is taken off every count, and keys
 * with nothing left go: Misra and Gries (1982), with the median of Anderson et al., "A High-Performance Algorithm for
 * Identifying Frequent Items in Data Streams" (2017).  So a count is never too high, and too low by `missed` at most.  Each
 * time half of the keys lose as much as `missed` gains: it is at most 2 / TOP_KEYS_MAX of the stream.
 */
#ifndef HASHRING_TOP_H
#define HASHRING_TOP_H

#include "lib/core/ring/ring.h"

enum {
	TOP_KEYS_MAX = 1 << 20,
	TOP_TEXT_BYTES_MAX = 1 << 28,   /* of the keys together; one more may go beyond */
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
	uint32_t *slot;                 /* open addressing, 2 * room: 1 + the place in `key`, or 0 */
	uint8_t *text;                  /* FLOW_SLACK may be read behind each key, as behind a record */
	size_t text_len, text_room;
	uint64_t missed;
	uint8_t secret[TOP_SECRET_BYTES];       /* of the hash, so that nobody can choose keys that share a slot */
	unsigned cpu;                   /* as ring_conf has it */
};

/* Those that are merged have one secret. */
void top_init(struct top *, const uint8_t secret[TOP_SECRET_BYTES], unsigned cpu);
void top_release(struct top *);

/* Counts up to TOP_BATCH keys, which are copied. */
void top_add(struct top *, const struct ring_key *, size_t n);
void top_merge(struct top *, const struct top *from);

/* Puts the keys into order, the most frequent first, and equal ones by their bytes.  Nothing can be added after it. */
void top_sort(struct top *);

#endif
