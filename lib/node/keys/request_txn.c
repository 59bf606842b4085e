/* request_txn: see request_txn.h */
#include "lib/node/keys/request_txn.h"
#include "lib/node/keys/state.h"

static void classify(struct request *q)
{
	q->reads_only = true;
	for (uint32_t i = 0; i < q->ops.count; i++) {
		const struct op *op = &q->ops.at[i];
		const struct op_row *row = &op_rows[op->kind];

		q->reads_only &= !op_changes(op);
		request_needs_version(q, row->version);
		if (op->kind == OP_TTL && op->number > (int64_t)KV_TTL_MS_4_MAX)
			request_needs_version(q, 5);
		if (op->kind == OP_APPEND)
			q->appends_deep |= request_is_too_deep_to_append(op->value);
	}
	q->second = q->version >= 2 && (!q->reads_only || q->seq);
	if (q->ops.count > KV_TXN_OPS_3_MAX)
		request_needs_version(q, 4);
	if (q->brief)
		request_needs_version(q, 4);
}

static const char *parse_txn(struct request *q, const struct request_source *source)
{
	enum { TXN, BRIEF, LEASE, LEASE_ID, FIELDS };
	struct wire_value field[FIELDS];
	const char *fault;

	request_find_fields(source, WIRE_NAMES("txn", "brief", "lease", "lease_id"), field);
	if (field[TXN].kind == WIRE_ABSENT)
		return "'txn' is missing";
	fault = op_list_parse(&q->ops, &(struct wire_walk){ field[TXN].json.p, field[TXN].json.p + field[TXN].json.len });
	q->brief = wire_true(&field[BRIEF]);
	q->lease_name = field[LEASE];
	q->lease_id = field[LEASE_ID];
	if (!fault)
		classify(q);
	return fault;
}

static bool txn_grows(const struct kv *kv, const struct request *q)
{
	(void)kv;
	for (uint32_t i = 0; i < q->ops.count; i++)
		if (op_grows(&q->ops.at[i]))
			return true;
	return false;
}

const struct request_handler txn_handler = { .parse = parse_txn, .apply = txn_apply, .read = txn_answer, .grows = txn_grows };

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
	*q = (struct request){ .type = REQUEST_txn, .body = body, .version = request_rows[REQUEST_txn].version, .is_single_pass = true };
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
