/* single_key: the handlers of write, read, cas and delete. */
#include "lib/node/keys/state.h"

/* --- Parsing --- */

static bool is_zero(struct wire_text number)
{
	size_t zeros = strspn(number.p, "-0.");

	return zeros >= number.len || number.p[zeros] == 'e' || number.p[zeros] == 'E';
}

/* A client with one struct for all requests sends the zero value of the field's type. */
static bool asks_for_timer(const struct wire_value *ttl)
{
	if (ttl->kind == WIRE_ABSENT || wire_null(ttl))
		return false;
	if (ttl->kind == WIRE_NUMBER)
		return !is_zero(ttl->json);
	return !wire_text_is(ttl->json, "\"\"") && !wire_text_is(ttl->json, "false");
}

/* An invalid time to live is refused, because the key would otherwise stay for ever. */
static void parse_key_ttl(struct request *q, const struct wire_value *ttl)
{
	uint64_t ttl_ms;

	if (!asks_for_timer(ttl))
		return;
	if (!request_parse_ttl(ttl, &ttl_ms)) {
		q->ttl_fault = "'ttl' must be " REQUEST_TTL_RANGE ", or 0 for no timer";
		return;
	}
	q->ttl_ms = ttl_ms;
	request_needs_version(q, 4);
	if (ttl_ms > KV_TTL_MS_4_MAX)
		request_needs_version(q, 5);
}

static const char *parse_value(const struct wire_value *value, struct wire_text *out, const char *missing)
{
	if (value->kind == WIRE_ABSENT)
		return missing;
	*out = value->json;
	return request_value_fault(value->json);
}

static const char *parse_write(struct request *q, const struct request_source *source)
{
	const char *fault = request_parse_key(q, source);

	parse_key_ttl(q, &source->field[FIELD_TTL]);
	return fault ? fault : parse_value(&source->field[FIELD_VALUE], &q->value, "'value' is missing");
}

static const char *parse_read(struct request *q, const struct request_source *source)
{
	/* A logged read ignores the field. */
	q->with_index = wire_true(&source->field[FIELD_INDEX]) && !q->seq;
	return request_parse_key(q, source);
}

static const char *parse_cas(struct request *q, const struct request_source *source)
{
	const struct wire_value *create = &source->field[FIELD_CREATE];
	const char *fault = request_parse_key(q, source);

	parse_key_ttl(q, &source->field[FIELD_TTL]);
	if (!fault)
		fault = parse_value(&source->field[FIELD_FROM], &q->from, "'from' is missing");
	if (!fault)
		fault = parse_value(&source->field[FIELD_TO], &q->value, "'to' is missing");
	if (fault || create->kind == WIRE_ABSENT)
		return fault;
	q->create = wire_true(create);
	if (!q->create && (create->kind != WIRE_OTHER || *create->json.p != 'f'))
		return "'create_if_not_exists' must be true or false";
	return nullptr;
}

/* --- Applying and reading --- */

static struct key key_of(const struct request *q)
{
	return (struct key){ .text = q->key, .hash = q->hash };
}

/* Then it is answered. */
static bool is_lock(const struct record *r, struct buf *answer)
{
	if (!r || !r->lock)
		return false;
	answer_error(answer, WIRE_ABORT, WIRE_KEY_IS_LOCK);
	return true;
}

static void set_timer(struct kv *kv, uint64_t index, const struct request *q, struct record *r)
{
	if (q->ttl_ms && kv->rules.obeys_ttl_field)
		timers_set_pending(&kv->expiry.timers, (struct pending_timer){ r, q->ttl_ms, index });
}

static void write_apply(struct kv *kv, uint64_t index, const struct request *q, struct buf *answer)
{
	struct key key = key_of(q);
	struct record *r = records_find(&kv->records, &key);

	if (is_lock(r, answer))
		return;
	r = state_put(kv, index, &key, r, (struct value){ .head = q->value });
	set_timer(kv, index, q, r);
	answer_constant(answer, ANSWER_WRITE_OK);
}

static void answer_unequal(struct buf *answer, struct wire_text from, struct wire_text found)
{
	struct buf text = {};

	buf_puts(&text, "expected ");
	answer_shown(&text, from);
	buf_puts(&text, ", found ");
	answer_shown(&text, found);
	buf_putc(&text, '\0');
	answer_error(answer, WIRE_PRECONDITION, text.at);
	buf_release(&text);
}

static void cas_apply(struct kv *kv, uint64_t index, const struct request *q, struct buf *answer)
{
	struct key key = key_of(q);
	struct record *r = records_find(&kv->records, &key);

	if (is_lock(r, answer))
		return;
	if (!r && !q->create) {
		answer_constant(answer, ANSWER_NO_KEY);
		return;
	}
	if (r && !canon_equal(q->from, record_value(r))) {
		answer_unequal(answer, q->from, record_value(r));
		return;
	}
	r = state_put(kv, index, &key, r, (struct value){ .head = q->value });
	set_timer(kv, index, q, r);
	answer_constant(answer, ANSWER_CAS_OK);
}

static void delete_apply(struct kv *kv, uint64_t index, const struct request *q, struct buf *answer)
{
	struct key key = key_of(q);
	struct record *r = records_find(&kv->records, &key);

	if (!r) {
		answer_constant(answer, ANSWER_NO_KEY);
		return;
	}
	if (is_lock(r, answer))
		return;
	state_delete(kv, index, &key, r);
	answer_constant(answer, ANSWER_DELETE_OK);
}

static void read_answer(const struct kv *kv, const struct request *q, struct buf *answer)
{
	struct key key = key_of(q);
	const struct record *r = records_find(&kv->records, &key);

	if (!r) {
		answer_constant(answer, ANSWER_NO_KEY);
		return;
	}
	answer_constant(answer, "\"type\":\"read_ok\",\"value\":");
	answer_text(answer, record_value(r));
	if (q->with_index) {
		answer_constant(answer, ",\"index\":");
		buf_u64(answer, r->index);
	}
	if (q->with_index && r->timer) {
		answer_constant(answer, ",\"ttl\":");
		buf_u64(answer, expiry_remaining_ms(&kv->expiry, r, false));
	}
}

const struct request_handler write_handler = { .parse = parse_write, .apply = write_apply };
const struct request_handler read_handler = { .parse = parse_read, .read = read_answer };
const struct request_handler cas_handler = { .parse = parse_cas, .apply = cas_apply };
const struct request_handler delete_handler = { .parse = request_parse_key, .apply = delete_apply };
