/*
 * workload: what clients ask for, drawn from a seed, and the texts that say it.
 *
 * Keys are numbers written with as many digits as fill key_bytes.  Lists, which `append` makes, have keys of their own:
 * the first character is an l, and after WORKLOAD_LIST_APPENDS appends another list takes the place, a point and its number
 * behind the key, so that no list becomes long.  So have counters, which `check` adds to, with a c: after an add of unknown outcome
 * another takes the place, as nobody knows what the old one holds.  And locks, with a k.
 *
 * An adapter's keys are whole numbers, so list L of key K is L * keys + K there.  It is replaced after
 * WORKLOAD_ADAPTER_APPENDS appends.
 *
 * Key 47 of 10 tags is {7}0...047: what looks at the tag alone, as a ring of groups does, puts all of {7} into one place.
 *
 * Every value is another: a number, and as a string with zeros and filler up to value_bytes; so a value can be made again
 * from its number, as a cas needs it that expects the last one acknowledged.  With `values` they are drawn from so many.
 */
#ifndef KVLOAD_WORKLOAD_H
#define KVLOAD_WORKLOAD_H

#include "lib/base/buf.h"
#include "lib/core/kit/splitmix.h"

#include <stdbool.h>
#include <stdint.h>

enum workload_kind {
	WORKLOAD_READ, WORKLOAD_WRITE, WORKLOAD_CAS, WORKLOAD_DELETE,
	WORKLOAD_TXN,                   /* reads and writes of several keys */
	WORKLOAD_APPEND,                /* the same of lists, reads and appends */
	WORKLOAD_CHECK,                 /* conditions first, then writes, deletes and adds */
	WORKLOAD_LOCK,                  /* a lock is taken, held and released */
	WORKLOAD_ADD,                   /* adds an element to a set; only through an adapter */
	WORKLOAD_ENQUEUE, WORKLOAD_DEQUEUE,     /* only through an adapter */
	WORKLOAD_PUBLISH, WORKLOAD_POLL,        /* of streams; only through an adapter */
	WORKLOAD_ADMIN,                 /* an operator's action, which the adapter defines */
	WORKLOAD_KINDS
};

extern const char *const workload_kind_name[WORKLOAD_KINDS];

enum {
	WORKLOAD_WEIGHT_MAX = 1000000,
	WORKLOAD_KEY_BYTES_MAX = 1 << 10,
	WORKLOAD_VALUE_BYTES_MAX = 1 << 20,
	WORKLOAD_KEYS_MAX = 1 << 28,
	WORKLOAD_PROBE_KEY = WORKLOAD_KEYS_MAX,        /* the first of the probes' keys, which no load uses */
	WORKLOAD_TXN_OPS_MAX = 64,
	WORKLOAD_LIST_APPENDS = 256,
	WORKLOAD_ADAPTER_APPENDS = 32,
	WORKLOAD_WORDS_MAX = 1 + 3 * WORKLOAD_TXN_OPS_MAX,
	WORKLOAD_ACTIONS_MAX = 16,
	WORKLOAD_ACTION_BYTES_MAX = 32,
};

struct workload_action {
	char name[WORKLOAD_ACTION_BYTES_MAX + 1];
	uint32_t weight;
};

struct workload_options {
	uint32_t weight[WORKLOAD_KINDS];        /* not all 0 */
	struct workload_action action[WORKLOAD_ACTIONS_MAX];    /* their weights add up to that of WORKLOAD_ADMIN */
	uint32_t actions;
	uint64_t keys;
	double zipf;                    /* the k-th of them as often as 1 / k^zipf; 0: all alike */
	size_t key_bytes, value_bytes;
	bool numbers;                   /* values are JSON numbers; value_bytes is nothing */
	bool adapter;                   /* lists have numbers as keys, and a cas is a write until its key is known to exist */
	uint64_t values;                /* 0: each another */
	uint64_t first_value;           /* then, the number of the first; 0: 1 */
	uint32_t txn_ops;               /* at most so many in a transaction */
	uint32_t tags;                  /* 0, or at most keys: a key has one of so many hash tags, and a transaction keys of one */
	uint64_t seed;
};

struct micro {
	enum micro_does { MICRO_READS, MICRO_WRITES, MICRO_DELETES, MICRO_ADDS, MICRO_IS, MICRO_MISSING } does;   /* WRITES: or appends */
	uint32_t key;
	uint32_t list;                  /* of a list or a counter: which one of the key */
	bool counter;                   /* READS: of a counter */
	uint64_t to;                    /* or what it has to be, or what is added */
};

/* Where a lock is: asked for, waited for in its queue, held; and afterwards, for a history, the end of its lease. */
enum lock_stage {
	LOCK_ASKED, LOCK_QUEUED, LOCK_HELD, LOCK_EXPIRED,
	LOCK_IN_DOUBT,                  /* an adapter may still hold it: see locks.c */
};

/* The parts of a strict run.  Any other run has only the first. */
enum phase { PHASE_LOAD, PHASE_FINAL, PHASE_PROBE };

struct op {
	enum workload_kind kind;
	uint32_t key;                   /* of none that has micros */
	uint64_t from, to;              /* numbers of values; from 0: none is known.  LOCK: the index of its place in the queue, its token */
	struct micro *micro;            /* room for txn_ops where there are transactions */
	uint32_t micros;                /* of transactions */
	enum lock_stage stage;          /* LOCK */
	uint32_t client;                /* the number of the client that performs it */
	uint64_t owner;                 /* of an adapter's lock: unique for each attempt */
	const char *action;             /* ADMIN: its name */
	bool overdue;                   /* POLL, whose position is `from`: an empty result is an anomaly */
	enum phase phase;
	const char *node;               /* for the history: the node that replied, or else got the request; or empty, or NULL */
};

static inline bool workload_is_unlock(const struct op *op)
{
	return op->stage == LOCK_HELD || op->stage == LOCK_IN_DOUBT;
}

static inline bool workload_has_queues(const struct workload_options *w)
{
	return w->weight[WORKLOAD_ENQUEUE] || w->weight[WORKLOAD_DEQUEUE];
}

static inline bool workload_has_streams(const struct workload_options *w)
{
	return w->weight[WORKLOAD_PUBLISH] || w->weight[WORKLOAD_POLL];
}

static inline bool workload_is_register(enum workload_kind kind)
{
	return kind == WORKLOAD_READ || kind == WORKLOAD_WRITE || kind == WORKLOAD_CAS || kind == WORKLOAD_DELETE;
}

static inline bool workload_is_txn(enum workload_kind kind)
{
	return kind == WORKLOAD_TXN || kind == WORKLOAD_APPEND || kind == WORKLOAD_CHECK;
}

static inline bool workload_needs_adapter(enum workload_kind kind)
{
	return !workload_is_register(kind) && !workload_is_txn(kind) && kind != WORKLOAD_LOCK;
}

struct workload;

/* The digits of keys - 1, and the l of lists, fit into key_bytes. */
struct workload *workload_new(const struct workload_options *);
void workload_free(struct workload *);

void workload_draw(struct workload *, struct op *);

/* Returns how many objects have had this key: its lists, its counters, its lock, and its register, set, queue or stream. */
uint32_t workload_objects(const struct workload *, uint32_t key);
/* Makes the operation a read of that object of the key.  A queue gets a dequeue, a stream a poll, and a lock a lock. */
void workload_read(struct workload *, struct op *, uint32_t key, uint32_t object);
/*
 * Makes the operation a client's probe with this number, from 0.  The probes write to several keys, so that they reach several
 * shards, and end with a cas if the mix has one.  They overwrite nothing of any load, unless `suspect` is the key of a register
 * to write last.  Returns false if there is no such probe.
 */
bool workload_probe(struct workload *, struct op *, uint32_t number, const uint32_t *suspect);

/* It is known to have happened. */
void workload_done(struct workload *, const struct op *);
/* It may have happened, or may yet. */
void workload_lost(struct workload *, const struct op *);

/* --- Texts --- */

/* `"type":"write","msg_id":7,"key":"...","value":"..."`: what stands in the body; not of LOCK (locks.c). */
void workload_put(const struct workload *, const struct op *, uint64_t msg_id, struct buf *);

/* `"f":"write","key":"...","value":"..."`: what stands in a history of it before it is known what was read. */
void workload_put_asked(const struct workload *, const struct op *, struct buf *);

/* The same but for its value: `"f":"read","key":"...","value":`, or `"f":"txn","value":`. */
void workload_put_named(const struct workload *, const struct op *, struct buf *);

/* ` cas KEY FROM TO` or ` txn read KEY append KEY VALUE`: the arguments of an adapter, each after a space. */
void workload_put_words(const struct workload *, const struct op *, struct buf *);

/* `["append","7",5]`, or `["r","7",LIST]`: one step of a transaction on lists.  `list` is JSON. */
void workload_put_step(const struct workload *, const struct micro *, const char *list, struct buf *);

/* The first key, as a JSON string. */
void workload_put_first_key(const struct workload *, struct buf *);
void workload_put_lock(const struct workload *, const struct op *, struct buf *);

/* In 0 .. n - 1. */
uint64_t workload_below(uint64_t *state, uint64_t n);

#endif
