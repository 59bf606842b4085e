/*
 * watch_set: the keys that one connection watches, each with the index of its last change before WATCH.
 *
 * The commit of an EXEC requires that each key is `unchanged` or still `missing`.  The latter overlooks a key that was
 * created and deleted.  So the process also breaks a set whenever a round changes such a key, or finds it in the store.
 */
#ifndef KV_REDIS_WATCH_SET_H
#define KV_REDIS_WATCH_SET_H

#include "lib/kv/redis/view.h"

#include <sys/queue.h>

struct watched_key {
	size_t offset, len;             /* the key as JSON, in the set's `text` */
	uint64_t index;                 /* 0: the key was missing */
};

/* All zero is an empty set. */
struct watch_set {
	struct watched_key *keys;
	size_t count, room;
	struct buf text;
	bool broken;                    /* EXEC must abort */
	LIST_ENTRY(watch_set) link;     /* while the set has keys */
};

LIST_HEAD(watch_sets, watch_set);

struct wire_text watch_set_key(const struct watch_set *, size_t i);
bool watch_set_has(const struct watch_set *, struct wire_text key);
void watch_set_add(struct watch_set *, struct watch_sets *all, struct wire_text key, uint64_t index);
void watch_set_clear(struct watch_set *);

/* True if the current run has changed one of the keys. */
bool watch_set_is_changed(const struct watch_set *, const struct view *);

/* These break the sets that the view's last fetch, or the commit of its last run, has invalidated. */
void watch_sets_notice_fetch(struct watch_sets *, const struct view *);
void watch_sets_notice_commit(struct watch_sets *, const struct view *);
/* The same for an existing key that WATCH or a listing has found. */
void watch_sets_notice_key(struct watch_sets *, struct wire_text key);

#endif
