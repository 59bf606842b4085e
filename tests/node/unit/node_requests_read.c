/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/requests: the read barrier, and the requests that wait for it or for another confirmation of the leader. */
#include "tests/node/unit/node_requests_rig.h"

#define WATCH "{'type':'watch','key':'x'}"

/* Starts with the value 1 applied at index 1, and the value 2 not committed at index 2. */
static void start_with_entries(const char *leader)
{
	start(leader);
	apply_entry(write_of(1));
	append_entry(write_of(2));
}

/* --- Reads at the leader --- */

static void a_read_waits_for_a_quorum_and_is_not_logged(void **state)
{
	(void)state;
	start_with_entries("n1");
	request("c1", READ);
	expect_nothing_sent("c1");
	confirm_and_settle();
	expect_sent("c1", "{'type':'read_ok','value':1}");
	assert_int_equal(storage_last_index(node.storage), 2);
}

static void a_confirmed_read_waits_until_its_index_is_applied(void **state)
{
	(void)state;
	start_with_entries("n1");
	request("c1", READ);
	confirm_round(2);
	settle();
	expect_nothing_sent("c1");
	commit_and_settle();
	expect_sent("c1", "{'value':2}");
}

static void the_reads_of_a_turn_share_a_round_which_confirms_no_later_read(void **state)
{
	(void)state;
	start_with_entries("n1");
	receive("c1", line_from("c1", READ));
	request("c2", READ);
	assert_int_equal(core.round, 1);
	confirm_round(1);
	request("c3", READ);
	expect_sent("c1", "{'value':1}");
	expect_sent("c2", "{'value':1}");
	expect_nothing_sent("c3");
	confirm_and_settle();
	expect_sent("c3", "{'value':1}");
}

static void a_read_sees_the_unanswered_write_of_its_own_client(void **state)
{
	(void)state;
	start_with_entries("n1");
	receive("c1", line_from("c1", "{'type':'write','key':'x','value':3}"));
	request("c1", READ);
	confirm_and_settle();
	expect_nothing_sent("c1");
	commit_and_settle();
	expect_sent("c1", "{'type':'write_ok'}");
	expect_sent("c1", "{'type':'read_ok','value':3}");
}

static void a_read_whose_round_is_lost_asks_the_next_leader(void **state)
{
	(void)state;
	start_with_entries("n1");
	request("c1", READ);
	core.step.reads_lost = core.round;
	elect("n2");
	settle();
	turn();
	expect_nothing_sent("c1");
	answer_read_index("n2", expect_forward("n2", "read_index"), 1);
	expect_sent("c1", "{'value':1}");
}

static void a_leader_gives_a_peer_its_read_index_only_after_a_confirmation(void **state)
{
	(void)state;
	start_with_entries("n1");
	forward_from_peer(1, 9, 5, "{'type':'read_index'}");
	expect_nothing_sent("n2");
	confirm_and_settle();
	expect_sent("n2", "{'answers':[{'id':5,'body':{'type':'read_index_ok','index':2}}]}");
}

/* --- Reads at a follower --- */

static void a_follower_runs_a_read_once_it_has_applied_the_index_of_the_leader(void **state)
{
	(void)state;
	start_with_entries("n2");
	request("c1", READ);
	answer_read_index("n2", expect_forward("n2", "read_index"), 2);
	expect_nothing_sent("c1");
	commit_and_settle();
	expect_sent("c1", "{'type':'read_ok','value':2}");
}

static void a_follower_asks_again_and_still_accepts_the_first_reply(void **state)
{
	json_t *first;

	(void)state;
	start_with_entries("n2");
	request("c1", READ);
	first = expect_forward("n2", "read_index");
	pass_time(2 * HEARTBEAT_NS);
	settle();
	expect_forward("n2", "read_index");
	answer_read_index("n2", first, 1);
	expect_sent("c1", "{'value':1}");
}

static void an_index_that_was_requested_before_a_read_does_not_confirm_it(void **state)
{
	(void)state;
	start_with_entries("n2");
	request("c1", READ);
	request("c2", READ);
	answer_read_index("n2", expect_forward("n2", "read_index"), 1);
	expect_sent("c1", "{'value':1}");
	expect_nothing_sent("c2");
}

static void a_stale_read_needs_no_leader(void **state)
{
	(void)state;
	start_with_entries("");
	request("c1", STALE_READ);
	expect_sent("c1", "{'type':'read_ok','value':1}");
}

/* --- Other requests behind the barrier --- */

static void a_watch_reads_a_long_history_of_large_values_in_several_turns(void **state)
{
	struct buf write = {};
	int turns = 1;

	(void)state;
	start("n2");
	buf_printf(&write, "{\"type\":\"write\",\"key\":\"other\",\"value\":\"%*s\"}", 100000, "");
	for (int i = 0; i < 100; i++)
		apply_entry((struct wire_text){ write.at, write.len });
	buf_release(&write);
	request("c1", "{'type':'watch','key':'x','from':1}");
	answer_read_index("n2", expect_forward("n2", "read_index"), storage_last_index(node.storage));
	expect_sent("c1", "{'type':'watch_ok'}");
	while (requests_catch_up_watches(node.requests))
		turns++;
	assert_in_range(turns, 2, 10);
}

static void a_watch_starts_after_the_barrier_and_gets_only_later_changes(void **state)
{
	(void)state;
	start_with_entries("n2");
	request("c1", WATCH);
	answer_read_index("n2", expect_forward("n2", "read_index"), 2);
	expect_nothing_sent("c1");
	commit_and_settle();
	expect_sent("c1", "{'type':'watch_ok'}");
	apply_entry(write_of(3));
	requests_catch_up_watches(node.requests);
	expect_sent("c1", "{'key':'x','value':3}");
	expect_nothing_sent("c1");
}

static void a_backup_includes_all_that_was_committed_when_it_was_requested(void **state)
{
	json_t *chunk;

	(void)state;
	start_with_entries("n2");
	request("c1", "{'type':'backup'}");
	answer_read_index("n2", expect_forward("n2", "read_index"), 2);
	expect_nothing_sent("c1");
	commit_and_settle();
	chunk = expect_sent("c1", "{'type':'backup_ok','offset':0,'done':true}");
	assert_non_null(strstr(json_string_value(json_object_get(chunk, "data")), "\"index\":2,"));
}

/* Node n2 leads after a transfer, but this node has missed an election.  Returns the forwarded read_index. */
static json_t *start_after_unproven_transfer(void)
{
	start("n1");
	request("c1", "{'type':'transfer','to':'n2'}");
	assert_string_equal(core.name, "n2");
	core.step.epoch++;
	elect("n2");
	settle();
	expect_nothing_sent("c1");
	return expect_forward("n2", "read_index");
}

static void a_transfer_succeeds_once_the_barrier_has_confirmed_the_new_leader(void **state)
{
	(void)state;
	answer_read_index("n2", start_after_unproven_transfer(), 0);
	expect_sent("c1", "{'type':'transfer_ok'}");
	assert_int_equal(core.events[EVENT_TRANSFER], 1);
}

static void a_transfer_is_indefinite_if_the_barrier_confirms_another_leader(void **state)
{
	(void)state;
	start_after_unproven_transfer();
	elect("n3");
	pass_time(2 * HEARTBEAT_NS);
	settle();
	answer_read_index("n3", expect_forward("n3", "read_index"), 0);
	expect_error("c1", WIRE_TIMEOUT);
}

/* --- Keeps and changes of members --- */

static void a_keep_waits_for_a_quorum_and_is_not_logged(void **state)
{
	(void)state;
	start_with_lease();
	request("c1", KEEP);
	expect_nothing_sent("c1");
	confirm_and_settle();
	expect_sent("c1", "{'type':'keep_ok'}");
	assert_int_equal(storage_last_index(node.storage), 2);
}

static void a_deposed_leader_forwards_its_keeps(void **state)
{
	(void)state;
	start_with_lease();
	request("c1", KEEP);
	elect("n2");
	settle();
	expect_forward("n2", "keep");
	expect_nothing_sent("c1");
}

static void a_change_that_is_already_fulfilled_succeeds_after_a_confirmation(void **state)
{
	(void)state;
	start("n1");
	request("c1", "{'type':'leave','node':'n4'}");
	expect_nothing_sent("c1");
	confirm_and_settle();
	expect_sent("c1", "{'type':'leave_ok'}");
}

static void a_change_that_the_protocol_refuses_permanently_gets_a_definite_error(void **state)
{
	(void)state;
	start("n1");
	core.refusal = REFUSED_QUORUMS;
	request("c1", "{'type':'leave','node':'n3'}");
	expect_error("c1", WIRE_ABORT);
}

static void hold_reads_of_two_clients(void)
{
	start("n1");
	apply_entry(write_of(0));
	request("c1", WRITE);
	request("c2", WRITE);
	receive("c2", line_from("c2", READ));
	request("c1", READ);
}

static void commit_first_write_and_expect_its_read(void)
{
	confirm_and_settle();
	pass_time(SECOND / 10);
	settle();
	commit(2);
	settle();
	expect_sent("c1", "{'type':'write_ok'}");
	expect_sent("c1", "{'type':'read_ok','value':1}");
}

static void a_held_read_does_not_wait_for_the_writes_of_other_clients(void **state)
{
	(void)state;
	hold_reads_of_two_clients();
	commit_first_write_and_expect_its_read();
	expect_nothing_sent("c2");
}

static void a_later_write_of_a_client_does_not_reorder_its_held_reads(void **state)
{
	(void)state;
	hold_reads_of_two_clients();
	request("c1", "{'type':'list'}");
	request("c1", WRITE);
	commit_first_write_and_expect_its_read();
	expect_sent("c1", "{'type':'list_ok'}");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(a_held_read_does_not_wait_for_the_writes_of_other_clients),
		NODE_TEST(a_later_write_of_a_client_does_not_reorder_its_held_reads),
		NODE_TEST(a_read_waits_for_a_quorum_and_is_not_logged),
		NODE_TEST(a_confirmed_read_waits_until_its_index_is_applied),
		NODE_TEST(the_reads_of_a_turn_share_a_round_which_confirms_no_later_read),
		NODE_TEST(a_read_sees_the_unanswered_write_of_its_own_client),
		NODE_TEST(a_read_whose_round_is_lost_asks_the_next_leader),
		NODE_TEST(a_leader_gives_a_peer_its_read_index_only_after_a_confirmation),
		NODE_TEST(a_follower_runs_a_read_once_it_has_applied_the_index_of_the_leader),
		NODE_TEST(a_follower_asks_again_and_still_accepts_the_first_reply),
		NODE_TEST(an_index_that_was_requested_before_a_read_does_not_confirm_it),
		NODE_TEST(a_stale_read_needs_no_leader),
		NODE_TEST(a_watch_reads_a_long_history_of_large_values_in_several_turns),
		NODE_TEST(a_watch_starts_after_the_barrier_and_gets_only_later_changes),
		NODE_TEST(a_backup_includes_all_that_was_committed_when_it_was_requested),
		NODE_TEST(a_transfer_succeeds_once_the_barrier_has_confirmed_the_new_leader),
		NODE_TEST(a_transfer_is_indefinite_if_the_barrier_confirms_another_leader),
		NODE_TEST(a_keep_waits_for_a_quorum_and_is_not_logged),
		NODE_TEST(a_deposed_leader_forwards_its_keeps),
		NODE_TEST(a_change_that_is_already_fulfilled_succeeds_after_a_confirmation),
		NODE_TEST(a_change_that_the_protocol_refuses_permanently_gets_a_definite_error),
	};

	return cmocka_run_group_tests_name("node_requests_read", tests, nullptr, nullptr);
}
