/*
 * changes: an in-memory history of recent key changes, for watches that start in the past or lag behind.
 *
 * The history has all changes from some index on, in log order.  It is the same on every node, except for how far back
 * it reaches.  It takes at most KV_CHANGES_BYTES_MAX, and less if memory is short.  The oldest changes are dropped first.  The limit
 * counts the uncompressed size, so compression saves memory and does not change how far back the history reaches.
 */
#ifndef KEYS_CHANGES_H
#define KEYS_CHANGES_H

#include "lib/core/kit/knob.h"
#include "lib/base/json/wire.h"

#include <stdint.h>

#define KV_CHANGES_BYTES_MAX KNOB(KV_CHANGES_BYTES_MAX, 64 << 20)

struct kv;

/* Each value is the concatenation of two pieces; the second may be empty. [0].p is nullptr if the key is absent. */
struct kv_change {
	uint64_t index;                 /* of the command */
	struct wire_text key;           /* in canonical form */
	struct wire_text value[2], before[2];
};

/*
 * Sets *place to the position of the first change at or after the log index *index.  Returns false if the history does
 * not reach back that far, and sets *index to the first index that it covers.
 */
[[nodiscard]]
bool kv_changes_from(const struct kv *, uint64_t *index, uint64_t *place);

/* Reads the change at *place and advances.  The texts are valid until the kv changes.  KV_FORGOTTEN: it was dropped. */
enum kv_next { KV_CHANGE, KV_NO_MORE, KV_FORGOTTEN };
enum kv_next kv_change_next(const struct kv *, uint64_t *place, struct kv_change *);

/* Call after loading a complete snapshot of all entries before `index`.  The history starts at that index. */
void kv_changes_begin(struct kv *, uint64_t index);

/* --- Inside the kv module --- */

struct changes;
struct key;
struct record;
struct value;

struct changes *changes_new(void);
void changes_free(struct changes *);
/* Lowers the limit, and drops what exceeds it.  0 restores the usual limit. */
void changes_set_limit(struct changes *, size_t bytes);

/*
 * Call before a key changes.  `r` is its record, or nullptr. `value` is what state_put will store, or {} for a deletion.
 * An append to a long list does not copy the list.
 */
void changes_add(struct changes *, uint64_t index, const struct key *, const struct record *r, struct value);

/* True if a complete block has not been compressed yet. */
bool changes_can_pack(const struct changes *);
/* Permits compression if the history was nearly unused since the last call, and until it is used more. */
void changes_begin_packing(struct changes *);
/* Compresses a part of the history.  False: none is left, or compression is not permitted. */
bool changes_pack(struct changes *);

#endif
