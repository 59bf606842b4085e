/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/requests and lib/node/storage: the writes of a busy turn share one log entry. */
#include "lib/node/storage/command_counts.h"
#include "tests/lib/xorshift.h"
#include "tests/node/unit/node_requests_rig.h"

enum { BUSY = 8 };

static void start_with_version(int version)
{
	start("n1");
	apply_entry(json_text("['version',%d,%d,0]", version, CLUSTER_ID));
}

static void receive_writes(const char *client, int count)
{
	for (int i = 0; i < count; i++)
		receive(client, line_from(client, WRITE));
}

/* Returns the number of new entries. */
static uint64_t propose(void)
{
	uint64_t before = storage_last_index(node.storage);

	settle();
	return storage_last_index(node.storage) - before;
}

static void only_a_busy_turn_makes_a_batch(void **state)
{
	(void)state;
	start_with_version(5);
	receive_writes("c1", BUSY - 1);
	assert_int_equal(propose(), BUSY - 1);
	receive_writes("c1", BUSY);
	assert_int_equal(propose(), 1);
	receive_writes("c1", 1030);
	assert_int_equal(propose(), 2);
}

static void version_4_has_no_batches(void **state)
{
	(void)state;
	start_with_version(4);
	receive_writes("c1", BUSY);
	assert_int_equal(propose(), BUSY);
}

static void a_large_write_stays_single_and_keeps_its_place(void **state)
{
	(void)state;
	start_with_version(5);
	receive_writes("c1", BUSY);
	receive("c2", line_from("c2", "{'type':'cas','key':'x','from':1,'to':2,'padding':'%05000d'}", 0));
	receive("c3", line_from("c3", "{'type':'cas','key':'x','from':2,'to':3}"));
	receive_writes("c1", BUSY);
	assert_int_equal(propose(), 3);
	commit_and_settle();
	expect_sent("c2", "{'type':'cas_ok'}");
	expect_sent("c3", "{'type':'cas_ok'}");
}

static void writes_that_time_out_do_not_shift_the_other_replies(void **state)
{
	(void)state;
	start_with_version(5);
	receive_writes("early", BUSY);
	pass_time(TIMEOUT_NS / 2);
	receive("c1", line_from("c1", "{'type':'cas','key':'x','from':5,'to':6}"));
	receive("c2", line_from("c2", "{'type':'delete','key':'x'}"));
	assert_int_equal(propose(), 1);
	pass_time(TIMEOUT_NS / 2);
	settle();
	for (int i = 0; i < BUSY; i++)
		expect_error("early", WIRE_TIMEOUT);
	commit_and_settle();
	expect_nothing_sent("early");
	expect_error("c1", WIRE_PRECONDITION);
	expect_sent("c2", "{'type':'delete_ok'}");
}

static void a_retry_of_a_batched_write_is_not_applied_again(void **state)
{
	(void)state;
	start_with_version(5);
	for (int attempt = 1; attempt <= 2; attempt++) {
		for (int i = 0; i < BUSY; i++)
			receive("c1", line_from("c1", "{'type':'write','key':'x','value':2}"));
		receive("c2", line_from("c2", SESSION_WRITE));
		assert_int_equal(propose(), 1);
		commit_and_settle();
		expect_sent("c2", "{'type':'write_ok'}");
		request("c3", STALE_READ);
		expect_sent("c3", "{'type':'read_ok','value':%d}", attempt);
	}
}

static void command_counts_match_an_array(void **state)
{
	enum { STEPS = 3000 };
	static uint32_t commands[STEPS + 1];
	struct command_counts counts = {};
	uint64_t random = 1, first = 1, last = 0, snapshot = 0;

	(void)state;
	for (int step = 0; step < STEPS; step++) {
		uint32_t action = last < first ? 9 : xorshift_below(&random, 10);
		uint64_t index = action > 3 ? ++last : first + xorshift_below(&random, (uint32_t)(last - first + 1)), sum = 0;

		if (action == 0) {
			command_counts_truncate(&counts, index);
			last = index - 1;
		} else if (action == 1) {
			snapshot = xorshift_below(&random, 4) ? snapshot : first - 1;
			first = index;
			command_counts_compact(&counts, first, &snapshot, 1);
		} else {
			commands[index] = 1 + xorshift_below(&random, 3);
			command_counts_set(&counts, index, commands[index]);
		}
		for (uint64_t i = snapshot + 1; i <= last; i++) {
			sum += commands[i];
			if (i + 1 >= first)
				assert_int_equal(command_counts_total(&counts, i) - command_counts_total(&counts, snapshot), sum);
		}
	}
	command_counts_release(&counts);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(only_a_busy_turn_makes_a_batch),
		NODE_TEST(version_4_has_no_batches),
		NODE_TEST(a_large_write_stays_single_and_keeps_its_place),
		NODE_TEST(writes_that_time_out_do_not_shift_the_other_replies),
		NODE_TEST(a_retry_of_a_batched_write_is_not_applied_again),
		cmocka_unit_test(command_counts_match_an_array),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
