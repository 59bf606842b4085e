/* batch_twins: compares the fast paths of a write with the general ones.  The includer defines CHECK(condition). */
#ifndef TESTS_UNIT_BATCH_TWINS_H
#define TESTS_UNIT_BATCH_TWINS_H

#include "lib/base/json/scan.h"
#include "lib/core/kit/digits.h"
#include "lib/node/keys/batch.h"
#include "lib/node/requests/forward_item.h"
#include "tests/node/unit/kv_lines.h"

static inline struct wire_text text_in(const struct buf *b)
{
	return (struct wire_text){ b->at, b->len };
}

static inline bool is_same_field(struct wire_text fast, struct wire_value general)
{
	return general.kind == WIRE_ABSENT ? !fast.len : wire_text_equal(fast, general.json);
}

static inline void check_fields(struct wire_text body, const struct plain_write *write)
{
	struct wire_value field[5];

	wire_body(WIRE_NAMES("key", "value", "session", "seq", "stamp"), body, field);
	CHECK(is_same_field(write->key, field[0]));
	CHECK(is_same_field(write->value, field[1]));
	CHECK(is_same_field(write->session, field[2]));
	CHECK(is_same_field(write->seq, field[3]));
	CHECK(is_same_field(write->stamp, field[4]));
}

/* Returns true if the template matches the line, which may be any bytes. */
static inline bool check_template(struct wire_text text)
{
	struct plain_write_line fast;
	struct wire_line general;
	const char *error;

	if (!plain_write_parse_line(text, &fast))
		return false;
	CHECK(!wire_parse(&general, text.p, text.len));
	CHECK(wire_text_equal(fast.src, general.src));
	CHECK(wire_text_equal(fast.dest, general.dest));
	CHECK(wire_text_equal(fast.body, general.body));
	CHECK(is_same_field(fast.msg_id, general.msg_id));
	CHECK(kv_classify(general.type.p, general.type.len, general.body.p, general.body.len, &error).kind == KV_WRITE);
	CHECK(!error);
	check_fields(general.body, &fast.write);
	return true;
}

static inline void check_same_item(const struct forward_item *fast, const struct forward_item *general)
{
	const char *error;

	CHECK(fast->number == general->number);
	CHECK(wire_text_equal(fast->body, general->body));
	CHECK(fast->was_sent == general->was_sent);
	CHECK(fast->has_client == general->has_client);
	CHECK(!fast->has_client || fast->client_id == general->client_id);
	if (!fast->is_plain_write)
		return;
	CHECK(kv_classify("write", strlen("write"), fast->body.p, fast->body.len, &error).kind == KV_WRITE);
	CHECK(!error);
	check_fields(general->body, &fast->write);
}

/* Returns how many elements of a list of forwarded requests or replies match the template.  The list may be any bytes. */
static inline unsigned check_forward_items(struct wire_text list)
{
	struct forward_item fast, general;
	struct wire_walk walk, fast_walk;
	struct json_scan why;
	unsigned matches = 0;

	if (!wire_alone(list.p, list.len, &why).kind || !wire_walk_init(&walk, list))
		return 0;
	for (fast_walk = walk; forward_item_parse(&walk, &general); fast_walk = walk) {
		if (!forward_item_match(&fast_walk, &fast))
			continue;
		CHECK(fast_walk.p == walk.p);
		check_same_item(&fast, &general);
		matches++;
	}
	CHECK(!forward_item_match(&walk, &fast));
	return matches;
}

static inline void check_printed_number(uint64_t number)
{
	struct buf fast = {}, general = {};

	buf_u64(&fast, number);
	buf_printf(&general, "%ju", (uintmax_t)number);
	CHECK(wire_text_equal(text_in(&fast), text_in(&general)));
	buf_release(&fast);
	buf_release(&general);
}

/* Compares the readers that take several bytes at a time with those that take one.  The text may be any bytes. */
static inline void check_wide_readers(struct wire_text text)
{
	const char *end = text.p + text.len, *digits_end;
	struct json_scan why;
	struct wire_value value = wire_alone(text.p, text.len, &why), skipped;
	struct wire_walk walk = { text.p, end };
	char copied[9], decoded[9];
	uint64_t fast, general;
	bool fits;

	digits_end = digits_read(text.p, end, &general);
	CHECK(!digits_end || (decimal_read(text.p, end, &fast) == digits_end && fast == general));
	check_printed_number(general);
	CHECK(!value.kind || (wire_take_value(&walk, &skipped) && wire_walk_ended(&walk)));
	if (value.kind != WIRE_STRING)
		return;
	fits = wire_string(&value, copied, sizeof(copied) - 1);
	value.escaped = true;
	CHECK(fits == wire_string(&value, decoded, sizeof(decoded) - 1));
	CHECK(!strcmp(copied, decoded));
}

/* The names may be any bytes. */
static inline void check_reply(struct wire_text src, struct wire_text dest)
{
	struct buf fast = {}, general = {};

	wire_reply(&fast, src, dest, wire_text_of("\"type\":\"write_ok\""), wire_text_of("17"));
	wire_begin(&general, src.p, src.len, dest.p, dest.len);
	buf_puts(&general, "\"type\":\"write_ok\",\"in_reply_to\":17");
	wire_end(&general);
	CHECK(wire_text_equal(text_in(&fast), text_in(&general)));
	buf_release(&fast);
	buf_release(&general);
}

/* Two stores that get the same commands, in batches and in single entries. */
struct twins {
	struct kv *batched, *single;
	uint64_t batched_index, single_index;
	struct batch_command command[BATCH_COMMANDS_MAX];
	size_t count;
	struct buf entry, batched_reply, single_reply;
};

static inline void twins_init(struct twins *t)
{
	static const char mark[] = "[\"version\",5,7,0]";

	*t = (struct twins){ .batched = kv_new(1), .single = kv_new(2) };
	kv_apply(t->batched, ++t->batched_index, mark, strlen(mark), &t->batched_reply);
	kv_apply(t->single, ++t->single_index, mark, strlen(mark), &t->single_reply);
}

static inline void twins_release(struct twins *t)
{
	kv_free(t->batched);
	kv_free(t->single);
	buf_release(&t->entry);
	buf_release(&t->batched_reply);
	buf_release(&t->single_reply);
}

/* Returns true if the body is a plain write.  It must stay valid until twins_apply. */
static inline bool twins_add(struct twins *t, struct wire_text body)
{
	struct batch_command *command = &t->command[t->count++];

	command->body = body;
	if (!plain_write_parse(body, &command->write)) {
		command->write.key.len = 0;
		return false;
	}
	check_fields(body, &command->write);
	return true;
}

static inline void twins_pack(struct twins *t)
{
	struct json_scan scan;

	t->entry.len = 0;
	batch_put(&t->entry, t->command, t->count);
	CHECK(!json_scan(&scan, t->entry.at, t->entry.len, nullptr, 0, nullptr));
}

static inline void compare_command(void *context, uint32_t position, struct wire_text reply)
{
	struct twins *t = context;
	struct wire_text body = t->command[position].body;

	t->single_reply.len = 0;
	kv_apply(t->single, ++t->single_index, body.p, body.len, &t->single_reply);
	CHECK(wire_text_equal(reply, text_in(&t->single_reply)));
}

/* Applies t->entry to one store, and its commands to the other. */
static inline void twins_apply(struct twins *t)
{
	uint64_t last = t->single_index + t->count;
	struct batch batch;

	CHECK(batch_parse(text_in(&t->entry), &batch));
	kv_apply_batch(t->batched, ++t->batched_index, &batch, &t->batched_reply, &(struct kv_observer){ compare_command, t });
	CHECK(t->single_index == last);
	t->count = 0;
}

/* Replaces a store by one that has loaded its snapshot.  Returns the snapshot. */
static inline struct buf reload(struct kv **kv)
{
	struct buf lines = {};

	kv_snapshot_begin(*kv);
	while (kv_snapshot_next(*kv, 1 << 16, &lines))
		;
	kv_free(*kv);
	*kv = kv_new(3);
	CHECK(load_lines(*kv, &lines));
	return lines;
}

/* The snapshots have the same lines, in any order, except the one that has the offset of the indexes. */
static inline void twins_compare_and_reload(struct twins *t)
{
	struct buf batched = reload(&t->batched), single = reload(&t->single);
	size_t batched_lines = 0, single_lines = 0, len;

	for (size_t at = 0; at < single.len; at += len, single_lines++) {
		const char *line = single.at + at;

		len = (size_t)((const char *)rawmemchr(line, '\n') - line) + 1;
		CHECK(memmem(batched.at, batched.len, line, len) || !strncmp(line, "{\"version\":", 11));
	}
	for (size_t at = 0; at < batched.len; at++)
		batched_lines += batched.at[at] == '\n';
	CHECK(batched_lines == single_lines);
	buf_release(&batched);
	buf_release(&single);
}

#endif
