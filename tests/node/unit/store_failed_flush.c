/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/*
 * lib/format/log after a failed flush.  As on Linux, the pages of that flush become clean without reaching the disk.
 * The test replaces three system calls to track what is on the disk, and can drop the page cache at any time.
 */
#include "tests/node/unit/store_log.h"

#include <errno.h>
#include <sys/syscall.h>

enum { PAGE_BYTES = 4096, PAGES_MAX = 64, FILES_MAX = 8, RECORDS = 2000, RECORDS_PER_FLUSH = 250 };

static struct disk_file {
	ino_t inode;
	bool dirty[PAGES_MAX];
	char stored[PAGES_MAX * PAGE_BYTES];
} files[FILES_MAX];

static struct {
	unsigned flushes_left;          /* the flush that makes this 0 fails */
	int error;
	bool has_failed;                /* truncations then fail too, as if the process had died */
	bool evicts_before_write;
} fault;

static uint64_t acknowledged;

/* --- The disk --- */

static struct disk_file *file_of(int fd)
{
	struct disk_file *f = files;
	struct stat st;

	assert_false(fstat(fd, &st));
	while (f->inode && f->inode != st.st_ino)
		assert_true(++f < files + FILES_MAX);
	f->inode = st.st_ino;
	return f;
}

static void evict_file(int fd)
{
	const struct disk_file *f = file_of(fd);
	off_t size = lseek(fd, 0, SEEK_END);

	for (off_t at = 0; at < size; at += PAGE_BYTES)
		if (!f->dirty[at / PAGE_BYTES])
			syscall(SYS_pwrite64, fd, f->stored + at, size - at < PAGE_BYTES ? size - at : PAGE_BYTES, at);
}

static void evict_all(void)
{
	DIR *d = opendir(dir);

	if (!d)
		abort();
	for (struct dirent *e; (e = readdir(d));) {
		int fd = openat(dirfd(d), e->d_name, O_RDWR);

		if (fd >= 0) {
			evict_file(fd);
			close(fd);
		}
	}
	closedir(d);
}

ssize_t pwrite(int fd, const void *bytes, size_t len, off_t offset)
{
	size_t end = (size_t)offset + len;

	assert_true(end <= sizeof(files->stored));
	if (fault.evicts_before_write)
		evict_file(fd);
	for (size_t page = (size_t)offset / PAGE_BYTES; page * PAGE_BYTES < end; page++)
		file_of(fd)->dirty[page] = true;
	return syscall(SYS_pwrite64, fd, bytes, len, offset);
}

int ftruncate(int fd, off_t size)
{
	if (fault.has_failed) {
		errno = EIO;
		return -1;
	}
	memset(file_of(fd)->stored + size, 0, sizeof(files->stored) - (size_t)size);
	return (int)syscall(SYS_ftruncate, fd, size);
}

int fdatasync(int fd)
{
	struct disk_file *f = file_of(fd);
	bool fails = fault.flushes_left && !--fault.flushes_left;
	char path[32];
	int reader;

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	reader = open(path, O_RDONLY);
	for (off_t page = 0; page < PAGES_MAX; page++) {
		if (f->dirty[page] && !fails)
			assert_true(pread(reader, f->stored + page * PAGE_BYTES, PAGE_BYTES, page * PAGE_BYTES) >= 0);
		f->dirty[page] = false;
	}
	close(reader);
	if (!fails)
		return 0;
	fault.has_failed = fault.error == EIO;
	errno = fault.error;
	return -1;
}

/* --- Processes --- */

static void reset(int error)
{
	empty_dir(dir);
	memset(files, 0, sizeof(files));
	memset(&fault, 0, sizeof(fault));
	fault.error = error;
	segment_bytes = PAGES_MAX * PAGE_BYTES;
	acknowledged = 0;
}

static int write_records(uint64_t count, bool prepares)
{
	for (uint64_t n = seen.count, end = n + count; n < end; n++) {
		append(n);
		if ((end - n) % RECORDS_PER_FLUSH != 1)
			continue;
		if (flush())
			return STORE_ESYSTEM;
		acknowledged = n + 1;
		if (prepares && store_wants_spare(store) && store_prepare(store, &report))
			return STORE_ESYSTEM;
	}
	return 0;
}

/* One process, in which the given flush fails.  Returns false if the process has fewer flushes. */
static bool run_process(unsigned failing_flush, uint64_t records, bool prepares)
{
	int rc;

	fault.flushes_left = failing_flush;
	fault.has_failed = false;
	rc = try_open();
	if (!rc) {
		assert_true(seen.count >= acknowledged);
		acknowledged = seen.count;
		rc = write_records(records, prepares);
		must_close();
	}
	if (rc && (rc != STORE_ESYSTEM || !fault.has_failed))
		fail_msg("%s", report.text);
	return !fault.flushes_left;
}

/* The end of the log advances through the padding, and the disk alone must hold the log at each point. */
static void assert_log_survives_eviction(void)
{
	for (int i = 0; i < 4; i++) {
		run_process(0, RECORDS_PER_FLUSH, false);
		evict_all();
	}
	run_process(0, 0, false);
}

/* --- Tests --- */

static void fail_each_flush(bool prepares, bool evicts_before_write)
{
	unsigned n = 0;

	for (bool failed = true; failed;) {
		reset(EIO);
		failed = run_process(++n, RECORDS, prepares);
		fault.evicts_before_write = evicts_before_write;
		assert_log_survives_eviction();
	}
	assert_true(n > RECORDS / RECORDS_PER_FLUSH);
}

static void a_start_trusts_nothing_that_a_failed_flush_left_in_the_cache(void **state)
{
	(void)state;
	fail_each_flush(false, false);
	fail_each_flush(true, false);
}

static void a_start_saves_the_last_flush_although_its_pages_are_evicted_meanwhile(void **state)
{
	(void)state;
	fail_each_flush(true, true);
}

static void a_torn_record_stays_erased_if_a_flush_of_the_start_fails(void **state)
{
	unsigned n = 0;

	(void)state;
	for (bool failed = true; failed;) {
		static char torn_record[100000] = "01234567 {\"n\":\"";
		struct bytes segment;
		size_t torn_bytes;
		int fd;

		reset(EIO);
		run_process(0, RECORDS_PER_FLUSH, true);
		memset(strchr(torn_record, '\0'), 'x', sizeof(torn_record) - 1 - strlen(torn_record));
		segment = file_bytes(segment_path(1));
		fd = open(segment_path(1), O_RDWR);
		torn_bytes = (written_end(segment) + strlen(torn_record)) / 512 * 512 - written_end(segment);
		assert_true(pwrite(fd, torn_record, torn_bytes, (off_t)written_end(segment)) > 0);
		assert_false(fdatasync(fd));
		close(fd);
		free(segment.p);
		failed = run_process(++n, 0, false);
		assert_log_survives_eviction();
	}
	assert_true(n > 2);
}

static void a_flush_that_finds_no_room_is_written_again_from_the_reserve(void **state)
{
	unsigned n = 0;

	(void)state;
	for (bool failed = true; failed;) {
		reset(ENOSPC);
		must_open();
		store_reserve_grow(store, sizeof(files->stored));
		must_close();
		failed = run_process(++n, RECORDS, true);
		assert_int_equal(acknowledged, RECORDS);
		evict_all();
		run_process(0, 0, false);
	}
	assert_true(n > RECORDS / RECORDS_PER_FLUSH);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make_dir, remove_dir)
	const struct CMUnitTest tests[] = {
		TEST(a_start_trusts_nothing_that_a_failed_flush_left_in_the_cache),
		TEST(a_start_saves_the_last_flush_although_its_pages_are_evicted_meanwhile),
		TEST(a_torn_record_stays_erased_if_a_flush_of_the_start_fails),
		TEST(a_flush_that_finds_no_room_is_written_again_from_the_reserve),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
