/* operation_table: see operation_table.h */
#include "lib/format/operation_table.h"

#define TEXT(literal) { literal, sizeof(literal) - 1 }

/* A timer counts as a removal, because it makes room. */
const struct op_row op_rows[OP_KINDS] = {
	[OP_READ]      = { TEXT("r"),         1, EFFECT_READS,   OPERANDS_KEY_VALUE, false },
	[OP_WRITE]     = { TEXT("w"),         1, EFFECT_WRITES,  OPERANDS_KEY_VALUE, false },
	[OP_APPEND]    = { TEXT("append"),    1, EFFECT_WRITES,  OPERANDS_KEY_VALUE, false },
	[OP_DELETE]    = { TEXT("d"),         2, EFFECT_REMOVES, OPERANDS_KEY,       false },
	[OP_ADD]       = { TEXT("add"),       2, EFFECT_WRITES,  OPERANDS_KEY_VALUE, false },
	[OP_BIND]      = { TEXT("bind"),      2, EFFECT_WRITES,  OPERANDS_KEY_LEASE, false },
	[OP_SESSION]   = { TEXT("session"),   2, EFFECT_WRITES,  OPERANDS_SESSION,   false },
	[OP_IS]        = { TEXT("is"),        2, EFFECT_READS,   OPERANDS_KEY_VALUE, true },
	[OP_MISSING]   = { TEXT("missing"),   2, EFFECT_READS,   OPERANDS_KEY,       true },
	[OP_UNCHANGED] = { TEXT("unchanged"), 2, EFFECT_READS,   OPERANDS_KEY_INDEX, true },
	[OP_TTL]       = { TEXT("ttl"),       4, EFFECT_REMOVES, OPERANDS_KEY_VALUE, false },
	[OP_GET]       = { TEXT("get"),       4, EFFECT_READS,   OPERANDS_KEY,       false },
	[OP_ABSENT]    = { TEXT("absent"),    4, EFFECT_READS,   OPERANDS_KEY_INDEX, true },
};

bool op_kind_of(const struct wire_value *name, enum op_kind *kind)
{
	char decoded[WIRE_NAME_BYTES_MAX + 1];
	struct wire_text text;

	if (name->kind != WIRE_STRING || (name->escaped && !wire_string(name, decoded, WIRE_NAME_BYTES_MAX)))
		return false;
	text = name->escaped ? wire_text_of(decoded) : (struct wire_text){ name->json.p + 1, name->json.len - 2 };
	for (*kind = 0; *kind != OP_KINDS; ++*kind) {
		struct wire_text known = op_rows[*kind].name;

		if (text.len == known.len && *text.p == *known.p && (text.len == 1 || wire_text_equal(text, known)))
			return true;
	}
	return false;
}
