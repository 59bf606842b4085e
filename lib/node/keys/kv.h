/*
 * kv: the replicated state machine: keys and values that are any JSON, and the sessions that make a
 * request happen once.  Deterministic: the same commands in the same order give the same
 * answers and the same state on every node; no clock, no random source.
 *
 * A command is the text of a client's request body; an answer is the inside of the answering body without braces and
 * in_reply_to: `"type":"read_ok","value":7`, `"type":"error","code":20,"text":"key does not exist"`.
 * Commands come from a log that wire has checked: a body is one JSON object; its fields may be anything.
 *
 * A key is what its JSON means: "a" and "\u0061" are one key, 1 and "1" two; 1.0, 1 and 1e0 are numbers as jansson
 * tells them apart (an integer and a real differ).  cas compares values likewise, members of objects in any order.
 * A value is stored as the text it came as.
 *
 * A request with `"needs":[KEY,...]` is done only where all these keys exist.  Else nothing happens, and the answer is error 11: another
 * group has them, or will have them soon.
 *
 * Sessions (exactly once): a request with `"session":ID,"seq":N` is applied if N is one more than the session's last
 * (a new session starts at 1); a repeat among the last KV_ANSWERS_KEPT gets its first answer; see kv_apply.  They
 * expire by log time, which is the index of entries.
 *
 * Memory: about a key's and value's bytes, 150 more a key, the sessions, and the last changes (changes.h); no tree of a value is kept.
 */
#ifndef KEYS_KV_H
#define KEYS_KV_H

#include "lib/base/buf.h"
#include "lib/base/json/plain_write.h"
#include "lib/base/json/value.h"
#include "lib/core/kit/knob.h"
#include "lib/format/request_table.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
	KV_SESSION_ID_BYTES_MAX = 64,
	KV_ANSWERS_KEPT = 16,                   /* of a session */
	KV_DEPTH_MAX = 100,                     /* containers in each other, of a key or a value: more than wire lets pass */
	KV_LIST_LIMIT_MAX = 10000, KV_LIST_LIMIT = 1000,
	KV_TXN_OPS_MAX = 100000,
	KV_TXN_OPS_3_MAX = 1000,                /* a longer txn is a command of version 4 */
	KV_NEEDS_MAX = 1000,                    /* keys in `needs` */
	KV_LEASE_BYTES_MAX = 64,                /* of a name */
	KV_LEASE_TTL_MS_MIN = 100, KV_LEASE_TTL_MS_MAX = 24 * 60 * 60 * 1000,
};
/* The longest time to live in version 4: 3653 days. */
#define KV_TTL_MS_4_MAX UINT64_C(315619200000)
/* The clock stops after 185 years, so that deadlines stay below 2^53. */
#define KV_CLOCK_US_MAX (WIRE_NUMBER_MAX - 1000 * WIRE_TTL_MS_MAX - 1)
#define KV_SESSIONS_MAX KNOB(KV_SESSIONS_MAX, 65536)  /* more: the one longest unused goes */
#define KV_SESSION_ENTRIES KNOB(KV_SESSION_ENTRIES, 1 << 22)  /* a session unused for so many entries goes */
#define KV_SESSION_ENTRIES_6 (256 * (uint64_t)KV_SESSION_ENTRIES)  /* in version 6, so that a busy client ages no other */
/* of one that is kept; a repeat of a longer one gets error 13 */
#define KV_ANSWER_BYTES_MAX KNOB(KV_ANSWER_BYTES_MAX, 1 << 20)
/* of all that are kept; beyond, answers are dropped, and before version 3 the session longest unused */
#define KV_ANSWERS_BYTES_MAX KNOB(KV_ANSWERS_BYTES_MAX, 64 << 20)
#define KV_ANSWER_SMALL_BYTES KNOB(KV_ANSWER_SMALL_BYTES, 1 << 10)  /* longer answers are dropped first */
/* Limits of `sessions`: how many of the newest it lists, their total bytes, and the bytes of one answer. */
#define KV_SESSIONS_TOLD_MAX KNOB(KV_SESSIONS_TOLD_MAX, 16384)
#define KV_SESSIONS_TOLD_BYTES_MAX KNOB(KV_SESSIONS_TOLD_BYTES_MAX, 16 << 20)
#define KV_SESSION_ANSWER_TOLD_MAX KNOB(KV_SESSION_ANSWER_TOLD_MAX, 64 << 10)
#define KV_TXN_SESSIONS_BYTES_MAX KNOB(KV_TXN_SESSIONS_BYTES_MAX, 16 << 20)  /* of answers that a txn brings */
#define KV_KEY_BYTES_MAX WIRE_KEY_BYTES_MAX
/* a list that is appended to, too: it has to fit into a line */
#define KV_VALUE_BYTES_MAX WIRE_VALUE_BYTES_MAX
#define KV_LIST_BYTES_MAX KNOB(KV_LIST_BYTES_MAX, 4 << 20)  /* of an answer: `more` is true where it was cut */
/* of an answer: a txn with a longer one is refused, error 14; in version 2 what it reads counts alone */
#define KV_TXN_BYTES_MAX KNOB(KV_TXN_BYTES_MAX, 4 << 20)
#define KV_LEASES_MAX KNOB(KV_LEASES_MAX, 65536)  /* in version 6, of one client: see lease_shares.c */
#define KV_LEASE_KEYS_MAX KNOB(KV_LEASE_KEYS_MAX, 10000)  /* that are bound to one lease */

struct kv;

/* seed: of the hash of keys, so that nobody can choose keys that collide; it changes no answer. */
struct kv *kv_new(uint64_t seed);
void kv_free(struct kv *);

/* --- Requests before they are commands --- */

struct kv_class {
	enum kv_class_kind {
		KV_READ,        /* changes nothing and has no session, so it needs no log entry */
		KV_WRITE,       /* goes through the log */
		KV_KEEP,        /* keep: for the leader, which answers by kv_keep */
		KV_UNKNOWN,     /* none of the machine's types */
	} kind;
	uint8_t version;        /* of the store, that a KV_WRITE or KV_KEEP needs: see kv_version */
};

/* True if only the leader can answer a KV_READ of this type. */
bool kv_reads_at_leader(struct wire_text type);

/*
 * What a request is, by its type and body; and whether it is well-formed, so that malformed ones never
 * enter the log: error is NULL, or a clause for error 12 (a missing key, a txn of the wrong shape, a
 * seq without a session, ...).
 */
struct kv_class kv_classify(const char *type, size_t type_len, const char *body, size_t len, const char **error);

/*
 * Where a write without a session has its key, its value and the keys that it needs, in bytes of its body.  key_len 0: it is none, or they are
 * not known; needs_len 0: it needs none.
 */
struct kv_places { uint32_t key, key_len, value, value_len, needs, needs_len; };

/* The same of a line whose scan has told its members: nothing of the body is looked at again. */
struct wire_line;
struct kv_class kv_classify_line(const struct wire_line *, struct kv_places *, const char **error);

/* Can this write make the state larger, apart from its session?  Deletes, reads and renewals cannot. */
bool kv_grows(const struct kv *, struct wire_text body);
/* The bytes of a snapshot that the entry `drop_replies` can free (drop_replies.c). */
uint64_t kv_droppable_bytes(const struct kv *);
/* Appends such an entry, which frees a part of these bytes.  It needs version 5. */
void kv_drop_replies_prepare(const struct kv *, struct buf *command);
/* The bytes of replies that such an entry can drop without touching a session that was used after `idle_index`. */
uint64_t kv_idle_reply_bytes(const struct kv *, uint64_t idle_index);
/* Appends the entry that drops just those replies, provided that it is the next entry to be applied. */
void kv_drop_idle_replies_prepare(const struct kv *, uint64_t idle_index, struct buf *command);

/* --- Applying and reading --- */

/* The mark of version 2, which does nothing else. */
#define KV_COMMAND_VERSION "[\"version\",2]"

/* The version of the store, which selects the rules of its commands: see rules.h. */
uint32_t kv_version(const struct kv *);

/*
 * Indexes in requests, replies, changes and snapshots are log indexes plus this offset, which a restore and each batch
 * raise.  kv_apply, kv_apply_batch, kv_expect and kv_loaded take log indexes.
 */
uint64_t kv_offset(const struct kv *);
/* The index, with the offset, to which the last restore has jumped; 0: there was none. */
uint64_t kv_jumped(const struct kv *);

/*
 * Applies the committed command at `index` (they come in order; an index may be left out) and appends the answer.
 * Types it does not know, as noop and config, change nothing and answer error 10.
 *
 * With a session: seq = last + 1 (or 1 for a new one) is applied; a repeat of a kept seq is answered as the first
 * time; an older one, or a new session with seq > 1 (expired), is error 13: whether it happened cannot be told any more;
 * seq > last + 1 is error 14: it did not happen, and it may come again in its turn.
 *
 * With a session and `needs`, which may be empty: other groups have the other requests of the session, so seq may be any; one that is kept
 * or too old is treated as above, and all others are applied.  Refused as a key is missing, it has not come.
 *
 * With a session and `stamp`, from version 3 on: a request that may have been applied in a forgotten session is
 * error 13 (session.h).
 *
 * In a log of version 1 `needs` comes from a leader that does not know it, and says nothing.
 */
void kv_apply(struct kv *, uint64_t index, const char *body, size_t len, struct buf *answer);
/*
 * The command comes after a few others (fewer than 16): it is read, and what it will look at is on its way from memory
 * meanwhile.  The body stays where it is until it is applied, or never is.  `places` are those that kv_classify_line gave.
 */
void kv_expect(struct kv *, uint64_t index, const char *body, size_t len, const struct kv_places *places);

/* Receives the reply to each command of a batch, before the next one runs.  The positions start at 0. */
struct kv_observer {
	void (*applied)(void *context, uint32_t position, struct wire_text reply);
	void *context;
};

/* kv_apply for a batch, which it consumes.  It overwrites the buffer with each reply.  The observer may be NULL. */
struct batch;
void kv_apply_batch(struct kv *, uint64_t index, struct batch *, struct buf *reply, const struct kv_observer *);

/* Answers a KV_READ from the state as it is. */
void kv_read(const struct kv *, const char *body, size_t len, struct buf *answer);

/*
 * --- Leases ---
 *
 * When a lease is over is no part of the state: the leader's runtime decides it and puts a command into the log that ends it.
 */

/* This node leads from now on: each lease has its full time anew. */
void kv_leases_begin(struct kv *, uint64_t now_ns);
/* This node has stopped leading, so its timers are out of date. */
void kv_leases_end(struct kv *);
/* Answers a KV_KEEP from the state as it is; a lease that is there has its full time anew. */
void kv_keep(struct kv *, const char *body, size_t len, uint64_t now_ns, struct buf *answer);
/*
 * The command that ends a lease whose time is over; it is given once, and again a second later if the lease is still there.  False: none
 * is over, and *next_ns says when to ask again, at the latest (UINT64_MAX: there is none).
 */
bool kv_lease_over(struct kv *, uint64_t now_ns, struct buf *command, uint64_t *next_ns);

/* All zero while every client can create a lease. */
struct kv_lease_shortage {
	uint64_t clients;               /* how many of the clients that hold leases cannot create another */
	bool refuses_all;               /* nor can a client that holds none */
	bool refuses_unnamed;           /* nor can the clients without a name */
	uint64_t largest_leases;        /* of the client with the most */
};
struct kv_lease_shortage kv_lease_shortage(const struct kv *);
/* The prefix of the client with the most leases (shares.h), if possible with its name.  It may visit all leases. */
struct wire_text kv_largest_lease_holder(const struct kv *);

/* --- Snapshots --- */

/*
 * A snapshot of the state as it is at kv_snapshot_begin, handed out in slices while commands go on being applied: what a command
 * changes before its turn came is kept for the snapshot first.  One at a time.  kv_snapshot_next appends some JSON
 * texts, each followed by '\n' (no checksum), of about `bytes`, and returns true; once all were given it appends
 * nothing and returns false.  A slice may be empty and others follow.
 */
void kv_snapshot_begin(struct kv *);
bool kv_snapshot_next(struct kv *, size_t bytes, struct buf *lines);
void kv_snapshot_abandon(struct kv *);

/* Into an empty kv: one line of a snapshot; false if it is none. */
__attribute__((warn_unused_result))
bool kv_snapshot_load(struct kv *, const char *line, size_t len);
/* All lines are loaded: they are the state after the entry at this log index. */
void kv_loaded(struct kv *, uint64_t index);

/* --- Figures --- */

uint64_t kv_keys(const struct kv *);
uint64_t kv_bytes(const struct kv *);           /* of keys and values */
uint64_t kv_snapshot_bytes(const struct kv *);  /* an estimate */
uint64_t kv_data_bytes(const struct kv *);      /* the part of it for keys, timers and leases; never 0 */
uint64_t kv_sessions(const struct kv *);
uint64_t kv_leases(const struct kv *);
uint64_t kv_stamp(const struct kv *);           /* the greatest stamp of an applied request */
/* A hash of the whole state (keys, values, sessions) that does not depend on the seed: equal states, equal hashes. */
uint64_t kv_fingerprint(const struct kv *);

/* Starts a snapshot that is only hashed, and returns the initial sum.  kv_snapshot_abandon ends it early. */
uint64_t kv_digest_begin(struct kv *);
/* Adds the hashes of about this many bytes of lines to *sum.  Returns false once the sum is complete. */
bool kv_digest_next(struct kv *, size_t bytes, uint64_t *sum);

#endif
