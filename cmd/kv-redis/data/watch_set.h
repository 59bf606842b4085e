/*
 * watch_set: the keys that one connection watches, each with the index that WATCH has read.
 *
 * The commit of an EXEC requires that each key is `unchanged` or `absent`.  The process also breaks a set when a round
 * changes one of its keys, which saves a commit that would fail.
 */
#ifndef KV_REDIS_WATCH_SET_H
#define KV_REDIS_WATCH_SET_H

#include "lib/core/kit/linked.h"
#include "cmd/kv-redis/data/view.h"

struct watched_key {
	size_t offset, len;             /* the key as JSON, in the set's `text` */
	bool existed;
	uint64_t index;                 /* 0: the cluster lacks `absent`, so the key must only be missing again */
};

/* All zero is an empty set. */
struct watch_set {
	struct watched_key *keys;
	size_t count, room;
	struct buf text;
	bool broken;                    /* EXEC must abort */
	struct linked_node link;     /* while the set has keys */
};

struct wire_text watch_set_key(const struct watch_set *, size_t i);
bool watch_set_has(const struct watch_set *, struct wire_text key);
void watch_set_add(struct watch_set *, struct linked_list *all, struct wire_text key, const struct stored_key *);
void watch_set_clear(struct watch_set *);

/* True if the current run has changed one of the keys. */
bool watch_set_is_changed(const struct watch_set *, const struct view *);

/* Breaks the sets that the commit of the view's last run has invalidated. */
void watch_sets_notice_commit(struct linked_list *, const struct view *);

#endif
