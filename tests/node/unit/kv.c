/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/*
 * lib/node/keys as the runtime sees it: requests and their answers by tables, watchers.  kv_txn.c has the transactions, kv_session.c has the sessions, kv_model.c
 * the random commands, kv_snapshot.c the snapshots, kv_size.c memory and pauses, kv_parts.c what is inside.
 */
#include "lib/base/json/wire.h"
#include "tests/node/unit/kv_rig.h"

#include <jansson.h>

/* --- Requests --- */

static void a_request_is_told_by_its_type(void **state)
{
	static const struct {
		const char *type, *body;
		struct kv_class class;
	} cases[] = {
		{ "read", "{\"type\":\"read\",\"key\":1}", { KV_READ, 0 } },
		{ "list", "{\"type\":\"list\",\"prefix\":\"\"}", { KV_READ, 0 } },
		{ "list", "{\"type\":\"list\"}", { KV_READ, 0 } },
		{ "txn", "{\"type\":\"txn\",\"txn\":[[\"r\",1,null],[\"r\",2,null]]}", { KV_READ, 0 } },
		{ "txn", "{\"type\":\"txn\",\"txn\":[]}", { KV_READ, 0 } },
		{ "txn", "{\"type\":\"txn\",\"txn\":[[\"r\",1,null],[\"w\",2,3]]}", { KV_WRITE, 1 } },
		{ "txn", "{\"type\":\"txn\",\"txn\":[[\"is\",1,2],[\"missing\",2],[\"unchanged\",3,4]]}", { KV_READ, 0 } },
		{ "txn", "{\"type\":\"txn\",\"txn\":[[\"is\",1,2],[\"w\",2,3]]}", { KV_WRITE, 2 } },
		{ "txn", "{\"type\":\"txn\",\"txn\":[[\"d\",1]]}", { KV_WRITE, 2 } },
		{ "txn", "{\"type\":\"txn\",\"txn\":[[\"missing\",1]],\"session\":\"s\",\"seq\":1}", { KV_WRITE, 2 } },
		{ "read", "{\"type\":\"read\",\"key\":1,\"index\":true}", { KV_READ, 0 } },
		{ "read", "{\"type\":\"read\",\"key\":1,\"index\":true,\"session\":\"s\",\"seq\":1}", { KV_WRITE, 1 } },
		{ "write", "{\"type\":\"write\",\"key\":1,\"value\":null}", { KV_WRITE, 1 } },
		{ "cas", "{\"type\":\"cas\",\"key\":1,\"from\":1,\"to\":2}", { KV_WRITE, 1 } },
		{ "delete", "{\"type\":\"delete\",\"key\":1}", { KV_WRITE, 1 } },
		{ "read", "{\"type\":\"read\",\"key\":1,\"session\":\"s\",\"seq\":1}", { KV_WRITE, 1 } },
		{ "write", "{\"\\u0074ype\":\"wr\\u0069te\",\"k\\u0065y\":1,\"value\":1}", { KV_WRITE, 1 } },
		{ "write", "{\"type\":\"write\",\"key\":1,\"value\":1,\"session\":\"s\",\"seq\":9,\"needs\":[]}", { KV_WRITE, 2 } },
		{ "read", "{\"type\":\"read\",\"key\":1,\"needs\":[2]}", { KV_READ, 0 } },
		{ "sessions", "{\"type\":\"sessions\"}", { KV_READ, 0 } },
		{ "txn", "{\"type\":\"txn\",\"txn\":[[\"session\",\"s\",1,[null]]]}", { KV_WRITE, 2 } },
		{ "lease", "{\"type\":\"lease\",\"lease\":\"a\",\"ttl\":100}", { KV_WRITE, 2 } },
		{ "release", "{\"type\":\"release\",\"lease\":\"a\"}", { KV_WRITE, 2 } },
		{ "write", "{\"type\":\"write\",\"key\":1,\"value\":1,\"ttl\":5}", { KV_WRITE, 4 } },
		{ "write", "{\"type\":\"write\",\"key\":1,\"value\":1,\"ttl\":315619200001}", { KV_WRITE, 5 } },
		{ "txn", "{\"type\":\"txn\",\"txn\":[[\"d\",1],[\"get\",1]]}", { KV_WRITE, 4 } },
		{ "keep", "{\"type\":\"keep\",\"lease\":\"a\"}", { KV_KEEP, 2 } },
		{ "expire", "{\"type\":\"expire\",\"lease\":\"a\",\"index\":1,\"since\":0}", { KV_UNKNOWN, 0 } },
		{ "status", "{\"type\":\"status\"}", { KV_UNKNOWN, 0 } },
		{ "noop", "{\"type\":\"noop\"}", { KV_UNKNOWN, 0 } },
		{ "watch", "{\"type\":\"watch\",\"prefix\":\"\"}", { KV_UNKNOWN, 0 } },
		{ "reads", "{\"type\":\"reads\"}", { KV_UNKNOWN, 0 } },
		{ "", "{}", { KV_UNKNOWN, 0 } },
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const char *error = "not set";
		struct kv_class class = kv_classify(cases[i].type, strlen(cases[i].type), cases[i].body, strlen(cases[i].body), &error);

		assert_int_equal(class.kind, cases[i].class.kind);
		assert_int_equal(class.version, cases[i].class.version);
		assert_null(error);
	}
}

#define UNKNOWN_OPERATION "'txn' has an unknown operation: use r, get, w, append, d, add, ttl, bind, session, is, missing, unchanged or absent"

static const struct {
	const char *type, *rest, *error;
} malformed[] = {
	{ "read", "", "'key' is missing" },
	{ "write", "\"value\":1", "'key' is missing" },
	{ "write", "\"key\":1", "'value' is missing" },
	{ "delete", "\"kex\":1", "'key' is missing" },
	{ "cas", "\"key\":1,\"to\":1", "'from' is missing" },
	{ "cas", "\"key\":1,\"from\":1", "'to' is missing" },
	{ "cas", "\"key\":1,\"from\":1,\"to\":1,\"create_if_not_exists\":1",
	  "'create_if_not_exists' must be true or false" },
	{ "cas", "\"key\":1,\"from\":1,\"to\":1,\"create_if_not_exists\":null",
	  "'create_if_not_exists' must be true or false" },
	{ "list", "\"prefix\":1", "'prefix' must be a string" },
	{ "list", "\"limit\":0", "'limit' must be a positive integer of at most 2^53" },
	{ "list", "\"limit\":1.0", "'limit' must be a positive integer of at most 2^53" },
	{ "list", "\"limit\":\"5\"", "'limit' must be a positive integer of at most 2^53" },
	{ "txn", "", "'txn' is missing" },
	{ "txn", "\"txn\":{}", "'txn' must be an array" },
	{ "txn", "\"txn\":[1]", "'txn' has an operation with the wrong number of elements" },
	{ "txn", "\"txn\":[[]]", "'txn' has an operation with the wrong number of elements" },
	{ "txn", "\"txn\":[[\"r\",1]]", "'txn' has an operation with the wrong number of elements" },
	{ "txn", "\"txn\":[[\"r\",1,null,1]]", "'txn' has an operation with the wrong number of elements" },
	{ "txn", "\"txn\":[[\"r\",1,null],[\"x\",1,null]]", UNKNOWN_OPERATION },
	{ "txn", "\"txn\":[[1,1,null]]", UNKNOWN_OPERATION },
	{ "txn", "\"txn\":[[\"r\",1,2]]", "the value of a read in 'txn' must be null" },
	{ "txn", "\"txn\":[[\"d\",1,null]]", "'d', 'get' and 'missing' in 'txn' take exactly one argument, the key" },
	{ "txn", "\"txn\":[[\"missing\"]]", "'d', 'get' and 'missing' in 'txn' take exactly one argument, the key" },
	{ "txn", "\"txn\":[[\"add\",1,1.0]]", "'add' in 'txn' needs an integer from -2^53 to 2^53" },
	{ "txn", "\"txn\":[[\"add\",1,-9007199254740993]]", "'add' in 'txn' needs an integer from -2^53 to 2^53" },
	{ "txn", "\"txn\":[[\"add\",1,\"1\"]]", "'add' in 'txn' needs an integer from -2^53 to 2^53" },
	{ "txn", "\"txn\":[[\"unchanged\",1,-1]]", "'unchanged' in 'txn' needs an index, a non-negative integer" },
	{ "txn", "\"txn\":[[\"unchanged\",1,null]]", "'unchanged' in 'txn' needs an index, a non-negative integer" },
	{ "txn", "\"txn\":[[\"bind\",1,\"\"]]", "'bind' in 'txn' needs a lease name, a string of 1 to 64 bytes" },
	{ "txn", "\"txn\":[[\"bind\",1,7]]", "'bind' in 'txn' needs a lease name, a string of 1 to 64 bytes" },
	{ "lease", "\"ttl\":1000", "'lease' must be a string of 1 to 64 bytes" },
	{ "lease", "\"lease\":\"\",\"ttl\":1000", "'lease' must be a string of 1 to 64 bytes" },
	{ "lease", "\"lease\":\"01234567890123456789012345678901234567890123456789012345678901234\",\"ttl\":1000",
	  "'lease' must be a string of 1 to 64 bytes" },
	{ "lease", "\"lease\":\"a\"", "'ttl' must be an integer from 100 to 86400000 (milliseconds)" },
	{ "lease", "\"lease\":\"a\",\"ttl\":99", "'ttl' must be an integer from 100 to 86400000 (milliseconds)" },
	{ "lease", "\"lease\":\"a\",\"ttl\":86400001", "'ttl' must be an integer from 100 to 86400000 (milliseconds)" },
	{ "release", "\"lease\":7", "'lease' must be a string of 1 to 64 bytes" },
	{ "write", "\"key\":1,\"value\":1,\"seq\":1", "'seq' requires 'session'" },
	{ "write", "\"key\":1,\"value\":1,\"session\":\"s\"", "'session' requires 'seq'" },
	{ "write", "\"key\":1,\"value\":1,\"session\":\"\",\"seq\":1", "'session' must be a string of 1 to 64 bytes" },
	{ "write", "\"key\":1,\"value\":1,\"session\":7,\"seq\":1", "'session' must be a string of 1 to 64 bytes" },
	{ "write", "\"key\":1,\"value\":1,\"session\":\"a\\u0000\",\"seq\":1", "'session' must be a string of 1 to 64 bytes" },
	{ "write", "\"key\":1,\"value\":1,\"session\":\"01234567890123456789012345678901234567890123456789012345678901234\","
	  "\"seq\":1", "'session' must be a string of 1 to 64 bytes" },
	{ "write", "\"key\":1,\"value\":1,\"session\":\"s\",\"seq\":0", "'seq' must be a positive integer of at most 2^53" },
	{ "write", "\"key\":1,\"value\":1,\"session\":\"s\",\"seq\":-1", "'seq' must be a positive integer of at most 2^53" },
	{ "write", "\"key\":1,\"value\":1,\"session\":\"s\",\"seq\":1.5", "'seq' must be a positive integer of at most 2^53" },
	{ "write", "\"key\":1,\"value\":1,\"session\":\"s\",\"seq\":9007199254740993", "'seq' must be a positive integer of at most 2^53" },
};

static void a_malformed_request_is_refused_before_it_is_a_command_and_as_one(void **state)
{
	struct machine m;
	uint64_t fingerprint;

	(void)state;
	machine_init(&m);
	fingerprint = kv_fingerprint(m.kv);
	for (size_t i = 0; i < COUNT(malformed); i++) {
		char body[512], expected[256];
		const char *error;

		form(body, sizeof(body), "{\"type\":\"%s\"%s%s}", malformed[i].type, *malformed[i].rest ? "," : "", malformed[i].rest);
		assert_int_not_equal(kv_classify(malformed[i].type, strlen(malformed[i].type), body, strlen(body), &error).kind, KV_UNKNOWN);
		assert_non_null(error);
		assert_string_equal(error, malformed[i].error);
		form(expected, sizeof(expected), ERROR(12, "%s"), malformed[i].error);
		assert_string_equal(apply(&m, body), expected);
		assert_string_equal(ask(&m, body), expected);
	}
	assert_int_equal(kv_fingerprint(m.kv), fingerprint);
	machine_release(&m);
}

/* A write with `count` times `piece` as its key or value. */
static const char *refusal_of(const char *name, const char *piece, size_t count, const char *close)
{
	bool key = !strcmp(name, "key");
	struct buf body = { 0 };
	const char *error;

	buf_printf(&body, "{\"type\":\"write\",\"%s\":1,\"%s\":", key ? "value" : "key", name);
	for (size_t i = 0; i < count; i++)
		buf_puts(&body, piece);
	for (size_t i = 0; *close && i < count; i++)
		buf_puts(&body, close);
	buf_puts(&body, "}");
	kv_classify("write", 5, body.at, body.len, &error);
	buf_release(&body);
	return error;
}

static void keys_and_values_have_their_limits(void **state)
{
	(void)state;
	assert_null(refusal_of("key", "1", KV_KEY_BYTES_MAX, ""));
	assert_string_equal(refusal_of("key", "1", KV_KEY_BYTES_MAX + 1, ""), "the key is too long: the limit is 64 KiB");
	assert_null(refusal_of("value", "1", KV_VALUE_BYTES_MAX, ""));
	assert_string_equal(refusal_of("value", "1", KV_VALUE_BYTES_MAX + 1, ""), "the value is too long: the limit is 12 MiB");
	assert_null(refusal_of("key", "[", 96, "]"));
	assert_string_equal(refusal_of("key", "[", 97, "]"), "the key is nested too deeply: the limit is 96 levels");
	assert_null(refusal_of("value", "[", 96, "]"));
	assert_string_equal(refusal_of("value", "[", 97, "]"), "the value is nested too deeply: the limit is 96 levels");
}

/* --- Answers --- */

static void what_was_written_is_read_and_what_was_deleted_is_not(void **state)
{
	static const struct step steps[] = {
		{ "{\"type\":\"read\",\"key\":\"x\"}", NO_KEY },
		{ "{\"type\":\"write\",\"msg_id\":1,\"key\":\"x\",\"value\":1}", WRITE_OK },
		{ "{\"type\":\"read\",\"key\":\"x\",\"stale\":true}", "\"type\":\"read_ok\",\"value\":1" },
		{ "{\"type\":\"write\",\"key\":\"x\",\"value\":\"longer than before\"}", WRITE_OK },
		{ "{\"type\":\"read\",\"key\":\"x\"}", "\"type\":\"read_ok\",\"value\":\"longer than before\"" },
		{ "{\"type\":\"write\",\"key\":\"x\",\"value\":null}", WRITE_OK },
		{ "{\"type\":\"read\",\"key\":\"x\"}", "\"type\":\"read_ok\",\"value\":null" },
		{ "{\"type\":\"delete\",\"key\":\"x\"}", "\"type\":\"delete_ok\"" },
		{ "{\"type\":\"read\",\"key\":\"x\"}", NO_KEY },
		{ "{\"type\":\"delete\",\"key\":\"x\"}", NO_KEY },
		{ "{\"type\":\"noop\"}", ERROR(10, "not supported") },
		{ "{\"type\":\"config\",\"voters\":[\"n1\"]}", ERROR(10, "not supported") },
	};

	(void)state;
	PLAY(steps);
}

static void a_value_comes_back_as_the_text_it_was(void **state)
{
	static const char *const values[] = {
		"0", "-0", "1.0", "1e0", "0.10", "9007199254740993", "123456789012345678901234567890", "1e999", "-1.50E+03",
		"\"\"", "\"a\\u0062c\"", "\"\\ud83d\\ude00\"", "\"\xf0\x9f\x98\x80\"", "\"\\/\"", "\"\\u0000\"",
		"true", "[]", "[ ]", "{ \"b\" : 1,\"a\": [1, 2.0] }", "[[[[{\"a\":{}}]]]]",
	};
	struct machine m;

	(void)state;
	machine_init(&m);
	for (size_t i = 0; i < COUNT(values); i++) {
		char body[256], expected[256];

		assert_string_equal(apply(&m, form(body, sizeof(body), "{\"type\":\"write\",\"key\":\"x\",\"value\":%s}", values[i])),
				    WRITE_OK);
		form(expected, sizeof(expected), "\"type\":\"read_ok\",\"value\":%s", values[i]);
		assert_string_equal(ask(&m, "{\"type\":\"read\",\"key\":\"x\"}"), expected);
	}
	machine_release(&m);
}

static void a_key_is_what_its_json_means(void **state)
{
	static const struct step steps[] = {
		{ "{\"type\":\"write\",\"key\":1,\"value\":\"integer\"}", WRITE_OK },
		{ "{\"type\":\"write\",\"key\":\"1\",\"value\":\"string\"}", WRITE_OK },
		{ "{\"type\":\"write\",\"key\":1.0,\"value\":\"real\"}", WRITE_OK },
		{ "{\"type\":\"write\",\"key\":null,\"value\":\"null\"}", WRITE_OK },
		{ "{\"type\":\"write\",\"key\":{\"b\":1,\"a\":[2]},\"value\":\"object\"}", WRITE_OK },
		{ "{\"type\":\"write\",\"key\":\"a/b\",\"value\":\"slash\"}", WRITE_OK },
		{ "{\"type\":\"read\",\"key\":1}", "\"type\":\"read_ok\",\"value\":\"integer\"" },
		{ "{\"type\":\"read\",\"key\":\"\\u0031\"}", "\"type\":\"read_ok\",\"value\":\"string\"" },
		{ "{\"type\":\"read\",\"key\":10e-1}", "\"type\":\"read_ok\",\"value\":\"real\"" },
		{ "{\"type\":\"read\",\"key\":null}", "\"type\":\"read_ok\",\"value\":\"null\"" },
		{ "{\"type\":\"read\",\"key\": { \"\\u0061\": [2] , \"b\": 1 } }", "\"type\":\"read_ok\",\"value\":\"object\"" },
		{ "{\"type\":\"read\",\"key\":\"a\\/b\"}", "\"type\":\"read_ok\",\"value\":\"slash\"" },
		{ "{\"type\":\"read\",\"key\":9007199254740993}", NO_KEY },
		{ "{\"type\":\"write\",\"key\":9007199254740993,\"value\":1}", WRITE_OK },
		{ "{\"type\":\"read\",\"key\":9007199254740992}", NO_KEY },
		{ "{\"type\":\"write\",\"key\":-0,\"value\":0}", WRITE_OK },
		{ "{\"type\":\"read\",\"key\":0}", "\"type\":\"read_ok\",\"value\":0" },
		{ "{\"type\":\"list\"}", "\"type\":\"list_ok\",\"items\":[[\"1\",\"string\"],[\"a/b\",\"slash\"],[0,0],[1,\"integer\"],"
		  "[1.0,\"real\"],[9007199254740993,1],[null,\"null\"],[{\"a\":[2],\"b\":1},\"object\"]],\"more\":false" },
	};

	(void)state;
	PLAY(steps);
}

static void cas_compares_what_values_mean(void **state)
{
	static const struct step steps[] = {
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":1,\"to\":2}", NO_KEY },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":1,\"to\":2,\"create_if_not_exists\":false}", NO_KEY },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":1,\"to\":2,\"create_if_not_exists\":true}", CAS_OK },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":1,\"to\":3}", ERROR(22, "expected 1, found 2") },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":2.0,\"to\":3}", ERROR(22, "expected 2.0, found 2") },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":\"2\",\"to\":3}", ERROR(22, "expected \\\"2\\\", found 2") },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":2,\"to\":{\"a\":1,\"b\":[1e1]},\"create_if_not_exists\":true}", CAS_OK },
		{ "{\"type\":\"read\",\"key\":\"x\"}", "\"type\":\"read_ok\",\"value\":{\"a\":1,\"b\":[1e1]}" },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":{\"b\":[10.0], \"\\u0061\":1},\"to\":\"\\u0061\"}", CAS_OK },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":\"a\",\"to\":9007199254740993}", CAS_OK },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":9007199254740992,\"to\":1}",
		  ERROR(22, "expected 9007199254740992, found 9007199254740993") },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":9007199254740993,\"to\":\"x\xc3\xbcxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx\xc3\xbcy\"}",
		  CAS_OK },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":\"0123456789012345678901234567890123456789\",\"to\":1}",
		  ERROR(22, "expected \\\"012345678901234567890123456789012345678..., "
			    "found \\\"x\xc3\xbcxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx...") },
	};

	(void)state;
	PLAY(steps);
}

static void a_list_is_a_page_of_a_prefix_in_order(void **state)
{
	static const struct step steps[] = {
		{ "{\"type\":\"list\",\"prefix\":\"\"}", "\"type\":\"list_ok\",\"items\":[],\"more\":false" },
		{ "{\"type\":\"write\",\"key\":\"b\",\"value\":2}", WRITE_OK },
		{ "{\"type\":\"write\",\"key\":\"a\",\"value\":1}", WRITE_OK },
		{ "{\"type\":\"write\",\"key\":\"b \",\"value\":3}", WRITE_OK },
		{ "{\"type\":\"write\",\"key\":\"bb\",\"value\":4}", WRITE_OK },
		{ "{\"type\":\"write\",\"key\":\"b\\n\",\"value\":5}", WRITE_OK },
		{ "{\"type\":\"write\",\"key\":7,\"value\":6}", WRITE_OK },
		{ "{\"type\":\"list\",\"prefix\":\"\",\"limit\":2}", "\"type\":\"list_ok\",\"items\":[[\"a\",1],[\"b\",2]],\"more\":true" },
		{ "{\"type\":\"list\",\"limit\":99999,\"after\":\"bb\"}", "\"type\":\"list_ok\",\"items\":[[7,6]],\"more\":false" },
		{ "{\"type\":\"list\",\"prefix\":\"b\"}",
		  "\"type\":\"list_ok\",\"items\":[[\"b\",2],[\"b \",3],[\"b\\n\",5],[\"bb\",4]],\"more\":false" },
		{ "{\"type\":\"list\",\"prefix\":\"b\",\"limit\":4}",
		  "\"type\":\"list_ok\",\"items\":[[\"b\",2],[\"b \",3],[\"b\\n\",5],[\"bb\",4]],\"more\":false" },
		{ "{\"type\":\"list\",\"prefix\":\"b\",\"after\":\"\\u0062\",\"limit\":1}",
		  "\"type\":\"list_ok\",\"items\":[[\"b \",3]],\"more\":true" },
		{ "{\"type\":\"list\",\"prefix\":\"b\",\"after\":\"ba\"}", "\"type\":\"list_ok\",\"items\":[[\"bb\",4]],\"more\":false" },
		{ "{\"type\":\"list\",\"prefix\":\"b\",\"after\":\"a\",\"limit\":1}", "\"type\":\"list_ok\",\"items\":[[\"b\",2]],\"more\":true" },
		{ "{\"type\":\"list\",\"prefix\":\"b\",\"after\":\"c\"}", "\"type\":\"list_ok\",\"items\":[],\"more\":false" },
		{ "{\"type\":\"list\",\"prefix\":\"b\\u000a\"}", "\"type\":\"list_ok\",\"items\":[[\"b\\n\",5]],\"more\":false" },
		{ "{\"type\":\"list\",\"prefix\":\"7\"}", "\"type\":\"list_ok\",\"items\":[],\"more\":false" },
		{ "{\"type\":\"list\",\"after\":7}", "\"type\":\"list_ok\",\"items\":[],\"more\":false" },
		{ "{\"type\":\"list\",\"after\":6}", "\"type\":\"list_ok\",\"items\":[[7,6]],\"more\":false" },
		{ "{\"type\":\"list\",\"after\":[]}", "\"type\":\"list_ok\",\"items\":[],\"more\":false" },
	};

	(void)state;
	PLAY(steps);
}

/* Through all pages; returns how many. */
static unsigned pages(struct machine *m, const char *first, size_t *items)
{
	unsigned n = 0;
	char *body = strdup(first);
	bool more = true;

	for (*items = 0; more; n++) {
		struct buf whole = { 0 };
		json_t *page, *all, *after;
		char *text;

		ask(m, body);
		buf_printf(&whole, "{%s}", m->answer.at);
		assert_true(whole.len < KV_LIST_BYTES_MAX + 100 || strstr(first, "huge"));
		page = json_loadb(whole.at, whole.len, 0, NULL);
		buf_release(&whole);
		assert_non_null(page);
		all = json_object_get(page, "items");
		more = json_is_true(json_object_get(page, "more"));
		*items += json_array_size(all);
		after = json_array_get(json_array_get(all, json_array_size(all) - 1), 0);
		if (more) {
			text = json_dumps(after, JSON_ENCODE_ANY);
			free(body);
			body = malloc(strlen(first) + strlen(text) + 16);
			assert_non_null(body);
			sprintf(body, "%.*s,\"after\":%s}", (int)strlen(first) - 1, first, text);
			free(text);
		}
		json_decref(page);
	}
	free(body);
	return n;
}

static void pages_lead_through_all_keys_once(void **state)
{
	struct machine m;
	size_t items;
	struct buf body = { 0 };

	(void)state;
	machine_init(&m);
	for (unsigned i = 0; i < 2500; i++) {
		char text[128];

		apply(&m, form(text, sizeof(text), "{\"type\":\"write\",\"key\":%s%u%s,\"value\":%u}", i % 2 ? "\"" : "", i,
			       i % 2 ? "\"" : "", i));
	}
	assert_int_equal(pages(&m, "{\"type\":\"list\",\"prefix\":\"\"}", &items), 3);
	assert_int_equal(items, 2500);
	assert_int_equal(pages(&m, "{\"type\":\"list\",\"limit\":10}", &items), 250);
	assert_int_equal(items, 2500);
	for (unsigned i = 0; i < 20; i++) {
		body.len = 0;
		buf_printf(&body, "{\"type\":\"write\",\"key\":\"huge%u\",\"value\":\"%0*u\"}", i, i == 7 ? 8 << 20 : 1 << 20, i);
		buf_putc(&body, '\0');
		assert_string_equal(apply(&m, body.at), WRITE_OK);
	}
	buf_release(&body);
	assert_int_equal(pages(&m, "{\"type\":\"list\",\"prefix\":\"huge\"}", &items), 8);
	assert_int_equal(items, 20);
	machine_release(&m);
}

static void a_command_that_was_expected_is_applied_as_any_other(void **state)
{
	static const char *const bodies[] = {
		"{\"type\":\"write\",\"msg_id\":1,\"key\":\"a\",\"value\":[1, 2]}", "{\"value\":\"x\",\"key\":1.50,\"type\":\"write\"}",
		"{\"type\":\"write\",\"key\":\"\\u0061\",\"value\":7}", "{\"type\":\"write\",\"key\":\"a\"}",
		"{\"type\":\"write\",\"key\":\"b\",\"value\":1,\"session\":\"s\",\"seq\":1}", "{\"type\":\"cas\",\"key\":\"b\",\"from\":1,\"to\":2}",
		"{\"type\":\"delete\",\"key\":\"a\"}", "{\"type\":\"noop\"}",
		KV_COMMAND_VERSION, "{\"type\":\"write\",\"key\":\"c\",\"value\":1,\"needs\":[\"a\"]}",
	};
	struct kv *kv = kv_new(1), *other = kv_new(2);
	struct buf line = { 0 }, answer = { 0 }, expected = { 0 };

	(void)state;
	for (size_t i = 0; i < COUNT(bodies); i++) {
		struct kv_places places;
		struct wire_line parsed;
		const char *error;

		line.len = answer.len = expected.len = 0;
		buf_printf(&line, "{\"src\":\"c\",\"dest\":\"n\",\"body\":%s}", bodies[i]);
		/* The mark of the log is no request. */
		if (*bodies[i] == '[') {
			parsed.body = (struct wire_text){ bodies[i], strlen(bodies[i]) };
			places.key_len = 0;
		} else {
			assert_int_equal(wire_parse(&parsed, line.at, line.len), 0);
			kv_classify_line(&parsed, &places, &error);
		}
		assert_int_equal(!!places.key_len, (i < 2 && !strchr(bodies[i], '.')) || strstr(bodies[i], "needs"));
		kv_expect(kv, i + 1, parsed.body.p, parsed.body.len, &places);
		kv_apply(kv, i + 1, parsed.body.p, parsed.body.len, &answer);
		kv_apply(other, i + 1, parsed.body.p, parsed.body.len, &expected);
		assert_int_equal(answer.len, expected.len);
		assert_memory_equal(answer.at, expected.at, answer.len);
		assert_int_equal(kv_fingerprint(kv), kv_fingerprint(other));
	}
	buf_release(&line);
	buf_release(&answer);
	buf_release(&expected);
	kv_free(kv);
	kv_free(other);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_request_is_told_by_its_type),
		cmocka_unit_test(a_malformed_request_is_refused_before_it_is_a_command_and_as_one),
		cmocka_unit_test(keys_and_values_have_their_limits),
		cmocka_unit_test(what_was_written_is_read_and_what_was_deleted_is_not),
		cmocka_unit_test(a_value_comes_back_as_the_text_it_was),
		cmocka_unit_test(a_key_is_what_its_json_means),
		cmocka_unit_test(cas_compares_what_values_mean),
		cmocka_unit_test(a_list_is_a_page_of_a_prefix_in_order),
		cmocka_unit_test(pages_lead_through_all_keys_once),
		cmocka_unit_test(a_command_that_was_expected_is_applied_as_any_other),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
