/* shares: see shares.h. */
#include "lib/node/keys/shares.h"
#include "lib/base/err.h"
#include "lib/core/kit/heap.h"
#include "lib/node/keys/records.h"

#include <stdlib.h>

/* --- Prefixes --- */

/* A hashed name has "@", the digits of the client's hash and of the name's hash, and "~". */
enum { HASH_DIGITS = 12, HASHES_END = 1 + 2 * HASH_DIGITS };

static bool is_hashed(struct wire_text name)
{
	if (name.len <= HASHES_END || name.p[HASHES_END] != '~')
		return false;
	return strspn(name.p + 1, "0123456789abcdef") == HASHES_END - 1;
}

struct wire_text client_prefix(struct wire_text name)
{
	const char *slash;

	if (!name.len || *name.p != '@')
		return (struct wire_text){ "", 0 };
	if (is_hashed(name))
		return (struct wire_text){ name.p, 1 + HASH_DIGITS };
	slash = memchr(name.p, '/', name.len);
	return (struct wire_text){ name.p, slash ? (size_t)(slash + 1 - name.p) : 0 };
}

/* --- The heaps --- */

static bool is_larger(const void *context, const void *left, const void *right)
{
	enum share_measure measure = *(const enum share_measure *)context;
	const struct share *a = *(struct share *const *)left, *b = *(struct share *const *)right;

	if (a->amount[measure] != b->amount[measure])
		return a->amount[measure] > b->amount[measure];
	return strcmp(a->prefix, b->prefix) < 0;
}

static void moved_by_count(const void *item, size_t place)
{
	(*(struct share *const *)item)->place[SHARE_COUNT] = (uint32_t)place;
}

static void moved_by_bytes(const void *item, size_t place)
{
	(*(struct share *const *)item)->place[SHARE_BYTES] = (uint32_t)place;
}

static const struct heap_order orders[SHARE_MEASURES] = {
	[SHARE_COUNT] = { .size = sizeof(struct share *), .before = is_larger, .moved = moved_by_count },
	[SHARE_BYTES] = { .size = sizeof(struct share *), .before = is_larger, .moved = moved_by_bytes },
};

static void put(struct shares *shares, enum share_measure measure, size_t place, struct share *share)
{
	heap_put(&orders[measure], &measure, shares->heap[measure], shares->count, place, &share);
}

void shares_add(struct shares *shares, struct share *share, enum share_measure measure, int64_t amount)
{
	share->amount[measure] += (uint64_t)amount;
	put(shares, measure, share->place[measure], share);
}

/* --- The table --- */

void shares_init(struct shares *shares, const uint8_t seed[16])
{
	*shares = (struct shares){ 0 };
	memcpy(shares->seed, seed, sizeof(shares->seed));
	table_init(&shares->table);
}

void shares_release(struct shares *shares)
{
	for (size_t i = 0; i < shares->count; i++)
		free(shares_at(shares, i));
	for (enum share_measure measure = 0; measure < SHARE_MEASURES; measure++)
		free(shares->heap[measure]);
	table_release(&shares->table);
}

static uint64_t hash_of(const struct shares *shares, struct wire_text prefix)
{
	return records_hash(shares->seed, prefix.p, prefix.len);
}

static bool has_prefix(const void *share, const void *prefix)
{
	return wire_text_equal(share_prefix(share), *(const struct wire_text *)prefix);
}

struct share *shares_find(const struct shares *shares, struct wire_text prefix)
{
	return table_find(&shares->table, hash_of(shares, prefix), has_prefix, &prefix);
}

struct share *shares_open(struct shares *shares, struct wire_text prefix)
{
	struct share *share = shares_find(shares, prefix);

	if (share)
		return share;
	share = must_calloc(1, sizeof(*share) + prefix.len + 1);
	share->prefix_len = (uint32_t)prefix.len;
	memcpy(share->prefix, prefix.p, prefix.len);
	table_add(&shares->table, hash_of(shares, prefix), share);
	shares->count++;
	for (enum share_measure measure = 0; measure < SHARE_MEASURES; measure++) {
		MUST_RESERVE(shares->heap[measure], shares->room[measure], shares->count);
		put(shares, measure, shares->count - 1, share);
	}
	return share;
}

void shares_close(struct shares *shares, struct share *share)
{
	shares->count--;
	for (enum share_measure measure = 0; measure < SHARE_MEASURES; measure++)
		if (share->place[measure] < shares->count)
			put(shares, measure, share->place[measure], shares->heap[measure][shares->count]);
	table_remove(&shares->table, hash_of(shares, share_prefix(share)), share);
	free(share);
}
