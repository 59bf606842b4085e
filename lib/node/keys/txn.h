/* txn: a transaction while it runs, for txn.c, txn_change.c and txn_condition.c. */
#ifndef KEYS_TXN_H
#define KEYS_TXN_H

#include "lib/node/keys/op.h"
#include "lib/node/keys/state.h"

enum { NUMBER_BYTES = 24 };

struct entry {
	struct key key;
	struct record *record;          /* or nullptr */
	bool changed;
	struct lease *lease;            /* what it goes with after a change, or nullptr */
	int64_t ttl;                    /* after a change: milliseconds, TTL_NONE or TTL_KEEP */
	struct wire_text head;          /* the value, or its beginning; p nullptr: missing */
	struct buf tail;                /* what was appended, and the end of the list; or empty */
	char number[NUMBER_BYTES];      /* a sum */
};

struct txn {
	const struct kv *kv;
	struct entry *entry;
	uint32_t entries;
	uint32_t mask;
	uint32_t *place;                /* by hash, mask + 1: an entry's number, from 1 on; 0: free */
	struct buf *rewritten;          /* the canonical forms of keys that came in another form */
	uint32_t rewritten_count, rewritten_room;
	struct buf *answer;
	size_t start;                   /* of the answer */
	bool second;                    /* of version 2 */
	bool fourth;                    /* of version 4 */
	bool is_logged, is_brief;
	uint32_t ops, results;          /* the operations of the request, and those in the answer so far */
	size_t read;                    /* bytes of values in the answer */
	struct wire_walk outlined;      /* the remaining positions of the request's `outline` */
	uint32_t binds;
	size_t answers;                 /* bytes that sessions bring */
	uint64_t known;                 /* the greatest index that its client can have seen */
	const char *session;            /* of the request; nullptr: it has none */
};

static inline void add_value(struct buf *out, const struct entry *e)
{
	answer_text(out, e->head);
	if (e->tail.len)
		buf_add(out, e->tail.at, e->tail.len);
}

/* When it was last changed: in this txn, perhaps. */
static inline uint64_t index_of(const struct txn *txn, const struct entry *e)
{
	return e->changed ? txn->kv->applied : e->record->index;
}

/* Evaluates the condition at this position.  If it fails, the answer is replaced with error 22. */
bool txn_check(struct txn *, uint32_t at, const struct op *, const struct entry *);

/* Changes the entry, but not yet the store.  Returns nullptr, or why the transaction is refused. */
const char *txn_change(struct txn *, struct entry *, const struct op *);

#endif
