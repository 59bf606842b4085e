/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/external/checks: answers that are not those that the clients got. */
#include "tests/node/unit/external_rig.h"

static json_int_t differ(const struct rig *r)
{
	json_t *status = json_object();
	json_int_t count;

	external_machine.status(r->m, status);
	count = json_integer_value(json_object_get(status, "answers_differ"));
	json_decref(status);
	return count;
}

/* What a leader says whose program is `cat`, of the commands 2, 3 and 5; 4 is none. */
static void put_entry(struct buf *entry)
{
	struct rig r;

	rig_open(&r, "cat", true);
	asked(&r, 2, COMMAND("1"));
	asked(&r, 3, COMMAND("\"luck\""));
	asked(&r, 4, "{\"type\":\"noop\"}");
	asked(&r, 5, COMMAND("2"));
	buf_puts(entry, "{\"type\":\"answered\",\"upto\":5");
	external_machine.put_checks(r.m, 1, 5, entry);
	buf_add(entry, "}", 2);
	rig_close(&r);
}

/* Such an entry comes behind the same commands; how many answers differ? */
static json_int_t differ_at(struct rig *r, const char *program, const char *entry, bool lockstep)
{
	json_int_t count;

	rig_open(r, program, lockstep);
	give(r, 2, COMMAND("1"));
	give(r, 3, COMMAND("\"luck\""));
	give(r, 4, "{\"type\":\"noop\"}");
	give(r, 5, COMMAND("2"));
	give(r, 6, entry);
	wait_for(r, 5);
	count = differ(r);
	rig_close(r);
	return count;
}

static void some_differ(struct rig *r, bool lockstep)
{
	struct buf entry = {};

	put_entry(&entry);
	assert_int_equal(differ_at(r, "cat", entry.at, lockstep), 0);
	assert_int_equal(differ_at(r, "sed -u s/luck/7/", entry.at, lockstep), 1);
	assert_int_equal(differ_at(r, "sed -u 's/}/ }/'", entry.at, lockstep), 3);
	buf_release(&entry);
}

static void each_answer_that_differs_is_counted(void **state)
{
	(void)state;
	in_both(some_differ);
}

static void an_entry_whose_checks_are_none_says_nothing(void **state)
{
	static const char *const entries[] = {
		"{\"type\":\"answered\",\"upto\":5}",
		"{\"type\":\"answered\",\"upto\":5,\"checks\":\"\"}",
		"{\"type\":\"answered\",\"upto\":5,\"checks\":7}",
		"{\"type\":\"answered\",\"upto\":5,\"checks\":\"!\"}",
		"{\"type\":\"answered\",\"upto\":5,\"checks\":\"abc\"}",
		"{\"type\":\"answered\",\"upto\":0,\"checks\":\"abcd\"}",
		"{\"type\":\"answered\",\"upto\":9007199254740992,\"checks\":\"abcdabcd\"}",
		"{\"type\":\"answered\",\"checks\":\"abcd\"}",
		"{\"type\":\"passed_over\",\"upto\":5,\"checks\":\"abcd\"}",
	};

	struct rig r;

	(void)state;
	for (size_t i = 0; i < sizeof(entries) / sizeof(*entries); i++)
		assert_int_equal(differ_at(&r, "cat", entries[i], true), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_answer_that_differs_is_counted),
		cmocka_unit_test(an_entry_whose_checks_are_none_says_nothing),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
