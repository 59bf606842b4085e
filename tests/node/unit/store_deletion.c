/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/format/log deletes large files in steps.  A descriptor with O_PATH observes a file without counting as a reader. */
#include "tests/node/unit/store_log.h"

enum { MIB = 1 << 20, LARGE_BYTES = 20 * MIB };

static const char first_snapshot[] = "0000000000000001.snapshot";

static off_t size_of(int fd)
{
	struct stat st;

	assert_false(fstat(fd, &st));
	return st.st_size;
}

/* Extends the file with a hole, and returns an observer. */
static int enlarge(const char *name)
{
	assert_false(truncate(in_dir(name), LARGE_BYTES));
	return open(in_dir(name), O_PATH);
}

static bool is_deleting(void)
{
	struct store_space space;

	store_measure(store, &space);
	return space.deleting;
}

static unsigned finish_deletions(void)
{
	unsigned steps = 0;

	for (; store_wants_deletion(store); steps++) {
		assert_true(is_deleting());
		store_delete_step(store);
	}
	return steps;
}

static void assert_freed_in_steps(int observer)
{
	assert_int_equal(size_of(observer), LARGE_BYTES);
	assert_true(finish_deletions() > 1);
	assert_int_equal(size_of(observer), 0);
	assert_false(is_deleting());
	close(observer);
}

static void write_snapshot(uint64_t index)
{
	struct store_writer *writer;
	uint64_t bytes;

	assert_false(store_snapshot_create(store, index, &writer, &report));
	assert_false(store_writer_finish(writer, &bytes, &report));
}

static int open_with_large_snapshot(void)
{
	must_open();
	write_snapshot(1);
	return enlarge(first_snapshot);
}

static void drop_first_snapshot(void)
{
	write_snapshot(2);
	assert_false(store_snapshot_drop_before(store, 2, &report));
	assert_true(access(in_dir(first_snapshot), F_OK));
}

static void a_dropped_snapshot_is_freed_in_steps(void **state)
{
	int observer = open_with_large_snapshot();

	(void)state;
	drop_first_snapshot();
	assert_freed_in_steps(observer);
}

static void a_snapshot_that_is_replaced_under_its_name_is_freed_in_steps(void **state)
{
	int observer = open_with_large_snapshot();

	(void)state;
	write_snapshot(1);
	assert_freed_in_steps(observer);
}

static void a_snapshot_stays_whole_until_its_last_reader_closes_it(void **state)
{
	int observer = open_with_large_snapshot(), reader = store_snapshot_open(store, 1, &report);

	(void)state;
	drop_first_snapshot();
	finish_deletions();
	assert_false(is_deleting());
	store_close_file(store, reader);
	assert_freed_in_steps(observer);
}

static void a_snapshot_with_another_hard_link_stays_whole(void **state)
{
	int observer = open_with_large_snapshot();

	(void)state;
	assert_false(link(in_dir(first_snapshot), in_dir("saved")));
	drop_first_snapshot();
	finish_deletions();
	assert_int_equal(size_of(observer), LARGE_BYTES);
	close(observer);
}

static void a_snapshot_in_memory_stays_whole_for_a_duplicate_descriptor(void **state)
{
	struct store_writer *writer;
	int fd, duplicate;

	(void)state;
	must_open();
	assert_false(store_snapshot_create_in_memory(store, 1, &writer, &report));
	fd = store_writer_detach(writer, &report);
	assert_false(ftruncate(fd, LARGE_BYTES));
	duplicate = dup(fd);
	store_close_file(store, fd);
	assert_int_equal(finish_deletions(), 1);
	assert_int_equal(size_of(duplicate), LARGE_BYTES);
	close(duplicate);
}

static void unfinished_snapshots_are_freed_in_steps(void **state)
{
	struct store_writer *writer;
	int observer;

	(void)state;
	put_bytes(in_dir("0000000000000001.snapshot.part"), "", 0);
	observer = enlarge("0000000000000001.snapshot.part");
	must_open();
	assert_freed_in_steps(observer);

	assert_false(store_snapshot_create(store, 2, &writer, &report));
	observer = enlarge("0000000000000002.snapshot.part");
	store_writer_abandon(writer);
	assert_freed_in_steps(observer);

	assert_false(store_snapshot_receive(store, 3, 0, "0", 1, &report));
	observer = enlarge("0000000000000003.received.part");
	assert_false(store_snapshot_receive(store, 3, 0, "0", 1, &report));
	assert_freed_in_steps(observer);
}

static void the_padding_of_a_segment_that_ends_early_is_freed_after_the_flush(void **state)
{
	int observer;

	(void)state;
	segment_bytes = MIB;
	must_open();
	append_flushed(0, 300, 300);
	while (store_wants_spare(store))
		assert_false(store_prepare(store, &report));
	observer = open(segment_path(1), O_PATH);
	store_end_segment(store);
	append_flushed(300, 301, 1);
	assert_int_equal(size_of(observer), MIB);
	finish_deletions();
	assert_true(size_of(observer) < MIB / 4);
	close(observer);
	must_close();
	must_open();
	assert_int_equal(seen.count, 301);
}

static void dropped_segments_hold_few_descriptors_while_the_deletion_lags(void **state)
{
	enum { SEGMENTS = 50 };

	(void)state;
	must_open();
	for (unsigned n = 0; n <= SEGMENTS; n++) {
		store_end_segment(store);
		append_flushed(n, n + 1, 1);
	}
	for (unsigned n = 1; n <= SEGMENTS; n++)
		assert_false(truncate(segment_path(n), MIB));
	assert_false(store_drop_before(store, (struct store_pos){ SEGMENTS + 1, 0 }, &report));
	while (is_deleting()) {
		while (store_wants_spare(store))
			assert_false(store_prepare(store, &report));
		assert_in_range(finish_deletions(), 1, SEGMENTS / 2);
	}
	assert_true(access(segment_path(SEGMENTS), F_OK));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make_dir, remove_dir)
	const struct CMUnitTest tests[] = {
		TEST(a_dropped_snapshot_is_freed_in_steps),
		TEST(a_snapshot_that_is_replaced_under_its_name_is_freed_in_steps),
		TEST(a_snapshot_stays_whole_until_its_last_reader_closes_it),
		TEST(a_snapshot_with_another_hard_link_stays_whole),
		TEST(a_snapshot_in_memory_stays_whole_for_a_duplicate_descriptor),
		TEST(unfinished_snapshots_are_freed_in_steps),
		TEST(the_padding_of_a_segment_that_ends_early_is_freed_after_the_flush),
		TEST(dropped_segments_hold_few_descriptors_while_the_deletion_lags),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
