/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/keys: the entry that drops stored replies, sessions and deletions. */
#include "lib/base/json/wire.h"
#include "tests/node/unit/kv_rig.h"

#define DROPPED ERROR(13, "it was answered, too long for the answer to be kept")
#define DONE DROPPED ",\"done\":true"
#define DROP_ALL "{\"type\":\"drop_replies\",\"keep\":0}"
#define EVICT_ALL "{\"type\":\"drop_replies\",\"sessions\":0}"
#define IN_SESSION ",\"session\":\"s\",\"seq\":1}"

static void start(struct machine *m)
{
	machine_init(m);
	apply(m, "[\"version\",5,7,0]");
}

static void put(struct machine *m, int key, int bytes)
{
	static char body[1 << 15];

	apply(m, form(body, sizeof(body), "{\"type\":\"write\",\"key\":%d,\"value\":\"%0*d\"}", key, bytes, 0));
}

/* Reads and deletes the key, in a session that is named after it. */
static const char *take(struct machine *m, int key)
{
	char body[200];

	return apply(m, form(body, sizeof(body), "{\"type\":\"txn\",\"txn\":[[\"r\",%d,null],[\"d\",%d]],"
			     "\"session\":\"s%d\",\"seq\":1,\"stamp\":1,\"needs\":[]}", key, key, key));
}

static void take_keys(struct machine *m, int first, int count, int bytes)
{
	for (int key = first; key < first + count; key++) {
		put(m, key, bytes);
		take(m, key);
	}
}

static void drop_as_leader(struct machine *m)
{
	struct buf command = {};

	kv_drop_replies_prepare(m->kv, &command);
	buf_putc(&command, '\0');
	assert_string_equal(apply(m, command.at), "\"type\":\"drop_replies_ok\"");
	buf_release(&command);
}

/* Loads the rest of the snapshot that `from` has begun. */
static void finish_snapshot(struct machine *from, struct machine *to, uint64_t index)
{
	struct buf lines = {};

	while (kv_snapshot_next(from->kv, 100, &lines))
		;
	machine_init(to);
	for (const char *line = lines.at, *end; line < lines.at + lines.len; line = end + 1) {
		end = memchr(line, '\n', (size_t)(lines.at + lines.len - line));
		assert_true(kv_snapshot_load(to->kv, line, (size_t)(end - line)));
	}
	kv_loaded(to->kv, index);
	to->index = index;
	buf_release(&lines);
}

static void a_drop_spares_the_newest_and_the_short_replies(void **state)
{
	struct machine m;

	(void)state;
	start(&m);
	take_keys(&m, 0, 1, 500);
	take_keys(&m, 1, 8, 10000);
	drop_as_leader(&m);
	assert_non_null(strstr(take(&m, 8), "txn_ok"));
	assert_non_null(strstr(take(&m, 0), "txn_ok"));
	for (int key = 1; key <= 6; key++) {
		put(&m, key, 1);
		assert_string_equal(take(&m, key), DONE);
	}
	assert_int_equal(kv_keys(m.kv), 6);
	machine_release(&m);
}

static void repeated_drops_free_everything_and_no_retry_runs_again(void **state)
{
	struct machine m;

	(void)state;
	start(&m);
	take_keys(&m, 0, 100, 500);
	take_keys(&m, 100, 10, 10000);
	for (int round = 0; round < 20; round++)
		drop_as_leader(&m);
	assert_int_equal(kv_droppable_bytes(m.kv), 0);
	assert_int_equal(kv_sessions(m.kv), 0);
	put(&m, 0, 1);
	assert_non_null(strstr(take(&m, 0), "\"code\":13"));
	assert_int_equal(kv_keys(m.kv), 1);
	machine_release(&m);
}

static void a_drop_needs_version_5(void **state)
{
	struct machine m;

	(void)state;
	machine_init(&m);
	apply(&m, "[\"version\",5]");
	assert_int_equal(kv_version(m.kv), 1);
	apply(&m, "[\"version\",3,7,0]");
	take_keys(&m, 0, 1, 10000);
	assert_non_null(strstr(apply(&m, DROP_ALL), "\"code\":10"));
	assert_non_null(strstr(take(&m, 0), "txn_ok"));
	apply(&m, "[\"version\",5]");
	apply(&m, "[\"version\",4]");
	apply(&m, DROP_ALL);
	assert_string_equal(take(&m, 0), DONE);
	machine_release(&m);
}

static void a_drop_during_a_snapshot_leaves_replicas_equal(void **state)
{
	struct machine m, copy;
	uint64_t before;

	(void)state;
	start(&m);
	take_keys(&m, 0, 8, 10000);
	before = kv_fingerprint(m.kv);
	kv_snapshot_begin(m.kv);
	drop_as_leader(&m);
	finish_snapshot(&m, &copy, m.index - 1);
	assert_int_equal(kv_fingerprint(copy.kv), before);
	drop_as_leader(&copy);
	assert_int_equal(kv_fingerprint(copy.kv), kv_fingerprint(m.kv));
	machine_release(&copy);

	kv_snapshot_begin(m.kv);
	finish_snapshot(&m, &copy, m.index);
	assert_int_equal(kv_droppable_bytes(copy.kv), kv_droppable_bytes(m.kv));
	assert_string_equal(take(&copy, 0), DONE);
	machine_release(&copy);
	machine_release(&m);
}

static void a_dropped_request_does_not_run_again_in_another_group(void **state)
{
	struct machine from, to;
	const char *reply, *items;
	char body[1000];

	(void)state;
	start(&from);
	start(&to);
	take_keys(&from, 0, 1, 10000);
	apply(&from, DROP_ALL);
	reply = ask(&from, "{\"type\":\"sessions\"}");
	items = strchr(reply, '[');
	apply(&to, form(body, sizeof(body), "{\"type\":\"txn\",\"txn\":%.*s}", (int)(strrchr(reply, ']') + 1 - items), items));
	put(&to, 0, 1);
	assert_string_equal(take(&to, 0), DONE);
	assert_int_equal(kv_keys(to.kv), 1);
	machine_release(&from);
	machine_release(&to);
}

static void dropped_deletions_still_fail_an_absent_condition(void **state)
{
	struct machine m;

	(void)state;
	start(&m);
	put(&m, 1, 1);
	apply(&m, "{\"type\":\"delete\",\"key\":1}");
	assert_true(kv_droppable_bytes(m.kv) > 0);
	drop_as_leader(&m);
	assert_int_equal(kv_droppable_bytes(m.kv), 0);
	assert_non_null(strstr(ask(&m, "{\"type\":\"txn\",\"txn\":[[\"absent\",1,1]]}"), "\"code\":22"));
	assert_non_null(strstr(ask(&m, "{\"type\":\"txn\",\"txn\":[[\"absent\",1,4]]}"), "txn_ok"));
	machine_release(&m);
}

static const char *add_in_session(struct machine *m, const char *session, int seq, int stamp)
{
	char body[200];

	return apply(m, form(body, sizeof(body), "{\"type\":\"txn\",\"txn\":[[\"add\",\"n\",1]],\"session\":\"%s\","
			     "\"seq\":%d,\"stamp\":%d}", session, seq, stamp));
}

/* A stamp of 0 counts as none. */
static void only_sessions_whose_requests_all_had_stamps_are_evicted(void **state)
{
	struct machine m, copy;

	(void)state;
	machine_init(&m);
	apply(&m, "[\"version\",3,7,0]");
	add_in_session(&m, "older", 1, 1);
	apply(&m, "[\"version\",5]");
	add_in_session(&m, "unstamped", 1, 0);
	add_in_session(&m, "mixed", 1, 0);
	add_in_session(&m, "mixed", 2, 2);
	add_in_session(&m, "stamped", 1, 3);
	apply(&m, "{\"type\":\"txn\",\"txn\":[[\"session\",\"merged\",1,[{\"type\":\"write_ok\"}]]]}");
	kv_snapshot_begin(m.kv);
	apply(&m, EVICT_ALL);
	finish_snapshot(&m, &copy, m.index - 1);
	assert_int_equal(kv_sessions(copy.kv), 5);
	apply(&copy, EVICT_ALL);
	assert_int_equal(kv_sessions(copy.kv), 4);
	assert_int_equal(kv_fingerprint(copy.kv), kv_fingerprint(m.kv));

	assert_non_null(strstr(add_in_session(&copy, "stamped", 1, 3), "\"code\":13"));
	add_in_session(&copy, "unstamped", 1, 0);
	add_in_session(&copy, "mixed", 1, 0);
	assert_non_null(strstr(ask(&copy, "{\"type\":\"read\",\"key\":\"n\"}"), "\"value\":5"));
	add_in_session(&copy, "new", 1, 4);
	apply(&copy, EVICT_ALL);
	assert_int_equal(kv_sessions(copy.kv), 4);
	machine_release(&copy);
	machine_release(&m);
}

static size_t snapshot_bytes(struct machine *m)
{
	struct buf lines = {};
	size_t len;

	kv_snapshot_begin(m->kv);
	while (kv_snapshot_next(m->kv, 1 << 20, &lines))
		;
	len = lines.len;
	buf_release(&lines);
	return len;
}

static void dropped_replies_take_little_space_and_the_estimate_covers_them(void **state)
{
	const size_t sessions = 100;
	struct machine m;
	char body[200];

	(void)state;
	start(&m);
	put(&m, 0, 500);
	/* Key 1 is missing, so half of the replies are errors. */
	for (size_t i = 0; i < sessions * KV_ANSWERS_KEPT; i++)
		apply(&m, form(body, sizeof(body), "{\"type\":\"read\",\"key\":%zu,\"session\":\"s%zu\",\"seq\":%zu}", i % 2,
			       i / KV_ANSWERS_KEPT, i % KV_ANSWERS_KEPT + 1));
	assert_in_range(kv_snapshot_bytes(m.kv), snapshot_bytes(&m), snapshot_bytes(&m) + sessions * 100);
	apply(&m, DROP_ALL);
	assert_in_range(kv_snapshot_bytes(m.kv), snapshot_bytes(&m), sessions * 200);
	assert_string_equal(apply(&m, "{\"type\":\"read\",\"key\":0,\"session\":\"s0\",\"seq\":1}"), DROPPED);
	machine_release(&m);
}

static void reads_in_sessions_are_admitted_like_deletes(void **state)
{
	static const char *const bodies[] = {
		"{\"type\":\"read\",\"key\":1" IN_SESSION,
		"{\"type\":\"list\"" IN_SESSION,
		"{\"type\":\"txn\",\"txn\":[[\"get\",1],[\"d\",2]]" IN_SESSION,
	};
	struct machine m;

	(void)state;
	start(&m);
	put(&m, 1, 10000);
	for (size_t i = 0; i < COUNT(bodies); i++)
		assert_false(kv_grows(m.kv, wire_text_of(bodies[i])));
	machine_release(&m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_drop_spares_the_newest_and_the_short_replies),
		cmocka_unit_test(repeated_drops_free_everything_and_no_retry_runs_again),
		cmocka_unit_test(a_drop_needs_version_5),
		cmocka_unit_test(a_drop_during_a_snapshot_leaves_replicas_equal),
		cmocka_unit_test(a_dropped_request_does_not_run_again_in_another_group),
		cmocka_unit_test(dropped_deletions_still_fail_an_absent_condition),
		cmocka_unit_test(only_sessions_whose_requests_all_had_stamps_are_evicted),
		cmocka_unit_test(dropped_replies_take_little_space_and_the_estimate_covers_them),
		cmocka_unit_test(reads_in_sessions_are_admitted_like_deletes),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
