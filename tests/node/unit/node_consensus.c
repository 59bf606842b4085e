/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/consensus: the view, refusals, the cluster's identity, postponed elections, and the runtime's records. */
#include "lib/node/consensus/state.h"
#include "lib/node/keys/mark.h"
#include "tests/node/unit/node_rig.h"

static const struct consensus_view *view;

static void start_with(struct setup setup)
{
	setup.module = CONSENSUS;
	rig_start(setup);
	view = consensus_view(node.consensus);
}

static void start(void)
{
	start_with((struct setup){});
}

static void restart(void)
{
	rig_restart();
	view = consensus_view(node.consensus);
}

static uint64_t propose(int value)
{
	struct wire_text command = write_of(value);

	return consensus_propose(node.consensus, &command, 1);
}

/* --- The view --- */

static void the_view_follows_the_leader_across_elections(void **state)
{
	(void)state;
	start();
	assert_string_equal(view->leader, "");
	assert_false(consensus_can_forward(node.consensus));
	elect("n2");
	assert_string_equal(view->leader, "n2");
	assert_true(consensus_can_forward(node.consensus));
	assert_false(view_can_propose(view));
	assert_int_equal(view->led_epoch, 0);
	elect("n1");
	assert_true(view_can_propose(view));
	assert_false(consensus_can_forward(node.consensus));
	elect("n3");
	assert_false(view->leads);
	assert_int_equal(view->epoch, 3);
	assert_int_equal(view->led_epoch, 2);
	assert_ptr_equal(consensus_view(node.consensus), view);
}

static void a_leader_inherits_the_entries_that_it_has_when_it_wins_an_epoch(void **state)
{
	(void)state;
	start();
	append_entry(write_of(1));
	elect("n1");
	assert_int_equal(propose(2), 2);
	assert_int_equal(view->inherited, 1);
	elect("n1");
	assert_int_equal(view->inherited, 2);
	expect_hooks("wins_epoch(1) wins_epoch(2)");
}

static void the_hook_sees_the_view_of_the_previous_step(void **state)
{
	(void)state;
	start();
	elect("n2");
	append_entry(write_of(1));
	core.step.commit = 1;
	elect("n1");
	assert_string_equal(rig.before.leader, "n2");
	assert_int_equal(rig.before.epoch, 1);
	assert_int_equal(rig.before.commit, 0);
	assert_int_equal(view->commit, 1);
}

static void no_step_lowers_the_commit_index(void **state)
{
	(void)state;
	start();
	consensus_snapshot_loaded(node.consensus, 5);
	commit(2);
	assert_int_equal(view->commit, 5);
	commit(6);
	commit(0);
	assert_int_equal(view->commit, 6);
}

static void the_protocol_learns_of_its_own_entries_only_after_their_flush(void **state)
{
	struct wire_text commands[2];

	(void)state;
	start();
	elect("n1");
	commands[0] = write_of(1);
	commands[1] = write_of(2);
	assert_int_equal(consensus_propose(node.consensus, commands, 2), 1);
	turn();
	assert_int_equal(propose(3), 3);
	assert_int_equal(core.persisted, 0);
	finish_job(0);
	assert_int_equal(core.persisted, 2);
	assert_int_equal(view->commit, 0);
}

static void the_results_of_confirmation_rounds_outlast_later_steps(void **state)
{
	(void)state;
	start();
	assert_int_equal(consensus_confirm_leadership(node.consensus), 0);
	elect("n1");
	assert_int_equal(consensus_confirm_leadership(node.consensus), 1);
	confirm_round(4);
	core.step.reads_lost = consensus_confirm_leadership(node.consensus);
	tick();
	tick();
	assert_int_equal(view->confirmed_round, 1);
	assert_int_equal(view->read_index, 4);
	assert_int_equal(view->lost_round, 2);
}

static void a_leader_cannot_propose_until_its_transfer_ends(void **state)
{
	(void)state;
	start();
	elect("n1");
	assert_true(consensus_transfer(node.consensus, "n2"));
	tick();
	assert_false(view_can_propose(view));
	core.step.transfer_failed = true;
	tick();
	assert_true(view_can_propose(view));
	assert_true(consensus_transfer(node.consensus, ""));
	elect("n2");
	assert_false(view->transferring);
}

static void members_are_voters_or_learners_and_a_quorum_is_a_majority(void **state)
{
	(void)state;
	start();
	core.members.member[2].voter = false;
	assert_int_equal(consensus_membership(node.consensus, "n2"), VOTER);
	assert_int_equal(consensus_membership(node.consensus, "n3"), LEARNER);
	assert_int_equal(consensus_membership(node.consensus, "n4"), NOT_A_MEMBER);
	assert_true(consensus_is_quorum(node.consensus, 0x5, 0x7));
	assert_false(consensus_is_quorum(node.consensus, 0x5, 0xf));
}

/* --- Refusals --- */

static const struct outcome *leave_with(enum refusal refusal)
{
	core.refusal = refusal;
	return consensus_step(node.consensus, &(struct event){ .kind = EVENT_LEAVE, .name = "n2" });
}

static void a_temporary_refusal_refers_the_request_elsewhere(void **state)
{
	(void)state;
	start();
	elect("n1");
	for (enum refusal refusal = REFUSED_NOT_LEADER; refusal <= REFUSED_CHANGE_PENDING; refusal++) {
		const struct outcome *outcome = leave_with(refusal);

		assert_true(outcome->elsewhere);
		assert_null(outcome->why);
		assert_int_equal(propose(1), 0);
		assert_false(consensus_transfer(node.consensus, ""));
		assert_false(view->transferring);
	}
}

static void a_permanent_refusal_has_a_reason_which_the_next_step_clears(void **state)
{
	(void)state;
	start();
	elect("n1");
	for (enum refusal refusal = REFUSED_NO_SUCH_MEMBER; refusal <= REFUSED_NO_TARGET; refusal++) {
		assert_non_null(leave_with(refusal)->why);
		assert_false(leave_with(refusal)->elsewhere);
		assert_null(leave_with(REFUSED_NOT)->why);
	}
	assert_null(leave_with(REFUSED_ALREADY)->why);
	assert_false(leave_with(REFUSED_ALREADY)->elsewhere);
}

/* --- The cluster's identity --- */

static void a_message_from_another_cluster_is_not_admitted(void **state)
{
	static const char *const foreign[] = { "'cluster_id':9", "'cluster_id':7,'cluster':5", "'older_release':true" };

	(void)state;
	start();
	append_entry(write_of(1));
	for (size_t i = 0; i < 3; i++) {
		const struct wire_line *line = line_from("n2", "{'type':'append',%s}", foreign[i]);

		assert_false(consensus_is_same_cluster(node.consensus, line));
		assert_false(consensus_receive(node.consensus, line)->unknown);
	}
	assert_int_equal(core.messages, 0);
	assert_int_equal(node.counters.strangers, 3);
	assert_int_equal(view->cluster_id, CLUSTER_ID);
	consensus_receive(node.consensus, line_from("n2", "{'type':'append','cluster_id':7}"));
	assert_int_equal(core.messages, 1);
}

static void an_empty_node_adopts_a_cluster_id_only_from_a_sender_that_is_alive(void **state)
{
	uint64_t nonce;

	(void)state;
	start_with((struct setup){ .founding = true });
	assert_false(consensus_admits(node.consensus, line_from("n2", "{'type':'append','cluster_id':9}"), true, true));
	nonce = number_in(expect_sent("n2", "{'type':'identity'}"), "nonce");
	assert_true(consensus_receive_notice(node.consensus,
					     line_from("n2", "{'type':'identity','echo':%" PRIu64 ",'cluster_id':9}", nonce)));
	assert_true(consensus_admits(node.consensus, line_from("n2", "{'type':'append','cluster_id':9}"), true, true));
	assert_int_equal(view->cluster_id, 9);
	expect_hooks("cluster_id_changed");
}

static void a_new_cluster_serves_only_after_its_id_is_committed(void **state)
{
	(void)state;
	start_with((struct setup){ .founding = true });
	elect("n2");
	assert_false(consensus_can_forward(node.consensus));
	elect("n1");
	consensus_propose_cluster_id(node.consensus, 0);
	consensus_propose_cluster_id(node.consensus, 0);
	assert_int_equal(storage_last_index(node.storage), 1);
	assert_false(view_can_propose(view));
	commit(1);
	consensus_find_cluster_id(node.consensus, 1);
	assert_true(identity_is_id(view->cluster_id));
	assert_true(view_can_propose(view));
	expect_hooks("wins_epoch(2) cluster_id_changed");
}

static void messages_that_are_not_the_protocols_are_left_to_the_caller(void **state)
{
	(void)state;
	start();
	assert_true(consensus_receive(node.consensus, line_from("n2", "{'type':'peer_down','node':'n3'}"))->unknown);
	assert_true(consensus_receive_notice(node.consensus, line_from("n2", "{'type':'peer_down','node':'n3'}")));
	assert_int_equal(core.events[EVENT_PEER_DOWN], 1);
	assert_false(consensus_receive_notice(node.consensus, line_from("c1", "{'type':'read'}")));
}

static void a_cluster_without_an_id_gets_one_when_a_quorum_has_stated_the_base_version(void **state)
{
	struct mark mark;

	(void)state;
	start_with((struct setup){ .founding = true });
	consensus_admits(node.consensus, line_from("n3", "{'type':'append'}"), true, true);
	assert_int_equal(view->cluster_id, IDENTITY_NONE);
	elect("n1");
	peer_states_version("n2", NODE_BASE_VERSION - 1);
	consensus_propose_cluster_id(node.consensus, 0);
	assert_int_equal(storage_last_index(node.storage), 0);
	peer_states_version("n3", NODE_BASE_VERSION);
	rig.disk_is_full = true;
	consensus_propose_cluster_id(node.consensus, 0);
	assert_int_equal(storage_last_index(node.storage), 0);
	rig.disk_is_full = false;
	consensus_propose_cluster_id(node.consensus, 0);
	assert_true(mark_parse(storage_entry(node.storage, 1), &mark));
	assert_int_equal(mark.version, NODE_BASE_VERSION);
	assert_true(identity_is_id(mark.id) && mark.id % 2 == 0);
}

static bool only_all_suffice(void *, uint64_t members)
{
	return members == 07;
}

static bool any_suffice(void *, uint64_t members)
{
	return members;
}

static void assert_mark_needs_all(typeof(any_suffice) *can_elect, typeof(any_suffice) *can_commit)
{
	static struct protocol flexible;

	start();
	flexible = *node.consensus->protocol;
	flexible.can_elect = can_elect;
	flexible.can_commit = can_commit;
	node.consensus->protocol = &flexible;
	peer_states_version("n2", NODE_BASE_VERSION);
	assert_false(consensus_may_log_mark(node.consensus));
	peer_states_version("n3", NODE_BASE_VERSION);
	assert_true(consensus_may_log_mark(node.consensus));
}

static void a_mark_needs_a_quorum_that_can_commit(void **)
{
	assert_mark_needs_all(any_suffice, only_all_suffice);
}

static void a_mark_needs_a_quorum_that_can_elect(void **)
{
	assert_mark_needs_all(only_all_suffice, any_suffice);
}

static void only_its_own_statement_refuses_a_member(void **state)
{
	static const char *const harmless[] = {
		"{'type':'hello'}", "{'type':'status','msg_id':1}", "{'type':'error','code':11,'in_reply_to':1}",
		"{'type':'status_ok','fragments':true,'in_reply_to':2}",
	};

	(void)state;
	start();
	for (size_t i = 0; i < sizeof(harmless) / sizeof(*harmless); i++)
		assert_true(consensus_admits_release(node.consensus, line_from("n2", "%s", harmless[i])));
	assert_true(consensus_admits_release(node.consensus, line_from("c1", "{'type':'status_ok','in_reply_to':1}")));
	assert_false(consensus_admits_release(node.consensus, line_from("n2", "{'type':'status_ok','in_reply_to':1}")));
	assert_false(consensus_admits_release(node.consensus, line_from("n2", "{'type':'hello'}")));
	assert_true(consensus_refuses(node.consensus, "n2"));
	peer_states_version("n2", NODE_BASE_VERSION);
	assert_false(consensus_refuses(node.consensus, "n2"));
}

static void a_peer_that_returns_and_states_no_version_gets_a_snapshot_after_an_election_timeout(void **state)
{
	(void)state;
	start();
	assert_true(consensus_may_send_snapshot(node.consensus, "n2"));
	consensus_receive_notice(node.consensus, line_from("net", "{'type':'peer_down','node':'n2'}"));
	pass_time(SECOND);
	assert_false(consensus_may_send_snapshot(node.consensus, "n2"));
	expect_sent("n2", "{'type':'status'}");
	consensus_admits_release(node.consensus, line_from("n2", "{'type':'append_ok'}"));
	pass_time(SECOND);
	assert_false(consensus_may_send_snapshot(node.consensus, "n2"));
	pass_time(node.env.options->election_min_ns);
	assert_true(consensus_may_send_snapshot(node.consensus, "n2"));
}

/* --- Postponed elections --- */

/* Starts with a tick that is due in 1 ms. */
static void start_before_tick(const char *leader)
{
	start();
	core.step.deadline_ns = node.env.now_ns + MS;
	elect(leader);
	assert_int_equal(consensus_tick_ns(node.consensus), core.step.deadline_ns);
}

static void expect_election_postponed(void)
{
	assert_in_range(consensus_tick_ns(node.consensus) - node.env.now_ns, ELECTION_MIN_NS, ELECTION_MAX_NS);
}

static void receive_flushing(const char *peer)
{
	consensus_receive_notice(node.consensus, line_from(peer, "{'type':'flushing','cluster_id':7}"));
}

static void a_flushing_minority_postpones_the_election_only_after_three_timeouts(void **state)
{
	(void)state;
	start_before_tick("");
	for (int i = 0; i < 3; i++) {
		receive_flushing("n2");
		assert_int_equal(consensus_tick_ns(node.consensus), view->tick_ns);
		pass_time(ELECTION_MAX_NS);
	}
	receive_flushing("n2");
	expect_election_postponed();
}

static void a_node_with_a_slow_disk_obeys_the_first_notice(void **state)
{
	(void)state;
	start_before_tick("");
	append_entry(write_of(1));
	turn();
	pass_time(ELECTION_MIN_NS);
	receive_flushing("n2");
	expect_election_postponed();
}

static void a_flushing_majority_of_this_cluster_postpones_the_election(void **state)
{
	(void)state;
	start_before_tick("");
	append_entry(write_of(1));
	receive_flushing("n3");
	consensus_receive_notice(node.consensus, line_from("n2", "{'type':'flushing','cluster_id':9}"));
	assert_int_equal(consensus_tick_ns(node.consensus), view->tick_ns);
	consensus_receive_notice(node.consensus, line_from("n2", "{'type':'flushing','cluster_id':7}"));
	expect_election_postponed();
}

static void the_ticks_of_a_leader_are_never_postponed(void **state)
{
	(void)state;
	start_before_tick("n1");
	consensus_receive_notice(node.consensus, line_from("n2", "{'type':'flushing','cluster_id':7}"));
	assert_int_equal(consensus_tick_ns(node.consensus), view->tick_ns);
}

static void a_node_notifies_its_peers_while_its_vote_waits_for_the_disk(void **state)
{
	(void)state;
	start_before_tick("");
	consensus_receive(node.consensus, line_from("n4", "{'type':'vote','cluster_id':7}"));
	turn();
	for (int i = 0; i < 2; i++) {
		consensus_watch_disk(node.consensus);
		expect_nothing_sent("n2");
		assert_in_range(consensus_watch_disk_ns(node.consensus) - node.env.now_ns, 1, ELECTION_MIN_NS - 1);
		node.env.now_ns = consensus_watch_disk_ns(node.consensus);
		consensus_watch_disk(node.consensus);
		expect_sent("n2", "{'type':'flushing'}");
		expect_sent("n3", "{'type':'flushing'}");
		expect_sent("n4", "{'type':'flushing'}");
		expect_election_postponed();
	}
	finish_job(0);
	assert_int_equal(consensus_watch_disk_ns(node.consensus), UINT64_MAX);
}

static void a_node_with_a_hung_disk_starts_no_election_and_delays_none(void **state)
{
	(void)state;
	start_before_tick("");
	consensus_receive(node.consensus, line_from("n2", "{'type':'vote','cluster_id':7}"));
	turn();
	pass_time(10 * SECOND);
	consensus_watch_disk(node.consensus);
	expect_nothing_sent("n2");
	assert_int_equal(consensus_tick_ns(node.consensus), UINT64_MAX);
	finish_job(0);
	assert_int_equal(consensus_tick_ns(node.consensus), view->tick_ns);
}

static void a_leader_with_a_hung_disk_transfers_the_leadership(void **state)
{
	(void)state;
	start();
	elect("n1");
	propose(1);
	turn();
	pass_time(SECOND);
	consensus_watch_disk(node.consensus);
	assert_false(view->transferring);
	pass_time(10 * SECOND);
	consensus_watch_disk(node.consensus);
	consensus_watch_disk(node.consensus);
	assert_true(view->transferring);
	assert_int_equal(core.events[EVENT_TRANSFER], 1);
}

static void a_leader_transfers_early_if_only_its_disk_holds_writes_back(void **state)
{
	uint64_t index, since_ns;

	(void)state;
	start();
	elect("n1");
	index = propose(1);
	turn();
	since_ns = node.env.now_ns;
	for (int i = 0; i < 3; i++) {
		consensus_watch_held_writes(node.consensus, since_ns);
		pass_time(10 * SECOND);
	}
	commit(index);
	consensus_watch_held_writes(node.consensus, since_ns);
	pass_time(10 * SECOND);
	/* The next operation starts the wait again. */
	since_ns = node.env.now_ns;
	consensus_watch_held_writes(node.consensus, since_ns);
	assert_false(view->transferring);
	pass_time(4 * node.env.options->election_max_ns);
	consensus_watch_held_writes(node.consensus, since_ns);
	assert_true(view->transferring);
	assert_true(consensus_transfers_for_disk(node.consensus));
}

/* --- Records --- */

static int collect_record(void *records, const char *json, size_t len, struct store_pos pos, const char **why)
{
	(void)pos, (void)why;
	return json_object_update_new(records, json_loadb(json, len, 0, nullptr));
}

static void a_new_segment_repeats_the_records_of_the_older_ones(void **state)
{
	struct store_report report;
	struct store_pos first;
	json_t *fields = json_object();

	(void)state;
	start();
	consensus_admits(node.consensus, line_from("n2", "{'type':'append','cluster_id':7,'cluster':5}"), true, true);
	consensus_record_mark(node.consensus, TEXT("[\"version\",2]"));
	elect("n1");
	commit(propose(1));
	settle();
	storage_end_segment(node.storage);
	first = storage_append_record(node.storage, &(struct store_part){ "{\"mark\":1}", 10 }, 1);
	settle();
	assert_int_equal(store_read(storage_store(node.storage), first, collect_record, fields, &report), 0);
	assert_matches(fields, json_text("{'index':null,'epoch':1,'commit':1,'cluster':5,'cluster_id':7,'after':0,'version':2}"));
	assert_non_null(json_object_get(fields, "lineage"));
	json_decref(fields);
}

static void an_idle_node_stores_its_commit_index_for_the_next_start(void **state)
{
	(void)state;
	start_with((struct setup){ .on_disk = true });
	assert_true(consensus_started_empty(node.consensus));
	elect("n1");
	for (int value = 1; value <= 3; value++)
		propose(value);
	settle();
	commit(2);
	settle();
	assert_in_range(view->tick_ns - node.env.now_ns, 1, SECOND);
	node.env.now_ns = view->tick_ns;
	tick();
	settle();
	restart();
	assert_int_equal(view->cluster_id, CLUSTER_ID);
	assert_int_equal(core.loaded_commit, 2);
	assert_false(consensus_started_empty(node.consensus));
	assert_non_null(consensus_stale_refusal(node.consensus, 1).text);
	assert_int_equal(consensus_stale_refusal(node.consensus, 1).reason, REASON_LOADING);
	assert_null(consensus_stale_refusal(node.consensus, 2).text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(the_view_follows_the_leader_across_elections),
		NODE_TEST(a_leader_inherits_the_entries_that_it_has_when_it_wins_an_epoch),
		NODE_TEST(the_hook_sees_the_view_of_the_previous_step),
		NODE_TEST(no_step_lowers_the_commit_index),
		NODE_TEST(the_protocol_learns_of_its_own_entries_only_after_their_flush),
		NODE_TEST(the_results_of_confirmation_rounds_outlast_later_steps),
		NODE_TEST(a_leader_cannot_propose_until_its_transfer_ends),
		NODE_TEST(members_are_voters_or_learners_and_a_quorum_is_a_majority),
		NODE_TEST(a_temporary_refusal_refers_the_request_elsewhere),
		NODE_TEST(a_permanent_refusal_has_a_reason_which_the_next_step_clears),
		NODE_TEST(a_message_from_another_cluster_is_not_admitted),
		NODE_TEST(an_empty_node_adopts_a_cluster_id_only_from_a_sender_that_is_alive),
		NODE_TEST(a_new_cluster_serves_only_after_its_id_is_committed),
		NODE_TEST(messages_that_are_not_the_protocols_are_left_to_the_caller),
		NODE_TEST(a_cluster_without_an_id_gets_one_when_a_quorum_has_stated_the_base_version),
		NODE_TEST(a_mark_needs_a_quorum_that_can_commit),
		NODE_TEST(a_mark_needs_a_quorum_that_can_elect),
		NODE_TEST(only_its_own_statement_refuses_a_member),
		NODE_TEST(a_peer_that_returns_and_states_no_version_gets_a_snapshot_after_an_election_timeout),
		NODE_TEST(a_flushing_minority_postpones_the_election_only_after_three_timeouts),
		NODE_TEST(a_node_with_a_slow_disk_obeys_the_first_notice),
		NODE_TEST(a_flushing_majority_of_this_cluster_postpones_the_election),
		NODE_TEST(the_ticks_of_a_leader_are_never_postponed),
		NODE_TEST(a_node_notifies_its_peers_while_its_vote_waits_for_the_disk),
		NODE_TEST(a_node_with_a_hung_disk_starts_no_election_and_delays_none),
		NODE_TEST(a_leader_with_a_hung_disk_transfers_the_leadership),
		NODE_TEST(a_leader_transfers_early_if_only_its_disk_holds_writes_back),
		NODE_TEST(a_new_segment_repeats_the_records_of_the_older_ones),
		NODE_TEST(an_idle_node_stores_its_commit_index_for_the_next_start),
	};

	return cmocka_run_group_tests_name("node_consensus", tests, nullptr, nullptr);
}
