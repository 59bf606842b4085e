/*
 * kv_paths: compares the fast paths for transactions, and `mget`, with the general paths.  The unit kv_paths.c and the
 * fuzz target txn.c share it.  All texts must be valid JSON.
 */
#ifndef UNIT_KV_PATHS_H
#define UNIT_KV_PATHS_H

#include "lib/node/keys/request.h"

#include <assert.h>

static inline bool same_text(struct wire_text a, struct wire_text b)
{
	return a.len == b.len && (!a.len || wire_text_equal(a, b));
}

static inline bool same_string(const char *a, const char *b)
{
	return a && b ? !strcmp(a, b) : a == b;
}

/* Copies an object with a space at its start and at the start of each operation, which no fast path takes. */
static inline void put_spaced(struct buf *out, struct wire_text body)
{
	const char *copied = body.p + 1;
	struct wire_value txn, op;
	struct wire_walk walk;

	buf_puts(out, "{ ");
	wire_body(WIRE_NAMES("txn"), body, &txn);
	for (bool more = wire_walk_init(&walk, txn.json); more && wire_walk_next(&walk, &op); ) {
		if (*op.json.p != '[')
			continue;
		buf_add(out, copied, (size_t)(op.json.p + 1 - copied));
		buf_putc(out, ' ');
		copied = op.json.p + 1;
	}
	buf_add(out, copied, (size_t)(body.p + body.len - copied));
}

static inline void compare_ops(const struct op *fast, const struct op *spaced)
{
	assert(fast->kind == spaced->kind && fast->is_key_canonical == spaced->is_key_canonical);
	assert(same_text(fast->key, spaced->key) && same_text(fast->value, spaced->value));
	assert(fast->json.len + 1 == spaced->json.len && !memcmp(fast->json.p + 1, spaced->json.p + 2, fast->json.len - 1));
	if (fast->kind == OP_TTL || fast->kind == OP_UNCHANGED)
		assert(fast->number == spaced->number);
}

static inline void compare_txns(const struct request *fast, const struct request *spaced)
{
	assert(!spaced->is_single_pass && !spaced->ops.compact_count);
	assert(fast->seq == spaced->seq && (!fast->seq || !strcmp(fast->session, spaced->session)));
	assert(same_text(fast->stamp.json, spaced->stamp.json) && same_text(fast->needs, spaced->needs));
	assert(same_text(fast->lease_name.json, spaced->lease_name.json) && same_text(fast->lease_id.json, spaced->lease_id.json));
	assert(fast->brief == spaced->brief && fast->reads_only == spaced->reads_only && fast->appends_deep == spaced->appends_deep);
	assert(fast->second == spaced->second && fast->version == spaced->version);
	assert(fast->ops.count == spaced->ops.count);
	for (uint32_t i = 0; i < fast->ops.count; i++)
		compare_ops(&fast->ops.at[i], &spaced->ops.at[i]);
}

/* Both paths must parse an object alike.  Returns true if it is a valid txn that was parsed in a single pass. */
static inline bool compare_parsers(struct wire_text body)
{
	struct request fast, spaced;
	const char *fault = request_read(&fast, body.p, body.len), *spaced_fault;
	struct buf text = {};

	put_spaced(&text, body);
	spaced_fault = request_read(&spaced, text.at, text.len);
	assert(fast.type == spaced.type && same_string(fault, spaced_fault));
	if (!fault && fast.type == REQUEST_txn)
		compare_txns(&fast, &spaced);
	request_release(&fast);
	request_release(&spaced);
	buf_release(&text);
	return fast.is_single_pass;
}

/* Appends the key's result as `mget` has it.  Returns false if a `read` refuses the key. */
static inline bool put_single_read(struct buf *out, const struct kv *kv, struct wire_text key)
{
	struct buf body = {}, answer = {};
	struct wire_walk w;
	bool is_valid = true;

	buf_printf(&body, "{\"type\":\"read\",\"key\":%.*s}", (int)key.len, key.p);
	kv_read(kv, body.at, body.len, &answer);
	w = (struct wire_walk){ answer.at, answer.at + answer.len };
	buf_putc(out, '[');
	if (WIRE_TAKE(&w, "\"type\":\"read_ok\",\"value\":"))
		buf_add(out, w.p, (size_t)(w.end - w.p));
	else
		is_valid = WIRE_TAKE(&w, "\"type\":\"error\",\"code\":20");
	buf_putc(out, ']');
	buf_release(&body);
	buf_release(&answer);
	return is_valid;
}

/* Within its limits, an `mget` of this array must return what single reads return. */
static inline void compare_mget(const struct kv *kv, struct wire_text keys)
{
	struct buf body = {}, answer = {}, expected = {};
	struct wire_value key;
	struct wire_walk walk;
	bool is_valid = wire_walk_init(&walk, keys);

	buf_puts(&expected, "\"type\":\"mget_ok\",\"values\":[");
	for (const char *comma = ""; is_valid && wire_walk_next(&walk, &key); comma = ",") {
		buf_puts(&expected, comma);
		is_valid = put_single_read(&expected, kv, key.json);
	}
	buf_putc(&expected, ']');
	buf_printf(&body, "{\"type\":\"mget\",\"keys\":%.*s}", (int)keys.len, keys.p);
	kv_read(kv, body.at, body.len, &answer);
	if (expected.len <= KV_TXN_BYTES_MAX)
		assert(is_valid == (answer.len == expected.len && !memcmp(answer.at, expected.at, answer.len)));
	buf_release(&body);
	buf_release(&answer);
	buf_release(&expected);
}

#endif
