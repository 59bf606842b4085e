/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/space: which writes, messages and snapshots fit on this node's disk and on those of its peers. */
#include "tests/node/unit/node_program_rig.h"

/* The margin and the reserve are each 1/32 of a small disk. */
enum { MARGIN = 128 << 10, TOTAL = 32 * MARGIN, PLENTY = TOTAL / 2, SHORT_WRITE = 100, CLIENT = 1 };

static const struct space_batch no_batch;
static const struct space_write short_write = { .len = SHORT_WRITE, .grows = true };

/* Makes the node measure this much free space, and react to it. */
static void set_free(uint64_t bytes)
{
	disk.free = bytes;
	pass_time(SECOND);
	settle();
}

static void start(const char *leader)
{
	disk.total = TOTAL;
	disk.free = PLENTY;
	rig_start((struct setup){ .module = SPACE, .on_disk = true });
	elect(leader);
	/* Otherwise a leader without room would transfer the leadership. */
	core.refusal = REFUSED_NO_TARGET;
	settle();
}

static enum space_verdict admit(size_t len, bool grows)
{
	return space_admit(node.space, no_batch, (struct space_write){ .len = len, .grows = grows });
}

static void expect_status(const char *pattern)
{
	json_t *status = json_object();

	space_put_status(node.space, status);
	assert_matches(status, json_text("%s", pattern));
	json_decref(status);
}

/* Returns a message with this node's report. */
static json_t *own_report(void)
{
	struct buf *message = outbox_begin(node.outbox, "n2", false);

	buf_puts(message, "\"type\":\"append\"");
	space_put_room(node.space, "n2", message);
	outbox_end(node.outbox);
	return next_sent("n2");
}

/* --- This node's disk --- */

static void a_disk_with_plenty_of_room_accepts_writes_without_a_closer_look(void **state)
{
	(void)state;
	start("n1");
	assert_false(space_is_scarce(node.space, no_batch, SHORT_WRITE));
	assert_int_equal(admit(SHORT_WRITE, true), SPACE_ACCEPT);
	assert_true(space_is_scarce(node.space, no_batch, PLENTY));
	expect_status(json_text("{'disk_low':false,'disk_free_bytes':%d}", PLENTY).p);
}

static void a_volatile_store_has_unlimited_room_and_reports_none(void **state)
{
	(void)state;
	rig_start((struct setup){ .module = SPACE });
	assert_false(space_is_scarce(node.space, no_batch, NODE_LINE_BYTES));
	expect_status("{'disk_low':null}");
	assert_matches(own_report(), json_text("{'state_room':null,'log_room':null}"));
}

static void the_writes_of_the_batch_count_against_the_room(void **state)
{
	(void)state;
	start("n1");
	assert_int_equal(space_admit(node.space, (struct space_batch){ 1, PLENTY / 8 }, short_write), SPACE_ACCEPT);
	assert_int_equal(space_admit(node.space, (struct space_batch){ 1, PLENTY }, short_write), SPACE_WAIT);
}

static void the_advised_space_is_twice_the_state_if_the_log_has_only_live_data(void **state)
{
	json_t *status = json_object();

	(void)state;
	start("n1");
	for (int i = 0; i < 64; i++)
		commit(append_entry(json_text("{'type':'write','key':'%d','value':'%*s'}", i, MARGIN / 32, "")));
	settle();
	set_free(PLENTY);
	space_put_status(node.space, status);
	/* The state has the size of two margins, and the advice includes two more. */
	assert_in_range(json_integer_value(json_object_get(status, "disk_advised_bytes")), 6 * MARGIN - MARGIN / 4, 6 * MARGIN + MARGIN / 4);
	json_decref(status);
}

static void a_write_waits_while_a_snapshot_frees_the_log(void **state)
{
	(void)state;
	start("n1");
	for (int i = 0; i < 64; i++)
		commit(append_entry(json_text("{'type':'write','key':'x','value':'%*s'}", MARGIN / 32, "")));
	settle();
	disk.free = MARGIN / 2;
	assert_int_equal(admit(SHORT_WRITE, true), SPACE_WAIT);
	settle();
	assert_int_equal(apply_snapshot_status(node.apply).index, 64);
	assert_int_equal(storage_first_index(node.storage), 65);
	assert_true(store_log_bytes(storage_store(node.storage)) < MARGIN / 4);
	set_free(4 * (uint64_t)MARGIN);
	assert_false(space_is_freeing(node.space));
	assert_int_equal(admit(SHORT_WRITE, true), SPACE_ACCEPT);
}

/* A follower whose disk hangs replies to heartbeats, and never advances. */
static void the_old_log_is_kept_for_a_hung_follower_for_one_election_timeout(void **state)
{
	(void)state;
	start("n1");
	for (int i = 0; i < 64; i++)
		commit(append_entry(json_text("{'type':'write','key':'x','value':'%*s'}", MARGIN / 32, "")));
	core.lag[2] = 60;
	settle();
	disk.free = MARGIN / 2;
	assert_int_equal(admit(SHORT_WRITE, true), SPACE_WAIT);
	settle();
	assert_int_equal(apply_snapshot_status(node.apply).index, 64);
	assert_int_equal(storage_first_index(node.storage), 5);
	pass_time(node.env.options->election_min_ns);
	settle();
	assert_int_equal(storage_first_index(node.storage), 65);
}

static void a_waiting_write_is_refused_if_nothing_can_be_freed(void **state)
{
	(void)state;
	start("n1");
	disk.free = MARGIN / 2;
	assert_int_equal(admit(SHORT_WRITE, true), SPACE_WAIT);
	assert_true(space_is_freeing(node.space));
	turn();
	assert_false(space_is_freeing(node.space));
	assert_true(node.repeat_turn);
	assert_int_equal(admit(SHORT_WRITE, true), SPACE_REFUSE);
}

static void a_low_node_refuses_only_the_writes_that_grow_the_state(void **state)
{
	(void)state;
	start("n1");
	set_free(MARGIN / 2);
	expect_status("{'disk_low':true}");
	assert_true(space_is_scarce(node.space, no_batch, SHORT_WRITE));
	assert_int_equal(admit(SHORT_WRITE, true), SPACE_REFUSE);
	assert_int_equal(admit(SHORT_WRITE, false), SPACE_ACCEPT);
	assert_matches(own_report(), json_text("{'state_room':0}"));
	set_free(PLENTY);
	expect_status("{'disk_low':false}");
	assert_int_equal(admit(SHORT_WRITE, true), SPACE_ACCEPT);
}

static void writes_on_a_full_disk_use_the_reserve_and_leave_a_floor(void **state)
{
	struct store_space before;
	uint64_t usable;
	int64_t room;

	(void)state;
	start("n1");
	set_free(0);
	store_measure(storage_store(node.storage), &before);
	usable = before.allocated + before.reserve;
	for (int i = 0; admit(1000, false) == SPACE_ACCEPT; i++) {
		assert_true(i < 1000);
		append_entry(json_text("{'padding':'%*s'}", 1000 - 14, ""));
	}
	assert_int_equal(admit(1000, false), SPACE_REFUSE);
	assert_in_range(usable - storage_total_bytes(node.storage), 8 << 10, MARGIN / 4);
	room = space_log_room(node.space);
	assert_true(space_log_fits(node.space, (size_t)room + 4096));
	assert_false(space_log_fits(node.space, usable - storage_total_bytes(node.storage)));
}

static void a_full_follower_drops_entries_but_not_heartbeats(void **state)
{
	struct wire_text append;

	(void)state;
	start("n2");
	append = json_text("{'type':'append','entries':[{'padding':'%*s'}]}", 3 * MARGIN, "");
	assert_false(space_must_drop(node.space, parse_line("n2", append)));
	set_free(0);
	assert_true(space_must_drop(node.space, parse_line("n2", append)));
	assert_false(space_must_drop(node.space, line_from("n2", "{'type':'append','entries':[]}")));
	assert_true(space_is_stalled(node.space));
	assert_matches(own_report(), json_text("{'state_room':0,'log_room':0}"));
	set_free(PLENTY);
	assert_false(space_is_stalled(node.space));
	assert_false(space_must_drop(node.space, parse_line("n2", append)));
}

static void a_small_message_does_not_hide_that_the_one_before_it_never_fits(void **state)
{
	struct wire_text large;

	(void)state;
	start("n2");
	large = json_text("{'type':'append','entries':[{'padding':'%*s'}]}", 8 * MARGIN, "");
	set_free(4 * (uint64_t)MARGIN);
	for (int i = 0; i < 2; i++) {
		assert_true(space_must_drop(node.space, parse_line("n2", large)));
		if (i == 0)
			assert_false(space_must_drop(node.space, line_from("n2", "{'type':'append','entries':[{}]}")));
		settle();
		settle();
	}
	assert_true(space_is_stalled(node.space));
}

static void a_full_disk_does_not_stop_committed_entries_from_being_applied(void **state)
{
	(void)state;
	start("n2");
	append_entry(write_of(1));
	set_free(0);
	commit(1);
	settle();
	assert_int_equal(apply_index(node.apply), 1);
}

/* --- Peers --- */

static void report(const char *peer, const char *fields)
{
	struct wire_value room[SPACE_FIELDS];

	wire_body(WIRE_NAMES(SPACE_FIELD_NAMES), json_text("{%s}", fields), room);
	space_note_room(node.space, wire_text_of(peer), room);
	settle();
}

#define FULL "'state_room':0,'log_room':0"
#define LOW "'state_room':0,'log_room':100000"

static void a_full_minority_does_not_stop_writes(void **state)
{
	(void)state;
	start("n1");
	assert_false(space_has_reports(node.space));
	report("n2", FULL);
	assert_true(space_has_reports(node.space));
	assert_int_equal(admit(SHORT_WRITE, true), SPACE_ACCEPT);
}

static void a_leader_applies_the_rules_to_its_best_quorum(void **state)
{
	(void)state;
	start("n1");
	report("n2", FULL);
	report("n3", LOW);
	assert_true(space_is_scarce(node.space, no_batch, SHORT_WRITE));
	assert_int_equal(admit(SHORT_WRITE, true), SPACE_REFUSE);
	assert_int_equal(admit(SHORT_WRITE, false), SPACE_ACCEPT);
	report("n3", FULL);
	assert_int_equal(admit(SHORT_WRITE, false), SPACE_REFUSE);
}

static void a_refusal_names_the_nodes_without_room(void **state)
{
	struct buf text = {};

	(void)state;
	start("n1");
	report("n2", FULL);
	report("n3", LOW);
	space_put_refusal(node.space, short_write, &text);
	assert_non_null(strstr(text.at, "n2"));
	assert_non_null(strstr(text.at, "n3"));
	assert_null(strstr(text.at, "n1"));
	buf_release(&text);
}

static void a_message_without_a_report_means_plenty_of_room(void **state)
{
	(void)state;
	start("n1");
	report("n2", FULL);
	report("n3", FULL);
	report("n2", "");
	assert_int_equal(admit(SHORT_WRITE, true), SPACE_ACCEPT);
	report("n3", "");
	assert_false(space_has_reports(node.space));
}

static void an_old_report_is_forgotten(void **state)
{
	(void)state;
	start("n1");
	report("n2", FULL);
	report("n3", FULL);
	pass_time(20 * ELECTION_MAX_NS);
	settle();
	assert_int_equal(admit(SHORT_WRITE, true), SPACE_ACCEPT);
}

static void apply_for_client(struct wire_text command)
{
	commit(append_entry(command));
	settle();
	space_note_applied(node.space, CLIENT);
}

static void refuse_named_client(void)
{
	start("n1");
	node.counters.rights_writers = 2;
	report("n2", LOW);
	report("n3", LOW);
	apply_for_client(write_of(1));
	assert_int_equal(space_admit(node.space, no_batch, space_write_of(node.space, CLIENT, SHORT_WRITE, true)), SPACE_REFUSE);
	expect_status("{'clients_refused':true}");
}

/* A message that has waited for a flush arrives after newer ones. */
static void a_stale_report_does_not_hide_a_refused_client(void **state)
{
	(void)state;
	refuse_named_client();
	report("n2", "");
	report("n2", LOW);
	expect_status("{'clients_refused':true}");
}

static void a_refusal_is_forgotten_once_the_write_has_fitted_for_an_election_timeout(void **state)
{
	(void)state;
	refuse_named_client();
	report("n2", "");
	expect_status("{'clients_refused':null}");
	pass_time(ELECTION_MAX_NS);
	settle();
	report("n2", LOW);
	expect_status("{'clients_refused':null}");
}

static void a_refusal_is_forgotten_as_soon_as_deletes_make_room(void **state)
{
	(void)state;
	refuse_named_client();
	apply_for_client(json_text("{'type':'delete','key':'x'}"));
	report("n2", "");
	report("n2", LOW);
	expect_status("{'clients_refused':null}");
}

static void a_refusal_is_forgotten_as_soon_as_only_one_writer_remains(void **state)
{
	(void)state;
	refuse_named_client();
	node.counters.rights_writers = 1;
	report("n2", LOW);
	node.counters.rights_writers = 2;
	expect_status("{'clients_refused':null}");
}

static void a_full_peer_gets_entries_once_per_election_timeout(void **state)
{
	(void)state;
	start("n1");
	report("n2", FULL);
	report("n3", LOW);
	for (int i = 0; i < 2; i++) {
		assert_true(space_may_send_entries(node.space, "n2"));
		pass_time(ELECTION_MAX_NS - 1);
		assert_false(space_may_send_entries(node.space, "n2"));
		assert_true(space_may_send_entries(node.space, "n3"));
		pass_time(1);
	}
}

static void a_low_leader_transfers_the_leadership_to_the_peer_with_the_most_room(void **state)
{
	(void)state;
	start("n1");
	core.refusal = REFUSED_NOT;
	report("n2", "'state_room':1000000,'log_room':1000000");
	report("n3", "'state_room':2000000,'log_room':2000000");
	assert_int_equal(core.events[EVENT_TRANSFER], 0);
	set_free(MARGIN / 2);
	assert_string_equal(core.name, "n3");
	assert_int_equal(admit(SHORT_WRITE, true), SPACE_WAIT);
}

static void a_low_leader_does_not_choose_a_successor_that_lags(void **state)
{
	(void)state;
	start("n1");
	commit(append_entry(write_of(1)));
	core.refusal = REFUSED_NOT;
	core.lag[2] = 1;
	report("n2", "'state_room':1000000,'log_room':1000000");
	report("n3", "'state_room':2000000,'log_room':2000000");
	set_free(MARGIN / 2);
	assert_string_equal(core.name, "n2");
}

static void a_low_peer_is_dispensable_only_while_the_others_have_room_and_commit(void **state)
{
	(void)state;
	start("n1");
	report("n2", LOW);
	assert_matches(own_report(), json_text("{'dispensable':true}"));
	report("n3", LOW);
	assert_matches(own_report(), json_text("{'dispensable':null}"));
	report("n3", "");
	assert_matches(own_report(), json_text("{'dispensable':true}"));
	commit(append_entry(write_of(1)));
	append_entry(write_of(2));
	core.lag[1] = 1;
	settle();
	for (int i = 0; i < 10; i++) {
		assert_matches(own_report(), json_text("{'dispensable':true}"));
		pass_time(ELECTION_MAX_NS);
		report("n2", LOW);
	}
	assert_matches(own_report(), json_text("{'dispensable':null}"));
}

static void a_low_peer_that_lacks_only_uncommitted_entries_is_needed_after_one_timeout(void **state)
{
	(void)state;
	start("n1");
	report("n2", LOW);
	append_entry(write_of(1));
	pass_time(ELECTION_MAX_NS);
	settle();
	assert_matches(own_report(), json_text("{'dispensable':null}"));
}

static void a_low_leader_stays_if_no_quorum_has_more_room(void **state)
{
	(void)state;
	start("n1");
	report("n2", LOW);
	set_free(MARGIN / 2);
	assert_int_equal(core.events[EVENT_TRANSFER], 0);
}

/* --- Snapshots --- */

static void a_snapshot_fits_only_if_there_is_room_for_the_whole_state(void **state)
{
	(void)state;
	start("n2");
	commit(append_entry(json_text("{'type':'write','key':'x','value':'%*s'}", 4 * MARGIN, "")));
	set_free(PLENTY);
	assert_true(space_snapshot_fits(node.space));
	assert_true(space_snapshot_may_write(node.space, 0, 4 * (size_t)MARGIN));
	set_free(MARGIN);
	assert_false(space_snapshot_fits(node.space));
	assert_true(space_snapshot_is_blocked(node.space));
	assert_false(space_snapshot_may_write(node.space, 0, 4 * (size_t)MARGIN));
}

static void a_dispensable_follower_refuses_a_snapshot_of_more_than_half_its_volume(void **state)
{
	const uint64_t small = 2 * (uint64_t)MARGIN, large = 20 * (uint64_t)MARGIN;

	(void)state;
	start("n2");
	set_free(10 * (uint64_t)MARGIN);
	assert_true(space_snapshot_may_write(node.space, large, 1000));
	report("n2", "'dispensable':true");
	assert_true(space_snapshot_may_write(node.space, small, 1000));
	assert_false(space_snapshot_may_write(node.space, large, 1000));
}

static void an_abandoned_snapshot_is_retried_after_a_pause(void **state)
{
	(void)state;
	start("n2");
	space_snapshot_ended(node.space, 1000, 500, false);
	assert_false(space_snapshot_fits(node.space));
	assert_false(space_is_stalled(node.space));
	set_free(PLENTY);
	assert_true(space_snapshot_fits(node.space));
}

static void the_wait_after_an_abandoned_snapshot_doubles_and_delays_no_received_one(void **state)
{
	(void)state;
	disk.total = TOTAL;
	disk.free = PLENTY;
	rig_start((struct setup){ .module = SPACE, .on_disk = true, .machine = &program_machine });
	for (uint64_t wait = 1; wait <= 4; wait *= 2) {
		space_snapshot_ended(node.space, 1000, TOTAL, false);
		assert_false(space_must_drop(node.space, line_from("n2", "{'type':'chunk','data':''}")));
		pass_time((1 + wait) * SECOND - 1);
		assert_false(space_snapshot_fits(node.space));
		pass_time(1);
		assert_true(space_snapshot_fits(node.space));
	}
}

static void a_follower_that_abandons_a_received_snapshot_is_stalled(void **state)
{
	(void)state;
	start("n2");
	space_snapshot_ended(node.space, 0, 500, false);
	assert_true(space_is_stalled(node.space));
	assert_true(space_must_drop(node.space, line_from("n2", "{'type':'chunk','data':''}")));
	set_free(PLENTY);
	assert_false(space_must_drop(node.space, line_from("n2", "{'type':'chunk','data':''}")));
	assert_true(receive_snapshot(5, 50));
	settle();
	assert_false(space_is_stalled(node.space));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(a_disk_with_plenty_of_room_accepts_writes_without_a_closer_look),
		NODE_TEST(a_volatile_store_has_unlimited_room_and_reports_none),
		NODE_TEST(the_writes_of_the_batch_count_against_the_room),
		NODE_TEST(the_advised_space_is_twice_the_state_if_the_log_has_only_live_data),
		NODE_TEST(a_write_waits_while_a_snapshot_frees_the_log),
		NODE_TEST(the_old_log_is_kept_for_a_hung_follower_for_one_election_timeout),
		NODE_TEST(a_waiting_write_is_refused_if_nothing_can_be_freed),
		NODE_TEST(a_low_node_refuses_only_the_writes_that_grow_the_state),
		NODE_TEST(writes_on_a_full_disk_use_the_reserve_and_leave_a_floor),
		NODE_TEST(a_full_follower_drops_entries_but_not_heartbeats),
		NODE_TEST(a_small_message_does_not_hide_that_the_one_before_it_never_fits),
		NODE_TEST(a_full_disk_does_not_stop_committed_entries_from_being_applied),
		NODE_TEST(a_full_minority_does_not_stop_writes),
		NODE_TEST(a_leader_applies_the_rules_to_its_best_quorum),
		NODE_TEST(a_refusal_names_the_nodes_without_room),
		NODE_TEST(a_message_without_a_report_means_plenty_of_room),
		NODE_TEST(an_old_report_is_forgotten),
		NODE_TEST(a_stale_report_does_not_hide_a_refused_client),
		NODE_TEST(a_refusal_is_forgotten_once_the_write_has_fitted_for_an_election_timeout),
		NODE_TEST(a_refusal_is_forgotten_as_soon_as_deletes_make_room),
		NODE_TEST(a_refusal_is_forgotten_as_soon_as_only_one_writer_remains),
		NODE_TEST(a_full_peer_gets_entries_once_per_election_timeout),
		NODE_TEST(a_low_leader_transfers_the_leadership_to_the_peer_with_the_most_room),
		NODE_TEST(a_low_leader_does_not_choose_a_successor_that_lags),
		NODE_TEST(a_low_peer_is_dispensable_only_while_the_others_have_room_and_commit),
		NODE_TEST(a_low_peer_that_lacks_only_uncommitted_entries_is_needed_after_one_timeout),
		NODE_TEST(a_low_leader_stays_if_no_quorum_has_more_room),
		NODE_TEST(a_snapshot_fits_only_if_there_is_room_for_the_whole_state),
		NODE_TEST(a_dispensable_follower_refuses_a_snapshot_of_more_than_half_its_volume),
		NODE_TEST(an_abandoned_snapshot_is_retried_after_a_pause),
		NODE_TEST(the_wait_after_an_abandoned_snapshot_doubles_and_delays_no_received_one),
		NODE_TEST(a_follower_that_abandons_a_received_snapshot_is_stalled),
	};

	return cmocka_run_group_tests_name("node_space", tests, nullptr, nullptr);
}
