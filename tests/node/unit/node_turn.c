/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* The work of one turn is bounded in bytes, so that large values do not delay a leader's heartbeats. */
#include "tests/node/unit/node_requests_rig.h"

enum { LARGE_BYTES = 600000, COUNT = 7 };       /* two such values fill a stage */

static struct wire_text large_write(int key)
{
	return json_text("{'type':'write','key':%d,'value':'%*s'}", key, LARGE_BYTES, "");
}

static size_t count_sent(const char *dest)
{
	size_t count = 0;

	while (next_sent(dest))
		count++;
	return count;
}

static void large_entries_are_applied_over_several_turns(void **state)
{
	(void)state;
	start("n2");
	for (int i = 0; i < COUNT; i++)
		append_entry(large_write(i));
	commit_all();
	turn();
	assert_int_equal(apply_index(node.apply), 2);
	settle();
	assert_int_equal(apply_index(node.apply), COUNT);
}

static void short_entries_with_large_replies_are_applied_over_several_turns(void **state)
{
	(void)state;
	start("n2");
	apply_entry(large_write(1));
	for (int i = 0; i < COUNT; i++)
		append_entry(json_text("{'type':'txn','txn':[['r',1,null],['w',2,%d]]}", i));
	commit_all();
	turn();
	assert_int_equal(apply_index(node.apply), 1 + 2);
}

static void writes_that_have_waited_for_a_leader_are_proposed_over_several_turns_in_order(void **state)
{
	(void)state;
	start("");
	for (int i = 0; i < COUNT; i++)
		receive("c1", parse_line("c1", large_write(i)));
	elect("n1");
	turn();
	assert_int_equal(storage_last_index(node.storage), 2);
	assert_true(node.repeat_turn);
	request("c1", WRITE);
	assert_int_equal(storage_last_index(node.storage), COUNT + 1);
	for (int i = 0; i < COUNT; i++)
		assert_true(wire_text_equal(storage_entry(node.storage, (uint64_t)i + 1), large_write(i)));
}

static void reads_of_large_values_are_answered_over_several_turns(void **state)
{
	(void)state;
	start("n1");
	apply_entry(large_write(1));
	for (int i = 0; i < COUNT; i++)
		receive("c1", line_from("c1", "{'type':'read','key':1}"));
	settle();
	confirm_round(core.step.commit);
	turn();
	assert_int_equal(count_sent("c1"), 2);
	settle();
	assert_int_equal(count_sent("c1"), COUNT - 2);
}

static void ship_long_messages(int count)
{
	for (int i = 0; i < count; i++) {
		buf_printf(outbox_begin(node.outbox, "n2", false), "\"type\":\"long\",\"padding\":\"%*s\"", 100000, "");
		outbox_ship(node.outbox, &(struct shipment){ .lane = LANE_OTHER, .tracked = true });
	}
}

/* A round trip of 10 us opens the window. */
static void acknowledge_fragments(void)
{
	struct link_news news;
	json_t *last = nullptr;

	for (json_t *body; (body = next_sent("n2"));)
		last = body;
	node.env.now_ns += MS / 100;
	assert_true(outbox_receive(node.outbox, line_from("n2", "{'type':'fragment_ok','stream':%" PRIu64 ",'receiver':1,'next':%" PRIu64 "}",
							  number_in(last, "stream"), number_in(last, "seq") + 1), &news));
}

static void a_link_adds_little_to_the_output_until_that_is_written(void **state)
{
	size_t before;

	(void)state;
	start("n1");
	ship_long_messages(40);
	for (outbox_run_links(node.outbox); !outbox_links_have_more(node.outbox); outbox_run_links(node.outbox))
		acknowledge_fragments();
	assert_in_range(outbox_ready(node.outbox).len, NODE_STAGE_BYTES / 4, NODE_STAGE_BYTES / 2);
	acknowledge_fragments();
	buf_printf(outbox_begin_to_client(node.outbox, TEXT("c1")), "\"padding\":\"%*s\"", (int)NODE_STAGE_BYTES, "");
	outbox_end_to_client(node.outbox);
	before = outbox_ready(node.outbox).len;
	outbox_run_links(node.outbox);
	assert_in_range(outbox_ready(node.outbox).len - before, 4000, 40000);
	assert_true(outbox_links_have_more(node.outbox));
}

static void waiting_input_excuses_the_silence_of_followers_for_a_limited_time(void **state)
{
	(void)state;
	start("n1");
	consensus_excuse_silence(node.consensus);
	assert_int_equal(core.events[EVENT_PEER_RECEIVING], 0);
	core.silent_ns[1] = ELECTION_MAX_NS;
	core.silent_ns[2] = 3 * ELECTION_MAX_NS;
	consensus_excuse_silence(node.consensus);
	assert_int_equal(core.events[EVENT_PEER_RECEIVING], 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(large_entries_are_applied_over_several_turns),
		NODE_TEST(short_entries_with_large_replies_are_applied_over_several_turns),
		NODE_TEST(writes_that_have_waited_for_a_leader_are_proposed_over_several_turns_in_order),
		NODE_TEST(reads_of_large_values_are_answered_over_several_turns),
		NODE_TEST(a_link_adds_little_to_the_output_until_that_is_written),
		NODE_TEST(waiting_input_excuses_the_silence_of_followers_for_a_limited_time),
	};

	return cmocka_run_group_tests_name("node_turn", tests, nullptr, nullptr);
}
