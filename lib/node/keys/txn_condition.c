/* txn_condition: the conditions of a transaction: is, missing, unchanged and absent. */
#include "lib/node/keys/txn.h"

static bool is_from_future(const struct txn *txn, const struct op *op)
{
	return op_rows[op->kind].operands == OPERANDS_KEY_INDEX && txn->kv->rules.refuses_future_index && (uint64_t)op->number > txn->known;
}

/* The last index at which a missing key may have been deleted. */
static uint64_t last_deletion(const struct txn *txn, const struct entry *e)
{
	if (e->changed || !txn->kv->rules.records_deletions)
		return txn->kv->applied;
	return deletions_last(&txn->kv->deletions, e->key.text);
}

static bool holds(const struct txn *txn, const struct op *op, const struct entry *e, struct wire_text found)
{
	if (op->kind == OP_ABSENT)
		return !found.p && last_deletion(txn, e) <= (uint64_t)op->number;
	if (op->kind == OP_MISSING)
		return !found.p;
	if (!found.p)
		return false;
	if (op->kind == OP_IS)
		return canon_equal(op->value, found);
	return !e->changed && e->record->index <= (uint64_t)op->number;
}

/* The answer to a txn whose operation `at` is a condition that does not hold. */
static void answer_failed(struct txn *txn, uint32_t at, const struct op *op, const struct entry *e, struct wire_text found)
{
	struct buf *answer = txn->answer, text = {};

	answer_shown(&text, op->json);
	if (!found.p && op->kind != OP_ABSENT) {
		buf_puts(&text, ": the key does not exist");
	} else if (is_from_future(txn, op)) {
		buf_puts(&text, ": the index is in the future");
	} else if (!found.p) {
		buf_puts(&text, ": may have been deleted at ");
		buf_u64(&text, last_deletion(txn, e));
	} else if (op->kind == OP_UNCHANGED) {
		buf_puts(&text, ": changed at ");
		buf_u64(&text, index_of(txn, e));
	} else {
		buf_puts(&text, ": found ");
		answer_shown(&text, found);
	}
	answer->len = txn->start;
	answer_constant(answer, "\"type\":\"error\",\"code\":22,\"text\":");
	wire_put_string(answer, text.at, text.len);
	answer_constant(answer, ",\"operation\":");
	buf_u64(answer, at);
	if (found.p) {
		answer_constant(answer, ",\"found\":");
		answer_text(answer, found);
		answer_constant(answer, ",\"index\":");
		buf_u64(answer, index_of(txn, e));
	}
	buf_release(&text);
}

bool txn_check(struct txn *txn, uint32_t at, const struct op *op, const struct entry *e)
{
	struct wire_text found = e->head;
	struct buf whole = {};
	bool good;

	if (e->tail.len) {
		add_value(&whole, e);
		found = (struct wire_text){ .p = whole.at, .len = whole.len };
	}
	good = holds(txn, op, e, found) && !is_from_future(txn, op);
	if (!good)
		answer_failed(txn, at, op, e, found);
	buf_release(&whole);
	return good;
}
