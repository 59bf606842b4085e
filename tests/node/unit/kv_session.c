/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/keys: a request of a session is applied once; which answers are kept, and when a session is forgotten. */
#include "tests/node/unit/kv_rig.h"

static const char *in_session(struct machine *m, const char *id, unsigned seq, const char *value)
{
	char body[256];

	return apply(m, form(body, sizeof(body), "{\"type\":\"write\",\"key\":\"k\",\"value\":%s,\"session\":\"%s\",\"seq\":%u}",
			     value, id, seq));
}

static void a_request_of_a_session_is_applied_once(void **state)
{
	static const struct step steps[] = {
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":0,\"to\":1,\"create_if_not_exists\":true,\"session\":\"c1\",\"seq\":1}", CAS_OK },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":0,\"to\":1,\"create_if_not_exists\":true,\"session\":\"c1\",\"seq\":1}", CAS_OK },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":5,\"to\":6,\"session\":\"c1\",\"seq\":2}", ERROR(22, "expected 5, found 1") },
		{ "{\"type\":\"write\",\"key\":\"x\",\"value\":5}", WRITE_OK },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":5,\"to\":6,\"session\":\"c1\",\"seq\":2}", ERROR(22, "expected 5, found 1") },
		{ "{\"type\":\"delete\",\"key\":\"y\",\"session\":\"\\u00631\",\"seq\":3}", NO_KEY },
		{ "{\"type\":\"write\",\"key\":\"y\",\"value\":1}", WRITE_OK },
		{ "{\"type\":\"delete\",\"key\":\"y\",\"session\":\"c1\",\"seq\":3}", NO_KEY },
		{ "{\"type\":\"delete\",\"key\":\"y\",\"session\":\"c1\",\"seq\":4}", "\"type\":\"delete_ok\"" },
		{ "{\"type\":\"delete\",\"key\":\"y\",\"session\":\"c1\",\"seq\":4}", "\"type\":\"delete_ok\"" },
		{ "{\"type\":\"delete\",\"key\":\"y\",\"session\":\"c1\",\"seq\":5}", NO_KEY },
		{ "{\"type\":\"read\",\"key\":\"x\",\"session\":\"c1\",\"seq\":6}", "\"type\":\"read_ok\",\"value\":5" },
		{ "{\"type\":\"write\",\"key\":\"x\",\"value\":7}", WRITE_OK },
		{ "{\"type\":\"read\",\"key\":\"x\",\"session\":\"c1\",\"seq\":6}", "\"type\":\"read_ok\",\"value\":5" },
		{ "{\"type\":\"read\",\"key\":\"x\"}", "\"type\":\"read_ok\",\"value\":7" },
		{ "{\"type\":\"txn\",\"txn\":[[\"append\",\"l\",1]],\"session\":\"c1\",\"seq\":7}",
		  "\"type\":\"txn_ok\",\"txn\":[[\"append\",\"l\",1]]" },
		{ "{\"type\":\"txn\",\"txn\":[[\"append\",\"l\",1]],\"session\":\"c1\",\"seq\":7}",
		  "\"type\":\"txn_ok\",\"txn\":[[\"append\",\"l\",1]]" },
		{ "{\"type\":\"read\",\"key\":\"l\"}", "\"type\":\"read_ok\",\"value\":[1]" },
	};

	(void)state;
	PLAY(steps);
}

static void a_seq_out_of_turn_is_refused_and_may_come_in_its_turn(void **state)
{
	struct machine m;

	(void)state;
	machine_init(&m);
	assert_string_equal(in_session(&m, "a", 2, "2"), ERROR(13, "the session has expired, or never was"));
	assert_int_equal(kv_sessions(m.kv), 0);
	assert_string_equal(in_session(&m, "a", 1, "1"), WRITE_OK);
	assert_string_equal(in_session(&m, "a", 3, "3"), ERROR(14, "a request of the session before this one has not come yet"));
	assert_string_equal(ask(&m, "{\"type\":\"read\",\"key\":\"k\"}"), "\"type\":\"read_ok\",\"value\":1");
	assert_string_equal(in_session(&m, "a", 2, "2"), WRITE_OK);
	assert_string_equal(in_session(&m, "a", 3, "3"), WRITE_OK);
	assert_string_equal(ask(&m, "{\"type\":\"read\",\"key\":\"k\"}"), "\"type\":\"read_ok\",\"value\":3");
	assert_string_equal(apply(&m, "{\"type\":\"write\",\"key\":\"k\",\"session\":\"a\",\"seq\":4}"), ERROR(12, "'value' is missing"));
	assert_string_equal(in_session(&m, "a", 4, "4"), WRITE_OK);
	machine_release(&m);
}

static void the_last_sixteen_answers_are_kept(void **state)
{
	struct machine m;

	(void)state;
	machine_init(&m);
	for (unsigned seq = 1; seq <= 40; seq++)
		assert_string_equal(in_session(&m, "a", seq, "1"), WRITE_OK);
	for (unsigned seq = 1; seq <= 40; seq++)
		assert_string_equal(in_session(&m, "a", seq, "2"), seq > 40 - KV_ANSWERS_KEPT ? WRITE_OK :
				    ERROR(13, "a repeat of a request whose answer is not kept any more"));
	assert_string_equal(ask(&m, "{\"type\":\"read\",\"key\":\"k\"}"), "\"type\":\"read_ok\",\"value\":1");
	machine_release(&m);
}

static void the_session_longest_unused_goes_when_there_are_too_many(void **state)
{
	struct machine m;
	char id[16];

	(void)state;
	machine_init(&m);
	for (unsigned i = 0; i < KV_SESSIONS_MAX; i++)
		assert_string_equal(in_session(&m, form(id, sizeof(id), "s%u", i), 1, "1"), WRITE_OK);
	assert_string_equal(in_session(&m, "s0", 1, "1"), WRITE_OK);      /* a repeat is a use */
	assert_string_equal(in_session(&m, "new", 1, "1"), WRITE_OK);
	assert_int_equal(kv_sessions(m.kv), KV_SESSIONS_MAX);
	assert_string_equal(in_session(&m, "s0", 2, "1"), WRITE_OK);
	assert_string_equal(in_session(&m, "s1", 2, "1"), ERROR(13, "the session has expired, or never was"));
	assert_string_equal(in_session(&m, "s2", 2, "1"), WRITE_OK);
	machine_release(&m);
}

static void a_session_expires_by_the_log_alone(void **state)
{
	struct machine m;

	(void)state;
	machine_init(&m);
	assert_string_equal(in_session(&m, "a", 1, "1"), WRITE_OK);
	assert_string_equal(in_session(&m, "b", 1, "1"), WRITE_OK);
	apply_at(&m, 1 + KV_SESSION_ENTRIES, "{\"type\":\"noop\"}");
	assert_int_equal(kv_sessions(m.kv), 2);
	assert_string_equal(in_session(&m, "b", 2, "1"), WRITE_OK);
	assert_int_equal(kv_sessions(m.kv), 1);
	assert_string_equal(in_session(&m, "a", 2, "1"), ERROR(13, "the session has expired, or never was"));
	assert_string_equal(in_session(&m, "b", 3, "1"), WRITE_OK);
	apply_at(&m, m.index + 2 * (uint64_t)KV_SESSION_ENTRIES, "{\"type\":\"noop\"}");
	assert_int_equal(kv_sessions(m.kv), 0);
	assert_string_equal(in_session(&m, "a", 1, "1"), WRITE_OK);
	machine_release(&m);
}

/* A read in a session, which keeps its long answer. */
static const char *long_read(struct machine *m, unsigned session, unsigned seq)
{
	char body[128];

	return apply(m, form(body, sizeof(body), "{\"type\":\"read\",\"key\":\"long\",\"session\":\"s%u\",\"seq\":%u}", session, seq));
}

static void kept_answers_are_bounded_together(void **state)
{
	struct buf body = { 0 };
	struct machine m;
	unsigned sessions = KV_ANSWERS_BYTES_MAX / KV_ANSWER_BYTES_MAX;

	(void)state;
	machine_init(&m);
	buf_printf(&body, "{\"type\":\"write\",\"key\":\"long\",\"value\":\"%0*u\"}", KV_ANSWER_BYTES_MAX - 100, 0);
	buf_putc(&body, '\0');
	assert_string_equal(apply(&m, body.at), WRITE_OK);
	for (unsigned i = 0; i <= sessions; i++)
		assert_int_equal(strlen(long_read(&m, i, 1)), KV_ANSWER_BYTES_MAX - 100 + 27);
	assert_int_equal(kv_sessions(m.kv), sessions);
	assert_string_equal(long_read(&m, 0, 2), ERROR(13, "the session has expired, or never was"));
	assert_int_equal(strlen(long_read(&m, 1, 1)), KV_ANSWER_BYTES_MAX - 100 + 27);

	body.len = 0;
	buf_printf(&body, "{\"type\":\"write\",\"key\":\"long\",\"value\":\"%0*u\"}", KV_ANSWER_BYTES_MAX, 0);
	buf_putc(&body, '\0');
	assert_string_equal(apply(&m, body.at), WRITE_OK);
	assert_int_equal(strlen(long_read(&m, 1, 2)), KV_ANSWER_BYTES_MAX + 27);
	assert_string_equal(long_read(&m, 1, 2), ERROR(13, "it was answered, too long for the answer to be kept"));
	buf_release(&body);
	machine_release(&m);
}

#define SLOT "[\"slot\",17]"
#define NEEDS ",\"needs\":[" SLOT "]"
#define MISSING ERROR(11, "the request needs [\\\"slot\\\",17], which is not here, or not yet") ",\"reason\":\"missing_needs\""

static void a_request_is_done_only_where_the_keys_exist_that_it_needs(void **state)
{
	static const struct step steps[] = {
		{ "{\"type\":\"write\",\"key\":\"x\",\"value\":1" NEEDS "}", WRITE_OK },         /* the log is of version 1 */
		{ "{\"type\":\"txn\",\"txn\":[[\"missing\",\"y\"]],\"session\":\"a\",\"seq\":1}", "\"type\":\"txn_ok\",\"txn\":[[\"missing\",\"y\"]]" },
		{ "{\"type\":\"write\",\"key\":\"x\",\"value\":2" NEEDS "}", MISSING },
		{ "{\"type\":\"read\",\"key\":\"x\"" NEEDS "}", MISSING },
		{ "{\"type\":\"list\"" NEEDS "}", MISSING },
		{ "{\"type\":\"read\",\"key\":\"x\"}", "\"type\":\"read_ok\",\"value\":1" },
		{ "{\"type\":\"write\",\"key\":" SLOT ",\"value\":9}", WRITE_OK },
		{ "{\"type\":\"delete\",\"key\":\"x\",\"needs\":[ " SLOT ", [\"slot\",18]]}",
		  ERROR(11, "the request needs [\\\"slot\\\",18], which is not here, or not yet") ",\"reason\":\"missing_needs\"" },
		{ "{\"type\":\"cas\",\"key\":\"x\",\"from\":1,\"to\":2,\"needs\":[\"x\",[ \"slot\" ,17 ]]}", CAS_OK },
		{ "{\"type\":\"txn\",\"txn\":[[\"r\",\"x\",null]]" NEEDS "}", "\"type\":\"txn_ok\",\"txn\":[[\"r\",\"x\",2]]" },
	};

	static const char malformed[] = "{\"type\":\"read\",\"key\":1,\"needs\":7}";
	const char *error;

	(void)state;
	PLAY(steps);
	assert_int_equal(kv_classify("read", 4, malformed, strlen(malformed), &error).kind, KV_READ);
	assert_string_equal(error, "'needs' must be an array");
}

static const char *needing(struct machine *m, unsigned seq, const char *value, const char *needs)
{
	char body[256];

	return apply(m, form(body, sizeof(body), "{\"type\":\"txn\",\"txn\":[[\"append\",\"l\",%s]],\"session\":\"s\",\"seq\":%u,\"needs\":[%s]}",
			     value, seq, needs));
}

static void a_session_of_several_groups_may_leave_numbers_out(void **state)
{
	struct machine m;

	(void)state;
	machine_init(&m);
	assert_string_equal(needing(&m, 5, "5", ""), ERROR(13, "the session has expired, or never was"));
	apply(&m, KV_COMMAND_VERSION);
	assert_non_null(strstr(needing(&m, 5, "5", ""), "txn_ok"));
	assert_non_null(strstr(needing(&m, 5, "55", ""), "[\"append\",\"l\",5]"));
	/* What was refused for its needs has not come. */
	assert_string_equal(needing(&m, 9, "9", SLOT), MISSING);
	assert_string_equal(in_session(&m, "s", 7, "7"), ERROR(14, "a request of the session before this one has not come yet"));
	assert_non_null(strstr(needing(&m, 3, "3", ""), "txn_ok"));
	assert_non_null(strstr(needing(&m, 3, "33", SLOT), "[\"append\",\"l\",3]"));
	assert_non_null(strstr(needing(&m, 9, "9", ""), "txn_ok"));
	assert_non_null(strstr(needing(&m, 40, "40", ""), "txn_ok"));
	assert_string_equal(needing(&m, 24, "24", SLOT), ERROR(13, "a repeat of a request whose answer is not kept any more"));
	assert_non_null(strstr(needing(&m, 25, "25", ""), "txn_ok"));
	assert_string_equal(ask(&m, "{\"type\":\"read\",\"key\":\"l\"}"), "\"type\":\"read_ok\",\"value\":[5,3,9,40,25]");
	machine_release(&m);
}

/* What one group tells of its sessions is known in another. */
static void a_session_is_merged_into_what_the_group_knows_of_it(void **state)
{
	static const char answer5[] = "\"type\":\"txn_ok\",\"txn\":[[\"append\",\"l\",5]]";
	struct machine a, b;
	char body[4096];

	(void)state;
	machine_init(&a);
	machine_init(&b);
	apply(&a, KV_COMMAND_VERSION);
	apply(&b, KV_COMMAND_VERSION);
	needing(&a, 5, "5", "");
	needing(&a, 7, "7", "");
	needing(&b, 6, "6", "");
	needing(&b, 9, "9", "");
	assert_string_equal(ask(&a, "{\"type\":\"sessions\"}"), "\"type\":\"sessions_ok\",\"items\":[[\"session\",\"s\",7,[null,null,null,null,"
			    "{\"type\":\"txn_ok\",\"txn\":[[\"append\",\"l\",5]]},null,{\"type\":\"txn_ok\",\"txn\":[[\"append\",\"l\",7]]}]]],"
			    "\"more\":false");
	/* Twice is as once, and the transaction's own session is another. */
	for (int i = 0; i < 2; i++) {
		const char *told = strstr(ask(&a, "{\"type\":\"sessions\",\"limit\":1}"), "[[");

		form(body, sizeof(body), "{\"type\":\"txn\",\"txn\":%.*s,\"session\":\"mover\",\"seq\":%d}",
		     (int)(strstr(told, ",\"more\"") - told), told, i + 1);
		assert_non_null(strstr(apply(&b, body), "txn_ok"));
		assert_string_equal(needing(&b, 5, "55", SLOT), answer5);
		assert_non_null(strstr(needing(&b, 6, "66", SLOT), "[\"append\",\"l\",6]"));
		assert_non_null(strstr(needing(&b, 7, "77", SLOT), "[\"append\",\"l\",7]"));
		assert_string_equal(needing(&b, 8, "8", SLOT), MISSING);
		assert_non_null(strstr(needing(&b, 9, "99", SLOT), "[\"append\",\"l\",9]"));
	}
	assert_string_equal(ask(&b, "{\"type\":\"read\",\"key\":\"l\"}"), "\"type\":\"read_ok\",\"value\":[6,9]");
	assert_int_equal(kv_sessions(b.kv), 2);
	assert_string_equal(apply(&b, "{\"type\":\"txn\",\"session\":\"z\",\"seq\":1,\"txn\":[[\"w\",\"k\",1],[\"session\",\"z\",1,[null]]]}"),
			    ERROR(14, "the session is that of the request itself"));
	assert_string_equal(ask(&b, "{\"type\":\"read\",\"key\":\"k\"}"), NO_KEY);
	machine_release(&a);
	machine_release(&b);
}

static void sessions_are_told_a_page_at_a_time_by_name(void **state)
{
	char id[16], body[64] = "{\"type\":\"sessions\",\"limit\":7}";
	struct machine m;
	unsigned told = 0;
	const char *page;

	(void)state;
	machine_init(&m);
	assert_string_equal(ask(&m, body), "\"type\":\"sessions_ok\",\"items\":[],\"more\":false");
	for (unsigned i = 100; i < 140; i++)
		in_session(&m, form(id, sizeof(id), "s%u", i * 37 % 40 + 100), 1, "1");
	do {
		page = ask(&m, body);
		for (const char *p = page; (p = strstr(p, "[\"session\",")); p++, told++)
			assert_int_equal(strtoul(strstr(p, "\"s1") + 2, NULL, 10), 100 + told);
		form(body, sizeof(body), "{\"type\":\"sessions\",\"limit\":7,\"after\":\"s%u\"}", 99 + told);
	} while (strstr(page, "\"more\":true"));
	assert_int_equal(told, 40);
	machine_release(&m);
}

/* Then nobody does the request again, though nobody can say what its answer was. */
static void a_long_answer_is_not_told(void **state)
{
	struct buf body = { 0 };
	struct machine a, b;

	(void)state;
	machine_init(&a);
	machine_init(&b);
	apply(&a, KV_COMMAND_VERSION);
	apply(&b, KV_COMMAND_VERSION);
	buf_puts(&body, "{\"type\":\"write\",\"key\":\"x\",\"value\":\"");
	memset(buf_room(&body, 70000), 'x', 70000);
	body.len += 70000;
	buf_puts(&body, "\"}");
	buf_putc(&body, '\0');
	apply(&a, body.at);
	assert_non_null(strstr(apply(&a, "{\"type\":\"read\",\"key\":\"x\",\"session\":\"s\",\"seq\":3,\"needs\":[]}"), "xxx"));
	body.len = 0;
	buf_puts(&body, "{\"type\":\"txn\",\"txn\":");
	buf_puts(&body, strchr(ask(&a, "{\"type\":\"sessions\"}"), '['));
	strstr(body.at, ",\"more\"")[0] = '}';
	strstr(body.at, "}\"more\"")[1] = '\0';
	assert_non_null(strstr(apply(&b, body.at), "txn_ok"));
	assert_string_equal(apply(&b, "{\"type\":\"read\",\"key\":\"x\",\"session\":\"s\",\"seq\":3,\"needs\":[]}"),
			    ERROR(13, "it was answered, too long for the answer to be kept"));
	buf_release(&body);
	machine_release(&a);
	machine_release(&b);
}

static void the_sessions_used_last_are_told(void **state)
{
	struct machine m;
	char id[16];

	(void)state;
	machine_init(&m);
	for (unsigned i = 0; i <= KV_SESSIONS_TOLD_MAX; i++)
		in_session(&m, form(id, sizeof(id), "s%05u", i), 1, "1");
	assert_null(strstr(ask(&m, "{\"type\":\"sessions\",\"limit\":1}"), "s00000"));
	assert_non_null(strstr(ask(&m, "{\"type\":\"sessions\",\"limit\":1}"), "s00001"));
	in_session(&m, "s00000", 2, "1");
	assert_non_null(strstr(ask(&m, "{\"type\":\"sessions\",\"limit\":1}"), "s00000"));
	assert_null(strstr(ask(&m, "{\"type\":\"sessions\",\"limit\":2}"), "s00001"));
	machine_release(&m);
}

static void take_snapshot(struct kv *kv, struct buf *lines)
{
	kv_snapshot_begin(kv);
	while (kv_snapshot_next(kv, 100, lines))
		;
	buf_putc(lines, '\0');
}

/* So all nodes forget the same one first, also those that began with a snapshot. */
static void sessions_that_came_together_are_in_the_order_of_their_names(void **state)
{
	static const char merge[] = "{\"type\":\"txn\",\"txn\":[[\"session\",\"c\",1,[{\"type\":\"x\"}]],[\"session\",\"a\",1,[{\"type\":\"x\"}]],"
				    "[\"session\",\"b\",1,[{\"type\":\"x\"}]]]}";
	struct machine m;

	(void)state;
	machine_init(&m);
	for (int i = 0; i < 2; i++) {           /* new ones, then known ones */
		struct buf lines = { 0 };
		const char *a, *b;

		assert_non_null(strstr(apply(&m, merge), "txn_ok"));
		take_snapshot(m.kv, &lines);
		a = strstr(lines.at, "\"a\"");
		b = strstr(lines.at, "\"b\"");
		assert_true(a < b && b < strstr(lines.at, "\"c\""));
		buf_release(&lines);
	}
	machine_release(&m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_request_of_a_session_is_applied_once),
		cmocka_unit_test(a_seq_out_of_turn_is_refused_and_may_come_in_its_turn),
		cmocka_unit_test(the_last_sixteen_answers_are_kept),
		cmocka_unit_test(the_session_longest_unused_goes_when_there_are_too_many),
		cmocka_unit_test(a_session_expires_by_the_log_alone),
		cmocka_unit_test(kept_answers_are_bounded_together),
		cmocka_unit_test(a_request_is_done_only_where_the_keys_exist_that_it_needs),
		cmocka_unit_test(a_session_of_several_groups_may_leave_numbers_out),
		cmocka_unit_test(a_session_is_merged_into_what_the_group_knows_of_it),
		cmocka_unit_test(sessions_are_told_a_page_at_a_time_by_name),
		cmocka_unit_test(a_long_answer_is_not_told),
		cmocka_unit_test(the_sessions_used_last_are_told),
		cmocka_unit_test(sessions_that_came_together_are_in_the_order_of_their_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
