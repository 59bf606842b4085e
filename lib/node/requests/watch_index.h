/*
 * watch_index: finds the watches whose filters match a change, without looking at the others.
 *
 * A filter becomes one term per alternative: usually one, two with a `holder`, and one per channel.  A filter that
 * nothing can match has none.  Each term refers to a slot, which all equal terms share.  The slots of keys, of prefixes and
 * of channels are in three tries, and the slot of a key or a prefix has a further trie of values.
 *
 * A slot has two lists, and a search reads one of them.  A term that is in neither list costs a search nothing.
 */
#ifndef NODE_REQUESTS_WATCH_INDEX_H
#define NODE_REQUESTS_WATCH_INDEX_H

#include "lib/core/kit/linked.h"
#include "lib/node/keys/changes.h"
#include "lib/node/keys/filter.h"
#include "lib/node/kit/trie.h"

enum watch_list { WATCH_LIST_CURRENT, WATCH_LIST_SWEEP, WATCH_LISTS };
enum watch_subject { WATCH_KEY, WATCH_PREFIX, WATCH_CHANNEL, WATCH_SUBJECTS };

/* The terms of a watch are an array. */
struct watch_term {
	struct linked_node link;
	struct watch_slot *slot;
	uint16_t number;                /* in that array */
	uint8_t subject;                /* enum watch_subject */
	bool has_value;
};

struct watch_index {
	struct trie slots[WATCH_SUBJECTS];
	struct trie_memory memory;
	struct watch_term **found;      /* the result of the last search */
	size_t found_count, found_room;
	uint64_t searches;              /* of channels */
};

void watch_index_init(struct watch_index *);
/* The index must be empty. */
void watch_index_release(struct watch_index *);
size_t watch_index_bytes(const struct watch_index *);

size_t watch_index_count_terms(const struct kv_filter *);
/* Fills in that many terms, which are in no list.  Returns the bytes of their slots, as if no other term shared them. */
size_t watch_index_add(struct watch_index *, const struct kv_filter *, struct watch_term *);
/* The terms must be in no list. */
void watch_index_remove(struct watch_index *, struct watch_term *, size_t count);
/* True if the filter has exactly these terms. */
bool watch_index_is_same(const struct kv_filter *, const struct watch_term *, size_t count);

void watch_index_link(struct watch_term *, size_t count, enum watch_list);
void watch_index_unlink(struct watch_term *, size_t count);

/* Sets `found` to the terms in this list that the change matches.  Several of them can belong to one watch. */
void watch_index_search(struct watch_index *, enum watch_list, const struct kv_change *);

#endif
