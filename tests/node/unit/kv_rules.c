/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/keys: a log of an earlier store version replays with the results that its clients got. */
#include "lib/node/keys/state.h"
#include "tests/node/unit/kv_lines.h"
#include "tests/node/unit/kv_rig.h"

#define LEASE_A "{\"type\":\"lease\",\"lease\":\"a\",\"ttl\":1000}"
#define WRITE_K "{\"type\":\"write\",\"key\":\"k\",\"value\":1}"
#define TXN(operations) "{\"type\":\"txn\",\"txn\":[" operations "]}"
#define HEAD_WITH_OFFSET(version) "{\"version\":" #version ",\"offset\":1,\"jumped\":0,\"clock\":0,\"tick\":0,\"floor\":0}"
#define RULE(name) offsetof(struct kv_rules, name)

constexpr size_t COMMANDS_MAX = 4;
constexpr int MIB = 1 << 20;

/* The outcome of a log is the reply to its last command, followed by a snapshot. */
struct old_log {
	unsigned version;
	size_t rule;                            /* its offset in struct kv_rules; the version lacks it */
	void (*prepare)(struct machine *);      /* applies the commands that are too long or too many for this table */
	const char *command[COMMANDS_MAX];
	const char *expected;                   /* a part of the outcome */
};

static void write_zeros(struct machine *m, const char *before, int count, const char *after)
{
	struct buf body = {};

	buf_printf(&body, "%s\"%0*d\"%s", before, count, 0, after);
	buf_putc(&body, '\0');
	apply(m, body.at);
	buf_release(&body);
}

static void write_large_key(struct machine *m)
{
	write_zeros(m, "{\"type\":\"write\",\"key\":\"large\",\"value\":", 3 * MIB, "}");
}

/* The reply has 3 MiB that were read, and 10 MiB that were sent. */
static void run_txn_with_long_reply(struct machine *m)
{
	write_large_key(m);
	write_zeros(m, "{\"type\":\"txn\",\"txn\":[[\"r\",\"large\",null],[\"d\",\"large\"],[\"w\",\"k\",", 10 * MIB, "]]}");
	apply(m, "{\"type\":\"delete\",\"key\":\"k\"}");
}

static void use_up_leases(struct machine *m)
{
	char body[128];

	for (unsigned i = 0; i < KV_LEASES_MAX; i++)
		apply(m, form(body, sizeof(body), "{\"type\":\"lease\",\"lease\":\"@a/%u\",\"ttl\":1000}", i));
}

/* The reply of the client b is the oldest, and that of the client a the largest. */
static void store_replies_of_two_clients(struct machine *m)
{
	write_zeros(m, "{\"type\":\"write\",\"key\":\"small\",\"value\":", 2000, "}");
	write_zeros(m, "{\"type\":\"write\",\"key\":\"large\",\"value\":", 20000, "}");
	apply(m, "{\"type\":\"read\",\"key\":\"small\",\"session\":\"@b/s\",\"seq\":1}");
	apply(m, "{\"type\":\"read\",\"key\":\"large\",\"session\":\"@a/s\",\"seq\":1}");
}

static const struct old_log old_logs[] = {
	{ 1, RULE(checks_needs), nullptr,
	  { "{\"type\":\"write\",\"key\":\"k\",\"value\":1,\"needs\":[\"missing\"]}" }, WRITE_OK },
	{ 1, RULE(checks_needs), nullptr,
	  { "{\"type\":\"write\",\"key\":\"k\",\"value\":1,\"needs\":[\"missing\"],\"session\":\"s\",\"seq\":1}" },
	  WRITE_OK },
	{ 1, RULE(has_leases), nullptr, { WRITE_K }, WRITE_OK "\n{\"key\":\"k\"" },

	{ 2, RULE(has_offset), nullptr, { WRITE_K }, WRITE_OK "\n{\"version\":2,\"last\"" },
	{ 2, RULE(obeys_lease_id), nullptr, { LEASE_A, "{\"type\":\"release\",\"lease\":\"a\",\"lease_id\":99}" }, "release_ok" },
	{ 2, RULE(counts_idle_time), nullptr,
	  { LEASE_A, "{\"type\":\"expire\"}" }, "{\"lease\":\"a\",\"ttl\":1000,\"index\":2,\"last\":2}" },
	{ 2, RULE(counts_idle_time), nullptr,
	  { LEASE_A, "{\"type\":\"expire\",\"since\":0,\"elapsed\":500}" }, "{\"version\":2,\"last\":3}" },
	{ 2, RULE(refuses_future_index), nullptr, { WRITE_K, TXN("[\"unchanged\",\"k\",99],[\"d\",\"k\"]") }, "txn_ok" },
	{ 2, RULE(limits_txn_reply), run_txn_with_long_reply, { "{\"type\":\"read\",\"key\":\"large\"}" }, NO_KEY },

	{ 3, RULE(obeys_ttl_field), nullptr,
	  { "{\"type\":\"write\",\"key\":\"k\",\"value\":1,\"ttl\":1}" }, "{\"key\":\"k\",\"value\":1,\"index\":2}" },
	{ 3, RULE(has_timers), nullptr, { WRITE_K, TXN("[\"ttl\",\"k\",1]") }, "before the log has the mark of version 4" },
	{ 3, RULE(has_timers), nullptr, { "{\"type\":\"tick\",\"after\":0,\"elapsed\":1,\"upto\":1}" }, "the tick is invalid" },
	{ 3, RULE(has_timers), nullptr, { WRITE_K }, "{\"version\":3,\"offset\":0,\"jumped\":0}" },
	{ 3, RULE(records_deletions), nullptr,
	  { WRITE_K, "{\"type\":\"delete\",\"key\":\"k\"}" }, "{\"version\":2,\"last\":0}\n." },
	{ 3, RULE(records_deletions), nullptr, { TXN("[\"absent\",\"k\",1],[\"w\",\"k\",1]") }, "may have been deleted at 2" },
	{ 3, RULE(extends_txn), nullptr,
	  { "{\"type\":\"txn\",\"txn\":[[\"w\",\"k\",1]],\"brief\":true}" }, "\"txn\":[[\"w\",\"k\",1]]" },

	{ 4, RULE(drops_replies), nullptr, { "{\"type\":\"drop_replies\",\"keep\":0}" }, "\"code\":10" },
	{ 4, RULE(drops_replies), write_large_key,
	  { "{\"type\":\"read\",\"key\":\"large\",\"session\":\"s\",\"seq\":1}" }, "\"answers\":[{\"type\":\"error\"" },
	{ 4, RULE(drops_replies), nullptr,
	  { "{\"type\":\"delete\",\"key\":\"k\",\"session\":\"s\",\"seq\":1,\"stamp\":1}" }, "\"stamp\":1,\"answers\"" },
	{ 4, RULE(names_limits), write_large_key,
	  { TXN("[\"r\",\"large\",null],[\"r\",\"large\",null]") }, "the answer would be too long\"" },

	{ 5, RULE(has_shares), use_up_leases,
	  { "{\"type\":\"lease\",\"lease\":\"@b/1\",\"ttl\":1000}" }, "too many leases: the limit is 65536" },
	{ 5, RULE(has_shares), store_replies_of_two_clients,
	  { "{\"type\":\"drop_replies\",\"keep\":10000,\"largest\":true}",
	    "{\"type\":\"read\",\"key\":\"small\",\"session\":\"@b/s\",\"seq\":1}" }, "\"code\":13" },
};

static void start(struct machine *m, unsigned version)
{
	char mark[32];

	machine_init(m);
	if (version == 2)
		apply(m, "[\"version\",2]");
	else if (version > 2)
		apply(m, form(mark, sizeof(mark), "[\"version\",%u,7,0]", version));
}

/* Releases the machine.  The outcome ends with a full stop, so that a case can expect the end of the snapshot. */
static bool replays_as_expected(struct machine *m, const struct old_log *log)
{
	struct buf outcome = {};
	bool is_expected;

	if (log->prepare)
		log->prepare(m);
	for (size_t i = 0; i < COMMANDS_MAX && log->command[i]; i++)
		apply(m, log->command[i]);
	buf_printf(&outcome, "%s\n", m->answer.at);
	kv_snapshot_begin(m->kv);
	while (kv_snapshot_next(m->kv, MIB, &outcome))
		;
	buf_putc(&outcome, '.');
	is_expected = memmem(outcome.at, outcome.len, log->expected, strlen(log->expected));
	buf_release(&outcome);
	machine_release(m);
	return is_expected;
}

static void each_old_log_has_the_outcome_of_its_version(void **)
{
	for (const struct old_log *log = old_logs; log < old_logs + COUNT(old_logs); log++) {
		struct machine m;

		start(&m, log->version);
		if (!replays_as_expected(&m, log))
			fail_msg("the outcome of %s in version %u lacks %s", log->command[0], log->version, log->expected);
	}
}

/* Each case is also a mutant: a store that has lost the version test of its rule. */
static void each_rule_changes_the_outcome_of_an_old_log(void **)
{
	/* That rule only validates a snapshot, so the next test has it. */
	bool is_tested[sizeof(struct kv_rules)] = { [RULE(has_batches)] = true };

	for (const struct old_log *log = old_logs; log < old_logs + COUNT(old_logs); log++) {
		struct kv_rules rules = rules_of_version(log->version);
		struct machine m;

		((bool *)&rules)[log->rule] = true;
		start(&m, log->version);
		rules_adopt(m.kv, rules);
		if (replays_as_expected(&m, log))
			fail_msg("the outcome of %s in version %u does not depend on its rule", log->command[0], log->version);
		is_tested[log->rule] = true;
	}
	assert_null(memchr(is_tested, false, sizeof(is_tested)));
}

/* Returns true if the line loads after the first lines of an empty store's snapshot. */
static bool loads_in_version(unsigned version, const char *line)
{
	struct kv *kv = kv_new(1);
	struct buf head = {};
	struct machine m;
	bool loads;

	start(&m, version);
	kv_snapshot_begin(m.kv);
	while (kv_snapshot_next(m.kv, MIB, &head))
		;
	assert_true(load_lines(kv, &head));
	loads = kv_snapshot_load(kv, line, strlen(line));
	buf_release(&head);
	machine_release(&m);
	kv_free(kv);
	return loads;
}

static void a_snapshot_has_no_line_of_a_later_version(void **)
{
	static const struct { unsigned since; const char *line; } lines[] = {
		{ 2, "{\"lease\":\"a\",\"ttl\":1000,\"index\":1,\"last\":1}" },
		{ 3, "{\"lease\":\"a\",\"ttl\":1000,\"index\":1,\"last\":1,\"idle\":0,\"counted\":0}" },
		{ 4, "{\"key\":\"k\",\"value\":1,\"index\":1,\"deadline\":5}" },
		{ 4, "{\"deleted\":[[1,5]]}" },
		{ 5, "{\"session\":\"s\",\"last\":1,\"seq\":1,\"answers\":[0]}" },
	};

	for (size_t i = 0; i < COUNT(lines); i++) {
		assert_true(loads_in_version(lines[i].since, lines[i].line));
		assert_false(loads_in_version(lines[i].since - 1, lines[i].line));
	}
	assert_false(loads_in_version(2, "{\"forgotten\":0,\"stamp\":0}"));
	/* Only a batch raises the offset above the index of the last restore. */
	assert_true(loads_in_version(1, HEAD_WITH_OFFSET(5)));
	assert_false(loads_in_version(1, HEAD_WITH_OFFSET(4)));
}

int main()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_old_log_has_the_outcome_of_its_version),
		cmocka_unit_test(each_rule_changes_the_outcome_of_an_old_log),
		cmocka_unit_test(a_snapshot_has_no_line_of_a_later_version),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
