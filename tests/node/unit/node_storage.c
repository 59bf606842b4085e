/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/storage: group commit, the removal of entries, reading them back, and slow disks. */
#include "tests/node/unit/node_rig.h"

#include <sys/wait.h>

enum { LARGE_BYTES = 16 << 10, MORE_THAN_CACHED = NODE_CACHE_BYTES / LARGE_BYTES + 40 };

static void start(void)
{
	rig_start((struct setup){ .module = STORAGE });
}

static void append_entries(int count)
{
	while (count--)
		append_entry(write_of(count));
}

static struct wire_text large_command(uint64_t index, int version)
{
	return json_text("{'index':%" PRIu64 ",'version':%d,'padding':'%*s'}", index, version, LARGE_BYTES, "");
}

static void append_large_entries(uint64_t upto, int version)
{
	for (uint64_t index = storage_last_index(node.storage) + 1; index <= upto; index++)
		append_entry(large_command(index, version));
}

static void expect_large_entries(uint64_t first, uint64_t last, int version)
{
	for (uint64_t index = first; index <= last; index++)
		assert_text_equal(storage_entry(node.storage, index), large_command(index, version));
}

/* Starts with a durable log, whose first entries are on the disk only. */
static void start_with_evicted_entries(void)
{
	rig_start((struct setup){ .module = STORAGE, .on_disk = true });
	append_large_entries(MORE_THAN_CACHED, 1);
	settle();
	storage_evict(node.storage, MORE_THAN_CACHED);
	assert_null(storage_cached_entry(node.storage, 30).p);
}

/* --- Flushes --- */

static void the_records_of_a_turn_share_one_flush(void **state)
{
	(void)state;
	start();
	append_entries(3);
	storage_append_number(node.storage, "{\"vote\":", 1, "}");
	expect_hooks("");
	storage_turn(node.storage);
	expect_hooks("flush_starting");
	assert_true(storage_is_flushing(node.storage));
	assert_int_equal(storage_pending_bytes(node.storage), 0);
	assert_int_equal(storage_persisted(node.storage), 0);
	assert_int_equal(storage_records(node.storage) - storage_records_durable(node.storage), 4);
	finish_job(0);
	expect_hooks("flush_finished(3)");
	assert_int_equal(storage_persisted(node.storage), 3);
	assert_int_equal(storage_records_durable(node.storage), storage_records(node.storage));
	assert_int_equal(node.counters.flushes, 1);
}

static void a_turn_without_records_starts_no_flush(void **state)
{
	(void)state;
	start();
	storage_turn(node.storage);
	expect_hooks("");
	assert_false(storage_is_busy(node.storage));
}

static void records_that_are_appended_during_a_flush_share_the_next_one(void **state)
{
	(void)state;
	start();
	append_entries(1);
	storage_turn(node.storage);
	for (int i = 0; i < 2; i++) {
		append_entries(2);
		storage_turn(node.storage);
		assert_int_equal(worker.jobs, 1);
	}
	finish_job(0);
	expect_hooks("flush_starting flush_finished(1)");
	assert_int_equal(storage_records(node.storage) - storage_records_durable(node.storage), 4);
	settle();
	expect_hooks("flush_starting flush_finished(5)");
}

static void only_the_worker_calls_fdatasync(void **state)
{
	(void)state;
	rig_start((struct setup){ .module = STORAGE, .on_disk = true });
	disk.syncs = 0;
	append_entries(3);
	storage_turn(node.storage);
	assert_int_equal(disk.syncs, 0);
	finish_job(0);
	assert_int_equal(disk.syncs, 1);
	assert_int_equal(storage_persisted(node.storage), 3);
}

static void a_restart_finds_exactly_the_flushed_entries(void **state)
{
	(void)state;
	rig_start((struct setup){ .module = STORAGE, .on_disk = true });
	append_entry(write_of(1));
	storage_turn(node.storage);
	append_entry(write_of(2));
	finish_job(0);
	rig_restart();
	assert_int_equal(storage_last_index(node.storage), 1);
	assert_int_equal(storage_persisted(node.storage), 1);
	assert_int_equal(storage_pending_bytes(node.storage), 0);
	assert_text_equal(storage_entry(node.storage, 1), write_of(1));
}

static void a_blocking_flush_calls_no_hook(void **state)
{
	(void)state;
	start();
	append_entries(2);
	storage_flush_blocking(node.storage);
	expect_hooks("");
	assert_int_equal(worker.jobs, 0);
	assert_int_equal(storage_persisted(node.storage), 2);
	assert_int_equal(storage_records_durable(node.storage), storage_records(node.storage));
}

static void a_failed_flush_exits_with_a_system_error(void **state)
{
	int status;
	pid_t child;

	(void)state;
	rig_start((struct setup){ .module = STORAGE, .on_disk = true });
	append_entries(1);
	storage_turn(node.storage);
	fflush(nullptr);
	child = fork();
	if (!child) {
		disk.failing = true;
		finish_job(0);
		_exit(0);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), EXIT_SYSTEM);
}

static void a_new_segment_is_reported_before_the_flush_starts(void **state)
{
	struct store_part part = { "{\"vote\":1}", 10 };
	struct store_pos before, after;

	(void)state;
	start();
	before = storage_append_record(node.storage, &part, 1);
	storage_end_segment(node.storage);
	after = storage_append_record(node.storage, &part, 1);
	assert_int_equal(after.segment, before.segment + 1);
	storage_turn(node.storage);
	expect_hooks("segment_started flush_starting");
}

static void the_directory_is_verified_periodically(void **state)
{
	(void)state;
	rig_start((struct setup){ .module = STORAGE, .on_disk = true });
	rig.verifications = 0;
	storage_turn(node.storage);
	assert_int_equal(rig.verifications, 0);
	pass_time(SECOND);
	storage_turn(node.storage);
	assert_int_equal(rig.verifications, 1);
}

/* --- Removing entries --- */

static void an_entry_that_is_truncated_during_its_flush_is_not_persisted(void **state)
{
	(void)state;
	start();
	append_entries(3);
	storage_turn(node.storage);
	storage_truncate(node.storage, 2);
	append_entries(3);
	finish_job(0);
	expect_hooks("flush_starting flush_finished(1)");
	settle();
	expect_hooks("flush_starting flush_finished(4)");
}

static void truncation_lowers_the_persisted_index(void **state)
{
	(void)state;
	start();
	append_entries(3);
	settle();
	storage_truncate(node.storage, 3);
	assert_int_equal(storage_last_index(node.storage), 2);
	assert_int_equal(storage_persisted(node.storage), 2);
	storage_append_text(node.storage, json_text("{'truncate':3}"));
	settle();
	assert_int_equal(storage_persisted(node.storage), 2);
}

static void a_reset_during_a_flush_continues_the_log_after_the_snapshot(void **state)
{
	(void)state;
	start();
	append_entries(3);
	storage_turn(node.storage);
	storage_reset(node.storage, 10);
	assert_int_equal(storage_first_index(node.storage), 11);
	assert_int_equal(append_entry(write_of(1)), 11);
	finish_job(0);
	expect_hooks("flush_starting flush_finished(10)");
}

static void compaction_drops_old_segments_unless_they_are_kept(void **state)
{
	uint64_t bytes;

	(void)state;
	rig_start((struct setup){ .module = STORAGE, .on_disk = true });
	append_large_entries(20, 1);
	settle();
	bytes = store_log_bytes(storage_store(node.storage));
	storage_compact(node.storage, 15, (struct store_pos){ .segment = 1 });
	assert_int_equal(storage_first_index(node.storage), 15);
	assert_int_equal(store_log_bytes(storage_store(node.storage)), bytes);
	storage_compact(node.storage, 15, (struct store_pos){});
	assert_true(store_log_bytes(storage_store(node.storage)) < bytes / 2);
	expect_large_entries(15, 20, 1);
}

static void compaction_keeps_a_segment_whose_state_ends_in_the_next_one(void **state)
{
	(void)state;
	rig_start((struct setup){ .module = STORAGE, .on_disk = true });
	append_entries(1);
	settle();
	rig.large_state_records = 2;
	storage_end_segment(node.storage);
	storage_turn(node.storage);
	finish_all_jobs();
	storage_compact(node.storage, 2, (struct store_pos){});
	assert_true(store_log_bytes(storage_store(node.storage)) > SEGMENT_BYTES);
}

/* --- Reading entries --- */

static void evicted_entries_are_read_from_the_disk_in_any_order(void **state)
{
	(void)state;
	start_with_evicted_entries();
	expect_large_entries(1, MORE_THAN_CACHED, 1);
	for (uint64_t index = 30; index > 0; index--)
		expect_large_entries(index, index, 1);
}

static void a_long_entry_from_the_disk_leaves_the_memory_once_it_is_applied(void **state)
{
	(void)state;
	rig_start((struct setup){ .module = STORAGE, .on_disk = true });
	append_entry(json_text("{'padding':'%*s'}", 2 * NODE_CACHE_BYTES, ""));
	append_large_entries(MORE_THAN_CACHED, 1);
	settle();
	storage_evict(node.storage, MORE_THAN_CACHED);
	assert_non_null(storage_entry(node.storage, 1).p);
	storage_evict(node.storage, 0);
	assert_non_null(storage_cached_entry(node.storage, 1).p);
	storage_evict(node.storage, 1);
	assert_null(storage_cached_entry(node.storage, 1).p);
}

static void entries_stay_in_memory_until_they_are_durable_and_applied(void **state)
{
	(void)state;
	start();
	append_large_entries(MORE_THAN_CACHED, 1);
	storage_turn(node.storage);
	storage_evict(node.storage, MORE_THAN_CACHED);
	assert_non_null(storage_cached_entry(node.storage, 1).p);
	finish_job(0);
	storage_evict(node.storage, 10);
	assert_null(storage_cached_entry(node.storage, 1).p);
	assert_non_null(storage_cached_entry(node.storage, 11).p);
}

static void a_truncated_entry_is_not_read_back_in_place_of_its_successor(void **state)
{
	(void)state;
	start_with_evicted_entries();
	expect_large_entries(10, 12, 1);
	storage_truncate(node.storage, 11);
	append_large_entries(MORE_THAN_CACHED, 2);
	settle();
	storage_evict(node.storage, MORE_THAN_CACHED);
	assert_null(storage_cached_entry(node.storage, 11).p);
	expect_large_entries(1, 10, 1);
	expect_large_entries(11, 30, 2);
}

static void a_replaced_entry_is_read_back_from_its_new_record(void **state)
{
	struct wire_text command, text;

	(void)state;
	start_with_evicted_entries();
	expect_large_entries(10, 12, 1);
	command = large_command(11, 2);
	text = entry_record(11, command);
	storage_place_entry(node.storage, 11, command,
			    storage_append_record(node.storage, &(struct store_part){ text.p, text.len }, 1));
	expect_large_entries(11, 11, 2);
	settle();
	assert_int_equal(storage_persisted(node.storage), MORE_THAN_CACHED);
	expect_large_entries(1, 10, 1);
	expect_large_entries(11, 11, 2);
	expect_large_entries(12, 30, 1);
}

/* --- Slow disks --- */

static void start_flush(void)
{
	append_entries(1);
	storage_turn(node.storage);
	assert_int_equal(storage_busy_since_ns(node.storage), node.env.now_ns);
}

static void expect_hung_after(uint64_t ns)
{
	pass_time(ns - 1);
	assert_false(storage_is_stuck(node.storage));
	assert_false(storage_is_backlogged(node.storage, 0));
	pass_time(1);
	assert_true(storage_is_hung(node.storage));
	assert_true(storage_is_stuck(node.storage));
	assert_true(storage_is_backlogged(node.storage, 0));
}

static void a_disk_is_hung_from_three_seconds_until_the_flush_finishes(void **state)
{
	(void)state;
	start();
	pass_time(60 * SECOND);
	assert_false(storage_is_hung(node.storage));
	start_flush();
	expect_hung_after(3 * SECOND);
	finish_job(0);
	assert_false(storage_is_stuck(node.storage));
}

static void a_disk_that_is_always_slow_is_hung_later(void **state)
{
	(void)state;
	start();
	start_flush();
	pass_time(SECOND);
	finish_job(0);
	start_flush();
	expect_hung_after(5 * SECOND);
}

static void a_disk_is_hung_only_after_ten_election_timeouts(void **state)
{
	(void)state;
	start();
	options.election_max_ns = 2 * SECOND;
	start_flush();
	expect_hung_after(20 * SECOND);
}

static void a_disk_is_backlogged_first_and_overrun_at_twice_the_backlog(void **state)
{
	struct wire_text text;

	(void)state;
	start();
	text = json_text("{'padding':'%*s'}", 1 << 18, "");
	assert_false(storage_is_backlogged(node.storage, NODE_BACKLOG_BYTES - 1));
	assert_true(storage_is_backlogged(node.storage, NODE_BACKLOG_BYTES));
	for (size_t pending = 0; pending / 2 < NODE_BACKLOG_BYTES; pending = storage_pending_bytes(node.storage)) {
		assert_int_equal(storage_is_backlogged(node.storage, 0), pending >= NODE_BACKLOG_BYTES);
		assert_false(storage_is_stuck(node.storage));
		storage_append_text(node.storage, text);
	}
	assert_true(storage_is_overrun(node.storage));
	assert_true(storage_is_stuck(node.storage));
	assert_false(storage_is_hung(node.storage));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(the_records_of_a_turn_share_one_flush),
		NODE_TEST(a_turn_without_records_starts_no_flush),
		NODE_TEST(records_that_are_appended_during_a_flush_share_the_next_one),
		NODE_TEST(only_the_worker_calls_fdatasync),
		NODE_TEST(a_restart_finds_exactly_the_flushed_entries),
		NODE_TEST(a_blocking_flush_calls_no_hook),
		NODE_TEST(a_failed_flush_exits_with_a_system_error),
		NODE_TEST(a_new_segment_is_reported_before_the_flush_starts),
		NODE_TEST(the_directory_is_verified_periodically),
		NODE_TEST(an_entry_that_is_truncated_during_its_flush_is_not_persisted),
		NODE_TEST(truncation_lowers_the_persisted_index),
		NODE_TEST(a_reset_during_a_flush_continues_the_log_after_the_snapshot),
		NODE_TEST(compaction_drops_old_segments_unless_they_are_kept),
		NODE_TEST(compaction_keeps_a_segment_whose_state_ends_in_the_next_one),
		NODE_TEST(evicted_entries_are_read_from_the_disk_in_any_order),
		NODE_TEST(a_long_entry_from_the_disk_leaves_the_memory_once_it_is_applied),
		NODE_TEST(entries_stay_in_memory_until_they_are_durable_and_applied),
		NODE_TEST(a_truncated_entry_is_not_read_back_in_place_of_its_successor),
		NODE_TEST(a_replaced_entry_is_read_back_from_its_new_record),
		NODE_TEST(a_disk_is_hung_from_three_seconds_until_the_flush_finishes),
		NODE_TEST(a_disk_that_is_always_slow_is_hung_later),
		NODE_TEST(a_disk_is_hung_only_after_ten_election_timeouts),
		NODE_TEST(a_disk_is_backlogged_first_and_overrun_at_twice_the_backlog),
	};

	return cmocka_run_group_tests_name("node_storage", tests, nullptr, nullptr);
}
