/* deletions: see deletions.h */
#include "lib/node/keys/deletions.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/cli/value.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

enum { BUCKETS_PER_LINE = 256, BUCKET_BYTES = 9 };

/* The low 16 bits of SipHash-2-4 with a key of zeros. */
static size_t bucket_of(struct wire_text key)
{
	static const uint8_t zeros[crypto_shorthash_KEYBYTES];
	uint8_t hash[crypto_shorthash_BYTES];

	crypto_shorthash(hash, (const uint8_t *)key.p, key.len, zeros);
	return (hash[0] | (size_t)hash[1] << 8) % KV_DELETION_BUCKETS;
}

static void set_bucket(struct deletions *d, size_t bucket, uint64_t index)
{
	assert(index > d->floor);
	if (!d->index)
		d->index = must_calloc(KV_DELETION_BUCKETS, sizeof(*d->index));
	d->used += !d->index[bucket];
	d->index[bucket] = index;
}

void deletions_reset(struct deletions *d, uint64_t floor)
{
	free(d->index);
	*d = (struct deletions){ .floor = floor };
}

void deletions_record(struct deletions *d, struct wire_text key, uint64_t index)
{
	set_bucket(d, bucket_of(key), index);
}

uint64_t deletions_last(const struct deletions *d, struct wire_text key)
{
	if (!d->index)
		return d->floor;
	return later(d->floor, d->index[bucket_of(key)]);
}

/* --- Snapshots --- */

uint64_t deletions_bytes(const struct deletions *d, uint64_t index)
{
	return d->used * (BUCKET_BYTES + buf_u64_len(index));
}

void deletions_write(const struct deletions *d, struct buf *lines)
{
	for (size_t bucket = 0, written = 0; written < d->used; bucket++) {
		if (!d->index[bucket])
			continue;
		buf_puts(lines, written % BUCKETS_PER_LINE ? ",[" : "{\"deleted\":[[");
		buf_u64(lines, bucket);
		buf_putc(lines, ',');
		buf_u64(lines, d->index[bucket]);
		buf_putc(lines, ']');
		written++;
		if (written % BUCKETS_PER_LINE == 0 || written == d->used)
			buf_puts(lines, "]}\n");
	}
}

struct pair { uint64_t bucket, index; };

static bool parse_pair(const struct deletions *d, struct wire_value json, struct pair *pair)
{
	struct wire_value element[3];

	if (value_elements(json, element, 3) != 2 || !wire_u64(&element[0], &pair->bucket) ||
	    !wire_u64(&element[1], &pair->index))
		return false;
	return pair->bucket < KV_DELETION_BUCKETS && pair->index > d->floor && !(d->index && d->index[pair->bucket]);
}

bool deletions_load(struct deletions *d, const struct wire_value *array, uint64_t *newest)
{
	struct pair pairs[BUCKETS_PER_LINE];
	struct wire_value json;
	struct wire_walk walk;
	size_t count = 0;

	if (!wire_walk_init(&walk, array->json))
		return false;
	for (; wire_walk_next(&walk, &json); count++) {
		if (count == BUCKETS_PER_LINE || !parse_pair(d, json, &pairs[count]))
			return false;
		if (count && pairs[count].bucket <= pairs[count - 1].bucket)
			return false;
	}
	*newest = 0;
	for (size_t i = 0; i < count; i++) {
		set_bucket(d, (size_t)pairs[i].bucket, pairs[i].index);
		*newest = later(*newest, pairs[i].index);
	}
	return true;
}
