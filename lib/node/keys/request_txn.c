/* request_txn: see request_txn.h */
#include "lib/node/keys/request_txn.h"
#include "lib/node/keys/session.h"

static void classify(struct request *q)
{
	q->reads_only = true;
	for (uint32_t i = 0; i < q->ops.count; i++) {
		const struct op *op = &q->ops.at[i];

		q->reads_only &= !op_changes(op);
		q->second |= op->kind > OP_APPEND;
		if (!q->fourth && op->kind >= OP_TTL)
			q->fourth = op_feature_of_version_4(op);
		if (op->kind == OP_TTL)
			q->has_long_ttl |= op->number > (int64_t)KV_TTL_MS_4_MAX;
		if (op->kind == OP_APPEND)
			q->appends_deep |= request_is_too_deep_to_append(op->value);
	}
	q->second &= !q->reads_only || q->seq;
	if (!q->fourth && q->ops.count > KV_TXN_OPS_3_MAX)
		q->fourth = "txn of more than 1000 operations";
	if (!q->fourth && q->brief)
		q->fourth = "brief";
}

const char *request_txn_take(struct request *q, const struct wire_value *txn, const struct wire_value *brief)
{
	const char *fault;

	if (txn->kind == WIRE_ABSENT)
		return "'txn' is missing";
	fault = op_list_parse(&q->ops, &(struct wire_walk){ txn->json.p, txn->json.p + txn->json.len });
	q->brief = wire_true(brief);
	if (!fault)
		classify(q);
	return fault;
}

/* Takes the field if it is next.  `start` is its text up to the value.  Returns false if white space follows that text. */
static inline bool take_optional(struct wire_walk *w, const char *start, struct wire_value *value)
{
	*value = (struct wire_value){ .kind = WIRE_ABSENT };
	return !wire_take(w, start, strlen(start)) || wire_take_value(w, value);
}

bool request_txn_read(struct request *q, struct wire_text body)
{
	struct wire_walk w = { body.p, body.p + body.len };
	struct wire_value ignored, session, seq, brief;

	if (!WIRE_TAKE(&w, "{\"type\":\"txn\""))
		return false;
	*q = (struct request){ .type = REQUEST_TXN, .body = body, .is_single_pass = true };
	if (!take_optional(&w, ",\"msg_id\":", &ignored) || !take_optional(&w, ",\"session\":", &session) ||
	    !take_optional(&w, ",\"seq\":", &seq) || !take_optional(&w, ",\"stamp\":", &q->stamp) ||
	    session_of(&session, &seq, q->session, &q->seq) || !WIRE_TAKE(&w, ",\"txn\":"))
		return false;
	if (op_list_parse(&q->ops, &w) || !take_optional(&w, ",\"outline\":", &q->outline) ||
	    !take_optional(&w, ",\"brief\":", &brief) || !take_optional(&w, ",\"stale\":", &ignored) || !WIRE_TAKE(&w, "}")) {
		op_list_release(&q->ops);
		return false;
	}
	q->brief = wire_true(&brief);
	classify(q);
	return true;
}
