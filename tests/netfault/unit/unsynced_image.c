/* tags=tool:netfault,tool:simtime,tier:long,unsanitized */
/*
 * lib/format/unsynced: the ext4 model can produce each state that a real ext4 has after a power failure.
 *
 *     unsynced_image [FIRST [COUNT]]      the seeds of the sequences
 *
 * Each sequence of calls runs on a loop-mounted image in TMPDIR, which is then shut down without a flush and mounted
 * again.  The same sequence runs under simtime's journal, and the model's seeds are searched for the image's state.
 * The search predicts file contents in memory, and then confirms a seed with unsynced_crash.
 */
#include "lib/format/unsynced/crash.h"
#include "tests/netfault/unit/unsynced_calls.h"

#include <errno.h>
#include <linux/loop.h>
#include <sched.h>
#include <spawn.h>
#include <sys/ioctl.h>
#include <sys/mount.h>

#define EXT4_IOC_SHUTDOWN _IOR('X', 125, uint32_t)
enum { EXT4_GOING_FLAGS_NOLOGFLUSH = 2 };
enum { IMAGE_BYTES = 64 << 20, MODEL_SEEDS = 500000, FILES_MAX = 32, TRIED_MAX = 4096 };

static uint64_t first_sequence = 1, sequences = 1000;
static struct { char directory[256], real[300], model[300], device[32]; int fd; dev_t dev; } image;

/* --- The image --- */

static bool format_image(char *path)
{
	char words[][40] = { "mkfs.ext4", "-qF", "-b4096", "-I256", "-Elazy_itable_init=0" };
	char *argv[] = { words[0], words[1], words[2], words[3], words[4], path, nullptr };
	pid_t pid;
	int status;

	return !posix_spawnp(&pid, argv[0], nullptr, nullptr, argv, environ) && waitpid(pid, &status, 0) == pid && !status;
}

/* The device detaches itself when this process exits. */
static bool attach_loop(int file)
{
	const struct loop_config config = { .fd = (uint32_t)file, .info.lo_flags = LO_FLAGS_AUTOCLEAR };
	const int control = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
	struct stat st = {};
	int failed;

	do {
		snprintf(image.device, sizeof(image.device), "/dev/loop%d", ioctl(control, LOOP_CTL_GET_FREE));
		image.fd = open(image.device, O_RDWR | O_CLOEXEC);
		failed = image.fd < 0 || ioctl(image.fd, LOOP_CONFIGURE, &config) || fstat(image.fd, &st) ? errno : 0;
	} while (failed == EBUSY && !close(image.fd));
	close(control);
	image.dev = st.st_rdev;
	return !failed;
}

/* Returns why there can be no image, or nullptr.  The mount is in a namespace that ends with this process. */
static const char *open_image(void)
{
	const char *tmp = getenv("TMPDIR"), *problem = nullptr;
	char path[300];
	int file;

	if (unshare(CLONE_NEWNS) || mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr))
		return "mounting an image needs root";
	snprintf(image.directory, sizeof(image.directory), "%s/unsynced.XXXXXX", tmp && *tmp == '/' ? tmp : "/tmp");
	need(mkdtemp(image.directory));
	snprintf(image.real, sizeof(image.real), "%s/real", image.directory);
	snprintf(image.model, sizeof(image.model), "%s/model", image.directory);
	snprintf(path, sizeof(path), "%s/image", image.directory);
	file = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	need(!ftruncate(file, IMAGE_BYTES));
	if (!format_image(path))
		problem = "cannot run mkfs.ext4";
	else if (!attach_loop(file))
		problem = "no loop device is available";
	else if (mount(image.device, image.directory, "ext4", 0, nullptr))
		problem = "the kernel cannot mount ext4";
	close(file);
	need((problem || !umount(image.directory)) && !unlink(path));
	return problem;
}

static void mount_image(void)
{
	assert_int_equal(mount(image.device, image.directory, "ext4", 0, nullptr), 0);
}

static void unmount_image(void)
{
	assert_int_equal(chdir("/"), 0);
	assert_int_equal(umount(image.directory), 0);
}

/* Runs the sequence, and stops the file system before the exit closes any file. */
[[noreturn]]
static void run_and_shut_down(uint64_t seed)
{
	const int root = open(image.directory, O_RDONLY);
	uint32_t how = EXT4_GOING_FLAGS_NOLOGFLUSH;
	struct stat st;

	/* The ioctl must never reach another file system. */
	need(!fstat(root, &st) && st.st_dev == image.dev && !syncfs(root));
	run_sequence(&(struct sequence){ seed, .real = true });
	_exit(ioctl(root, EXT4_IOC_SHUTDOWN, &how) != 0);
}

static void crash_image(uint64_t seed, struct tree *tree)
{
	int status;

	assert_int_equal(chdir(image.real), 0);
	assert_int_equal(nftw(".", remove_entry, 16, FTW_DEPTH | FTW_PHYS), 0);
	if (!fork())
		run_and_shut_down(seed);
	assert_true(wait(&status) > 0 && !status);
	unmount_image();
	mount_image();
	assert_int_equal(chdir(image.real), 0);
	read_tree(tree);
}

/* --- The model --- */

struct search {
	uint64_t sequence;
	struct tree wanted, final;      /* after the real power failure, and without any */
	struct crash c;
	struct { const struct file *f; char bytes[FILE_BYTES]; } file[FILES_MAX];
	size_t files;
	uint64_t tried[TRIED_MAX];
	size_t tries;
};

static void trace_sequence(uint64_t seed)
{
	struct script script = { run_sequence, &(struct sequence){ .draws = seed } };
	int status;

	empty();
	if (!fork())
		run_tracer(&script);
	assert_true(wait(&status) > 0 && !status);
}

static bool confirm(const struct search *s, uint64_t seed)
{
	struct tree tree;
	uint64_t undone;

	trace_sequence(s->sequence);
	assert_int_equal(unsynced_crash(s->c.directory, &(struct unsynced_loss){ .seed = seed, .ext4 = true }, &undone), 0);
	read_tree(&tree);
	return !memcmp(&tree, &s->wanted, sizeof(tree));
}

/* Returns a bit for each name that has these contents in the tree. */
static unsigned names_with(const struct tree *tree, const struct contents *contents)
{
	unsigned found = 0;

	for (int i = 0; i < NAMES; i++)
		found |= (unsigned)!strcmp(tree->of[i].text, contents->text) << i;
	return found;
}

/* Returns a hash of the seed's changes to names and of the wanted contents that it gives, or 0 if some are missing. */
static uint64_t predict(struct search *s, uint64_t seed)
{
	static char bytes[FILE_BYTES];
	struct contents contents;
	unsigned given = 0;
	uint64_t hash;

	s->c.draws = seed;
	ext4_decide(&s->c, 0);
	hash = s->c.commit_ns;
	for (size_t i = 0; i < s->files; i++) {
		const struct file *f = s->file[i].f;

		memcpy(bytes, s->file[i].bytes, (size_t)block_ceiling((off_t)f->size));
		for (size_t k = 0; k < f->touches; k = touch_next_unit(f, k))
			undo_unit(f, k, bytes + f->touch[k].at);
		describe(&contents, bytes, f->size);
		given |= names_with(&s->wanted, &contents);
		hash = splitmix_mix(hash) + names_with(&s->wanted, &contents);
	}
	/* The journal does not describe the contents of a file that has not changed since its flush. */
	for (int i = 0; i < NAMES; i++)
		if (!(given >> i & 1) && strchr(s->wanted.of[i].text, '*') &&
		    !names_with(&s->final, &s->wanted.of[i]))
			return 0;
	return splitmix_mix(hash) | 1;
}

static bool is_new(struct search *s, uint64_t hash)
{
	for (size_t i = 0; i < s->tries; i++)
		if (s->tried[i] == hash)
			return false;
	assert_true(s->tries < TRIED_MAX);
	s->tried[s->tries++] = hash;
	return true;
}

/* Reads the files that the journal mentions, also those that have lost their names. */
static void read_files(struct search *s)
{
	char path[PATH_MAX];

	s->files = 0;
	for (struct file *f = s->c.files; f; f = f->older) {
		const ssize_t size = undo_find(&s->c, f, path) ? read_file(path, s->file[s->files].bytes) : -1;

		if (size < 0)
			continue;
		f->size = (uint64_t)size;
		s->file[s->files++].f = f;
		assert_true(s->files < FILES_MAX);
	}
}

/* Returns the first seed that gives the wanted state, or 0. */
static uint64_t search_model(struct search *s)
{
	char journal[PATH_MAX];
	struct journal_head *head;
	uint64_t seed = 1, hash;

	trace_sequence(s->sequence);
	read_tree(&s->final);
	snprintf(journal, sizeof(journal), "%s/j", top);
	head = journal_map(journal, 0);
	assert_non_null(head);
	s->c = (struct crash){ .directory = journal, .ext4 = true };
	s->tries = 0;
	crash_read(&s->c, head);
	ext4_prepare(&s->c);
	read_files(s);
	while (seed <= MODEL_SEEDS && !((hash = predict(s, seed)) && is_new(s, hash) && confirm(s, seed)))
		seed++;
	free(s->c.move);
	memory_release(&s->c.memory);
	journal_unmap(head);
	return seed <= MODEL_SEEDS ? seed : 0;
}

static void report_miss(const struct search *s)
{
	printf("sequence %ju: no seed of the model gives the image's state\n", (uintmax_t)s->sequence);
	fflush(stdout);
	empty();
	if (!fork()) {
		run_sequence(&(struct sequence){ s->sequence, .log = stdout });
		_exit(fflush(stdout));
	}
	wait(nullptr);
	for (int i = 0; i < NAMES; i++)
		if (strcmp(s->wanted.of[i].text, "-") != 0 || strcmp(s->final.of[i].text, "-") != 0)
			printf("  %s: image [%s], program [%s]\n", names[i], s->wanted.of[i].text, s->final.of[i].text);
}

static void the_ext4_model_gives_each_state_of_a_real_image(void **state)
{
	static struct search s;
	unsigned lossy = 0, common = 0, missed = 0;

	(void)state;
	mount_image();
	top = image.model;
	assert_true(!mkdir(image.real, 0700) && !mkdir(top, 0700));
	for (s.sequence = first_sequence; s.sequence < first_sequence + sequences; s.sequence++) {
		uint64_t seed;

		crash_image(s.sequence, &s.wanted);
		seed = search_model(&s);
		lossy += memcmp(&s.wanted, &s.final, sizeof(s.final)) != 0;
		common += seed && seed <= 24;
		missed += !seed;
		if (!seed)
			report_miss(&s);
	}
	unmount_image();
	rmdir(image.directory);
	print_message("%ju sequences, %u with losses; the model gives %u within 24 seeds, and misses %u\n",
		      (uintmax_t)sequences, lossy, common, missed);
	assert_int_equal(missed, 0);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(the_ext4_model_gives_each_state_of_a_real_image) };
	const char *problem = open_image();

	/* cmocka would report a skipped test as `not ok`. */
	if (problem) {
		rmdir(image.directory);
		printf("1..1\nok 1 %s # skip %s\n", tests->name, problem);
		return 0;
	}
	if (argc > 1)
		first_sequence = strtoull(argv[1], nullptr, 10);
	if (argc > 2)
		sequences = strtoull(argv[2], nullptr, 10);
	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
