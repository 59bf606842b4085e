/* op: parses one operation of a txn request, such as `["w","x",1]`.  Internal to the key-value store. */
#ifndef KEYS_OP_H
#define KEYS_OP_H

#include "lib/base/json/wire.h"

enum op_kind {
	OP_READ, OP_WRITE, OP_APPEND,           /* release 0.1.0 knows only these */
	OP_DELETE, OP_ADD, OP_BIND, OP_SESSION, OP_TTL, OP_GET,
	OP_IS, OP_MISSING, OP_UNCHANGED, OP_ABSENT,     /* conditions */
};

/* The number of a `ttl` with null, and with "keep". */
enum { TTL_NONE = 0, TTL_KEEP = -1 };

struct op {
	enum op_kind kind;
	struct wire_text json;          /* the whole operation */
	struct wire_text key, value;    /* verbatim; delete, get, missing: no value; session: its name and answers */
	bool is_key_plain;              /* a string without escapes, which is its own canonical form */
	int64_t number;                 /* of add, ttl, unchanged, absent and session */
};

static inline bool op_changes(const struct op *op)
{
	return op->kind != OP_READ && op->kind < OP_GET;
}

/* Returns the name of an operation that version 4 has added, or NULL. */
const char *op_feature_of_version_4(const struct op *);

/* Parses the next operation of an array; false at the end. *fault is NULL, or the text for error 12. */
bool op_next(struct wire_walk *, struct op *, const char **fault);

#endif
