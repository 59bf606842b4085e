/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/apply: the order of entries, late replies, skipped commands, and snapshots. */
#include "tests/node/unit/node_program_rig.h"

static void start(void)
{
	rig_start((struct setup){ .module = APPLY });
}

/* Applies writes whose values are their indexes. */
static void apply_writes(uint64_t upto)
{
	while (storage_last_index(node.storage) < upto)
		append_entry(write_of((int)storage_last_index(node.storage) + 1));
	commit(upto);
	settle();
	forget_hooks();
}

static void expect_stored(int value)
{
	struct buf reply = {};
	json_t *body;

	buf_putc(&reply, '{');
	apply_read(node.apply, json_text("{'type':'read','key':'x'}"), &reply);
	buf_putc(&reply, '}');
	body = json_loadb(reply.at, reply.len, 0, nullptr);
	buf_release(&reply);
	assert_matches(body, json_text("{'type':'read_ok','value':%d}", value));
	json_decref(body);
}

/* The index of the newest snapshot file that has its final name, or 0. */
static uint64_t named_snapshot(void)
{
	uint64_t index, bytes;

	return store_snapshot_newest(storage_store(node.storage), &index, &bytes) ? 0 : index;
}

/* --- Applying --- */

static void only_committed_entries_are_applied_and_they_are_applied_in_order(void **state)
{
	(void)state;
	start();
	for (int value = 1; value <= 3; value++)
		append_entry(write_of(value));
	settle();
	expect_hooks("");
	assert_true(apply_is_idle(node.apply));
	commit(2);
	assert_true(apply_is_behind(node.apply));
	apply_run(node.apply);
	expect_hooks("changed reply(1) changed reply(2)");
	assert_non_null(strstr(rig.reply.p, "\"type\":\"write_ok\""));
	expect_stored(2);
	assert_true(apply_is_idle(node.apply));
}

static void a_long_backlog_is_applied_over_several_turns(void **state)
{
	(void)state;
	enum { ENTRIES = 10000 };

	start();
	for (int value = 1; value <= ENTRIES; value++)
		append_entry(write_of(value));
	commit(ENTRIES);
	apply_run(node.apply);
	assert_in_range(apply_index(node.apply), 1, ENTRIES - 1);
	expect_stored((int)apply_index(node.apply));
	assert_true(apply_is_behind(node.apply));
	settle();
	expect_stored(ENTRIES);
	assert_int_equal(node.counters.entries_applied, ENTRIES);
}

static void an_entry_is_applied_only_when_the_machine_has_replied(void **state)
{
	(void)state;
	rig_start((struct setup){ .module = APPLY, .machine = &program_machine });
	apply_writes(2);
	expect_program("apply(1) apply(2)");
	assert_int_equal(apply_submitted(node.apply), 2);
	assert_int_equal(apply_index(node.apply), 0);
	program_replies(1);
	expect_hooks("reply(1)");
	assert_false(apply_is_behind(node.apply));
	assert_false(apply_is_idle(node.apply));
	program_replies(2);
	expect_hooks("reply(2)");
	assert_true(apply_is_idle(node.apply));
}

static void a_machine_gets_no_command_until_it_is_ready(void **state)
{
	(void)state;
	rig_start((struct setup){ .module = APPLY, .machine = &program_machine });
	program.full = true;
	apply_writes(1);
	expect_program("");
	program.full = false;
	apply_machine_ready(node.apply);
	assert_true(node.repeat_turn);
	turn();
	expect_program("apply(1)");
}

/* --- Commands that a program does not answer --- */

static void commit_entry(const char *command)
{
	commit(append_entry(json_text("%s", command)));
	settle();
}

static void expect_last_entry(const char *command)
{
	assert_text_equal(storage_entry(node.storage, storage_last_index(node.storage)), json_text("%s", command));
}

static void start_program_with_clients(const char *leader)
{
	start_program(APPLY);
	rig.writes_wait = true;
	elect(leader);
}

static void the_reply_of_a_program_is_reported_once_the_log_makes_it_final(void **state)
{
	(void)state;
	start_program_with_clients("n2");
	commit_entry(COMMAND);
	commit_entry(COMMAND);
	program_replies(2);
	settle();
	expect_hooks("");
	commit_entry("{'type':'answered','upto':1}");
	expect_hooks("reply(1)");
	assert_text_equal(rig.reply, json_text("{'type':'apply_ok','result':1}"));
}

static void a_leader_skips_a_command_that_hangs_and_replays_the_log_without_it(void **state)
{
	(void)state;
	start_program_with_clients("n1");
	commit_entry(COMMAND);
	assert_true(apply_machine_hangs(node.apply, 1));
	assert_true(apply_is_stuck(node.apply));
	settle();
	expect_last_entry("{'type':'answered','upto':0}");
	commit_all();
	settle();
	expect_last_entry("{'type':'passed_over','index':1}");
	expect_program("apply(1) apply(2)");
	expect_hooks("");
	commit_all();
	settle();
	expect_hooks("skipped(1)");
	expect_program("reset pass_over(1) apply(2) apply(3)");
	assert_false(apply_is_stuck(node.apply));
}

static void a_follower_discards_its_reply_to_a_command_that_is_skipped(void **state)
{
	(void)state;
	start_program_with_clients("n2");
	commit_entry(COMMAND);
	program_replies(1);
	commit_entry("{'type':'passed_over','index':1}");
	assert_int_equal(apply_index(node.apply), 0);
	commit_entry("{'type':'answered','upto':2}");
	expect_hooks("skipped(1)");
	expect_program("apply(1) reset pass_over(1) apply(2)");
}

static void a_command_that_is_already_skipped_is_never_tried(void **state)
{
	(void)state;
	start_program_with_clients("n2");
	append_entry(json_text(COMMAND));
	commit_entry("{'type':'passed_over','index':1}");
	expect_program("pass_over(1) apply(2)");
}

static void a_command_whose_result_was_reported_is_never_skipped(void **state)
{
	(void)state;
	start_program_with_clients("n2");
	commit_entry(COMMAND);
	program_replies(1);
	commit_entry("{'type':'answered','upto':1}");
	commit_entry("{'type':'passed_over','index':1}");
	expect_hooks("reply(1)");
	expect_program("apply(1) apply(2) apply(3)");
	assert_false(apply_machine_hangs(node.apply, 1));
	assert_int_equal(apply_machine_failed(node.apply, 1), MACHINE_FATAL);
}

static void no_snapshot_includes_a_command_that_can_still_be_skipped(void **state)
{
	(void)state;
	start_program_with_clients("n2");
	commit_entry(COMMAND);
	program_replies(1);
	apply_request_snapshot(node.apply);
	settle();
	expect_program("apply(1)");
	commit_entry("{'type':'answered','upto':1}");
	expect_program("snapshot apply(2)");
	assert_int_equal(named_snapshot(), 1);
}

/* --- Taking snapshots --- */

static void a_snapshot_is_not_named_before_the_preceding_records_are_durable(void **state)
{
	(void)state;
	rig_start((struct setup){ .module = APPLY, .on_disk = true });
	commit(append_entry(write_of(1)));
	turn();
	apply_request_snapshot(node.apply);
	for (int i = 0; i < 5; i++) {
		turn();
		if (worker.jobs > 1)
			finish_job(1);
	}
	assert_true(storage_is_flushing(node.storage));
	assert_true(apply_snapshot_status(node.apply).written > 0);
	assert_int_equal(named_snapshot(), 0);
	assert_false(apply_snapshot_is_ready(node.apply, 1));
	settle();
	assert_int_equal(named_snapshot(), 1);
	assert_true(apply_snapshot_is_ready(node.apply, 1));
	expect_hooks("changed reply(1) snapshot_complete");
}

static void a_periodic_snapshot_drops_the_log_up_to_the_previous_one(void **state)
{
	(void)state;
	start();
	options.snapshot_entries = 3;
	apply_writes(2);
	assert_int_equal(named_snapshot(), 0);
	apply_writes(3);
	assert_int_equal(storage_first_index(node.storage), 1);
	apply_writes(6);
	assert_int_equal(apply_snapshot_status(node.apply).index, 6);
	assert_int_equal(storage_first_index(node.storage), 4);
	assert_int_equal(core.events[EVENT_COMPACTED], 2);
}

static void send_chunk(uint64_t index)
{
	struct buf message = {};

	apply_put_chunk(node.apply, &message, index, 0);
	buf_release(&message);
}

static void a_learner_that_only_replies_postpones_snapshots_for_ten_minutes(void **state)
{
	(void)state;
	start();
	core.members.member[2].voter = false;
	options.snapshot_entries = 3;
	apply_writes(3);
	send_chunk(3);
	apply_writes(6);
	for (int second = 0; second < 600; second++) {
		assert_int_equal(apply_snapshot_status(node.apply).index, 3);
		apply_learner_replied(node.apply, "n3");
		pass_time(SECOND);
		settle();
	}
	assert_int_equal(apply_snapshot_status(node.apply).index, 6);
}

static void a_follower_that_keeps_restarting_a_transfer_does_not_keep_the_snapshot_unready(void **state)
{
	(void)state;
	start();
	options.snapshot_entries = 3;
	/* A snapshot of one chunk is checked before that chunk leaves. */
	append_entry(json_text("{'type':'write','key':'large','value':'%*s'}", 200000, ""));
	apply_writes(3);
	send_chunk(3);
	assert_false(apply_snapshot_is_ready(node.apply, 3));
	settle();
	send_chunk(3);
	assert_true(apply_snapshot_is_ready(node.apply, 3));
	pass_time(SECOND);
	send_chunk(3);
	assert_false(apply_snapshot_is_ready(node.apply, 3));
	settle();
}

static void the_log_is_never_trimmed_beyond_the_newest_snapshot(void **state)
{
	(void)state;
	start();
	options.snapshot_entries = 4;
	apply_writes(4);
	apply_writes(6);
	assert_true(apply_trim_log(node.apply, 2));
	assert_int_equal(storage_first_index(node.storage), 3);
	assert_false(apply_trim_log(node.apply, 6));
	assert_int_equal(storage_first_index(node.storage), 5);
}

static void a_restart_loads_the_state_as_it_was_when_the_snapshot_began(void **state)
{
	(void)state;
	rig_start((struct setup){ .module = APPLY, .on_disk = true });
	apply_writes(2);
	apply_request_snapshot(node.apply);
	turn();
	assert_true(apply_snapshot_status(node.apply).busy);
	apply_writes(3);
	rig_restart();
	assert_int_equal(apply_index(node.apply), 2);
	expect_stored(2);
	commit(3);
	settle();
	expect_hooks("changed reply(3)");
}

static void a_snapshot_waits_for_room_on_the_disk(void **state)
{
	(void)state;
	start();
	apply_writes(1);
	rig.disk_is_full = true;
	apply_request_snapshot(node.apply);
	settle();
	expect_hooks("");
	assert_false(receive_snapshot(5, 50));
	expect_hooks("snapshot_abandoned");
	rig.disk_is_full = false;
	settle();
	assert_int_equal(named_snapshot(), 1);
}

/* --- Receiving snapshots --- */

static void a_received_snapshot_replaces_entries_without_reporting_their_results(void **state)
{
	(void)state;
	start();
	apply_writes(1);
	append_entry(write_of(2));
	assert_true(receive_snapshot(5, 50));
	assert_false(apply_is_idle(node.apply));
	settle();
	expect_hooks("snapshot_complete installed(5)");
	assert_int_equal(apply_index(node.apply), 5);
	assert_int_equal(consensus_view(node.consensus)->commit, 5);
	expect_stored(50);
	commit(append_entry(write_of(6)));
	settle();
	expect_hooks("changed reply(6)");
}

static void a_received_snapshot_is_not_named_before_the_preceding_records_are_durable(void **state)
{
	(void)state;
	start();
	append_entry(write_of(1));
	assert_true(receive_snapshot(5, 50));
	turn();
	turn();
	assert_true(apply_snapshot_status(node.apply).receiving);
	assert_false(apply_snapshot_status(node.apply).busy);
	assert_int_equal(named_snapshot(), 0);
	settle();
	assert_int_equal(named_snapshot(), 5);
}

static void a_received_snapshot_that_the_entries_have_overtaken_is_not_loaded(void **state)
{
	(void)state;
	start();
	assert_true(receive_snapshot(2, 50));
	turn();
	for (int value = 1; value <= 3; value++)
		commit(append_entry(write_of(value)));
	apply_run(node.apply);
	forget_hooks();
	settle();
	expect_hooks("snapshot_complete");
	assert_int_equal(core.events[EVENT_INSTALLED], 1);
	assert_int_equal(apply_index(node.apply), 3);
	expect_stored(3);
}

static void a_received_snapshot_supersedes_the_one_that_is_being_taken(void **state)
{
	(void)state;
	start();
	apply_writes(1);
	apply_request_snapshot(node.apply);
	turn();
	assert_true(receive_snapshot(5, 50));
	turn();
	finish_job(1);
	settle();
	assert_int_equal(apply_snapshot_status(node.apply).index, 5);
	assert_true(apply_is_idle(node.apply));
	expect_stored(50);
}

static void an_incomplete_snapshot_is_reported_to_the_protocol_and_not_loaded(void **state)
{
	struct json_scan scan;
	struct wire_value data = wire_alone("\"short\\n\"", 9, &scan);

	(void)state;
	start();
	apply_writes(1);
	apply_decode_chunk(node.apply, &data);
	assert_true(apply_store_chunk(node.apply, 5, 0, true));
	settle();
	assert_int_equal(core.events[EVENT_INSTALL_FAILED], 1);
	assert_int_equal(named_snapshot(), 0);
	expect_stored(1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(only_committed_entries_are_applied_and_they_are_applied_in_order),
		NODE_TEST(a_long_backlog_is_applied_over_several_turns),
		NODE_TEST(an_entry_is_applied_only_when_the_machine_has_replied),
		NODE_TEST(a_machine_gets_no_command_until_it_is_ready),
		NODE_TEST(the_reply_of_a_program_is_reported_once_the_log_makes_it_final),
		NODE_TEST(a_leader_skips_a_command_that_hangs_and_replays_the_log_without_it),
		NODE_TEST(a_follower_discards_its_reply_to_a_command_that_is_skipped),
		NODE_TEST(a_command_that_is_already_skipped_is_never_tried),
		NODE_TEST(a_command_whose_result_was_reported_is_never_skipped),
		NODE_TEST(no_snapshot_includes_a_command_that_can_still_be_skipped),
		NODE_TEST(a_snapshot_is_not_named_before_the_preceding_records_are_durable),
		NODE_TEST(a_periodic_snapshot_drops_the_log_up_to_the_previous_one),
		NODE_TEST(a_learner_that_only_replies_postpones_snapshots_for_ten_minutes),
		NODE_TEST(a_follower_that_keeps_restarting_a_transfer_does_not_keep_the_snapshot_unready),
		NODE_TEST(the_log_is_never_trimmed_beyond_the_newest_snapshot),
		NODE_TEST(a_restart_loads_the_state_as_it_was_when_the_snapshot_began),
		NODE_TEST(a_snapshot_waits_for_room_on_the_disk),
		NODE_TEST(a_received_snapshot_replaces_entries_without_reporting_their_results),
		NODE_TEST(a_received_snapshot_is_not_named_before_the_preceding_records_are_durable),
		NODE_TEST(a_received_snapshot_that_the_entries_have_overtaken_is_not_loaded),
		NODE_TEST(a_received_snapshot_supersedes_the_one_that_is_being_taken),
		NODE_TEST(an_incomplete_snapshot_is_reported_to_the_protocol_and_not_loaded),
	};

	return cmocka_run_group_tests_name("node_apply", tests, nullptr, nullptr);
}
