/*
 * shares: how many sessions or leases each client holds, and which client holds the most.
 *
 * Under rights, netfault starts each name with a prefix that no other client can use (cmd/netfault/rights/scope.h).  The prefix
 * has the client's name or its hash, so the hash identifies the client here.  All other names belong to one unnamed client.
 *
 * A share exists only while its client holds something, so the limits on sessions and leases also bound the shares.
 * Ties are broken by the client's id, so no result depends on a hash seed or on the order of insertion.
 */
#ifndef KEYS_SHARES_H
#define KEYS_SHARES_H

#include "lib/base/json/wire.h"
#include "lib/core/kit/linked.h"
#include "lib/node/keys/table.h"

enum { CLIENT_UNNAMED = 0 };
enum share_measure {
	SHARE_COUNT,
	SHARE_BYTES,            /* of the texts of replies, in memory */
	SHARE_STORED_BYTES,     /* of all replies, in a snapshot */
	SHARE_GUARDED,          /* sessions */
	SHARE_MEASURES,
};

struct share {
	uint64_t client;
	uint64_t amount[SHARE_MEASURES];
	uint32_t place[SHARE_MEASURES];         /* in the heaps */
	struct linked_queue sessions;           /* in session_order */
	struct session *next_candidate;         /* valid only during sessions_evict_largest_guarded */
	uint64_t forgotten;                     /* the greatest stamp of the client's evicted sessions */
};

struct shares {
	struct table table;                     /* by client */
	struct share **heap[SHARE_MEASURES];    /* each has all shares, and starts with the largest */
	size_t count, room[SHARE_MEASURES];
	uint8_t seed[16];
};

/* Returns "@shop/" for "@shop/x", "@" and the client's hash for a hashed name, or an empty text. */
struct wire_text client_prefix(struct wire_text name);

static inline bool has_client_prefix(struct wire_text name)
{
	return name.len && *name.p == '@' && client_prefix(name).len;
}

/* Returns 2^48 plus the client's hash, or CLIENT_UNNAMED.  Snapshots store this id, so it must never change. */
uint64_t client_id_of(struct wire_text name);
bool client_id_is_valid(uint64_t id);

void shares_init(struct shares *, const uint8_t seed[16]);
void shares_release(struct shares *);

/* Returns nullptr if the client has no share. */
struct share *shares_find(const struct shares *, uint64_t client);
/* Returns the client's share, which is created if necessary. */
struct share *shares_open(struct shares *, uint64_t client);
void shares_close(struct shares *, struct share *);
/* Adds a positive or negative amount. */
void shares_add(struct shares *, struct share *, enum share_measure, int64_t amount);

/* Returns nullptr if there is no share. */
static inline struct share *shares_largest(const struct shares *shares, enum share_measure measure)
{
	return shares->count ? shares->heap[measure][0] : nullptr;
}

/* Iterates over all shares, in an order that may differ between nodes. */
static inline struct share *shares_at(const struct shares *shares, size_t position)
{
	return shares->heap[SHARE_COUNT][position];
}

#endif
