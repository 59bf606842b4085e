/*
 * view: the keys that one round uses, as the commands see them.
 *
 * A run executes the round's commands against the view.  A read of a key that has not been fetched counts as a miss and
 * finds nothing, so a run with misses must be discarded.  A run without misses leaves the transaction to commit: the
 * entries that are `read`, the guards, and the entries that are `changed`.
 *
 * Only the values from scripts are copied.  The others are valid until the run's input changes, which can happen during
 * any wait for the store.
 */
#ifndef KV_REDIS_VIEW_H
#define KV_REDIS_VIEW_H

#include "lib/base/buf.h"
#include "lib/core/kit/index.h"
#include "lib/format/redis_value.h"
#include "cmd/kv-redis/data/fields.h"
#include "cmd/kv-redis/cluster/stored_key.h"

#define VIEW_DELETED ((struct wire_text){})

struct view_entry {
	size_t key_offset, key_len;     /* the key as JSON, in the view's `keys` */
	bool wanted;                    /* some run has read it, so each fetch includes it */
	bool wants_value;               /* some run has needed more than its type and timer */

	/* From the last fetch */
	bool fetched;
	bool is_outline;                /* the stored value has only the right type */
	struct stored_key stored;       /* the value's text is at `stored_offset` of the view's `fetched` */
	size_t stored_offset;

	/* From the current run */
	bool read;                      /* the run depends on the stored value */
	bool changed, value_changed, ttl_changed;       /* the first is set with either of the others */
	bool needs_write_right;         /* a command that can write has used it */
	bool may_change;                /* it counts in the view's `operations` as a change */
	struct wire_text value;         /* if read or changed; p nullptr: missing; empty for a hash or set */
	enum redis_type type;
	struct fields *fields;          /* nullptr or empty, unless it is a hash or set */
	struct buf storage;             /* of a value that was decoded or computed */
	size_t storage_bytes;           /* its part of the view's `storage_bytes` */
	uint64_t ttl_ms;                /* if read or changed: the remaining time; 0: no timer */
};

struct watch_set;

/* All zero is an empty view. */
struct view {
	struct view_entry *entries;
	size_t count, room, wanted;
	struct view_entry overflow;     /* absorbs the keys beyond the limit */
	struct index by_key;
	struct memory memory;           /* of that index */
	struct buf keys, fetched;
	unsigned refetches;             /* runs that have needed the value behind an outline */

	/* From the current run */
	size_t predicted;               /* the entry that a lookup tries before it hashes the key */
	size_t misses, changes;
	size_t writes;                  /* unlike `changes`, it also grows with each further change of a key, and each message */
	size_t operations;              /* an upper bound of the transaction's size, apart from timers */
	size_t storage_bytes;           /* the memory of the changed values */
	struct buf messages;            /* published, as an open JSON array; together they are one change */
	bool needs_refetch;
	bool copies_values;             /* set while a script runs */
	bool too_many_keys, reply_too_long;
	struct watch_set **guards;      /* the watched keys of each EXEC that ran */
	size_t guard_count, guard_room;
};

/* --- For commands --- */

/* Returns the key's entry, which is valid until the next call. */
struct view_entry *view_entry(struct view *, unsigned database, struct wire_text key);
/* The same for a key that is given as canonical JSON. */
struct view_entry *view_json_entry(struct view *, struct wire_text key);

/* Returns true if a read of the key would not miss.  Otherwise it counts a miss.  The commit does not depend on the key. */
bool view_prefetch(struct view *, struct view_entry *, bool wants_value);
/* Returns the value, or p nullptr.  `may_change` reserves an operation for a later change. */
struct wire_text view_get(struct view *, struct view_entry *, bool may_change);
/* The same without the value, which the fetch can then omit.  The entry has its type and timer. */
bool view_exists(struct view *, struct view_entry *, bool may_change);
/* Replaces the value, and removes the timer.  VIEW_DELETED deletes the key. */
void view_set(struct view *, struct view_entry *, struct wire_text value);
/* These keep the timer.  The entry's value must have been read with view_get. */
void view_update(struct view *, struct view_entry *, struct wire_text value);
void view_update_copy(struct view *, struct view_entry *, struct wire_text value);
void view_set_integer(struct view *, struct view_entry *, int64_t);
void view_append(struct view *, struct view_entry *, struct wire_text suffix);
/* Returns the fields of a key that view_get has found to be a hash, a set or missing. */
struct fields *view_fields(struct view_entry *);
/* Records a change of those fields.  It keeps the timer, or deletes the key if no field is left. */
void view_update_fields(struct view *, struct view_entry *, enum redis_type);
/* Moves a value that view_get has read, with its timer. */
void view_move(struct view *, struct view_entry *source, struct view_entry *target);
/* Sets the timer of an existing key, or removes it with 0. */
void view_set_ttl(struct view *, struct view_entry *, uint64_t ttl_ms);

void view_publish(struct view *, struct wire_text channel, struct wire_text payload);

/* Makes the commit depend on the watched keys.  `count` is their number. */
void view_guard(struct view *, struct watch_set *, size_t count);

/* --- For rounds --- */

/* Discards the effects of the last run. */
void view_begin_run(struct view *);
/* Forgets the fetched values, so that the next run has misses. */
void view_forget(struct view *);
void view_clear(struct view *);

/* True if the next fetch needs only the outline of this key's value. */
bool view_wants_outline(const struct view *, const struct view_entry *);
/* Copies the fetched state of a key. */
void view_store(struct view *, struct view_entry *, const struct stored_key *);

struct wire_text view_key(const struct view *, const struct view_entry *);
/* Returns the entry of a key given as JSON, or nullptr. */
const struct view_entry *view_find(const struct view *, struct wire_text key);

#endif
