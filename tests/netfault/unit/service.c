/* tags=tool:netfault,tier:quick */
/* cmd/netfault/maelstrom/service: each of Maelstrom's services is as strong as its name says, and no stronger. */
#include "lib/core/fault/fault.h"
#include "cmd/netfault/maelstrom/service/service.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

/* The body of the answer to a request of that client; valid until the next one. */
[[gnu::format(printf, 3, 4)]]
static const char *request(struct service *s, int client, const char *members, ...)
{
	static char body[1024], line[2048], answer[2048];
	struct buf lines = {};
	struct wire_line parsed;
	va_list args;

	va_start(args, members);
	vsnprintf(body, sizeof(body), members, args);
	va_end(args);
	snprintf(line, sizeof(line), "{\"src\":\"c%d\",\"dest\":\"x\",\"body\":{%s,\"msg_id\":7}}", client, body);
	assert_int_equal(wire_parse(&parsed, line, strlen(line)), 0);
	service_handle(s, &parsed, &lines);
	assert_true(lines.len > 1 && lines.at[lines.len - 1] == '\n');
	assert_int_equal(wire_parse(&parsed, lines.at, lines.len - 1), 0);
	assert_int_equal(*parsed.in_reply_to.json.p, '7');
	snprintf(answer, sizeof(answer), "%.*s", (int)(parsed.body.len - 2), parsed.body.p + 1);
	*strstr(answer, ",\"in_reply_to\"") = '\0';
	buf_release(&lines);
	return answer;
}

static int read_number(struct service *s, int client, int key)
{
	static const char ok[] = "\"type\":\"read_ok\",\"value\":";
	const char *answer = request(s, client, "\"type\":\"read\",\"key\":%d", key);

	if (!strncmp(answer, ok, sizeof(ok) - 1))
		return atoi(answer + sizeof(ok) - 1);
	assert_non_null(strstr(answer, "\"code\":20,"));
	return 0;
}

#define READ(key) "\"type\":\"read\",\"key\":" key
#define WRITE(key, value) "\"type\":\"write\",\"key\":" key ",\"value\":" value
#define CAS(key, from, to) "\"type\":\"cas\",\"key\":" key ",\"from\":" from ",\"to\":" to
#define READ_OK(value) "\"type\":\"read_ok\",\"value\":" value
#define ERROR(code, text) "\"type\":\"error\",\"code\":" code ",\"text\":\"" text "\""

static void replies_match_those_of_maelstrom(void **state)
{
	static const struct { const char *request, *reply; } table[] = {
		{ READ("\"a\""), ERROR("20", "key does not exist") },
		{ CAS("\"a\"", "1", "2"), ERROR("20", "key does not exist") },
		{ CAS("\"a\"", "1", "2") ",\"create_if_not_exists\":true", "\"type\":\"cas_ok\"" },
		{ READ("\"\\u0061\""), READ_OK("2") },
		{ CAS("\"a\"", "1", "3"), ERROR("22", "current value 2 is not 1") },
		{ CAS("\"a\"", "2", "null"), "\"type\":\"cas_ok\"" },
		{ READ("\"a\""), READ_OK("null") },
		{ WRITE("{\"b\":1,\"a\":[0.10]}", "{\"x\":\"\\u0000\\ud83d\\ude00\",\"n\":123456789012345678901234567890}"), "\"type\":\"write_ok\"" },
		{ READ("{ \"a\":[1e-1], \"b\":1}"), READ_OK("{\"x\":\"\\u0000\\ud83d\\ude00\",\"n\":123456789012345678901234567890}") },
		{ WRITE("1", "0.1"), "\"type\":\"write_ok\"" },
		{ READ("\"1\""), ERROR("20", "key does not exist") },
		{ CAS("1", "1e-1", "[]"), "\"type\":\"cas_ok\"" },
		{ READ("1"), READ_OK("[]") },
		{ "\"type\":\"read\"", ERROR("20", "key does not exist") },       /* a missing field is null */
		{ "\"type\":\"write\",\"key\":1", "\"type\":\"write_ok\"" },
		{ "\"type\":\"cas\",\"key\":1,\"to\":1", "\"type\":\"cas_ok\"" },
		{ "\"type\":\"cas\",\"key\":2,\"create_if_not_exists\":1", "\"type\":\"cas_ok\"" },
		{ "\"type\":\"ts\"", ERROR("10", "not supported") },
		{ "\"type\":\"delete\",\"key\":1", ERROR("10", "not supported") },
	};
	struct service *kv[] = { service_new("lin-kv", 1), service_new("seq-kv", 1) }, *tso = service_new("lin-tso", 1);

	(void)state;
	/* Who wrote last sees what he wrote, in seq-kv too. */
	for (size_t i = 0; i < sizeof table / sizeof *table; i++)
		for (int k = 0; k < 2; k++)
			assert_string_equal(request(kv[k], 1, "%s", table[i].request), table[i].reply);
	for (int i = 0; i < 5; i++) {
		char ts[32];

		snprintf(ts, sizeof(ts), "\"type\":\"ts_ok\",\"ts\":%d", i);
		assert_string_equal(request(tso, i, "\"type\":\"ts\""), ts);
	}
	assert_string_equal(request(tso, 1, READ("1")), ERROR("10", "not supported"));
	service_free(kv[0]);
	service_free(kv[1]);
	service_free(tso);
}

/* --- What a history shows --- */

enum { CLIENTS = 5, KEYS = 3, REQUESTS = 2000, LEAST_STALE = 100 };

struct seen { unsigned stale, hash; };

/*
 * Each value is written once, so a read tells the changes between which it happened: after those that its client knows of there has to be
 * a state with that value.  So the changes in their order, with each read in the first state that fits, are the one order of all that
 * sequential consistency wants.  A stale read is one that no moment of it could give.
 */
static struct seen history_of(const char *name, uint64_t seed)
{
	struct service *s = service_new(name, seed);
	struct fault_stream draws = fault_stream(seed, "test", "", 0, "", 0);
	int knows[CLIENTS] = {}, changes = 0, value[REQUESTS + 1][KEYS] = {};
	struct seen seen = {};

	for (uint64_t n = 0; n < REQUESTS; n++) {
		int client = (int)fault_below(draws, 3 * n, CLIENTS), key = (int)fault_below(draws, 3 * n + 1, KEYS), got;

		if (!fault_below(draws, 3 * n + 2, 4)) {
			assert_string_equal(request(s, client, "\"type\":\"write\",\"key\":%d,\"value\":%d", key,
						    changes + 1), "\"type\":\"write_ok\"");
			memcpy(value[changes + 1], value[changes], sizeof(value[0]));
			changes++;
			value[changes][key] = knows[client] = changes;
			continue;
		}
		got = read_number(s, client, key);
		seen.hash = seen.hash * 31 + (unsigned)got;
		seen.stale += got != value[changes][key];
		while (knows[client] < changes && value[knows[client]][key] != got)
			knows[client]++;
		assert_int_equal(value[knows[client]][key], got);
	}
	service_free(s);
	return seen;
}

static void lin_kv_has_no_stale_read(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < 10; seed++)
		assert_int_equal(history_of("lin-kv", seed).stale, 0);
}

static void seq_kv_is_sequentially_consistent_and_not_linearizable(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < 30; seed++) {
		struct seen seen = history_of("seq-kv", seed);

		assert_true(seen.stale > LEAST_STALE);
		assert_int_equal(seen.hash, history_of("seq-kv", seed).hash);
		assert_int_not_equal(seen.hash, history_of("seq-kv", seed + 1).hash);
	}
}

static void seq_kv_shows_the_newest_after_a_new_write_or_many_reads(void **state)
{
	struct service *s = service_new("seq-kv", 1);
	int stale = 0;

	(void)state;
	for (int i = 1; i <= 100; i++) {
		request(s, 1, WRITE("1", "%d"), i);
		assert_true(read_number(s, 2, 1) >= i - 31);
		assert_int_equal(read_number(s, 1, 1), i);
		request(s, 3, WRITE("3", "%d"), i);
		assert_int_equal(read_number(s, 3, 1), i);
		request(s, 4, WRITE("4", "1")); /* the same value again is not a change */
		stale += read_number(s, 4, 1) < i;
	}
	assert_true(stale > 0);
	for (int i = 0; i < 100; i++)
		read_number(s, 5, 1);
	assert_int_equal(read_number(s, 5, 1), 100);
	service_free(s);
}

static void lww_kv_forgets_writes_that_it_acknowledged_and_agrees_in_the_end(void **state)
{
	unsigned forgotten = 0, behind = 0;

	(void)state;
	for (uint64_t seed = 0; seed < 200; seed++) {
		struct service *s = service_new("lww-kv", seed);
		int last;

		for (int i = 1; i <= 5; i++)
			assert_string_equal(request(s, 1, WRITE("1", "%d"), i), "\"type\":\"write_ok\"");
		behind += read_number(s, 1, 1) != 5;
		/* It never creates by cas. */
		assert_string_equal(request(s, 1, CAS("2", "1", "2") ",\"create_if_not_exists\":true"),
				    ERROR("20", "key does not exist"));
		for (int i = 0; i < 300; i++)
			read_number(s, 1, 1);
		last = read_number(s, 1, 1);
		assert_in_range(last, 1, 5);
		forgotten += last != 5;
		for (int i = 0; i < 20; i++)
			assert_int_equal(read_number(s, i, 1), last);
		/* A write of who has heard of the last one is later. */
		request(s, 1, CAS("1", "%d", "6"), last);
		for (int i = 0; i < 300; i++)
			read_number(s, 1, 1);
		assert_int_equal(read_number(s, 1, 1), 6);
		service_free(s);
	}
	assert_in_range(forgotten, 20, 180);
	assert_in_range(behind, 20, 180);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(replies_match_those_of_maelstrom),
		cmocka_unit_test(lin_kv_has_no_stale_read),
		cmocka_unit_test(seq_kv_is_sequentially_consistent_and_not_linearizable),
		cmocka_unit_test(seq_kv_shows_the_newest_after_a_new_write_or_many_reads),
		cmocka_unit_test(lww_kv_forgets_writes_that_it_acknowledged_and_agrees_in_the_end),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
