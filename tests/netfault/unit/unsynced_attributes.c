/* tags=tool:netfault,tool:simtime,tier:quick */
/* lib/format/unsynced: a crash keeps the owners, modes and modification times of what it restores or changes. */
#include "tests/netfault/unit/unsynced_rig.h"

enum { OTHER_ID = 65534, MODIFIED_S = 1000000000, MODIFIED_NS = 123 };

/* Children precede their parents.  The program removes the first REMOVED paths. */
static struct item { const char *path; mode_t mode; struct stat before; ino_t reported; } items[] = {
	{ "p/d/file", .mode = S_IFREG | 04766 }, { "p/d/link", .mode = S_IFLNK | 0777 },
	{ "p/d/fifo", .mode = S_IFIFO | 0662 }, { "p/d", .mode = S_IFDIR | 03777 },
	{ "p/written", .mode = S_IFREG | 06775 }, { "p", .mode = S_IFDIR | 0755 },
};
enum { ITEMS = sizeof(items) / sizeof(*items), REMOVED = 4 };

static void set_times(const struct item *i)
{
	const struct timespec times[2] = { { MODIFIED_S, 0 }, { MODIFIED_S, MODIFIED_NS } };

	need(!utimensat(AT_FDCWD, i->path, times, AT_SYMLINK_NOFOLLOW));
}

static void set_attributes(const struct item *i)
{
	(void)!lchown(i->path, OTHER_ID, OTHER_ID);     /* only root can */
	need(S_ISLNK(i->mode) || !chmod(i->path, i->mode & 07777));
	set_times(i);
}

static void make_items(void)
{
	need(!mkdir("p", 0700) && !mkdir("p/d", 0700) && !symlink("file", "p/d/link") && !mkfifo("p/d/fifo", 0600));
	fill("p/d/file", O_CREAT, "a");
	fill("p/written", O_CREAT, "a");
	for (struct item *i = items; i < items + ITEMS; i++) {
		set_attributes(i);
		need(!lstat(i->path, &i->before));
		i->reported = 0;
	}
}

static void removes_and_writes(void *with)
{
	(void)with;
	fill("p/written", O_APPEND, "b");
	for (struct item *i = items; i < items + ITEMS; i++) {
		for (const struct item *later = i; later < items + ITEMS; later++)
			set_times(later);
		need(i >= items + REMOVED || !remove(i->path));
	}
}

static void on_restored(void *with, dev_t dev, ino_t old, uint64_t tag, const struct stat *now)
{
	(void)tag;
	for (struct item *i = with; i < items + ITEMS; i++)
		if (i->before.st_dev == dev && i->before.st_ino == old) {
			assert_int_equal(i->reported, 0);
			i->reported = now->st_ino;
		}
}

/* Returns true if the crash has undone everything. */
static bool check_items(void)
{
	size_t found = 0;
	struct stat st;

	for (const struct item *i = items; i < items + ITEMS; i++) {
		if (lstat(i->path, &st))
			continue;
		found++;
		/* The write itself clears these bits, unless root makes it. */
		assert_int_equal(st.st_mode, i->before.st_mode & ~(geteuid() && i == items + REMOVED ? S_ISUID | S_ISGID : 0U));
		assert_int_equal(st.st_uid, i->before.st_uid);
		assert_int_equal(st.st_gid, i->before.st_gid);
		assert_int_equal(st.st_mtim.tv_sec, MODIFIED_S);
		assert_int_equal(st.st_mtim.tv_nsec, MODIFIED_NS);
		assert_int_equal(i->reported, i < items + REMOVED ? st.st_ino : 0);
	}
	return found == ITEMS && !strcmp(letters_of("p/written"), "a");
}

static void crash_in(const char *directory)
{
	struct script script = { removes_and_writes, nullptr };
	struct unsynced_loss loss = { .restored = on_restored, .with = items };
	char journal[PATH_MAX];
	uint64_t undone;
	int status;

	snprintf(journal, sizeof(journal), "%s/j", top);
	umask(077);
	do {
		assert_in_range(++loss.seed, 1, SEEDS);
		empty();
		assert_int_equal(chdir(directory), 0);
		assert_int_equal(nftw(".", remove_entry, 16, FTW_DEPTH | FTW_PHYS), 0);
		make_items();
		if (!fork())
			run_tracer(&script);
		assert_true(wait(&status) > 0 && !status);
		assert_int_equal(unsynced_crash(journal, &loss, &undone), 0);
	} while (!check_items());
	assert_int_equal(nftw(".", remove_entry, 16, FTW_DEPTH | FTW_PHYS), 0);
}

static void a_crash_keeps_attributes_if_removed_files_are_linked(void **state)
{
	(void)state;
	crash_in(".");
}

/* The journal is in /dev/shm, which is usually not the file system of /tmp. */
static void a_crash_keeps_attributes_if_removed_files_are_copied(void **state)
{
	char directory[] = "/tmp/unsynced.XXXXXX";

	(void)state;
	assert_non_null(mkdtemp(directory));
	crash_in(directory);
	assert_int_equal(rmdir(directory), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_crash_keeps_attributes_if_removed_files_are_linked),
		cmocka_unit_test(a_crash_keeps_attributes_if_removed_files_are_copied),
	};

	return cmocka_run_group_tests(tests, enter, leave);
}
