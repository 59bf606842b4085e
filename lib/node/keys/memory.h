/*
 * memory: how much memory the store takes, and the limits of what it holds beside its state.
 *
 * Nothing here changes a reply, a snapshot or a checksum, so each node has limits of its own.
 */
#ifndef KEYS_MEMORY_H
#define KEYS_MEMORY_H

#include <stddef.h>
#include <stdint.h>

struct kv;

struct kv_memory {
	uint64_t state;                 /* keys, timers, leases and sessions, with the gaps that no evacuation closes */
	uint64_t sessions;              /* the part of `state` that the sessions take */
	uint64_t gaps;                  /* freed memory that a round of shrink.h would return */
	uint64_t largest_record;        /* rounded down to a MiB */
	uint64_t largest_session;       /* an upper bound of the stored replies of one session */
};

struct kv_memory kv_memory(const struct kv *);
/* About how much memory a snapshot takes once it is loaded.  This is never more than the `state` of its source. */
uint64_t kv_memory_of_snapshot(uint64_t bytes, uint64_t lines);

/* In bytes; 0: no limit. */
struct kv_limits {
	uint64_t history;               /* of changes.h */
	uint64_t copies;                /* the old values that a running snapshot or digest still has to write */
	uint64_t gaps;                  /* as in kv_memory */
};

/* Drops the history beyond its limit.  Like a command, this invalidates all pointers into the history. */
void kv_set_limits(struct kv *, struct kv_limits);

/* True if a round of shrink.h should start now. */
bool kv_has_many_gaps(const struct kv *);
/* True if the next command should wait for kv_snapshot_next, or for a round of shrink.h. */
bool kv_is_congested(const struct kv *);
/* True if one command has changed more keys than the running snapshot could copy.  The caller must abandon the snapshot. */
bool kv_snapshot_has_overflowed(const struct kv *);

#endif
