/*
 * op: inside the kv module, an operation of a txn as it stands in a request: `["w","x",1]`.
 */
#ifndef KEYS_OP_H
#define KEYS_OP_H

#include "lib/base/json/wire.h"

enum op_kind {
	OP_READ, OP_WRITE, OP_APPEND,           /* all that release 0.1.0 knows */
	OP_DELETE, OP_ADD, OP_BIND, OP_SESSION,
	OP_IS, OP_MISSING, OP_UNCHANGED,        /* conditions */
};

struct op {
	enum op_kind kind;
	struct wire_text json;          /* all of it */
	struct wire_text key, value;    /* as they came; of delete and missing no value; of session its name and the answers */
	int64_t number;                 /* of add, unchanged and session */
};

static inline bool op_changes(const struct op *op)
{
	return op->kind != OP_READ && op->kind < OP_IS;
}

/* The next one of an array; false at the end.  *fault is NULL, or a clause for error 12. */
bool op_next(struct wire_walk *, struct op *, const char **fault);

#endif
