/*
 * changes: the last changes of keys, in memory, for watches that begin in the past or are behind.
 *
 * They are what the log had from some index on, in its order, and so the same on every node; how far back it goes differs.  Memory
 * is bounded by KV_CHANGES_BYTES_MAX, where the oldest go first.
 */
#ifndef KEYS_CHANGES_H
#define KEYS_CHANGES_H

#include "lib/core/kit/knob.h"
#include "lib/base/json/wire.h"

#include <stdbool.h>
#include <stdint.h>

#define KV_CHANGES_BYTES_MAX KNOB(KV_CHANGES_BYTES_MAX, 64 << 20)

struct kv;

/* A value is in two pieces, of which the second may be empty; where the first has no p the key is not there. */
struct kv_change {
	uint64_t index;                 /* of the command */
	struct wire_text key;           /* in canonical form */
	struct wire_text value[2], before[2];
};

/*
 * The place of the first change of this index of the log or a later one.  False: not all from there on are remembered, and *index is
 * the first from which they are.
 */
__attribute__((warn_unused_result))
bool kv_changes_from(const struct kv *, uint64_t *index, uint64_t *place);

/* The change at the place, which moves on; its texts are valid until the kv changes.  KV_FORGOTTEN: it is not remembered any more. */
enum kv_next { KV_CHANGE, KV_NO_MORE, KV_FORGOTTEN };
enum kv_next kv_change_next(const struct kv *, uint64_t *place, struct kv_change *);

/* The state has come from a snapshot that has all before this index, and is whole: what led to it is not known. */
void kv_changes_begin(struct kv *, uint64_t index);

/* --- Inside the kv module --- */

struct changes;
struct key;
struct record;
struct value;

struct changes *changes_new(void);
void changes_free(struct changes *);

/*
 * Before a key changes: `r` is its record, or NULL; `value` is what state_put stores, or {0} where the key is deleted.  A list that is
 * appended to is not copied.
 */
void changes_add(struct changes *, uint64_t index, const struct key *, const struct record *r, struct value);

#endif
