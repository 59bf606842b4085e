/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/keys: leases, the keys that go with them, and locks. */
#include "lib/node/keys/lease.h"
#include "tests/node/unit/kv_lines.h"
#include "tests/node/unit/kv_rig.h"

#define LEASE(name) "{\"type\":\"lease\",\"lease\":\"" name "\",\"ttl\":1000}"
#define LOCK(name, lock) "{\"type\":\"lease\",\"lease\":\"" name "\",\"ttl\":1000,\"lock\":\"" lock "\"}"
#define NEW(name) "{\"type\":\"lease\",\"lease\":\"" name "\",\"ttl\":1000,\"new\":true}"
#define RELEASE(name) "{\"type\":\"release\",\"lease\":\"" name "\"}"
#define KEEP(name) "{\"type\":\"keep\",\"lease\":\"" name "\"}"
#define READ(key) "{\"type\":\"read\",\"index\":true,\"key\":\"" key "\"}"
#define TXN(ops) "{\"type\":\"txn\",\"txn\":[" ops "]}"

#define LEASE_OK(rest) "\"type\":\"lease_ok\",\"index\":" rest
#define READ_OK(value, index) "\"type\":\"read_ok\",\"value\":" value ",\"index\":" index
#define TXN_OK(ops) "\"type\":\"txn_ok\",\"txn\":[" ops "]"
#define RELEASE_OK "\"type\":\"release_ok\""
#define NO_LEASE ERROR(20, "there is no such lease")
#define IS_LOCK ERROR(14, "the key is a lock")
#define IN_TXN(operation) ERROR(14, operation ": the key is a lock")

#define MS UINT64_C(1000000)

/* --- What a lease is --- */

static void a_key_goes_with_its_lease_until_it_is_changed(void **state)
{
	static const struct step steps[] = {
		{ TXN("[\"w\",\"x\",1],[\"bind\",\"x\",\"a\"]"), ERROR(14, "there is no such lease") },
		{ LEASE("a"), LEASE_OK("2") },
		{ LEASE("\\u0062"), LEASE_OK("3") },
		{ TXN("[\"bind\",\"x\",\"a\"]"), ERROR(14, "bind a key that does not exist") },
		{ TXN("[\"w\",\"x\",1],[\"bind\",\"x\",\"a\"],[\"w\",\"y\",1],[\"bind\",\"y\",\"b\"]"),
		  TXN_OK("[\"w\",\"x\",1],[\"bind\",\"x\",\"a\"],[\"w\",\"y\",1],[\"bind\",\"y\",\"b\"]") },
		{ "{\"type\":\"write\",\"key\":\"z\",\"value\":[1,2]}", WRITE_OK },
		{ TXN("[\"bind\",\"z\",\"a\"]"), TXN_OK("[\"bind\",\"z\",\"a\"]") },
		{ READ("z"), READ_OK("[1,2]", "7") },
		{ TXN("[\"bind\",\"y\",\"a\"],[\"bind\",\"y\",\"b\"],[\"w\",\"u\",1],[\"bind\",\"u\",\"a\"],[\"add\",\"u\",1]"),
		  TXN_OK("[\"bind\",\"y\",\"a\"],[\"bind\",\"y\",\"b\"],[\"w\",\"u\",1],[\"bind\",\"u\",\"a\"],[\"add\",\"u\",1,2]") },
		{ "{\"type\":\"write\",\"key\":\"x\",\"value\":2}", WRITE_OK },
		{ RELEASE("a"), RELEASE_OK },
		{ RELEASE("a"), NO_LEASE },
		{ "{\"type\":\"list\"}", "\"type\":\"list_ok\",\"items\":[[\"u\",2],[\"x\",2],[\"y\",1]],\"more\":false" },
		{ "{\"type\":\"delete\",\"key\":\"y\"}", "\"type\":\"delete_ok\"" },
		{ "{\"type\":\"write\",\"key\":\"y\",\"value\":3}", WRITE_OK },
		{ RELEASE("b"), RELEASE_OK },
		{ READ("y"), READ_OK("3", "13") },
		{ LEASE("a"), LEASE_OK("15") },
		{ LEASE("a"), LEASE_OK("15") },
		{ NEW("a"), ERROR(14, "there is a lease of this name") },
		{ NEW("c"), LEASE_OK("18") },
	};

	(void)state;
	PLAY(steps);
}

static void a_lock_goes_from_one_to_the_next_in_the_order_they_came(void **state)
{
	static const struct step steps[] = {
		{ LOCK("a", "job"), LEASE_OK("1,\"token\":1") },
		{ LOCK("b", "job"), LEASE_OK("2,\"token\":null") },
		{ LOCK("c", "\\u006aob"), LEASE_OK("3,\"token\":null") },
		{ LOCK("d", "job"), LEASE_OK("4,\"token\":null") },
		{ LOCK("a", "job"), LEASE_OK("1,\"token\":1") },
		{ LOCK("b", "job"), LEASE_OK("2,\"token\":null") },
		{ READ("job"), READ_OK("\"a\"", "1") },
		{ RELEASE("c"), RELEASE_OK },
		{ RELEASE("a"), RELEASE_OK },
		{ READ("job"), READ_OK("\"b\"", "8") },
		{ LOCK("b", "job"), LEASE_OK("2,\"token\":8") },
		{ LOCK("a", "job"), LEASE_OK("10,\"token\":null") },
		{ RELEASE("b"), RELEASE_OK },
		{ READ("job"), READ_OK("\"d\"", "11") },
		{ TXN("[\"unchanged\",\"job\",11],[\"w\",\"x\",1]"), TXN_OK("[\"unchanged\",\"job\",11],[\"w\",\"x\",1]") },
		{ RELEASE("d"), RELEASE_OK },
		{ TXN("[\"w\",\"x\",2],[\"unchanged\",\"job\",11]"),
		  "\"type\":\"error\",\"code\":22,\"text\":\"[\\\"unchanged\\\",\\\"job\\\",11]: changed at 13\",\"operation\":1,"
		  "\"found\":\"a\",\"index\":13" },
		{ RELEASE("a"), RELEASE_OK },
		{ READ("job"), NO_KEY },
		{ LOCK("a", "job"), LEASE_OK("16,\"token\":16") },
	};

	(void)state;
	PLAY(steps);
}

static void nothing_but_leases_changes_the_key_of_a_lock(void **state)
{
	static const struct step steps[] = {
		{ "{\"type\":\"write\",\"key\":\"x\",\"value\":\"a\"}", WRITE_OK },
		{ LOCK("a", "x"), ERROR(14, "the key is there and is no lock") },
		{ RELEASE("a"), NO_LEASE },
		{ LOCK("a", "job"), LEASE_OK("4,\"token\":4") },
		{ "{\"type\":\"write\",\"key\":\"job\",\"value\":\"a\"}", IS_LOCK },
		{ "{\"type\":\"cas\",\"key\":\"job\",\"from\":\"a\",\"to\":\"b\"}", IS_LOCK },
		{ "{\"type\":\"delete\",\"key\":\"job\"}", IS_LOCK },
		{ TXN("[\"w\",\"y\",1],[\"w\",\"job\",1]"), IN_TXN("[\\\"w\\\",\\\"job\\\",1]") },
		{ TXN("[\"d\",\"job\"]"), IN_TXN("[\\\"d\\\",\\\"job\\\"]") },
		{ TXN("[\"add\",\"job\",1]"), IN_TXN("[\\\"add\\\",\\\"job\\\",1]") },
		{ TXN("[\"append\",\"job\",1]"), IN_TXN("[\\\"append\\\",\\\"job\\\",1]") },
		{ TXN("[\"bind\",\"job\",\"a\"]"), IN_TXN("[\\\"bind\\\",\\\"job\\\",\\\"a\\\"]") },
		{ "{\"type\":\"list\"}", "\"type\":\"list_ok\",\"items\":[[\"job\",\"a\"],[\"x\",\"a\"]],\"more\":false" },
		{ LOCK("a", "other"), ERROR(14, "there is a lease of this name with another ttl or lock") },
		{ LEASE("a"), ERROR(14, "there is a lease of this name with another ttl or lock") },
		{ "{\"type\":\"lease\",\"lease\":\"a\",\"ttl\":2000,\"lock\":\"job\"}",
		  ERROR(14, "there is a lease of this name with another ttl or lock") },
		{ RELEASE("a"), RELEASE_OK },
		{ "{\"type\":\"write\",\"key\":\"job\",\"value\":\"a\"}", WRITE_OK },
	};

	(void)state;
	PLAY(steps);
}

static void leases_and_what_goes_with_them_have_their_limits(void **state)
{
	struct machine m;
	char body[256];

	(void)state;
	machine_init(&m);
	for (unsigned i = 0; i < KV_LEASES_MAX; i++)
		apply(&m, form(body, sizeof(body), LEASE("%u"), i));
	assert_int_equal(kv_leases(m.kv), KV_LEASES_MAX);
	assert_string_equal(apply(&m, LEASE("one more")), ERROR(14, "there are too many leases"));
	assert_string_equal(apply(&m, LEASE("7")), LEASE_OK("8"));
	for (unsigned i = 0; i < KV_LEASE_KEYS_MAX; i++) {
		form(body, sizeof(body), TXN("[\"w\",%u,%u],[\"bind\",%u,\"7\"]"), i, i, i);
		assert_memory_equal(apply(&m, body), "\"type\":\"txn_ok\"", 15);
	}
	assert_string_equal(apply(&m, TXN("[\"w\",\"x\",1],[\"bind\",\"x\",\"7\"]")), ERROR(14, "too many keys are bound to the lease"));
	assert_string_equal(apply(&m, RELEASE("7")), RELEASE_OK);
	assert_int_equal(kv_keys(m.kv), 0);
	machine_release(&m);
}

/* --- Their time --- */

static const char *keep(struct machine *m, const char *body, uint64_t now_ms)
{
	m->answer.len = 0;
	kv_keep(m->kv, body, strlen(body), now_ms * MS, &m->answer);
	return ended(m);
}

/* The command, or "" and *next_ms. */
static const char *over(struct machine *m, uint64_t now_ms, uint64_t *next_ms)
{
	uint64_t next;

	m->answer.len = 0;
	if (!kv_lease_over(m->kv, now_ms * MS, &m->answer, &next))
		*next_ms = next == UINT64_MAX ? next : next / MS;
	return ended(m);
}

#define EXPIRE(name, index, since) "{\"type\":\"expire\",\"lease\":\"" name "\",\"index\":" index ",\"since\":" since "}"

static void a_lease_is_over_when_nobody_has_kept_it_for_its_time(void **state)
{
	uint64_t next = 0;
	struct machine m;

	(void)state;
	machine_init(&m);
	assert_string_equal(over(&m, 1, &next), "");
	assert_true(next == UINT64_MAX);
	apply(&m, LOCK("a", "job"));
	apply(&m, LOCK("b", "job"));
	apply(&m, "{\"type\":\"lease\",\"lease\":\"c\",\"ttl\":100}");
	assert_string_equal(over(&m, 5000, &next), "");
	assert_int_equal(next, 5100);
	assert_string_equal(keep(&m, KEEP("c"), 5099), "\"type\":\"keep_ok\"");
	assert_string_equal(keep(&m, KEEP("a"), 5099), "\"type\":\"keep_ok\",\"token\":1");
	assert_string_equal(keep(&m, KEEP("b"), 5099), "\"type\":\"keep_ok\",\"token\":null");
	assert_string_equal(keep(&m, KEEP("d"), 5099), NO_LEASE);
	assert_string_equal(keep(&m, "{\"type\":\"keep\"}", 5099), ERROR(12, "'lease' must be a string of 1 to 64 bytes"));
	assert_string_equal(keep(&m, "{\"type\":\"keep\",\"leases\":[\"d\",\"c\",\"e\"]}", 5099), "\"type\":\"keep_ok\",\"ended\":[\"d\",\"e\"]");
	assert_string_equal(keep(&m, "{\"type\":\"keep\",\"leases\":[]}", 5099), "\"type\":\"keep_ok\",\"ended\":[]");
	assert_string_equal(keep(&m, "{\"type\":\"keep\",\"leases\":\"c\"}", 5099), ERROR(12, "'leases' must be an array"));
	assert_string_equal(keep(&m, "{\"type\":\"keep\",\"leases\":[\"c\",7]}", 5099),
			    ERROR(12, "each element of 'leases' must be a string of 1 to 64 bytes"));
	assert_string_equal(over(&m, 5100, &next), "");
	assert_int_equal(next, 5199);
	assert_string_equal(over(&m, 5199, &next), EXPIRE("c", "3", "0"));
	assert_string_equal(over(&m, 5199, &next), "");
	assert_string_equal(keep(&m, KEEP("c"), 5200), ERROR(11, "the lease has expired"));
	assert_string_equal(keep(&m, "{\"type\":\"keep\",\"leases\":[\"c\"]}", 5200), "\"type\":\"keep_ok\",\"ended\":[\"c\"]");
	assert_string_equal(over(&m, 6100, &next), EXPIRE("a", "1", "0"));
	assert_string_equal(over(&m, 6100, &next), EXPIRE("b", "2", "0"));
	assert_string_equal(over(&m, 6100, &next), "");
	assert_int_equal(next, 6199);
	assert_string_equal(over(&m, 6199, &next), EXPIRE("c", "3", "0"));
	assert_string_equal(apply(&m, EXPIRE("c", "3", "0")), "\"type\":\"expire_ok\"");
	assert_string_equal(apply(&m, EXPIRE("c", "3", "0")), NO_LEASE);
	assert_string_equal(apply(&m, EXPIRE("a", "1", "0")), "\"type\":\"expire_ok\"");
	assert_string_equal(ask(&m, READ("job")), READ_OK("\"b\"", "6"));
	/* None is left: nobody has to wake. */
	assert_string_equal(apply(&m, RELEASE("b")), RELEASE_OK);
	assert_string_equal(over(&m, 9000, &next), "");
	assert_true(next == UINT64_MAX);
	machine_release(&m);
}

static void what_was_asked_for_again_is_not_ended_by_what_was_decided_before(void **state)
{
	uint64_t next = 0;
	struct machine m;

	(void)state;
	machine_init(&m);
	apply(&m, LEASE("a"));
	over(&m, 1000, &next);
	assert_string_equal(over(&m, 2000, &next), EXPIRE("a", "1", "0"));
	assert_string_equal(apply(&m, LEASE("a")), LEASE_OK("1"));
	assert_string_equal(apply(&m, EXPIRE("a", "1", "0")), NO_LEASE);
	assert_string_equal(over(&m, 5000, &next), "");
	assert_int_equal(next, 6000);
	/* Another leader, who gives it its full time. */
	assert_string_equal(apply(&m, "{\"type\":\"expire\"}"), "\"type\":\"expire_ok\"");
	kv_leases_begin(m.kv, 7000 * MS);
	assert_string_equal(apply(&m, EXPIRE("a", "2", "0")), NO_LEASE);
	assert_string_equal(over(&m, 7999, &next), "");
	assert_string_equal(over(&m, 8000, &next), EXPIRE("a", "2", "4"));
	assert_string_equal(apply(&m, EXPIRE("a", "2", "4")), "\"type\":\"expire_ok\"");
	machine_release(&m);
}

/* --- Ids --- */

#define VERSION_3 "[\"version\",3,7,0]"
#define WITH_ID(type, id, rest) "{\"type\":\"" type "\",\"lease\":\"a\",\"lease_id\":" id rest "}"
#define BIND ",\"txn\":[[\"w\",\"x\",1],[\"bind\",\"x\",\"a\"]]"
#define KEEP_MANY(ids) "{\"type\":\"keep\",\"leases\":[\"a\",\"a\"],\"lease_ids\":" ids "}"
#define KEEP_OK "\"type\":\"keep_ok\""

static void the_id_of_an_ended_lease_does_not_reach_its_successor(void **state)
{
	struct machine m;

	(void)state;
	machine_init(&m);
	apply(&m, VERSION_3);
	assert_string_equal(apply(&m, LOCK("a", "job")), LEASE_OK("2,\"token\":2"));
	assert_string_equal(apply(&m, WITH_ID("release", "2", "")), RELEASE_OK);
	assert_string_equal(apply(&m, WITH_ID("lease", "2", ",\"ttl\":1000")), NO_LEASE);
	assert_string_equal(apply(&m, LOCK("a", "job")), LEASE_OK("5,\"token\":5"));
	assert_string_equal(apply(&m, WITH_ID("release", "2", "")), NO_LEASE);
	assert_string_equal(apply(&m, WITH_ID("lease", "2", ",\"ttl\":1000,\"lock\":\"job\"")), NO_LEASE);
	assert_string_equal(apply(&m, WITH_ID("txn", "2", BIND)), ERROR(14, "there is no such lease"));
	assert_string_equal(ask(&m, READ("x")), NO_KEY);
	assert_string_equal(keep(&m, WITH_ID("keep", "2", ""), 1), NO_LEASE);
	assert_string_equal(keep(&m, KEEP_MANY("[5,2]"), 1), KEEP_OK ",\"ended\":[\"a\"]");

	assert_string_equal(keep(&m, WITH_ID("keep", "5", ""), 1), KEEP_OK ",\"token\":5");
	assert_string_equal(apply(&m, WITH_ID("lease", "5", ",\"ttl\":1000,\"lock\":\"job\"")),
			    LEASE_OK("5,\"token\":5"));
	assert_string_equal(apply(&m, WITH_ID("txn", "5", BIND)), TXN_OK("[\"w\",\"x\",1],[\"bind\",\"x\",\"a\"]"));
	assert_string_equal(apply(&m, WITH_ID("release", "5", "")), RELEASE_OK);
	machine_release(&m);
}

static void a_malformed_id_matches_no_lease_and_entries_ignore_ids_before_version_3(void **state)
{
	struct machine m;

	(void)state;
	machine_init(&m);
	assert_string_equal(apply(&m, WITH_ID("lease", "\"x\"", ",\"ttl\":1000")), LEASE_OK("1"));
	assert_string_equal(apply(&m, WITH_ID("txn", "9", BIND)), TXN_OK("[\"w\",\"x\",1],[\"bind\",\"x\",\"a\"]"));
	assert_string_equal(apply(&m, WITH_ID("release", "9", "")), RELEASE_OK);
	apply(&m, VERSION_3);
	apply(&m, LEASE("a"));
	assert_string_equal(apply(&m, WITH_ID("release", "0", "")), NO_LEASE);
	assert_string_equal(apply(&m, WITH_ID("txn", "null", BIND)), ERROR(14, "there is no such lease"));
	assert_string_equal(keep(&m, WITH_ID("keep", "-1", ""), 1), NO_LEASE);
	assert_string_equal(keep(&m, KEEP_MANY("[5,\"5\"]"), 1), KEEP_OK ",\"ended\":[\"a\"]");
	assert_string_equal(keep(&m, KEEP_MANY("[5]"), 1), KEEP_OK ",\"ended\":[\"a\"]");
	assert_string_equal(keep(&m, KEEP_MANY("[]"), 1), KEEP_OK ",\"ended\":[\"a\",\"a\"]");
	assert_string_equal(keep(&m, KEEP_MANY("5"), 1), ERROR(12, "'lease_ids' must be an array"));
	machine_release(&m);
}

static void a_keep_that_lacks_a_needed_key_gives_no_time(void **state)
{
	static const char needy[] = "{\"type\":\"keep\",\"lease\":\"a\",\"needs\":[\"k\"]}";
	struct machine m;
	uint64_t next = 0;

	(void)state;
	machine_init(&m);
	apply(&m, LEASE("a"));
	apply(&m, "{\"type\":\"write\",\"key\":\"k\",\"value\":1}");
	assert_string_equal(keep(&m, needy, 100), KEEP_OK);
	apply(&m, "{\"type\":\"delete\",\"key\":\"k\"}");
	assert_string_equal(keep(&m, needy, 900),
			    ERROR(11, "the request needs \\\"k\\\", which is not here, or not yet") ",\"reason\":\"missing_needs\"");
	assert_string_equal(over(&m, 1100, &next), EXPIRE("a", "1", "0"));
	machine_release(&m);
}

/* --- Time across leaders --- */

#define ELAPSED(since, ms) "{\"type\":\"expire\",\"since\":" since ",\"elapsed\":" ms "}"

static void take_over(struct machine *m, uint64_t now_ms)
{
	apply(m, "{\"type\":\"expire\"}");
	kv_leases_begin(m->kv, now_ms * MS);
}

/* Version 3, lease a, and a leader that took over at index 3 and has counted 600 ms. */
static void init_idle(struct machine *m)
{
	uint64_t next = 0;

	machine_init(m);
	apply(m, VERSION_3);
	apply(m, LEASE("a"));
	take_over(m, 1000);
	assert_string_equal(over(m, 1000, &next), "");
	assert_int_equal(next, 1001);
	assert_string_equal(over(m, 1600, &next), ELAPSED("3", "600"));
	apply(m, ELAPSED("3", "600"));
}

/* A leader that takes over now ends lease a after exactly this time. */
static void assert_left(struct machine *m, uint64_t ms)
{
	uint64_t next;

	take_over(m, 50000);
	assert_null(strstr(over(m, 50000 + ms - 1, &next), "\"lease\""));
	assert_non_null(strstr(over(m, 50000 + ms, &next), "\"lease\":\"a\""));
}

static void reload(struct machine *m)
{
	struct kv *copy = kv_new(2);
	struct buf lines = {};

	kv_snapshot_begin(m->kv);
	while (kv_snapshot_next(m->kv, 4096, &lines))
		;
	assert_true(load_lines(copy, &lines));
	kv_loaded(copy, m->index);
	assert_true(kv_fingerprint(copy) == kv_fingerprint(m->kv));
	kv_free(m->kv);
	m->kv = copy;
	buf_release(&lines);
}

static void idle_time_adds_up_across_leaders_and_snapshots_and_never_counts_twice(void **state)
{
	struct machine m;

	(void)state;
	init_idle(&m);
	reload(&m);
	apply(&m, ELAPSED("3", "600"));
	apply(&m, ELAPSED("3", "200"));
	take_over(&m, 9000);
	apply(&m, ELAPSED("3", "900"));
	apply(&m, ELAPSED("7", "150"));
	assert_left(&m, 250);
	machine_release(&m);
}

static void the_keep_of_an_idle_lease_succeeds_only_after_its_entry(void **state)
{
	static const char former[] = WITH_ID("keep", "1", ""), both[] = KEEP_MANY("[1,2]");
	struct buf command = {};
	struct machine m;
	uint64_t next;

	(void)state;
	init_idle(&m);
	assert_string_equal(keep(&m, KEEP("a"), 1700), ERROR(11, "the renewal is not in the log yet"));
	assert_string_equal(keep(&m, KEEP_MANY("[2,2]"), 1700), ERROR(11, "the renewal is not in the log yet"));
	kv_keep_prepare(m.kv, (struct wire_text){ former, sizeof(former) - 1 }, &command);
	assert_int_equal(command.len, 0);
	kv_keep_prepare(m.kv, (struct wire_text){ both, sizeof(both) - 1 }, &command);
	buf_putc(&command, '\0');
	assert_string_equal(command.at, "{\"type\":\"expire\",\"renewed\":[\"a\"]}");
	apply(&m, command.at);
	assert_string_equal(keep(&m, KEEP("a"), 1700), KEEP_OK);
	assert_string_equal(over(&m, 2699, &next), "");
	apply(&m, ELAPSED("3", "900"));
	assert_left(&m, 1000);
	buf_release(&command);
	machine_release(&m);
}

static void a_repeated_lease_request_or_a_restore_resets_idle_time(void **state)
{
	static const char *const entries[] = { LEASE("a"), "[\"version\",3,8,1000000]" };

	(void)state;
	for (size_t i = 0; i < COUNT(entries); i++) {
		struct machine m;

		init_idle(&m);
		apply(&m, entries[i]);
		assert_left(&m, 1000);
		machine_release(&m);
	}
}

/* --- Versions --- */

static void the_state_knows_which_commands_it_has_seen(void **state)
{
	static const struct {
		const char *body;
		uint32_t version;
	} cases[] = {
		{ "{\"type\":\"write\",\"key\":\"x\",\"value\":1}", 1 }, { "{\"type\":\"txn\",\"txn\":[[\"w\",1,1],[\"append\",2,1]]}", 1 },
		{ "[]", 1 }, { "{\"type\":\"lease\",\"lease\":\"a\",\"ttl\":1}", 1 }, { "{\"type\":\"noop\"}", 1 },
		{ KV_COMMAND_VERSION, 2 }, { LEASE("a"), 2 }, { TXN("[\"d\",1]"), 2 }, { "{\"type\":\"expire\"}", 2 },
		{ "{\"type\":\"read\",\"key\":1,\"index\":true,\"session\":\"s\",\"seq\":1}", 1 },
		{ "{\"type\":\"txn\",\"txn\":[[\"missing\",1]],\"session\":\"s\",\"seq\":1}", 2 },
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct machine m;

		machine_init(&m);
		assert_int_equal(kv_version(m.kv), 1);
		apply(&m, cases[i].body);
		assert_int_equal(kv_version(m.kv), cases[i].version);
		machine_release(&m);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_key_goes_with_its_lease_until_it_is_changed),
		cmocka_unit_test(a_lock_goes_from_one_to_the_next_in_the_order_they_came),
		cmocka_unit_test(nothing_but_leases_changes_the_key_of_a_lock),
		cmocka_unit_test(leases_and_what_goes_with_them_have_their_limits),
		cmocka_unit_test(a_lease_is_over_when_nobody_has_kept_it_for_its_time),
		cmocka_unit_test(what_was_asked_for_again_is_not_ended_by_what_was_decided_before),
		cmocka_unit_test(the_id_of_an_ended_lease_does_not_reach_its_successor),
		cmocka_unit_test(a_malformed_id_matches_no_lease_and_entries_ignore_ids_before_version_3),
		cmocka_unit_test(a_keep_that_lacks_a_needed_key_gives_no_time),
		cmocka_unit_test(idle_time_adds_up_across_leaders_and_snapshots_and_never_counts_twice),
		cmocka_unit_test(the_keep_of_an_idle_lease_succeeds_only_after_its_entry),
		cmocka_unit_test(a_repeated_lease_request_or_a_restore_resets_idle_time),
		cmocka_unit_test(the_state_knows_which_commands_it_has_seen),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
