/*
 * transaction: fetches a view's keys from the store, and commits the view as one optimistic transaction:
 *
 *     ["missing",TURN_KEY]                        unless this process has the turn
 *     ["unchanged",K,INDEX] or ["missing",K]      for each watched key
 *     ["is",K,V], "unchanged" or "missing"        for each key read
 *     ["w",K,V] or ["d",K]                        for each key changed
 *
 * A batched fetch reads all keys at one instant, but returns at most 4 MiB.  It also returns null for a missing key, as
 * for a stored null, so the commit or a second batch must confirm that the key is missing.  A fetch key by key has
 * neither problem, but its values must be verified together.
 */
#ifndef KV_REDIS_TRANSACTION_H
#define KV_REDIS_TRANSACTION_H

#include "lib/kv/redis/turn.h"
#include "lib/kv/redis/view.h"

struct transaction {
	struct backend *backend;
	struct turn *turn;
	struct view *view;
	bool key_by_key;
	unsigned batches;               /* the fetches in a row */
	/* After BACKEND_CONFLICT.  For a watched key, its set has been broken. */
	enum transaction_conflict { CONFLICT_TURN, CONFLICT_WATCH, CONFLICT_READ } conflict;
};

/* True if the last run's results are not valid before another fetch and another run. */
bool transaction_needs_fetch(const struct transaction *);
/* Fetches every key that the view's runs have read. */
enum backend_outcome transaction_fetch(struct transaction *);

/* True if the last run's commit has no room for the condition on the turn. */
bool transaction_omits_turn(const struct transaction *);
/* Commits the last run, which needs no fetch.  A run without changes is only verified, as far as that is necessary. */
enum backend_outcome transaction_commit(struct transaction *);

/* Appends `["NAME",KEY` to a txn request.  The caller appends any further element, and the closing bracket. */
void transaction_put_operation(struct request *, const char *name, struct wire_text key);
/* Appends a whole `r` operation. */
void transaction_put_read(struct request *, struct wire_text key);

#endif
