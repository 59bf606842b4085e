/* tags=tool:raft-node,tool:paxos-node,tier:rest */
/*
 * lib/format/log: every file of a directory is truncated, zeroed or removed, at every position. The store must refuse the
 * directory or return every flushed record. Crashes that resemble such damage must still open.
 */
#include "tests/lib/sample.h"
#include "tests/node/unit/store_log.h"

enum { SECTOR = 512, RECORDS = 70 };

static struct store_pos position[RECORDS];
static uint64_t first_kept, end_kept;   /* the records that the directory must return */
static unsigned newest;                 /* the segment of the last record */

static int see_from_any(void *ctx, const char *json, size_t len, struct store_pos pos, const char **why)
{
	if (!seen.count)
		seen.first = strtoull(json + strlen("{\"n\":"), nullptr, 10);
	return see(ctx, json, len, pos, why);
}

static int skip_line(void *ctx, const char *json, size_t len, const char **why)
{
	(void)ctx, (void)json, (void)len, (void)why;
	return 0;
}

static int skip_record(void *ctx, const char *json, size_t len, struct store_pos pos, const char **why)
{
	(void)pos;
	return skip_line(ctx, json, len, why);
}

static void prepare(void)
{
	while (store_wants_spare(store))
		assert_int_equal(store_prepare(store, &report), 0);
}

/* Starts as a node does. Record n stands for the entry with index n + 1. */
static int start(void)
{
	struct store_options o = { .dir = dir, .kind = "raft", .id = "n1", .segment_bytes = segment_bytes };
	uint64_t index = 0, bytes;
	int rc = store_open(&store, &o, &report);

	seen = (struct seen){};
	if (rc)
		return rc;
	if (!store_snapshot_newest(store, &index, &bytes))
		rc = store_snapshot_load(store, index, skip_line, nullptr, &report);
	if (!rc)
		rc = store_replay(store, see_from_any, &seen, &torn, &report);
	if (!rc)
		rc = store_check_complete(store, &report);
	if (!rc)
		prepare();
	must_close();
	return rc;
}

static void assert_refused_or_whole(const char *what, const char *path, size_t at)
{
	int rc = start();

	if (rc != STORE_ECORRUPT && (rc || seen.first > first_kept || seen.first + seen.count != end_kept))
		fail_msg("'%s' %s at %zu: result %d, %ju records from %ju", path, what, at, rc, (uintmax_t)seen.count,
			 (uintmax_t)seen.first);
}

static void take_snapshot(uint64_t index)
{
	struct store_writer *w;
	uint64_t bytes;
	char line[64];

	assert_int_equal(store_snapshot_create(store, index, &w, &report), 0);
	assert_int_equal(store_writer_write(w, line, (size_t)(store_snapshot_line(line, "{}", 2) - line), &report), 0);
	assert_int_equal(store_writer_finish(w, &bytes, &report), 0);
}

/* Leaves the store open. */
static void write_records(uint64_t count)
{
	must_open();
	for (uint64_t n = 0; n < count; n++) {
		position[n] = append(n);
		if (n % 2 || n + 1 == count)
			assert_int_equal(flush(), 0);
	}
	first_kept = 0;
	end_kept = count;
	newest = position[count - 1].segment;
}

/* A snapshot, dropped segments, several full ones, and a spare. */
static void write_compacted(void)
{
	write_records(RECORDS);
	first_kept = 25;
	take_snapshot(first_kept);
	assert_int_equal(store_drop_before(store, position[first_kept], &report), 0);
	prepare();
	assert_true(position[first_kept].segment > 1 && newest > position[first_kept].segment + 1);
}

/* `manifest` is restored after each start: what it held, or no file, as in a directory of an older release. */
static void try_bytes(const char *what, const char *path, struct bytes b, size_t at, struct bytes manifest)
{
	if (manifest.p)
		put_bytes(in_dir("manifest"), manifest.p, manifest.len);
	else
		unlink(in_dir("manifest"));
	if (b.p)
		put_bytes(path, b.p, b.len);
	else
		unlink(path);
	assert_refused_or_whole(what, path, at);
}

static void damage_file(const char *name, bool old_release)
{
	struct bytes b = file_bytes(in_dir(name)), manifest = file_bytes(in_dir("manifest"));
	struct bytes kept = old_release ? (struct bytes){} : manifest, copy = { malloc(b.len), b.len };
	size_t used = written_end(b);
	char path[128];

	snprintf(path, sizeof(path), "%s", in_dir(name));
	for (size_t at = 0; at <= used && at < b.len; at += SAMPLE_STEP) {
		try_bytes("truncated", path, (struct bytes){ b.p, at }, at, kept);
		memcpy(copy.p, b.p, b.len);
		memset(copy.p + at, 0, b.len - at);
		try_bytes("zeroed to its end", path, copy, at, kept);
	}
	for (size_t at = 0; at + SECTOR <= b.len; at += SECTOR)
		for (size_t len = SECTOR; at + len <= b.len; len += SECTOR) {
			memcpy(copy.p, b.p, b.len);
			memset(copy.p + at, 0, len);
			try_bytes("zeroed", path, copy, at, kept);
			memset(copy.p + at, 0xff, len);
			try_bytes("overwritten", path, copy, at, kept);
		}
	/* Without a manifest the oldest segment may have been dropped. */
	if (!old_release || strtoul(name, nullptr, 10) != position[first_kept].segment)
		try_bytes("removed", path, (struct bytes){}, 0, kept);
	try_bytes("restored", path, b, 0, manifest);
	assert_int_equal(start(), 0);
	free(copy.p);
	free(manifest.p);
	free(b.p);
}

static void damage_every_file(bool old_release)
{
	struct dirent **entry;
	int count = scandir(dir, &entry, nullptr, alphasort);

	for (int i = 0; i < count; i++) {
		if (entry[i]->d_name[0] != '.' && strcmp(entry[i]->d_name, "lock") != 0)
			damage_file(entry[i]->d_name, old_release);
		free(entry[i]);
	}
	free(entry);
}

static void any_damage_to_a_compacted_log_is_refused_or_harmless(void **state)
{
	(void)state;
	write_compacted();
	must_close();
	damage_every_file(false);
}

static void any_damage_to_a_log_without_a_manifest_is_refused_or_harmless(void **state)
{
	(void)state;
	write_compacted();
	must_close();
	damage_every_file(true);
}

static void any_damage_to_the_only_segment_is_refused_or_harmless(void **state)
{
	(void)state;
	write_records(9);
	must_close();
	damage_every_file(false);
}

static void an_emptied_newest_segment_without_a_spare_is_refused(void **state)
{
	(void)state;
	write_records(RECORDS);
	must_close();
	put_bytes(segment_path(newest), "", 0);
	assert_int_equal(start(), STORE_ECORRUPT);
}

static void a_segment_truncated_while_it_is_written_is_refused(void **state)
{
	(void)state;
	for (off_t len = 0; len < 1500; len += SANITIZED ? 37 : 7) {
		empty_dir(dir);
		write_records(4);
		assert_int_equal(truncate(segment_path(1), len), 0);
		append_flushed(4, end_kept = 8, 2);
		must_close();
		assert_refused_or_whole("truncated", segment_path(1), (size_t)len);
	}
}

static void a_missing_newest_snapshot_is_refused(void **state)
{
	(void)state;
	write_records(9);
	take_snapshot(5);
	take_snapshot(7);       /* a received one may stand for other entries than the log has */
	must_close();
	assert_int_equal(unlink(in_dir("0000000000000007.snapshot")), 0);
	assert_int_equal(start(), STORE_ECORRUPT);
	assert_int_equal(start(), STORE_ECORRUPT);
}

static void a_crash_that_keeps_only_some_unlinks_opens(void **state)
{
	struct bytes one;

	(void)state;
	write_records(RECORDS);
	one = file_bytes(segment_path(1));
	take_snapshot(RECORDS);
	assert_int_equal(store_drop_before(store, position[RECORDS - 1], &report), 0);
	prepare();
	must_close();
	assert_int_equal(access(segment_path(2), F_OK), -1);
	put_bytes(segment_path(1), one.p, one.len);
	assert_int_equal(start(), 0);
	assert_int_equal(seen.first + seen.count, RECORDS);
	assert_int_equal(access(segment_path(1), F_OK), -1);
	free(one.p);
}

static void segments_that_an_older_release_dropped_are_not_missed(void **state)
{
	struct bytes manifest;

	(void)state;
	write_records(RECORDS);
	manifest = file_bytes(in_dir("manifest"));
	take_snapshot(RECORDS);
	assert_int_equal(store_drop_before(store, position[RECORDS - 1], &report), 0);
	must_close();
	put_bytes(in_dir("manifest"), manifest.p, manifest.len);
	assert_int_equal(start(), 0);
	free(manifest.p);
}

static void a_file_that_an_older_release_filled_exactly_opens(void **state)
{
	static char text[6000];
	struct store_options o = { .dir = dir, .kind = "raft", .id = "n1" };
	struct store_part part = { text, (size_t)sprintf(text, "{\"pad\":\"%05000d\"}", 0) };
	bool rotated;
	off_t end;

	(void)state;
	must_open();
	store_append(store, &part, 1, &rotated);
	assert_int_equal(flush(), 0);
	end = (off_t)store_log_bytes(store);
	must_close();
	assert_int_equal(truncate(segment_path(1), end), 0);
	assert_int_equal(unlink(in_dir("manifest")), 0);
	for (int run = 0; run < 2; run++) {
		assert_int_equal(store_open(&store, &o, &report), 0);
		assert_int_equal(store_replay(store, skip_record, nullptr, &torn, &report), 0);
		assert_int_equal(store_log_bytes(store), end);
		must_close();
	}
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make_dir, remove_dir)
	const struct CMUnitTest tests[] = {
		TEST(any_damage_to_a_compacted_log_is_refused_or_harmless),
		TEST(any_damage_to_a_log_without_a_manifest_is_refused_or_harmless),
		TEST(any_damage_to_the_only_segment_is_refused_or_harmless),
		TEST(an_emptied_newest_segment_without_a_spare_is_refused),
		TEST(a_segment_truncated_while_it_is_written_is_refused),
		TEST(a_missing_newest_snapshot_is_refused),
		TEST(a_crash_that_keeps_only_some_unlinks_opens),
		TEST(segments_that_an_older_release_dropped_are_not_missed),
		TEST(a_file_that_an_older_release_filled_exactly_opens),
	};

	return cmocka_run_group_tests_name("store_loss", tests, nullptr, nullptr);
}
