/* shares: see shares.h. */
#include "lib/node/keys/shares.h"
#include "lib/base/err.h"
#include "lib/core/kit/heap.h"
#include "lib/node/keys/records.h"

#include <sodium.h>
#include <stdlib.h>

/* --- Clients --- */

/* A hashed name has "@", the digits of the client's hash and of the name's hash, and "~". */
enum { HASH_BYTES = 6, HASH_DIGITS = 2 * HASH_BYTES, HASHES_END = 1 + 2 * HASH_DIGITS };
enum { CACHED_CLIENTS = 64 };

#define NAMED_BIT (UINT64_C(1) << 8 * HASH_BYTES)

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

static uint64_t id_of_hash(const unsigned char *hash)
{
	uint64_t number = 0;

	for (size_t i = 0; i < HASH_BYTES; i++)
		number = number << 8 | hash[i];
	return NAMED_BIT | number;
}

static uint64_t hash_client(struct wire_text client)
{
	unsigned char hash[crypto_generichash_blake2b_BYTES];

	crypto_generichash_blake2b(hash, sizeof(hash), (const unsigned char *)client.p, client.len, nullptr, 0);
	return id_of_hash(hash);
}

/* Each request needs the id several times, and the hash costs about as much as a write. */
static uint64_t hash_client_cached(struct wire_text client)
{
	static thread_local struct cached_client {
		uint64_t id;
		size_t len;
		char name[WIRE_NAME_BYTES_MAX];
	} cache[CACHED_CLIENTS];
	struct cached_client *cached;
	size_t slot = 0;

	if (client.len > sizeof(cached->name))
		return hash_client(client);
	for (size_t i = 0; i < client.len; i++)
		slot = slot * 31 + (unsigned char)client.p[i];
	cached = &cache[slot % CACHED_CLIENTS];
	if (!cached->id || !wire_text_equal((struct wire_text){ cached->name, cached->len }, client)) {
		*cached = (struct cached_client){ .id = hash_client(client), .len = client.len };
		memcpy(cached->name, client.p, client.len);
	}
	return cached->id;
}

uint64_t client_id_of(struct wire_text name)
{
	struct wire_text prefix = client_prefix(name);
	unsigned char hash[HASH_BYTES];

	if (!prefix.len)
		return CLIENT_UNNAMED;
	if (prefix.p[prefix.len - 1] == '/')
		return hash_client_cached((struct wire_text){ prefix.p + 1, prefix.len - 2 });
	sodium_hex2bin(hash, sizeof(hash), prefix.p + 1, HASH_DIGITS, nullptr, nullptr, nullptr);
	return id_of_hash(hash);
}

bool client_id_is_valid(uint64_t id)
{
	return id == CLIENT_UNNAMED || id / NAMED_BIT == 1;
}

/* --- The heaps --- */

static bool is_larger(const void *context, const void *left, const void *right)
{
	enum share_measure measure = *(const enum share_measure *)context;
	const struct share *a = *(struct share *const *)left, *b = *(struct share *const *)right;

	if (a->amount[measure] != b->amount[measure])
		return a->amount[measure] > b->amount[measure];
	return a->client < b->client;
}

static void moved_by_count(const void *item, size_t place)
{
	(*(struct share *const *)item)->place[SHARE_COUNT] = (uint32_t)place;
}

static void moved_by_bytes(const void *item, size_t place)
{
	(*(struct share *const *)item)->place[SHARE_BYTES] = (uint32_t)place;
}

static void moved_by_stored(const void *item, size_t place)
{
	(*(struct share *const *)item)->place[SHARE_STORED_BYTES] = (uint32_t)place;
}

static void moved_by_guarded(const void *item, size_t place)
{
	(*(struct share *const *)item)->place[SHARE_GUARDED] = (uint32_t)place;
}

static const struct heap_order orders[SHARE_MEASURES] = {
	[SHARE_COUNT] = { .size = sizeof(struct share *), .before = is_larger, .moved = moved_by_count },
	[SHARE_BYTES] = { .size = sizeof(struct share *), .before = is_larger, .moved = moved_by_bytes },
	[SHARE_STORED_BYTES] = { .size = sizeof(struct share *), .before = is_larger, .moved = moved_by_stored },
	[SHARE_GUARDED] = { .size = sizeof(struct share *), .before = is_larger, .moved = moved_by_guarded },
};

static void put(struct shares *shares, enum share_measure measure, size_t place, struct share *share)
{
	heap_put(&orders[measure], &measure, shares->heap[measure], shares->count, place, &share);
}

void shares_add(struct shares *shares, struct share *share, enum share_measure measure, int64_t amount)
{
	if (!amount)
		return;
	share->amount[measure] += (uint64_t)amount;
	put(shares, measure, share->place[measure], share);
}

/* --- The table --- */

void shares_init(struct shares *shares, const uint8_t seed[16])
{
	*shares = (struct shares){};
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

static uint64_t hash_of(const struct shares *shares, uint64_t client)
{
	return records_hash(shares->seed, (const char *)&client, sizeof(client));
}

static bool has_client(const void *share, const void *client)
{
	return ((const struct share *)share)->client == *(const uint64_t *)client;
}

struct share *shares_find(const struct shares *shares, uint64_t client)
{
	return table_find(&shares->table, hash_of(shares, client), has_client, &client);
}

struct share *shares_open(struct shares *shares, uint64_t client)
{
	struct share *share = shares_find(shares, client);

	if (share)
		return share;
	share = must_calloc(1, sizeof(*share));
	share->client = client;
	table_add(&shares->table, hash_of(shares, client), share);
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
	table_remove(&shares->table, hash_of(shares, share->client), share);
	free(share);
}
