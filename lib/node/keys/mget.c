/*
 * mget: reads several keys at one instant, and returns only their values.
 *
 *     {"type":"mget","keys":["a","b","c"]}  ->  "type":"mget_ok","values":[[1],[],[null]]
 *
 * The request is never logged, so its keys are checked as they are read.
 */
#include "lib/node/keys/state.h"

struct mget {
	const struct records *records;
	struct wire_walk walk;          /* the remaining keys */
	size_t key_count, value_bytes;  /* so far */

	/* The keys whose records are prefetched together */
	struct key group[RECORDS_PREFETCH_KEYS];
	struct buf scratch[RECORDS_PREFETCH_KEYS];
	size_t group_count;
};

/* Returns nullptr, or the text for error 12. */
static const char *parse_group(struct mget *m)
{
	struct wire_value key;

	for (m->group_count = 0; m->group_count < RECORDS_PREFETCH_KEYS && wire_walk_next(&m->walk, &key); m->group_count++) {
		struct wire_text canonical = key.json;
		const char *fault;

		if (++m->key_count > KV_TXN_OPS_MAX)
			return "'keys' has more than 100000 keys";
		if (key.kind != WIRE_STRING || key.escaped) {
			m->scratch[m->group_count].len = 0;
			canonical = canon(key.json, &m->scratch[m->group_count]);
		}
		fault = request_key_fault(canonical);
		if (fault)
			return fault;
		m->group[m->group_count] = key_make(m->records, canonical);
	}
	return nullptr;
}

/* Appends each result and a comma.  Returns false if the values are too long. */
static bool answer_group(struct mget *m, struct buf *answer)
{
	records_prefetch_all(m->records, m->group, m->group_count);
	for (size_t i = 0; i < m->group_count; i++) {
		const struct record *r = records_find(m->records, &m->group[i]);

		if (!r) {
			answer_constant(answer, "[],");
			continue;
		}
		m->value_bytes += r->value_len;
		if (m->value_bytes > KV_TXN_BYTES_MAX && m->key_count > 1)
			return false;
		buf_putc(answer, '[');
		answer_text(answer, record_value(r));
		answer_constant(answer, "],");
	}
	return true;
}

static void answer_all(struct mget *m, struct buf *answer)
{
	size_t start = answer->len;

	answer_constant(answer, "\"type\":\"mget_ok\",\"values\":[");
	while (!wire_walk_ended(&m->walk)) {
		const char *fault = parse_group(m);

		if (!fault && answer_group(m, answer))
			continue;
		answer->len = start;
		if (fault)
			answer_error(answer, WIRE_MALFORMED, fault);
		else
			answer_error(answer, WIRE_ABORT, "the reply would be too long: the limit is 4 MiB of values");
		return;
	}
	if (m->key_count)
		answer->len--;          /* the last comma */
	buf_putc(answer, ']');
}

/* A session would put the request into the log, and no store version has such an entry. */
static const char *parse_mget(struct request *q, const struct request_source *source)
{
	struct wire_value keys;

	if (q->seq)
		return "an 'mget' request cannot be sent in a session";
	request_find_fields(source, WIRE_NAMES("keys"), &keys);
	if (keys.kind == WIRE_ABSENT)
		return "'keys' is missing";
	q->keys = keys.json;
	return *keys.json.p == '[' ? nullptr : "'keys' must be an array";
}

static void mget_answer(const struct kv *kv, const struct request *q, struct buf *answer)
{
	struct mget m = { .records = &kv->records };

	(void)wire_walk_init(&m.walk, q->keys);
	answer_all(&m, answer);
	for (size_t i = 0; i < RECORDS_PREFETCH_KEYS; i++)
		buf_release(&m.scratch[i]);
}

const struct request_handler mget_handler = { .parse = parse_mget, .read = mget_answer };
