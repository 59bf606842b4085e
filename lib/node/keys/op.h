/* op: parses the operations of a txn request, such as `["w","x",1]`, into an array.  Internal to the key-value store. */
#ifndef KEYS_OP_H
#define KEYS_OP_H

#include "lib/format/operation_table.h"

/* The number of a `ttl` with null, and with "keep". */
enum { TTL_NONE = 0, TTL_KEEP = -1 };

struct op {
	enum op_kind kind;
	bool is_key_canonical;          /* false: it may not be */
	struct wire_text json;          /* the whole operation */
	struct wire_text key, value;    /* verbatim; delete, get, missing: no value; session: its name and answers */
	int64_t number;                 /* of add, ttl, unchanged, absent and session */
};

static inline bool op_changes(const struct op *op)
{
	return op_rows[op->kind].effect != EFFECT_READS;
}

static inline bool op_grows(const struct op *op)
{
	return op_rows[op->kind].effect == EFFECT_WRITES;
}

/* The texts are slices of the request.  All zero is an empty list. */
struct op_list {
	struct op *at;
	uint32_t count, room;
	uint32_t compact_count;         /* how many of them the fast path has parsed */
};

/*
 * Parses the array at the cursor, which is in validated JSON, and advances past it.  Returns nullptr, or the text for
 * error 12.  The list must be released in either case.  Only one thread may use lists.
 */
const char *op_list_parse(struct op_list *, struct wire_walk *);
void op_list_release(struct op_list *);

#endif
