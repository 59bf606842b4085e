/* tags=tool:netfault,tool:simtime,tier:rest */
/*
 * lib/format/unsynced: a clone leaves out the flushed records that no longer matter, and keeps the outcomes of a power failure.
 *
 *     unsynced_prune [COUNT]          the number of sequences
 */
#include "lib/format/unsynced/crash.h"
#include "lib/base/path.h"
#include "tests/netfault/unit/unsynced_calls.h"

/* The outcomes of the first seeds with one journal must occur among many seeds with the other. */
enum { FIRST_SEEDS = 12, SEEDS_MAX = 200000, ROUNDS = 200 };

static uint64_t sequences = SAMPLE(150);

struct model {
	char *journal;
	struct journal_head *head;
	struct crash crash;
};

/* Records in real time are only numbered.  Longer intervals let the ticks of the kernel's clock pass. */
static void stretch_time(struct journal_head *head, uint64_t record_ns)
{
	for (uint64_t at = 0; at < head->tail;) {
		struct record *r = (struct record *)((char *)(head + 1) + at);

		r->ns *= record_ns;
		if (record_is_flush(r))
			r->have *= record_ns;
		at += r->bytes;
	}
	head->began_ns *= record_ns;
}

/* Leaves the journal in top/j, and its clone in the returned directory. */
static char *record_and_clone(struct script script, uint64_t record_ns)
{
	char *journal = path_of(top, "j"), *clone;
	struct journal_head *head;
	int status;

	empty();
	if (!fork())
		run_tracer(&script);
	assert_true(wait(&status) > 0 && !status);
	head = journal_map(journal, 0);
	assert_non_null(head);
	stretch_time(head, record_ns);
	journal_unmap(head);
	free(journal);
	assert_true(asprintf(&clone, "%s.clone", top) > 0);
	assert_int_equal(unsynced_clone(top, clone, "j"), 0);
	return clone;
}

static void remove_clone(char *clone)
{
	nftw(clone, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
	assert_int_equal(rmdir(clone), 0);
	free(clone);
}

static struct model open_model(const char *directory, bool ext4)
{
	struct model m = { .journal = path_of(directory, "j") };

	m.crash = (struct crash){ .directory = m.journal, .ext4 = ext4 };
	m.head = journal_map(m.journal, 0);
	assert_non_null(m.head);
	return m;
}

static void close_model(struct model *m)
{
	crash_release(&m->crash);
	journal_unmap(m->head);
	free(m->journal);
}

/* The sum does not depend on the order of the files. */
static uint64_t hash_outcome(struct crash *c, uint64_t seed)
{
	uint64_t hash = 0;

	c->draws = seed;
	c->extreme = seed <= UNSYNCED_BOTH ? (enum unsynced_extreme)seed : UNSYNCED_RANDOM;
	crash_decide(c, 0);
	for (const struct file *f = c->exposed; f; f = f->next_exposed) {
		hash += splitmix_mix(splitmix_mix(f->size) + f->last->r->ns * (f->last->r->kind != RECORD_FREED));
		for (size_t k = 0; k < f->touches && f->touch[k].at < f->size; k = touch_next_unit(f, k))
			for (size_t i = k; i < touch_next_unit(f, k); i++)
				if (f->touch[i].r->kind == RECORD_DATA && f->touch[i].r->ns > f->touch[k].kept_ns)
					hash += splitmix_mix(splitmix_mix(f->touch[i].at) + f->touch[i].r->ns);
	}
	for (size_t i = 0; i < c->entries; i++)
		if (c->entry[i].is_lost)
			hash += splitmix_mix(c->entry[i].r->ns);
	return hash;
}

static void require_outcomes(struct crash *of, struct crash *in, uint64_t sequence)
{
	for (uint64_t first = 1; first <= FIRST_SEEDS; first++) {
		const uint64_t wanted = hash_outcome(of, first);
		uint64_t seed = 1;

		while (seed < SEEDS_MAX && hash_outcome(in, seed) != wanted)
			seed++;
		if (seed == SEEDS_MAX)
			fail_msg("sequence %ju: only %s has the outcome of seed %ju", (uintmax_t)sequence, of->directory, (uintmax_t)first);
	}
}

/* Each file has one usual kind of write, so that long runs of that kind occur. */
static void run_rounds(void *sequence)
{
	struct sequence *s = sequence;
	const unsigned usual = draw(s, 8), files = 1 + draw(s, 2);
	const int fd[] = { open("a", O_CREAT | O_WRONLY, 0600), open("b", O_CREAT | O_WRONLY, 0600) };

	for (unsigned round = 0, rounds = 5 + draw(s, 12); round < rounds; round++) {
		const unsigned file = draw(s, files), kind = draw(s, 8) ? usual >> file : draw(s, 4);
		char name[] = { (char)('A' + round), '\0' };

		need(lseek(fd[file], 0, kind & 1 ? SEEK_END : SEEK_SET) >= 0 && write(fd[file], name, 1) == 1);
		switch (draw(s, 30)) {
		case 0: case 1: need(!mkdir(name, 0700)); break;
		case 2: need(!fchmod(fd[file], 0600 + round)); break;
		case 3: need(!ftruncate(fd[file], draw(s, 3))); break;
		case 4: need(!fallocate(fd[file], 0, 0, BLOCK_BYTES + round)); break;
		case 5: flush_path("."); break;
		case 6: case 7: continue;
		}
		need(!(kind & 2 ? fsync(fd[file]) : fdatasync(fd[file])));
	}
	need(write(fd[0], "end", 3) == 3);
}

static void a_clone_has_the_same_outcomes(void **state)
{
	(void)state;
	for (uint64_t sequence = 1; sequence <= sequences; sequence++) {
		const struct script script = { run_rounds, &(struct sequence){ .draws = sequence } };
		char *clone = record_and_clone(script, (1 + sequence % 6) * TICK_NS / 10);

		for (int ext4 = 0; ext4 < 2; ext4++) {
			struct model both[] = { open_model(top, ext4), open_model(clone, ext4) };

			for (int i = 0; i < 2; i++) {
				crash_read(&both[i].crash, both[i].head);
				crash_prepare(&both[i].crash);
			}
			require_outcomes(&both[0].crash, &both[1].crash, sequence);
			require_outcomes(&both[1].crash, &both[0].crash, sequence);
			close_model(&both[0]);
			close_model(&both[1]);
		}
		remove_clone(clone);
	}
}

/* The bits of `kind`: appends instead of overwrites, fsync instead of fdatasync, and long intervals. */
static void write_log(void *kind)
{
	const int fd = open("log", O_CREAT | O_WRONLY | (*(int *)kind & 1 ? O_APPEND : 0), 0600);

	for (int round = 0; round < ROUNDS; round++)
		need(pwrite(fd, "entry\n", 6, 0) == 6 && !(*(int *)kind & 2 ? fsync(fd) : fdatasync(fd)));
}

static void a_clone_has_few_records_of_a_flushed_log(void **state)
{
	(void)state;
	for (int kind = 0; kind < 8; kind++) {
		char *clone = record_and_clone((struct script){ write_log, &kind }, kind & 4 ? TICK_NS : 1);
		struct model m = open_model(clone, true);

		crash_read(&m.crash, m.head);
		assert_in_range(m.crash.entries, 1, ROUNDS / 8);
		close_model(&m);
		remove_clone(clone);
	}
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_clone_has_the_same_outcomes),
		cmocka_unit_test(a_clone_has_few_records_of_a_flushed_log),
	};

	if (argc > 1)
		sequences = strtoull(argv[1], nullptr, 10);
	return cmocka_run_group_tests(tests, enter, leave);
}
