/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/format/log/sum.c: the sum of a snapshot's records in the manifest. */
#include "tests/node/unit/store_log.h"

static const char snapshot[] = "0000000000000005.snapshot";

static void write_snapshot(uint64_t index, const char *record)
{
	static const char header[] = "{\"header\":true}";
	struct store_writer *w;
	char lines[256], *end = store_snapshot_line(lines, header, strlen(header));
	uint64_t bytes;

	end = store_snapshot_line(end, record, strlen(record));
	assert_int_equal(store_snapshot_create(store, index, &w, &report), 0);
	assert_int_equal(store_writer_write(w, lines, (size_t)(end - lines), &report), 0);
	assert_int_equal(store_writer_finish(w, &bytes, &report), 0);
}

static int ignore_line(void *ctx, const char *json, size_t len, const char **why)
{
	(void)ctx, (void)json, (void)len, (void)why;
	return 0;
}

static int pause_at_line(void *ctx, const char *json, size_t len, const char **why)
{
	return !ignore_line(ctx, json, len, why);
}

static int load(uint64_t index)
{
	return store_snapshot_load(store, index, ignore_line, nullptr, &report);
}

static void restore_file(const char *name, struct bytes b)
{
	put_bytes(in_dir(name), b.p, b.len);
}

static int ignore_record(void *ctx, const char *json, size_t len, struct store_pos pos, const char **why)
{
	(void)pos;
	return ignore_line(ctx, json, len, why);
}

/* A node loads its snapshot before its log. */
static int start_from(uint64_t index)
{
	int rc;

	assert_int_equal(store_open(&store, &(struct store_options){ .dir = dir, .kind = "raft", .id = "n1" }, &report), 0);
	rc = load(index);
	return rc ? rc : store_replay(store, ignore_record, nullptr, &torn, &report);
}

/* Leaves snapshot 5 with a new record, and returns the bytes of that file with an old one. */
static struct bytes replace_snapshot(void)
{
	struct bytes old;

	must_open();
	append_flushed(0, 1, 1);
	write_snapshot(5, "{\"value\":1}");
	old = file_bytes(in_dir(snapshot));
	write_snapshot(5, "{\"value\":2}");
	assert_int_equal(load(5), 0);
	return old;
}

static void a_stale_record_fails_a_load_and_a_start(void **state)
{
	struct bytes old = replace_snapshot();

	(void)state;
	restore_file(snapshot, old);
	assert_int_equal(load(5), STORE_ECORRUPT);
	assert_non_null(strstr(report.text, "do not match the checksum in the manifest"));
	must_close();
	assert_int_equal(start_from(5), STORE_ECORRUPT);
	free(old.p);
}

static void a_received_snapshot_has_a_sum(void **state)
{
	struct bytes old = replace_snapshot(), new = file_bytes(in_dir(snapshot));
	uint64_t bytes;

	(void)state;
	assert_int_equal(store_snapshot_receive(store, 5, 0, old.p, old.len, &report), 0);
	assert_int_equal(store_snapshot_install(store, 5, &bytes, &report), 0);
	assert_int_equal(load(5), 0);
	restore_file(snapshot, new);
	assert_int_equal(load(5), STORE_ECORRUPT);
	free(old.p);
	free(new.p);
}

static void an_older_snapshot_does_not_replace_the_sum(void **state)
{
	struct bytes old = replace_snapshot();

	(void)state;
	write_snapshot(4, "{\"value\":3}");
	assert_int_equal(load(4), 0);
	restore_file(snapshot, old);
	assert_int_equal(load(5), STORE_ECORRUPT);
	free(old.p);
}

static void a_start_stores_the_sum_that_a_crash_has_lost(void **state)
{
	struct bytes old = replace_snapshot(), manifest = file_bytes(in_dir("manifest"));

	(void)state;
	write_snapshot(6, "{\"value\":3}");
	must_close();
	restore_file("manifest", manifest);
	assert_int_equal(start_from(6), 0);
	must_close();
	restore_file("0000000000000006.snapshot", old);
	assert_int_equal(start_from(6), STORE_ECORRUPT);
	free(old.p);
	free(manifest.p);
}

/* The loss of the received file makes the rename fail, which leaves the manifest as a crash there would. */
static void both_files_pass_after_a_crash_during_a_replacement(void **state)
{
	struct bytes file[2] = { replace_snapshot(), file_bytes(in_dir(snapshot)) }, manifest;
	uint64_t bytes;

	(void)state;
	assert_int_equal(store_snapshot_receive(store, 5, 0, file[0].p, file[0].len, &report), 0);
	assert_int_equal(unlink(in_dir("0000000000000005.received.part")), 0);
	assert_int_equal(store_snapshot_install(store, 5, &bytes, &report), STORE_ESYSTEM);
	manifest = file_bytes(in_dir("manifest"));
	for (int i = 0; i < 2; i++) {
		must_close();
		restore_file("manifest", manifest);
		restore_file(snapshot, file[i]);
		assert_int_equal(start_from(5), 0);
		restore_file(snapshot, file[!i]);
		assert_int_equal(load(5), STORE_ECORRUPT);
	}
	free(file[0].p);
	free(file[1].p);
	free(manifest.p);
}

static void a_load_that_a_replacement_overtakes_is_not_damage(void **state)
{
	struct bytes old = replace_snapshot();

	(void)state;
	assert_int_equal(store_snapshot_load(store, 5, pause_at_line, nullptr, &report), 1);
	write_snapshot(5, "{\"value\":3}");
	assert_int_equal(load(5), 0);
	free(old.p);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make_dir, remove_dir)
	const struct CMUnitTest tests[] = {
		TEST(a_stale_record_fails_a_load_and_a_start),
		TEST(a_received_snapshot_has_a_sum),
		TEST(an_older_snapshot_does_not_replace_the_sum),
		TEST(a_start_stores_the_sum_that_a_crash_has_lost),
		TEST(both_files_pass_after_a_crash_during_a_replacement),
		TEST(a_load_that_a_replacement_overtakes_is_not_damage),
	};

	return cmocka_run_group_tests_name("store_sum", tests, nullptr, nullptr);
}
