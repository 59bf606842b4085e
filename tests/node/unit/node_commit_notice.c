/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* The outbox delays a leader's commit notices only while entries keep replacing them. */
#include "lib/node/outbox/commit_notice.h"
#include "tests/node/unit/node_rig.h"

enum { PROMPT_WRITES = 32 };

static void send_entries(void)
{
	buf_puts(outbox_begin(node.outbox, "n2", false), "\"type\":\"entries\"");
	outbox_ship(node.outbox, &(struct shipment){ .lane = LANE_ENTRIES, .has_commit = true });
	turn();
	expect_sent("n2", "{'type':'entries'}");
	expect_nothing_sent("n2");
}

/* Returns true if the notice has left in the same turn. */
static bool send_notice(int commit)
{
	buf_printf(outbox_begin(node.outbox, "n2", false), "\"type\":\"notice\",\"commit\":%d", commit);
	outbox_end_commit_notice(node.outbox);
	turn();
	return next_sent("n2") != nullptr;
}

/* Writes in a loop, and returns how many notices left before one was delayed. */
static int write_until_delayed(void)
{
	int sent = 0;

	for (send_entries(); send_notice(7); send_entries())
		assert_in_range(++sent, 1, 2 * PROMPT_WRITES);
	return sent;
}

static void start_with_delayed_notice(void)
{
	rig_start((struct setup){ .module = OUTBOX });
	assert_int_equal(write_until_delayed(), PROMPT_WRITES);
}

static void notices_between_sparse_writes_are_never_delayed(void **state)
{
	(void)state;
	rig_start((struct setup){ .module = OUTBOX });
	for (int i = 0; i < 3 * PROMPT_WRITES; i++) {
		send_entries();
		assert_true(send_notice(i));
		pass_time(COMMIT_NOTICE_DELAY_NS);
	}
}

static void entries_replace_a_delayed_notice(void **state)
{
	(void)state;
	start_with_delayed_notice();
	send_entries();
	pass_time(COMMIT_NOTICE_DELAY_NS);
	turn();
	expect_nothing_sent("n2");
}

static void the_newest_notice_leaves_at_the_deadline_of_the_first(void **state)
{
	uint64_t deadline_ns;

	(void)state;
	start_with_delayed_notice();
	deadline_ns = node.env.now_ns + COMMIT_NOTICE_DELAY_NS;
	pass_time(COMMIT_NOTICE_DELAY_NS - 1);
	assert_false(send_notice(8));
	assert_int_equal(outbox_links_deadline(node.outbox), deadline_ns);
	pass_time(1);
	turn();
	expect_sent("n2", "{'type':'notice','commit':8,'common':'n2'}");
	expect_nothing_sent("n2");
	assert_true(send_notice(9));
}

static void a_wait_in_vain_suspends_the_delay_for_many_writes(void **state)
{
	(void)state;
	start_with_delayed_notice();
	pass_time(COMMIT_NOTICE_DELAY_NS);
	turn();
	expect_sent("n2", "{'type':'notice'}");
	assert_int_equal(write_until_delayed(), PROMPT_WRITES / 2);
}

static void another_message_to_the_follower_releases_the_notice(void **state)
{
	(void)state;
	start_with_delayed_notice();
	outbox_send(node.outbox, "n3", "\"type\":\"read_index_ok\"");
	turn();
	expect_nothing_sent("n2");
	outbox_send(node.outbox, "n2", "\"type\":\"read_index_ok\"");
	turn();
	expect_sent("n2", "{'type':'read_index_ok'}");
	expect_sent("n2", "{'type':'notice','commit':7}");
}

static void a_released_notice_is_not_delayed_again_by_a_newer_one(void **state)
{
	(void)state;
	start_with_delayed_notice();
	outbox_send(node.outbox, "n2", "\"type\":\"read_index_ok\"");
	assert_true(send_notice(8));
	expect_sent("n2", "{'type':'notice','commit':8}");
}

static void the_end_of_the_input_releases_the_notice(void **state)
{
	(void)state;
	start_with_delayed_notice();
	outbox_finish_links(node.outbox);
	expect_sent("n2", "{'type':'notice','commit':7}");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(notices_between_sparse_writes_are_never_delayed),
		NODE_TEST(entries_replace_a_delayed_notice),
		NODE_TEST(the_newest_notice_leaves_at_the_deadline_of_the_first),
		NODE_TEST(a_wait_in_vain_suspends_the_delay_for_many_writes),
		NODE_TEST(another_message_to_the_follower_releases_the_notice),
		NODE_TEST(a_released_notice_is_not_delayed_again_by_a_newer_one),
		NODE_TEST(the_end_of_the_input_releases_the_notice),
	};

	return cmocka_run_group_tests_name("node_commit_notice", tests, nullptr, nullptr);
}
