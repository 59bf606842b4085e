/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/keys: version 4: timers and their clock, `get`, `absent` and `brief`.  JSON here has ' for ". */
#include "lib/node/keys/expiry.h"
#include "tests/node/unit/kv_lines.h"
#include "tests/node/unit/kv_rig.h"
#include "tests/lib/xorshift.h"

enum { TEXT_BYTES = 1000 };
#define MS_NS UINT64_C(1000000)

static const char *replace(char *text, char from, char to)
{
	for (char *p = text; (p = strchr(p, from)); )
		*p = to;
	return text;
}

/* The result is valid until the next call. */
[[gnu::format(printf, 1, 2)]]
static const char *json(const char *format, ...)
{
	static char text[TEXT_BYTES];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	return replace(text, '\'', '"');
}

#define TXN(...) json("{'type':'txn','txn':[%s]}", form((char[TEXT_BYTES]){}, TEXT_BYTES, __VA_ARGS__))

static void assert_reply(const char *reply, const char *part)
{
	if (!strstr(reply, json("%s", part)))
		fail_msg("%s lacks %s", reply, part);
}

/* The next entry has the index 3. */
static void start(struct machine *m)
{
	machine_init(m);
	apply(m, json("['version',3,77,0]"));
	apply(m, "[\"version\",4]");
	kv_set_time(m->kv, 0);
}

static void foreign_tick(struct machine *m, unsigned after, unsigned elapsed_us, unsigned upto)
{
	apply(m, json("{'type':'tick','after':%u,'elapsed':%u,'upto':%u}", after, elapsed_us, upto));
}

/* Proposes a tick at this time, and applies it, also to the replica unless that is nullptr. */
static void tick_both(struct machine *m, struct machine *replica, uint64_t now_ns)
{
	struct buf command = {};

	kv_set_time(m->kv, now_ns);
	kv_tick_prepare(m->kv, &command);
	buf_putc(&command, '\0');
	assert_reply(apply(m, command.at), "tick_ok");
	if (replica)
		assert_reply(apply(replica, command.at), "tick_ok");
	buf_release(&command);
}

static void tick(struct machine *m, uint64_t now_ms)
{
	tick_both(m, nullptr, now_ms * MS_NS);
}

/* --- The clock --- */

static void a_timer_counts_from_the_tick_that_starts_it(void **state)
{
	struct machine m;

	(void)state;
	start(&m);
	assert_int_equal(kv_tick_useful_ns(m.kv), UINT64_MAX);
	apply(&m, json("{'type':'write','key':'k','value':1,'ttl':100}"));
	assert_int_equal(kv_tick_useful_ns(m.kv), 0);
	tick(&m, 5000);
	assert_int_equal(kv_tick_useful_ns(m.kv) / MS_NS, 5100);
	tick(&m, 5099);
	assert_int_equal(kv_keys(m.kv), 1);
	tick(&m, 5101);
	assert_int_equal(kv_keys(m.kv) + kv_timers(m.kv), 0);
	machine_release(&m);
}

static void a_stale_tick_neither_counts_time_nor_starts_a_later_timer(void **state)
{
	struct machine m;

	(void)state;
	start(&m);
	apply(&m, TXN("['w','old',1],['ttl','old',100]"));
	apply(&m, TXN("['w','new',1],['ttl','new',100],['w','old',2],['ttl','old','keep']"));
	foreign_tick(&m, 0, 0, 3);
	foreign_tick(&m, 5, 60000, 3);
	foreign_tick(&m, 5, 60000, 6);
	assert_reply(apply(&m, TXN("['get','old'],['get','new']")), "[['get','old',4,2,40],['get','new',4,1,100]]");
	machine_release(&m);
}

static void commits_and_rounding_do_not_slow_the_clock(void **state)
{
	const uint64_t gap_ns = 10 * MS_NS + 999, ticks = 10000;
	struct machine m;

	(void)state;
	start(&m);
	apply(&m, TXN("['w','k',1],['ttl','k',200000]"));
	for (uint64_t i = 0; i < ticks; i++) {
		tick_both(&m, nullptr, i * gap_ns);
		kv_set_time(m.kv, i * gap_ns + 5 * MS_NS);
	}
	assert_int_equal(kv_tick_useful_ns(m.kv) / MS_NS, 200000);
	machine_release(&m);
}

static void only_an_unlogged_get_deducts_the_local_time(void **state)
{
	struct machine m;

	(void)state;
	start(&m);
	apply(&m, TXN("['w','k',null],['ttl','k',100]"));
	foreign_tick(&m, 0, 0, 3);
	kv_set_time(m.kv, 7000 * MS_NS);
	kv_set_time(m.kv, 7030 * MS_NS);
	assert_reply(ask(&m, TXN("['get','k'],['get','no']")), "[['get','k',3,null,70],['get','no',4]]");
	assert_reply(apply(&m, TXN("['get','k']")), "['get','k',3,null,100]");
	kv_set_time(m.kv, 9000 * MS_NS);
	assert_reply(ask(&m, TXN("['get','k']")), "['get','k',3,null,1]");
	machine_release(&m);
}

static void a_tick_deletes_a_limited_number_of_keys_in_key_order(void **state)
{
	struct machine m;

	(void)state;
	start(&m);
	for (unsigned i = 0; i < 3000; i++)
		apply(&m, json("{'type':'write','key':'%04u','value':1,'ttl':1}", i * 7 % 3000));
	tick(&m, 0);
	tick(&m, 2);
	/* Each key costs 519 of 1,048,576. */
	assert_reply(ask(&m, json("{'type':'list','limit':1}")), "[['2021',1]]");
	assert_true(kv_expiry_is_behind(m.kv));
	tick(&m, 2);
	assert_int_equal(kv_keys(m.kv), 0);
	machine_release(&m);
}

/* --- Operations --- */

static void each_change_keeps_or_clears_the_timer(void **state)
{
	static const struct step changes[] = {
		{ "['w','k',2]", ",2]]" }, { "['add','k',1]", ",2,60]]" }, { "['d','k'],['add','k',1]", ",1]]" },
		{ "['ttl','k',null]", ",1]]" }, { "['ttl','k',5]", ",1,5]]" }, { "['ttl','k',5],['w','k',2]", ",2]]" },
		{ "['bind','k','a']", ",1,60]]" }, { "['ttl','k',5],['is','k',7]", ",1,60]]" },
		{ "['w','k',[]],['ttl','k','keep'],['append','k','a value that moves the record']", "record'],60]]" },
	};
	struct machine m;

	(void)state;
	for (size_t i = 0; i < COUNT(changes); i++) {
		start(&m);
		apply(&m, json("{'type':'lease','lease':'a','ttl':1000}"));
		apply(&m, json("{'type':'cas','key':'k','from':0,'to':1,'create_if_not_exists':true,'ttl':100}"));
		tick(&m, 0);
		tick(&m, 40);
		apply(&m, TXN("%s", changes[i].body));
		assert_reply(ask(&m, TXN("['get','k']")), changes[i].answer);
		machine_release(&m);
	}
}

static void ttl_keeps_a_lease_and_refuses_locks_and_missing_keys(void **state)
{
	struct machine m;

	(void)state;
	start(&m);
	apply(&m, json("{'type':'lease','lease':'a','ttl':1000,'lock':'job'}"));
	assert_reply(apply(&m, TXN("['ttl','job',5]")), "'code':14");
	assert_reply(apply(&m, TXN("['ttl','k',5]")), "'code':14");
	apply(&m, TXN("['w','k',1],['bind','k','a'],['ttl','k',5]"));
	apply(&m, TXN("['ttl','k',9]"));
	assert_int_equal(kv_timers(m.kv), 1);
	apply(&m, json("{'type':'release','lease':'a'}"));
	assert_int_equal(kv_keys(m.kv) + kv_timers(m.kv), 0);
	machine_release(&m);
}

static void absent_fails_after_any_deletion_of_the_key_and_after_a_restore(void **state)
{
	struct machine m;

	(void)state;
	start(&m);
	apply(&m, TXN("['d','never'],['w','brief',1],['ttl','brief',1],['w','stays',1]"));
	tick(&m, 0);
	tick(&m, 2);
	assert_reply(ask(&m, TXN("['absent','other',1],['absent','never',3],['absent','brief',5]")), "txn_ok");
	assert_reply(ask(&m, TXN("['absent','never',2]")), "may have been deleted at 3");
	assert_reply(ask(&m, TXN("['absent','brief',4]")), "may have been deleted at 5");
	assert_reply(ask(&m, TXN("['absent','stays',5]")), "'found':1");
	assert_reply(ask(&m, TXN("['absent','other',6]")), "in the future");
	assert_reply(apply(&m, TXN("['d','other'],['absent','other',5]")), "'code':22");
	apply(&m, json("['version',3,79,5000]"));
	assert_int_equal(kv_version(m.kv), 4);
	assert_reply(ask(&m, TXN("['absent','other',4999]")), "may have been deleted at 5000");
	machine_release(&m);
}

static void ttl_and_brief_in_an_older_log_stay_without_effect(void **state)
{
	static const char brief[] = "{'type':'txn','brief':true,'txn':[['w','n',1],['add','n',1],['d','x'],['r','n',null]]}";
	struct machine m;

	(void)state;
	machine_init(&m);
	apply(&m, json("['version',3,77,0]"));
	assert_reply(apply(&m, json("{'type':'write','key':'a','value':1,'ttl':5}")), "write_ok");
	assert_reply(apply(&m, json("{'type':'write','key':'b','value':1,'ttl':'soon'}")), "write_ok");
	assert_reply(apply(&m, json("%s", brief)), "[['w','n',1],['add','n',1,2],['d','x'],['r','n',2]]");
	assert_int_equal(kv_timers(m.kv), 0);
	apply(&m, "[\"version\",4]");
	assert_reply(apply(&m, json("%s", brief)), "[['add','n',1,2],['r','n',2]]");
	machine_release(&m);
}

/* --- Snapshots --- */

/* Applies one random entry, also to the replica unless that is nullptr. */
static void random_entry(struct machine *m, struct machine *replica, uint64_t *random)
{
	unsigned key = xorshift_below(random, 40), number = 1 + xorshift_below(random, 200);
	const char *command;

	switch (xorshift_below(random, 12)) {
	case 0:
		tick_both(m, replica, m->index * MS_NS);
		return;
	case 1:
		command = TXN("['d',%u]", key + number * number);
		break;
	case 2:
		command = TXN("['ttl',%u,null]", key);
		break;
	case 3:
	case 4:
		command = TXN("['w',%u,'%*s'],['ttl',%u,'keep']", key, (int)number, "", key);
		break;
	default:
		command = TXN("['w',%u,1],['ttl',%u,%u]", key, key, number);
		break;
	}
	apply(m, command);
	if (replica)
		apply(replica, command);
}

/* Takes a snapshot, with this many entries between its slices, and checks that it has the state of its start. */
static void copy_by_snapshot(struct machine *copy, struct machine *m, unsigned entries, uint64_t *random)
{
	uint64_t fingerprint = kv_fingerprint(m->kv), index = m->index;
	struct buf lines = {};

	kv_snapshot_begin(m->kv);
	while (kv_snapshot_next(m->kv, 100, &lines))
		for (unsigned i = 0; i < entries; i++)
			random_entry(m, nullptr, random);
	machine_init(copy);
	assert_true(load_lines(copy->kv, &lines));
	kv_loaded(copy->kv, copy->index = index);
	assert_int_equal(kv_fingerprint(copy->kv), fingerprint);
	buf_release(&lines);
}

static void a_snapshot_is_exact_while_timers_start_and_expire(void **state)
{
	struct machine m, copy;
	uint64_t random = 1;

	(void)state;
	start(&m);
	for (unsigned round = 0; round < 60; round++) {
		copy_by_snapshot(&copy, &m, 2, &random);
		machine_release(&copy);
		copy_by_snapshot(&copy, &m, 0, &random);
		for (unsigned i = 0; i < 100; i++)
			random_entry(&m, &copy, &random);
		assert_int_equal(kv_fingerprint(copy.kv), kv_fingerprint(m.kv));
		machine_release(&copy);
	}
	machine_release(&m);
}

static void an_invalid_line_of_a_snapshot_changes_nothing(void **state)
{
	static const char *const invalid[] = {
		"{'key':1,'value':1,'index':3,'ttl':0,'set':3}", "{'key':1,'value':1,'index':3,'ttl':1,'set':4}",
		"{'key':1,'value':1,'index':3,'ttl':1}", "{'key':1,'value':1,'index':3,'deadline':-1}",
		"{'key':1,'value':1,'index':3,'ttl':1,'set':3,'deadline':1}", "{'deleted':[[1,5],[65536,5]]}",
		"{'deleted':[[1,5],[1,6]]}", "{'deleted':[[1,1]]}", "{'deleted':[7]}", "{'deleted':7}",
	};
	struct machine m;
	uint64_t fingerprint;

	(void)state;
	start(&m);
	fingerprint = kv_fingerprint(m.kv);
	for (size_t i = 0; i < COUNT(invalid); i++)
		assert_false(kv_snapshot_load(m.kv, json("%s", invalid[i]), strlen(invalid[i])));
	assert_int_equal(kv_fingerprint(m.kv), fingerprint);
	machine_release(&m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_timer_counts_from_the_tick_that_starts_it),
		cmocka_unit_test(a_stale_tick_neither_counts_time_nor_starts_a_later_timer),
		cmocka_unit_test(commits_and_rounding_do_not_slow_the_clock),
		cmocka_unit_test(only_an_unlogged_get_deducts_the_local_time),
		cmocka_unit_test(a_tick_deletes_a_limited_number_of_keys_in_key_order),
		cmocka_unit_test(each_change_keeps_or_clears_the_timer),
		cmocka_unit_test(ttl_keeps_a_lease_and_refuses_locks_and_missing_keys),
		cmocka_unit_test(absent_fails_after_any_deletion_of_the_key_and_after_a_restore),
		cmocka_unit_test(ttl_and_brief_in_an_older_log_stay_without_effect),
		cmocka_unit_test(a_snapshot_is_exact_while_timers_start_and_expire),
		cmocka_unit_test(an_invalid_line_of_a_snapshot_changes_nothing),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
