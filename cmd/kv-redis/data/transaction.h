/*
 * transaction: fetches a view's keys from the store, and commits the view as one optimistic transaction:
 *
 *     ["missing",TURN_KEY]                        unless this process has the turn
 *     ["unchanged",K,INDEX] or ["absent",K,INDEX] for each watched key
 *     ["unchanged",K,INDEX] or ["missing",K]      for each key read
 *     ["w",K,V] or ["d",K], and ["ttl",K,TIME]    for each key changed
 *
 * A run without changes needs that transaction only for watched keys, or if its fetch was stale or took several requests.
 * A stale fetch saves the round trip to a majority.  It is safe, because the transaction tests every key that was read.
 */
#ifndef KV_REDIS_TRANSACTION_H
#define KV_REDIS_TRANSACTION_H

#include "cmd/kv-redis/cluster/turn.h"
#include "cmd/kv-redis/data/view.h"

struct transaction {
	struct backend *backend;
	struct turn *turn;
	struct view *view;
	bool expects_changes;           /* set by the caller: the next fetch may be stale */
	bool is_fetch_stale;
	bool is_fetch_linearizable;     /* the last fetch read all its keys at one instant of the round */
	/* After BACKEND_CONFLICT.  For a watched key, its set has been broken. */
	enum transaction_conflict { CONFLICT_TURN, CONFLICT_WATCH, CONFLICT_READ, CONFLICT_EXPIRY } conflict;
};

/* Fetches every key that the view's runs have read.  See fetch_all for `may_divide`. */
enum backend_outcome transaction_fetch(struct transaction *, bool may_divide);

/* True if the last run's commit has no room for the condition on the turn. */
bool transaction_omits_turn(const struct transaction *);
/* Commits the last run, which needs no fetch.  A run without changes is only verified, as far as that is necessary. */
enum backend_outcome transaction_commit(struct transaction *);

#endif
