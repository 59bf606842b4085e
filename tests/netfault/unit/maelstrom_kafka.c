/* tags=tool:netfault,tier:quick */
/* The workload kafka: its clients ask a store that is made here, and is right or has one flaw. */
#include "cmd/netfault/maelstrom/inside.h"

#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

enum flaw {
	NONE, SPARSE, UNSURE, COMMITTED_NEXT, REFUSES_COMMITS,  /* right */
	LOSES, LATE, TWICE, SHARED_OFFSET, UNSORTED, FROM_START, KEEPS_FAILED, FORGETS_END, COMMITTED_BEYOND, COUNTS_DOWN, STRANGE,
	WITHOUT_MSGS, TEXT_OFFSET, OTHER_KEY,                   /* wrong */
};

struct store {
	enum flaw flaw;
	json_t *logs, *committed;       /* by key: an array of [offset, message], sorted; an offset */
	json_t *late;
	int sends;
};

static json_t *log_of(const struct store *s, const char *key)
{
	if (!json_object_get(s->logs, key))
		json_object_set_new(s->logs, key, json_array());
	return json_object_get(s->logs, key);
}

static json_int_t offset_at(const json_t *log, size_t i)
{
	return json_integer_value(json_array_get(json_array_get(log, i), 0));
}

static json_int_t next_offset(const struct store *s, const json_t *log)
{
	size_t count = json_array_size(log);

	if (s->flaw == COUNTS_DOWN)
		return 1000 - (json_int_t)count;
	if (!count)
		return 0;
	return offset_at(log, count - 1) + (s->flaw == SPARSE ? 10 : 1);
}

static json_t *error(int code)
{
	return json_pack("{s:s,s:i}", "type", "error", "code", code);
}

/* Of 20 sends one has the flaw. */
static json_t *append(struct store *s, const json_t *body)
{
	json_t *log = log_of(s, json_string_value(json_object_get(body, "key"))), *message = json_object_get(body, "msg");
	json_int_t offset = next_offset(s, log);
	bool flawed = ++s->sends % 20 == 0;

	if (flawed && s->flaw == SHARED_OFFSET && offset)
		return json_pack("{s:s,s:I}", "type", "send_ok", "offset", offset - 1);
	if (flawed && s->flaw == LATE && !s->late) {
		s->late = json_pack("[O,[I,O]]", log, offset, message);
		json_array_append_new(log, json_pack("[I,n]", offset));
		return json_pack("{s:s,s:I}", "type", "send_ok", "offset", offset);
	}
	json_array_insert_new(log, s->flaw == COUNTS_DOWN ? 0 : json_array_size(log), json_pack("[I,O]", offset, message));
	if (flawed && s->flaw == TWICE)
		json_array_append_new(log, json_pack("[I,O]", offset + 1, message));
	if (flawed && s->flaw == LOSES)
		json_array_set_new(log, json_array_size(log) - 1, json_pack("[I,n]", offset));
	if (flawed && (s->flaw == KEEPS_FAILED || s->flaw == UNSURE))
		return error(s->flaw == UNSURE ? WIRE_CRASH : WIRE_UNAVAILABLE);
	return json_pack("{s:s,s:I}", "type", "send_ok", "offset", offset);
}

/* After a while what was late is where it belongs. */
static void settle(struct store *s)
{
	json_t *log = json_array_get(s->late, 0), *pair = json_array_get(s->late, 1);
	size_t at = (size_t)json_integer_value(json_array_get(pair, 0));

	if (log && json_array_size(log) > at + 10)
		json_array_set(log, at, pair);
}

static json_t *pairs_from(const struct store *s, const json_t *log, json_int_t from)
{
	json_t *pairs = json_array(), *pair;
	size_t i;

	json_array_foreach(log, i, pair) {
		if ((offset_at(log, i) < from && s->flaw != FROM_START) || json_is_null(json_array_get(pair, 1)))
			continue;
		if (s->flaw == FORGETS_END && i >= 5)
			break;
		if (s->flaw == UNSORTED)
			json_array_insert(pairs, 0, pair);
		else
			json_array_append(pairs, pair);
	}
	if (s->flaw == STRANGE)
		json_array_append_new(pairs, json_pack("[i,i]", 100000, 1000000));
	if (s->flaw == TEXT_OFFSET)
		json_array_append_new(pairs, json_pack("[s,i]", "7", 1));
	return pairs;
}

static json_t *poll(struct store *s, const json_t *body)
{
	json_t *msgs = json_object(), *offset;
	const char *key;

	settle(s);
	json_object_foreach(json_object_get(body, "offsets"), key, offset)
		json_object_set_new(msgs, s->flaw == OTHER_KEY ? "x" : key, pairs_from(s, log_of(s, key), json_integer_value(offset)));
	return json_pack("{s:s,s:o}", "type", "poll_ok", s->flaw == WITHOUT_MSGS ? "messages" : "msgs", msgs);
}

static json_t *list_committed(const struct store *s, const json_t *body)
{
	json_t *offsets = json_object(), *key;
	size_t i;

	json_array_foreach(json_object_get(body, "keys"), i, key) {
		const json_t *offset = json_object_get(s->committed, json_string_value(key));
		json_int_t more = s->flaw == COMMITTED_BEYOND ? 2 : s->flaw == COMMITTED_NEXT;

		if (offset)
			json_object_set_new(offsets, json_string_value(key), json_integer(json_integer_value(offset) + more));
		else if (s->flaw == COMMITTED_NEXT)
			json_object_set_new(offsets, json_string_value(key), i % 2 ? json_null() : json_integer(-1));
	}
	if (s->flaw == COMMITTED_NEXT)
		json_object_set_new(offsets, "not asked for", json_integer(7));
	return json_pack("{s:s,s:o}", "type", "list_committed_offsets_ok", "offsets", offsets);
}

static json_t *reply_to(struct store *s, const json_t *body)
{
	const char *type = json_string_value(json_object_get(body, "type"));

	if (!strcmp(type, "send"))
		return append(s, body);
	if (!strcmp(type, "poll"))
		return poll(s, body);
	if (!strcmp(type, "list_committed_offsets"))
		return list_committed(s, body);
	assert_string_equal(type, "commit_offsets");
	assert_true(json_object_size(json_object_get(body, "offsets")));
	if (s->flaw == REFUSES_COMMITS && s->sends % 3)
		return error(WIRE_UNAVAILABLE);
	json_object_update(s->committed, json_object_get(body, "offsets"));
	return json_pack("{s:s}", "type", "commit_offsets_ok");
}

static void handle_line(struct store *s, struct maelstrom *m, uint64_t now_ns, const char *text, size_t len)
{
	json_t *line = json_loadb(text, len, 0, nullptr), *body = json_object_get(line, "body"), *back = reply_to(s, body);
	char *said;

	json_object_set(back, "in_reply_to", json_object_get(body, "msg_id"));
	back = json_pack("{s:O,s:O,s:o}", "src", json_object_get(line, "dest"), "dest", json_object_get(line, "src"), "body", back);
	said = json_dumps(back, JSON_COMPACT);
	maelstrom_receive(m, now_ns, said, strlen(said));
	free(said);
	json_decref(back);
	json_decref(line);
}

/* Each request is answered a millisecond later. */
static void run(struct store *s, struct maelstrom *m)
{
	struct buf lines = {};
	uint64_t now_ns = 0;

	while (!maelstrom_over(m)) {
		buf_clear(&lines, SIZE_MAX);
		maelstrom_turn(m, now_ns, &lines);
		now_ns = lines.len || maelstrom_due(m) == NEVER ? now_ns + 1000000 : maelstrom_due(m);
		for (const char *at = lines.at, *end; at && at < lines.at + lines.len; at = end + 1) {
			end = memchr(at, '\n', (size_t)(lines.at + lines.len - at));
			handle_line(s, m, now_ns, at, (size_t)(end - at));
		}
	}
	buf_release(&lines);
}

static void assert_verdict(enum flaw flaw, enum maelstrom_verdict verdict, const char *reason)
{
	static const char *const nodes[] = { "n1", "n2" };
	struct maelstrom_options options = {
		.workload = &maelstrom_kafka, .node = nodes, .nodes = 2, .seed = 1, .clients = 2, .rate = 100000000,
		.time_ns = UINT64_C(5000000000), .rest_ns = 1000000000, .timeout_ns = 1000000000, .keys = 3,
	};
	struct store store = { .flaw = flaw, .logs = json_object(), .committed = json_object() };
	struct maelstrom *m = maelstrom_new(&options);
	struct buf why = {};

	run(&store, m);
	assert_int_equal(maelstrom_check(m, &why), verdict);
	buf_putc(&why, '\0');
	if (!strstr(why.at, reason))
		fail_msg("'%s' does not say '%s'", why.at, reason);
	buf_release(&why);
	maelstrom_free(m);
	json_decref(store.logs);
	json_decref(store.committed);
	json_decref(store.late);
}

static void what_is_right_passes(void **state)
{
	(void)state;
	assert_verdict(NONE, MAELSTROM_YES, "are on all nodes, in one order");
	assert_verdict(SPARSE, MAELSTROM_YES, "are on all nodes, in one order");
	assert_verdict(UNSURE, MAELSTROM_YES, "are on all nodes, in one order");
	assert_verdict(COMMITTED_NEXT, MAELSTROM_YES, "are on all nodes, in one order");
	assert_verdict(REFUSES_COMMITS, MAELSTROM_YES, "are on all nodes, in one order");
}

static void each_flaw_is_found_and_named(void **state)
{
	static const struct { enum flaw flaw; const char *reason; } cases[] = {
		{ LOSES, "lost write: n" },
		{ LATE, "poll skip: n" },
		{ TWICE, "duplicate message: " },
		{ SHARED_OFFSET, "inconsistent offsets: " },
		{ UNSORTED, " after offset " },
		{ FROM_START, " to a poll from offset " },
		{ KEEPS_FAILED, "aborted read: " },
		{ FORGETS_END, ", but no final poll returned it" },
		{ COMMITTED_BEYOND, "uncommitted offset: " },
		{ COUNTS_DOWN, "nonmonotonic send: " },
		{ STRANGE, " returned 1000000, which no client sent" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		assert_verdict(cases[i].flaw, MAELSTROM_NO, cases[i].reason);
}

static void a_malformed_reply_is_reported_with_the_expected_form(void **state)
{
	(void)state;
	assert_verdict(WITHOUT_MSGS, MAELSTROM_NO, "msgs must be an object");
	assert_verdict(TEXT_OFFSET, MAELSTROM_NO, "must be a list of [offset, message]");
	assert_verdict(OTHER_KEY, MAELSTROM_NO, "but no final poll returned it");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_right_passes),
		cmocka_unit_test(each_flaw_is_found_and_named),
		cmocka_unit_test(a_malformed_reply_is_reported_with_the_expected_form),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
