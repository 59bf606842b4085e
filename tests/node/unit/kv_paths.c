/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/keys: the fast paths for transactions, and `mget`. */
#include "tests/lib/xorshift.h"
#include "tests/node/unit/kv_paths.h"
#include "tests/node/unit/kv_rig.h"

#define CHOOSE(random, texts) ((texts)[xorshift_below(random, COUNT(texts))])

enum { REQUESTS = 20000 };

static const char *const keys[] = {
	"\"a\"", "\"\\u0061\"", "\"\"", "\"\xc3\xa9\"", "\"a key of more than 16 bytes\"", "\"],\\\"\"", "1.0", "10e-1", "[\"db\",1,\"a\"]",
};

/* Appends the text, and rarely a space. */
static void put_token(struct buf *out, uint64_t *random, const char *text)
{
	buf_puts(out, text);
	if (!xorshift_below(random, 40))
		buf_putc(out, ' ');
}

/* Most operations have a valid value. */
static void put_random_op(struct buf *out, uint64_t *random)
{
	static const char *const kinds[][2] = {
		{ "\"w\"", "\"x\"" }, { "\"w\"", "[{}]" }, { "\"get\"" }, { "\"unchanged\"", "3" }, { "\"ttl\"", "100" }, { "\"missing\"" },
		{ "\"d\"" }, { "\"r\"", "null" }, { "\"add\"", "-1" }, { "\"append\"", "1" }, { "\"\\u0077\"", "1" },
	};
	static const char *const values[] = { nullptr, "null", "0", "-1", "1e3", "\"keep\"", "\"\\n\"", "1,2", "9007199254740993" };
	const char *const *kind = CHOOSE(random, kinds), *value = kind[1];

	if (!xorshift_below(random, 8))
		value = CHOOSE(random, values);
	put_token(out, random, "[");
	put_token(out, random, kind[0]);
	put_token(out, random, ",");
	put_token(out, random, CHOOSE(random, keys));
	if (value) {
		put_token(out, random, ",");
		put_token(out, random, value);
	}
	put_token(out, random, "]");
}

static void put_random_txn(struct buf *out, uint64_t *random)
{
	static const char *const before[] = {
		"", ",\"msg_id\":7", ",\"msg_id\": 7", ",\"session\":\"s\",\"seq\":1", ",\"session\":\"\\u0074\",\"seq\":2,\"stamp\":9",
		",\"seq\":1", ",\"stamp\":true",
	};
	static const char *const after[] = {
		"", ",\"brief\":true", ",\"brief\":1", ",\"brief\":true,\"stale\":true", ",\"needs\":[\"a\"]", ",\"lease\":\"l\"",
	};

	put_token(out, random, "{\"type\":\"txn\"");
	put_token(out, random, CHOOSE(random, before));
	put_token(out, random, ",\"txn\":");
	put_token(out, random, "[");
	for (uint32_t left = xorshift_below(random, 6); left; left--) {
		put_random_op(out, random);
		put_token(out, random, left > 1 ? "," : "");
	}
	put_token(out, random, "]");
	put_token(out, random, CHOOSE(random, after));
	buf_putc(out, '}');
}

static void put_random_keys(struct buf *out, uint64_t *random)
{
	put_token(out, random, "[");
	for (uint32_t left = xorshift_below(random, 70); left; left--) {
		put_token(out, random, CHOOSE(random, keys));
		put_token(out, random, left > 1 ? "," : "");
	}
	buf_putc(out, ']');
}

static void seeded_requests_give_the_results_of_the_general_paths(void **state)
{
	struct buf text = {};
	size_t single_passes = 0;
	uint64_t random = 83;
	struct machine m;

	(void)state;
	machine_init(&m);
	for (int i = 0; i < REQUESTS; i++) {
		text.len = m.answer.len = 0;
		if (i % 20) {
			put_random_txn(&text, &random);
			single_passes += compare_parsers((struct wire_text){ text.at, text.len });
			kv_apply(m.kv, ++m.index, text.at, text.len, &m.answer);
		} else {
			put_random_keys(&text, &random);
			compare_mget(m.kv, (struct wire_text){ text.at, text.len });
		}
	}
	assert_in_range(single_passes, REQUESTS / 5, REQUESTS / 2);
	buf_release(&text);
	machine_release(&m);
}

static void the_requests_of_kv_redis_take_the_fast_paths(void **state)
{
	static const char *const bodies[] = {
		("{\"type\":\"txn\",\"msg_id\":1,\"session\":\"s\",\"seq\":1,\"stamp\":1,\"txn\":[[\"unchanged\",\"a\",1],"
		 "[\"missing\",\"b\"],[\"w\",\"a\",\"x\"],[\"ttl\",\"a\",1000],[\"w\",\"b\",1],[\"d\",\"c\"]],\"brief\":true}"),
		"{\"type\":\"txn\",\"msg_id\":1,\"txn\":[[\"get\",\"a\"],[\"get\",\"b\"]],\"brief\":true,\"stale\":true}",
	};

	(void)state;
	for (size_t i = 0; i < COUNT(bodies); i++) {
		struct request q;

		assert_null(request_read(&q, bodies[i], strlen(bodies[i])));
		assert_true(q.is_single_pass);
		assert_int_equal(q.ops.compact_count, q.ops.count);
		request_release(&q);
	}
}

static void mget_distinguishes_null_from_missing_and_refuses_malformed_requests(void **state)
{
	static const struct step steps[] = {
		{ "{\"type\":\"write\",\"key\":\"a\",\"value\":null}", WRITE_OK },
		{ "{\"type\":\"mget\",\"keys\":[\"a\",\"b\"]}", "\"type\":\"mget_ok\",\"values\":[[null],[]]" },
		{ "{\"type\":\"mget\",\"keys\":[],\"needs\":[1]}", ERROR(11, "the request needs 1, which is not here, or not yet") ",\"reason\":\"missing_needs\"" },
		{ "{\"type\":\"mget\"}", ERROR(12, "'keys' is missing") },
		{ "{\"type\":\"mget\",\"keys\":\"a\"}", ERROR(12, "'keys' must be an array") },
		{ "{\"type\":\"mget\",\"keys\":[],\"session\":\"s\",\"seq\":1}", ERROR(12, "an 'mget' request cannot be sent in a session") },
	};

	(void)state;
	PLAY(steps);
}

/* Reads one key `count` times.  The key is a string of that many zeros. */
static const char *mget_repeated(struct machine *m, int zeros, int count)
{
	struct buf body = {};

	buf_puts(&body, "{\"type\":\"mget\",\"keys\":[");
	for (int i = 0; i < count; i++)
		buf_printf(&body, "%s\"%0*d\"", i ? "," : "", zeros, 0);
	buf_add(&body, "]}", sizeof("]}"));
	ask(m, body.at);
	buf_release(&body);
	return m->answer.at;
}

static void mget_enforces_its_limits(void **state)
{
	struct buf write = {};
	struct machine m;

	(void)state;
	machine_init(&m);
	assert_non_null(strstr(mget_repeated(&m, 1, KV_TXN_OPS_MAX), "mget_ok"));
	assert_string_equal(mget_repeated(&m, 1, KV_TXN_OPS_MAX + 1), ERROR(12, "'keys' has more than 100000 keys"));
	assert_string_equal(mget_repeated(&m, KV_KEY_BYTES_MAX, 1), ERROR(12, "the key is too long: the limit is 64 KiB"));
	buf_printf(&write, "{\"type\":\"write\",\"key\":\"0\",\"value\":\"%*s\"}", (int)KV_TXN_BYTES_MAX, "");
	assert_string_equal(apply(&m, write.at), WRITE_OK);
	assert_non_null(strstr(mget_repeated(&m, 1, 1), "mget_ok"));
	assert_string_equal(mget_repeated(&m, 1, 2), ERROR(14, "the reply would be too long: the limit is 4 MiB of values"));
	buf_release(&write);
	machine_release(&m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(seeded_requests_give_the_results_of_the_general_paths),
		cmocka_unit_test(the_requests_of_kv_redis_take_the_fast_paths),
		cmocka_unit_test(mget_distinguishes_null_from_missing_and_refuses_malformed_requests),
		cmocka_unit_test(mget_enforces_its_limits),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
