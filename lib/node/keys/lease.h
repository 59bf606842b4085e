/*
 * lease: inside the kv module, the leases, the keys that go with them, and locks.
 *
 * A lock is an ordinary key whose value is the name of the lease that holds it.  The leases that wait for it stand behind the holder in the
 * order in which they began, so the holder is the oldest of them.
 *
 * All leases are in the order of the commands that began them, and no two have the same.  The index of that command is
 * the lease's id: a name can be used again, an id cannot.
 */
#ifndef KEYS_LEASE_H
#define KEYS_LEASE_H

#include "lib/node/keys/kv.h"
#include "lib/node/keys/records.h"
#include "lib/node/keys/request.h"
#include "lib/node/keys/table.h"

struct lock {
	struct record *record;
	uint64_t hash;                          /* of its key */
	struct lease *holder, *last;            /* the queue */
};

/* A key that goes with a lease.  Its record stays in its place: whatever changes it ends this. */
struct bound {
	struct record *record;
	uint64_t hash;                          /* of its key */
	struct lease *lease;
	struct bound *previous, *next;          /* of the lease */
};

struct lease {
	struct lease *older, *newer;
	struct lock *lock;                      /* in whose queue it is, or NULL */
	struct lease *ahead, *behind;           /* in the queue */
	struct bound *bound;
	uint64_t index;                         /* of the command that began it */
	uint64_t last;                          /* of the one that asked for it last */
	uint32_t bound_count;
	uint32_t ttl_ms;
	bool idle;                              /* no renewal was acknowledged since a takeover: lease_idle.c */
	uint32_t idle_ms, counted_ms;           /* for at least so long; the part of it since the last takeover */
	/* No part of the state: lease_time.c. */
	uint64_t due_ns;                        /* 0: it has its full time from the next look at the clock on */
	bool over;                              /* the command that ends it was given */
	uint32_t name_len;
	char name[];
};

struct leases {
	struct table table;                     /* by name */
	struct table bound;                     /* by the key's hash */
	struct lease *oldest, *newest;
	uint64_t count, idle;                   /* all leases; the idle ones */
	uint64_t since;                         /* the index at which the last leader began that found leases; 0: none did */
	/* No part of the state: lease_time.c. */
	uint64_t soonest_ns;                    /* before that no lease is over, but those the search has not passed */
	uint64_t begun_ns, begun_since;         /* kv_leases_begin: when it was called, and `since` at that time */
	uint64_t report_ns;                     /* when the next `elapsed` entry is due */
	struct lease *search;                   /* where it goes on; NULL: none is under way */
};

void leases_init(struct leases *);
void leases_release(struct leases *);

struct lease *lease_find(const struct kv *, struct wire_text name);
/* The same by a JSON value.  NULL also if the value is not a name. */
struct lease *lease_named(const struct kv *, const struct wire_value *name);
/* Whether the lease exists and has the id of a request's `lease_id` field.  An absent field matches any lease. */
bool lease_has_id(const struct lease *, const struct wire_value *id);
static inline struct wire_text lease_name(const struct lease *lease)
{
	return (struct wire_text){ .p = lease->name, .len = lease->name_len };
}

/* A new one, younger than all.  Its name is free, and there are not too many. */
struct lease *lease_new(struct kv *, struct wire_text name, uint64_t ttl_ms, uint64_t index);
/*
 * Puts the lease at the end of the queue for this key.  A key that was no lock becomes one, which the lease holds: its value is the name
 * of the lease already.  False: a younger lease is in the queue.
 */
bool lease_join(const struct kv *, struct lease *, uint64_t hash, struct record *);

/* The lease that a key goes with. */
struct lease *lease_of(const struct kv *, const struct record *);

/* From then on the key, which no lease has, is deleted with this one.  lease_unbind ends that, before the key changes. */
void lease_bind(struct kv *, struct lease *, uint64_t hash, struct record *);
void lease_unbind(struct kv *, uint64_t hash, struct record *);

/* Commands.  `index` is that of the command. */
void lease_apply(struct kv *, uint64_t index, const struct request *, struct buf *answer);
void release_apply(struct kv *, uint64_t index, const struct request *, struct buf *answer);
void expire_apply(struct kv *, uint64_t index, const struct request *, struct buf *answer);

/* Whether a txn may run: it has no `lease_id`, or its `lease` has that id.  Otherwise the error is in `answer`. */
bool lease_guard(const struct kv *, const struct request *, struct buf *answer);

/* lease_idle.c.  leases_idle_apply returns false if the `expire` command is a takeover. */
void lease_set_idle(struct leases *, struct lease *, bool idle);
void leases_take_over(struct kv *, uint64_t index);
bool leases_idle_apply(struct kv *, struct wire_text command);
/* Appends the `renewed` command that has to be applied before this keep can succeed, if any. */
void kv_keep_prepare(const struct kv *, struct wire_text keep, struct buf *command);

/* The member `token` of an answer about a lease with a lock: null while it waits for that. */
void lease_answer_token(const struct lease *, struct buf *answer);

/* In a snapshot: the lines of a state of version 2 before all others, and those behind all others. */
void leases_write(const struct kv *, struct buf *lines, struct buf *last);

/* The fields of a line: a lease or, with `lock`, its place in a queue.  False: invalid, and nothing has changed. */
struct lease_line { struct wire_value lease, ttl, index, last, lock, token, idle, counted; };
__attribute__((warn_unused_result))
bool lease_load(struct kv *, const struct lease_line *, uint64_t *newest);

#endif
