/* operation_table: describes each operation of a `txn` request, such as ["w","x",1], for the nodes, the rights and the shard router. */
#ifndef FORMAT_OPERATION_TABLE_H
#define FORMAT_OPERATION_TABLE_H

#include "lib/format/request_table.h"

/* The order has no meaning, except that a search finds the first kinds soonest. */
enum op_kind {
	OP_WRITE, OP_GET, OP_UNCHANGED, OP_MISSING, OP_TTL, OP_DELETE, OP_READ, OP_IS, OP_ABSENT, OP_APPEND, OP_ADD, OP_BIND, OP_SESSION,
	OP_KINDS,
};

/* What follows the operation's name. */
enum op_operands {
	OPERANDS_KEY,
	OPERANDS_KEY_VALUE,
	OPERANDS_KEY_LEASE,
	OPERANDS_KEY_INDEX,             /* an index is valid in one group only */
	OPERANDS_SESSION,               /* the replies of any session, which a client under rights may not import */
};

struct op_row {
	struct wire_text name;
	uint8_t version;                /* the first store version that can log it */
	enum request_effect effect;
	enum op_operands operands;
	bool is_condition;              /* if it does not hold, the transaction fails */
};

extern const struct op_row op_rows[OP_KINDS];

/* Returns false if the JSON value is not the name of an operation. */
bool op_kind_of(const struct wire_value *name, enum op_kind *);

#endif
