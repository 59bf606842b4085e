/*
 * lease: leases, the keys bound to them, and locks.  Internal to the key-value store.
 *
 * A lock is an ordinary key whose value is the name of the lease that holds it.  Waiting leases queue after the holder
 * in order of creation, so the holder is the oldest.
 *
 * Leases are listed in the order of the commands that created them, and each command creates at most one.  The index of
 * that command is the lease's id: a name can be reused, an id cannot.
 */
#ifndef KEYS_LEASE_H
#define KEYS_LEASE_H

#include "lib/node/keys/kv.h"
#include "lib/node/keys/records.h"
#include "lib/node/keys/request.h"
#include "lib/node/keys/shares.h"
#include "lib/node/keys/snapshot.h"

struct lock {
	struct record *record;
	uint64_t hash;                          /* of its key */
	struct lease *holder, *last;            /* the head and the tail of the queue */
	struct lock_line *line;                 /* the newest that a running snapshot has yet to write, or nullptr */
};

/* A key bound to a lease.  Any change of the key ends the binding, so only shrink.c updates the record pointer. */
struct bound {
	struct record *record;
	uint64_t hash;                          /* of its key */
	struct lease *lease;
	struct bound *previous, *next;          /* the other keys of the lease */
};

struct lease {
	struct lease *older, *newer;
	struct lock *lock;                      /* the lock that it holds or waits for, or nullptr */
	struct lease *ahead, *behind;           /* in the queue */
	struct bound *bound;
	struct share *share;
	uint64_t index;                         /* of the command that created it */
	uint64_t last;                          /* the index of the last `lease` command for it */
	uint32_t bound_count;
	uint32_t ttl_ms;
	bool idle;                              /* no renewal was acknowledged since a takeover: lease_idle.c */
	uint32_t idle_ms, counted_ms;           /* the minimum idle time; its part since the last takeover */
	/* Not replicated: see lease_time.c. */
	uint64_t due_ns;                        /* expiry time; 0: the timer starts at the next clock reading */
	bool over;                              /* its expiry was proposed */
	uint32_t name_len;
	char name[];
};

struct leases {
	struct table table;                     /* by name */
	struct table bound;                     /* by the key's hash */
	struct lease *oldest, *newest;
	uint64_t count, idle;                   /* all leases; the idle ones */
	struct shares shares;
	uint64_t bound_count;                   /* of all their keys */
	uint64_t waiting_bytes;                 /* of the lock's name, summed over the waiting leases */
	uint64_t since;                         /* the index of the last takeover entry, or 0 */
	/* Not replicated: see lease_time.c. */
	bool is_timing;                         /* between kv_leases_begin and kv_leases_end */
	uint64_t soonest_ns;                    /* the earliest expiry among the leases that the search has passed */
	uint64_t begun_ns, begun_since;         /* kv_leases_begin: when it was called, and `since` at that time */
	uint64_t report_ns;                     /* when the next `elapsed` entry is due */
	bool uncounted;                         /* a hold is not idle, so the log does not count its time */
	uint64_t takeover_ns;                   /* the earliest time for a takeover that makes it idle */
	struct lease *search;                   /* the next lease to check for expiry; nullptr: no search is running */
};

void leases_init(struct leases *, const uint8_t seed[16]);
void leases_release(struct leases *);

struct lease *lease_find(const struct kv *, struct wire_text name);
/* The same by a JSON value.  nullptr also if the value is not a name. */
struct lease *lease_named(const struct kv *, const struct wire_value *name);
/* Whether the lease exists and has the id of a request's `lease_id` field.  An absent field matches any lease. */
bool lease_has_id(const struct lease *, const struct wire_value *id);
static inline struct wire_text lease_name(const struct lease *lease)
{
	return (struct wire_text){ .p = lease->name, .len = lease->name_len };
}

/* lease_shares.c.  The most leases of all clients together. */
uint64_t leases_capacity(const struct kv *);
/* Whether the limits allow a new lease of this name.  Otherwise the error is in `answer`. */
bool lease_admit(struct kv *, struct wire_text name, struct buf *answer);

/* Creates the newest lease.  The caller has checked that the name is free and the limit is not reached. */
struct lease *lease_new(struct kv *, struct wire_text name, uint64_t ttl_ms, uint64_t index);
/*
 * Appends the lease to the key's lock queue.  If the key is not a lock yet, it becomes one, held by this lease; its
 * value must already be the lease's name.  Returns false if a newer lease is in the queue.
 */
bool lease_join(struct kv *, struct lease *, uint64_t hash, struct record *);

/* Returns the lease of a key, which must be bound. */
struct lease *lease_of(const struct kv *, const struct record *);

/* Binds an unbound key, so that it is deleted with the lease.  Call lease_unbind before a bound key changes. */
void lease_bind(struct kv *, struct lease *, uint64_t hash, struct record *);
void lease_unbind(struct kv *, uint64_t hash, struct record *);

/* Commands.  `index` is that of the command. */
void lease_apply(struct kv *, uint64_t index, const struct request *, struct buf *answer);
void release_apply(struct kv *, uint64_t index, const struct request *, struct buf *answer);
void expire_apply(struct kv *, uint64_t index, const struct request *, struct buf *answer);

/* Whether a txn may run: it has no `lease_id`, or its `lease` has that id.  Otherwise the error is in `answer`. */
bool lease_guard(const struct kv *, const struct request *, struct buf *answer);

/* lease_time.c, which defines a hold.  The second is true if the holder has queued this hold. */
bool lease_is_hold(const struct lease *);
bool lease_is_hold_of(const struct lease *hold, const struct lease *holder);
/* At the time of kv_set_time.  Without a running timer, this is the time that the next leader will give the lease. */
uint64_t lease_remaining_ms(const struct kv *, const struct lease *);

/* lease_idle.c.  leases_idle_apply returns false if the `expire` command is a takeover. */
void lease_set_idle(struct leases *, struct lease *, bool idle);
void leases_take_over(struct kv *, uint64_t index);
bool leases_idle_apply(struct kv *, struct wire_text command);
/* Appends the `renewed` command that has to be applied before this keep can succeed, if any. */
void kv_keep_prepare(const struct kv *, struct wire_text keep, struct buf *command);
/* True if every lease that this keep names can be renewed now. */
bool kv_keep_succeeds(const struct kv *, struct wire_text keep);

/* Appends the reply's `token` field if the lease has a lock: the fencing token, or null while the lease waits. */
void lease_answer_token(const struct lease *, struct buf *answer);

/* Writes the snapshot lines of version 2 that precede the keys, and prepares the lines of the locks. */
void leases_write(struct kv *, struct buf *lines);
/* Appends lines of locks until `lines` has this length, or none is left. */
void locks_write(struct lock_lines *, size_t end, struct buf *lines);
/* Call before a lock is freed. */
void locks_before_end(struct lock_lines *, const struct lock *);
void lock_lines_release(struct lock_lines *);

/* A snapshot line: a lease or, with `lock`, its place in a queue.  If it is invalid, lease_load changes nothing. */
struct lease_line { struct wire_value lease, ttl, index, last, lock, token, idle, counted; };
[[nodiscard]]
bool lease_load(struct kv *, const struct lease_line *, uint64_t *newest);

#endif
