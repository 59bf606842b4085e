/*
 * list: the keys of a prefix in order, a page at a time: `items`, and `more` where others follow the last.
 *
 * Invariant: a page that says `more` has an item, so that going on `after` it comes to an end.
 */
#include "lib/node/keys/state.h"
#include "lib/format/redis_value.h"

const char *list_parse(struct request *q, const struct request_source *source)
{
	enum { PREFIX, AFTER, LIMIT, FIELDS };
	struct wire_value field[FIELDS];

	request_find_fields(source, WIRE_NAMES("prefix", "after", "limit"), field);
	/* A request with a session is logged, and a logged one has only strings. */
	if (!canon_stem(&field[PREFIX], &q->prefix, &q->scratch[0]) || (q->seq && field[PREFIX].kind == WIRE_OTHER))
		return "'prefix' must be a string";
	q->after = (struct wire_text){};
	if (field[AFTER].kind != WIRE_ABSENT)
		q->after = canon(field[AFTER].json, &q->scratch[1]);
	q->limit = KV_LIST_LIMIT;
	if (field[LIMIT].kind != WIRE_ABSENT && (!wire_u64(&field[LIMIT], &q->limit) || !q->limit))
		return "'limit' must be a positive integer of at most 2^53";
	if (q->limit > KV_LIST_LIMIT_MAX)
		q->limit = KV_LIST_LIMIT_MAX;
	return nullptr;
}

/* To the first key that is to be listed, if there is one. */
static void seek(struct tree_walk *walk, const struct kv *kv, const struct request *q)
{
	/* The order of keys ignores the last byte of a string. */
	struct wire_text first = { q->prefix.p, q->prefix.len + (q->prefix.len && *q->prefix.p == '"') };

	if (q->after.p && (!first.len || canon_order(first, q->after) <= 0))
		tree_seek(walk, &kv->records.tree, q->after, true);
	else
		tree_seek(walk, &kv->records.tree, first, false);
}

/* A logged request ignores the field. */
static bool has_flag(const struct request *q, const struct wire_names *name)
{
	struct wire_value flag;

	wire_body(name, q->body, &flag);
	return !q->seq && wire_true(&flag);
}

static void list_answer(const struct kv *kv, const struct request *q, struct buf *answer)
{
	size_t start = answer->len, listed = 0, scanned = 0;
	bool sizes = has_flag(q, WIRE_NAMES("sizes")), outlines = !sizes && has_flag(q, WIRE_NAMES("outline"));
	const struct record *r;
	struct tree_walk walk;

	answer_constant(answer, "\"type\":\"list_ok\",");
	if (sizes)
		answer_constant(answer, "\"sizes\":true,");
	answer_constant(answer, "\"items\":[");
	seek(&walk, kv, q);
	while ((r = tree_next(&walk)) && wire_text_starts(record_key(r), q->prefix)) {
		struct wire_text value = outlines ? redis_value_outline(record_value(r)) : record_value(r);
		size_t bytes = answer->len - start + scanned + r->key_len + (sizes ? 0 : value.len) + 32;

		if (listed == q->limit || (listed && bytes > KV_LIST_BYTES_MAX)) {
			answer_constant(answer, "],\"more\":true");
			return;
		}
		if (outlines)
			scanned += redis_value_outline_cost(record_value(r));
		if (listed++)
			buf_putc(answer, ',');
		buf_putc(answer, '[');
		answer_text(answer, record_key(r));
		buf_putc(answer, ',');
		if (sizes)
			buf_u64(answer, r->value_len);
		else
			answer_text(answer, value);
		buf_putc(answer, ']');
	}
	answer_constant(answer, "],\"more\":false");
}

const struct request_handler list_handler = { .parse = list_parse, .read = list_answer };
