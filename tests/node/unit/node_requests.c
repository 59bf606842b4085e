/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/requests: writes at the leader and at a follower. */
#include "tests/node/unit/node_program_rig.h"
#include "tests/node/unit/node_requests_rig.h"

/* --- Writes at the leader --- */

static void a_write_is_acknowledged_only_after_it_is_committed_and_applied(void **state)
{
	(void)state;
	start("n1");
	request("c1", WRITE);
	assert_int_equal(core.persisted, 1);
	assert_true(requests_write_waits(node.requests, 1));
	commit(1);
	expect_nothing_sent("c1");
	turn();
	expect_sent("c1", "{'type':'write_ok','in_reply_to':1}");
	assert_false(requests_any_write_waits(node.requests));
	assert_int_equal(requests_count(node.requests), 0);
}

static void the_writes_of_a_turn_are_proposed_together_and_get_their_own_results(void **state)
{
	(void)state;
	start("n1");
	node.counters.flushes = 0;
	receive("c1", line_from("c1", WRITE));
	receive("c2", line_from("c2", "{'type':'cas','key':'x','from':5,'to':6}"));
	settle();
	assert_int_equal(core.events[EVENT_PROPOSE], 1);
	assert_int_equal(node.counters.flushes, 1);
	commit(1);
	settle();
	expect_sent("c1", "{'type':'write_ok'}");
	expect_nothing_sent("c2");
	commit_and_settle();
	expect_error("c2", WIRE_PRECONDITION);
}

static void an_invalid_request_is_refused_without_a_proposal(void **state)
{
	(void)state;
	start("n1");
	request("c1", "{'type':'write'}");
	expect_error("c1", WIRE_MALFORMED);
	request("c1", "{'type':'unheard_of'}");
	expect_error("c1", WIRE_NOT_SUPPORTED);
	assert_int_equal(storage_last_index(node.storage), 0);
}

static void a_write_waits_until_a_leader_is_known(void **state)
{
	(void)state;
	start("");
	request("c1", WRITE);
	assert_int_equal(requests_count(node.requests), 1);
	elect("n1");
	settle();
	commit_and_settle();
	expect_sent("c1", "{'type':'write_ok'}");
}

static void a_write_that_the_protocol_refuses_for_now_is_proposed_later(void **state)
{
	(void)state;
	start("n1");
	core.refusal = REFUSED_TOO_EARLY;
	request("c1", WRITE);
	core.refusal = REFUSED_NOT;
	settle();
	assert_int_equal(storage_last_index(node.storage), 1);
	commit_and_settle();
	expect_sent("c1", "{'type':'write_ok'}");
	expect_nothing_sent("c1");
}

static void a_leader_holds_writes_while_its_disk_is_hung(void **state)
{
	(void)state;
	start("n1");
	append_entry(write_of(0));
	turn();
	pass_time(10 * SECOND);
	receive("c1", line_from("c1", WRITE));
	turn();
	assert_int_equal(storage_last_index(node.storage), 1);
	settle();
	assert_int_equal(storage_last_index(node.storage), 2);
}

static void a_write_without_disk_space_is_refused_and_not_proposed(void **state)
{
	(void)state;
	disk.total = 4 << 20;
	disk.free = 64 << 10;
	rig_start((struct setup){ .module = REQUESTS, .on_disk = true });
	core.members.count = 1;
	elect("n1");
	request("c1", WRITE);
	expect_error("c1", WIRE_UNAVAILABLE);
	assert_int_equal(storage_last_index(node.storage), 0);
}

static void a_node_outside_any_cluster_refuses_requests_immediately(void **state)
{
	(void)state;
	start("");
	core.members.count = 0;
	request("c1", WRITE);
	expect_error("c1", WIRE_UNAVAILABLE);
	request("c1", READ);
	expect_error("c1", WIRE_UNAVAILABLE);
}

static void a_command_of_a_later_version_waits_for_a_quorum_and_the_mark(void **state)
{
	(void)state;
	start("n1");
	apply_entry(TEXT("[\"version\",3,7,0]"));
	request("c1", "{'type':'write','key':'k','value':1,'ttl':1000}");
	assert_int_equal(storage_last_index(node.storage), 1);
	peer_states_version("n2", NODE_BASE_VERSION);
	settle();
	assert_int_equal(storage_last_index(node.storage), 2);
	assert_text_equal(storage_entry(node.storage, 2), TEXT("[\"version\",6]"));
	commit_and_settle();
	commit_and_settle();
	expect_sent("c1", "{'type':'write_ok'}");
}

/* --- Entries that are lost --- */

/* The writes of c1, c2 and c3 wait at the indexes 1, 2 and 3 of a former leader. */
static void start_deposed_with_three_writes(void)
{
	start("n1");
	request("c1", WRITE);
	request("c2", WRITE);
	request("c3", WRITE);
	elect("n2");
	settle();
	expect_nothing_sent("n2");
}

static void a_truncated_write_is_indefinite_and_never_gets_the_result_of_another_entry(void **state)
{
	(void)state;
	start_deposed_with_three_writes();
	node_truncate(&node, 2);
	expect_error("c2", WIRE_TIMEOUT);
	expect_error("c3", WIRE_TIMEOUT);
	elect("n1");
	request("c4", "{'type':'cas','key':'x','from':1,'to':2}");
	commit_and_settle();
	expect_sent("c1", "{'type':'write_ok'}");
	expect_sent("c4", "{'type':'cas_ok'}");
	expect_nothing_sent("c2");
	expect_nothing_sent("c3");
}

static void a_replaced_entry_makes_only_its_own_write_indefinite(void **state)
{
	(void)state;
	start_deposed_with_three_writes();
	requests_entry_replaced(node.requests, 2);
	commit_and_settle();
	expect_sent("c1", "{'type':'write_ok'}");
	expect_error("c2", WIRE_TIMEOUT);
	expect_nothing_sent("c2");
	expect_sent("c3", "{'type':'write_ok'}");
}

static void a_received_snapshot_makes_the_writes_that_it_covers_indefinite(void **state)
{
	(void)state;
	start_deposed_with_three_writes();
	assert_true(receive_snapshot(2, 50));
	settle();
	expect_error("c1", WIRE_TIMEOUT);
	expect_error("c2", WIRE_TIMEOUT);
	expect_nothing_sent("c3");
	commit_and_settle();
	expect_sent("c3", "{'type':'write_ok'}");
}

static void a_skipped_command_gets_a_definite_error_once_the_decision_is_committed(void **state)
{
	(void)state;
	start_program(REQUESTS);
	elect("n1");
	request("c1", COMMAND);
	commit_and_settle();
	assert_true(apply_machine_hangs(node.apply, 1));
	settle();
	commit_and_settle();
	expect_nothing_sent("c1");
	commit_and_settle();
	expect_error("c1", WIRE_ABORT);
	program_replies(3);
	apply_entry(json_text("{'type':'answered','upto':3}"));
	expect_nothing_sent("c1");
}

/* --- Forwarding at a follower --- */

#define WRITE_OK "'body':{'type':'write_ok'}"

static json_t *start_with_forward(const char *body, const char *type)
{
	start("n2");
	request("c1", body);
	return expect_forward("n2", type);
}

static void a_follower_relays_the_reply_of_the_leader_once(void **state)
{
	json_t *forward = start_with_forward(WRITE, "write");

	(void)state;
	expect_nothing_sent("c1");
	answer("n2", forward, WRITE_OK);
	answer("n2", forward, WRITE_OK);
	expect_sent("c1", "{'type':'write_ok','in_reply_to':1}");
	expect_nothing_sent("c1");
	assert_int_equal(requests_count(node.requests), 0);
}

static void a_reply_to_an_earlier_process_is_ignored(void **state)
{
	json_t *forward = start_with_forward(WRITE, "write");

	(void)state;
	json_object_set_new(forward, "process", json_integer(number_in(forward, "process") == 1 ? 2 : 1));
	answer("n2", forward, WRITE_OK);
	expect_nothing_sent("c1");
}

static void a_returned_write_is_forwarded_again_after_a_pause(void **state)
{
	json_t *forward = start_with_forward(WRITE, "write");

	(void)state;
	answer("n2", forward, "");
	expect_nothing_sent("n2");
	assert_in_range(requests_deadline(node.requests) - node.env.now_ns, 1, ELECTION_MIN_NS);
	node.env.now_ns = requests_deadline(node.requests);
	settle();
	assert_true(forward_id(expect_forward("n2", "write")) > forward_id(forward));
}

static void a_write_without_a_session_is_not_repeated_to_a_new_leader(void **state)
{
	json_t *forward = start_with_forward(WRITE, "write");

	(void)state;
	elect("n3");
	settle();
	expect_nothing_sent("n3");
	expect_nothing_sent("c1");
	answer("n2", forward, WRITE_OK);
	expect_sent("c1", "{'type':'write_ok'}");
}

static void a_write_with_a_session_is_repeated_to_a_new_leader_and_answered_once(void **state)
{
	json_t *forward = start_with_forward(SESSION_WRITE, "write");

	(void)state;
	elect("n3");
	settle();
	answer("n3", expect_forward("n3", "write"), WRITE_OK);
	answer("n2", forward, WRITE_OK);
	expect_sent("c1", "{'type':'write_ok'}");
	expect_nothing_sent("c1");
}

static void the_refusal_of_a_repeated_write_becomes_indefinite(void **state)
{
	(void)state;
	start_with_forward(SESSION_WRITE, "write");
	elect("n3");
	settle();
	answer("n3", expect_forward("n3", "write"), "'body':{'type':'error','code':11}");
	expect_error("c1", WIRE_TIMEOUT);
}

static void a_change_of_members_is_not_repeated_even_with_a_session(void **state)
{
	(void)state;
	start_with_forward("{'type':'leave','node':'n3','session':'s','seq':1}", "leave");
	elect("n3");
	settle();
	expect_nothing_sent("n3");
}

/* --- Forwarded requests at the leader --- */

static void a_duplicate_forward_is_proposed_and_answered_once(void **state)
{
	(void)state;
	start("n1");
	forward_from_peer(1, 9, 5, WRITE);
	forward_from_peer(1, 9, 5, WRITE);
	commit_and_settle();
	forward_from_peer(1, 9, 5, WRITE);
	assert_int_equal(storage_last_index(node.storage), 1);
	expect_sent("n2", "{'type':'forward_ok','process':9,'answers':[{'id':5,'body':{'type':'write_ok'}}]}");
	expect_nothing_sent("n2");
}

static void a_reordered_forward_or_that_of_another_process_is_not_a_duplicate(void **state)
{
	(void)state;
	start("n1");
	for (int delivery = 0; delivery < 2; delivery++) {
		forward_from_peer(1, 9, 5, WRITE);
		forward_from_peer(1, 9, 4, WRITE);
		forward_from_peer(1, 10, 5, WRITE);
		assert_int_equal(storage_last_index(node.storage), 3);
	}
}

static void a_forward_is_not_proposed_again_in_a_later_epoch(void **state)
{
	(void)state;
	start("n1");
	forward_from_peer(1, 9, 5, WRITE);
	elect("n1");
	forward_from_peer(1, 9, 5, WRITE);
	assert_int_equal(storage_last_index(node.storage), 1);
	expect_nothing_sent("n2");
}

static void a_former_leader_returns_only_the_forwards_that_it_has_not_proposed(void **state)
{
	(void)state;
	start("n1");
	forward_from_peer(1, 9, 5, WRITE);
	elect("n3");
	forward_from_peer(1, 9, 5, WRITE);
	forward_from_peer(1, 9, 6, WRITE);
	expect_sent("n2", "{'answers':[{'id':6,'body':null}]}");
	expect_nothing_sent("n3");
}

static void a_forward_from_another_cluster_is_dropped(void **state)
{
	(void)state;
	start("n1");
	apply_entry(write_of(0));
	assert_true(requests_receive_forward(node.requests, line_from("n2",
		"{'type':'forward','cluster_id':9,'epoch':1,'requests':[{'id':5,'body':" WRITE "}]}")));
	settle();
	assert_int_equal(storage_last_index(node.storage), 1);
}

/* --- Requests that the protocol answers --- */

static void the_protocol_answers_its_own_requests_in_any_order_and_once(void **state)
{
	uint64_t first;

	(void)state;
	start("n2");
	request("c1", "{'type':'register'}");
	first = core.request;
	request("c2", "{'type':'register'}");
	requests_protocol_reply(node.requests, core.request, json_text("'type':'register_ok'"));
	requests_protocol_error(node.requests, core.request, (struct wire_failure){ WIRE_ABORT, REASON_NONE, "twice" });
	requests_protocol_error(node.requests, first, (struct wire_failure){ WIRE_ABORT, REASON_NONE, "refused" });
	expect_sent("c2", "{'type':'register_ok'}");
	expect_nothing_sent("c2");
	expect_error("c1", WIRE_ABORT);
	assert_int_equal(requests_protocol_deadline(node.requests), UINT64_MAX);
}

static void a_write_that_the_protocol_has_not_accepted_stays_ahead_of_its_clients_next_one(void **state)
{
	(void)state;
	start("n1");
	receive("c1", line_from("c1", WRITE));
	elect("n2");
	turn();
	request("c1", "{'type':'write','key':'x','value':2}");
	expect_sent("n2", "{'type':'forward','requests':[{'body':{'value':1}},{'body':{'value':2}}]}");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(a_write_is_acknowledged_only_after_it_is_committed_and_applied),
		NODE_TEST(the_writes_of_a_turn_are_proposed_together_and_get_their_own_results),
		NODE_TEST(an_invalid_request_is_refused_without_a_proposal),
		NODE_TEST(a_write_waits_until_a_leader_is_known),
		NODE_TEST(a_write_that_the_protocol_refuses_for_now_is_proposed_later),
		NODE_TEST(a_leader_holds_writes_while_its_disk_is_hung),
		NODE_TEST(a_write_without_disk_space_is_refused_and_not_proposed),
		NODE_TEST(a_node_outside_any_cluster_refuses_requests_immediately),
		NODE_TEST(a_command_of_a_later_version_waits_for_a_quorum_and_the_mark),
		NODE_TEST(a_truncated_write_is_indefinite_and_never_gets_the_result_of_another_entry),
		NODE_TEST(a_replaced_entry_makes_only_its_own_write_indefinite),
		NODE_TEST(a_received_snapshot_makes_the_writes_that_it_covers_indefinite),
		NODE_TEST(a_skipped_command_gets_a_definite_error_once_the_decision_is_committed),
		NODE_TEST(a_follower_relays_the_reply_of_the_leader_once),
		NODE_TEST(a_reply_to_an_earlier_process_is_ignored),
		NODE_TEST(a_returned_write_is_forwarded_again_after_a_pause),
		NODE_TEST(a_write_without_a_session_is_not_repeated_to_a_new_leader),
		NODE_TEST(a_write_with_a_session_is_repeated_to_a_new_leader_and_answered_once),
		NODE_TEST(the_refusal_of_a_repeated_write_becomes_indefinite),
		NODE_TEST(a_change_of_members_is_not_repeated_even_with_a_session),
		NODE_TEST(a_duplicate_forward_is_proposed_and_answered_once),
		NODE_TEST(a_reordered_forward_or_that_of_another_process_is_not_a_duplicate),
		NODE_TEST(a_forward_is_not_proposed_again_in_a_later_epoch),
		NODE_TEST(a_former_leader_returns_only_the_forwards_that_it_has_not_proposed),
		NODE_TEST(a_forward_from_another_cluster_is_dropped),
		NODE_TEST(the_protocol_answers_its_own_requests_in_any_order_and_once),
		NODE_TEST(a_write_that_the_protocol_has_not_accepted_stays_ahead_of_its_clients_next_one),
	};

	return cmocka_run_group_tests_name("node_requests", tests, nullptr, nullptr);
}
