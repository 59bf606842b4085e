/* tags=tool:netfault,tool:simtime,tier:quick */
/*
 * lib/format/unsynced: the ext4 model never loses flushed data, whichever calls have preceded the flush.
 *
 *     unsynced_flushed [COUNT]        the number of sequences
 */
#include "lib/format/unsynced/crash.h"
#include "tests/netfault/unit/unsynced_calls.h"

enum { MODEL_SEEDS = 40 };

static uint64_t sequences = SAMPLE(200);

/* The unflushed directory keeps the journal from being emptied. */
static void run_and_flush(void *sequence)
{
	struct sequence *s = sequence;

	need(!mkdir("../unflushed", 0700));
	run_sequence(s);
	for (int i = 0; i < FILE_NAMES; i++) {
		const int fd = open(names[i], O_RDWR);

		need(fd < 0 || !(draw(s, 4) ? fdatasync(fd) : fsync(fd)));
	}
}

/* Fails if the model's decision changes the file. */
static void check_file(const struct file *f, const char *path, uint64_t sequence, uint64_t seed)
{
	static char flushed[FILE_BYTES], left[FILE_BYTES];
	const ssize_t size = read_file(path, flushed);

	memcpy(left, flushed, FILE_BYTES);
	for (size_t k = 0; k < f->touches; k = touch_next_unit(f, k))
		undo_unit(f, k, left + f->touch[k].at);
	if (f->size != (uint64_t)size || memcmp(left, flushed, (size_t)size) != 0)
		fail_msg("sequence %ju, seed %ju: '%s' loses flushed data", (uintmax_t)sequence, (uintmax_t)seed, path);
}

static void check_sequence(uint64_t sequence)
{
	struct script script = { run_and_flush, &(struct sequence){ .draws = sequence } };
	char journal[PATH_MAX], path[PATH_MAX];
	struct crash c = { .directory = journal, .ext4 = true };
	struct journal_head *head;
	int status;

	empty();
	if (!fork())
		run_tracer(&script);
	assert_true(wait(&status) > 0 && !status);
	snprintf(journal, sizeof(journal), "%s/j", top);
	head = journal_map(journal, 0);
	assert_non_null(head);
	crash_read(&c, head);
	ext4_prepare(&c);
	for (uint64_t seed = 1; seed <= MODEL_SEEDS; seed++) {
		c.draws = seed;
		ext4_decide(&c, 0);
		for (const struct file *f = c.files; f; f = f->older)
			if (f->changes && undo_find(&c, f, path) && !strstr(path, SAVED_NAME))
				check_file(f, path, sequence, seed);
	}
	free(c.move);
	memory_release(&c.memory);
	journal_unmap(head);
}

static void the_ext4_model_keeps_flushed_files(void **state)
{
	(void)state;
	for (uint64_t sequence = 1; sequence <= sequences; sequence++)
		check_sequence(sequence);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(the_ext4_model_keeps_flushed_files) };

	if (argc > 1)
		sequences = strtoull(argv[1], nullptr, 10);
	return cmocka_run_group_tests(tests, enter, leave);
}
