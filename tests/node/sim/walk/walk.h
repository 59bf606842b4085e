/*
 * walk: random walks over the words of scenarios.  After every step of a core the invariants are looked at; what breaks one is
 * made short, by leaving lines out, and written as a scenario file.
 *
 *	seed --draws--> lines --scenario_words.h--> cores --watch--> invariants
 *
 *	walk                            the seeds of `make check`, as TAP
 *	walk --seeds A-B                these
 *	    --seconds N                 and no more than so long, of processor time
 *	    --into FOLDER               files of what is found go there (.)
 *	walk FILE...                    do the invariants hold in these scenario files?
 *
 * Included by raft.c and paxos.c behind the invariants of their protocol.  Exit status 1: one does not hold.
 */
#ifndef TESTS_WALK_WALK_H
#define TESTS_WALK_WALK_H

#include <getopt.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/core/kit/splitmix.h"
#include "tests/lib/sample.h"

enum { LINES_MAX = 1000, LINE_BYTES = 48, STEPS_MAX = 200000, CHECK_SEEDS = SAMPLE(4000), SHRINK_RUNS = 5000 };

static struct shell *shell_at(int n)
{
	return n <= world.nodes ? &world.shell[n] : nullptr;
}

/* Who looks at the time may be on its way to what it is for all. */
static uint64_t looks_ns;

static uint64_t shell_clock(int n)
{
	return looks_ns + world.ahead_ns[n];
}

static bool shell_runs(int n)
{
	return n <= world.nodes && world.shell[n].alive;
}

struct lines {
	int count;
	char line[LINES_MAX][LINE_BYTES];
};

/* What a protocol has of its own. */
struct walker {
	const char *name;
	const struct scenarios *scenarios;
	void (*begin)(void);                            /* draws options and nodes */
	void (*clear)(void);
	bool (*may)(const struct command *, char **word);       /* is there any sense in it now? */
	uint64_t (*last)(const struct shell *);
	uint64_t (*epoch)(const struct shell *);
	bool (*stays_learner)(const struct shell *);
	bool (*is_heard)(const struct shell *);         /* by all others, while it is of the release that it is */
};
static const struct walker walker;

static struct lines done;                               /* of this run, in order */
static uint64_t steps, line_began;
static struct { uint64_t ids[ENTRIES_MAX], max, needs[SHELL_NODES_MAX][READS_MAX]; } common;

/* --- What must hold of both protocols --- */

static void check_entries(struct shell *s, uint64_t commit)
{
	for (uint64_t i = s->applied + 1; i <= commit; i++) {
		uint64_t id = store_at(&s->memory, i)->id;

		holds(i < ENTRIES_MAX, "the log fits");
		holds(i > common.max || common.ids[i] == id, "one entry an index");
		common.ids[i] = id;
		if (i > common.max)
			common.max = i;
	}
}

static void check_reads(const struct shell *s, const struct CORE(out) *out)
{
	uint64_t *needs = common.needs[s->number];

	if (out->read)
		needs[out->read % READS_MAX] = common.max;
	/* The last of them came last, and needs most. */
	if (out->reads_confirmed)
		holds(read_at(out) >= needs[out->reads_confirmed % READS_MAX], "reads are linearizable");
}

static void watch_step(struct shell *s, const struct CORE(in) *in, const struct CORE(out) *out)
{
	steps++;
	looks_ns = s->now_ns - world.ahead_ns[s->number];
	holds(steps - line_began < STEPS_MAX, "progress");
	holds(committed(out) >= s->applied, "what is applied stays applied");
	check_step(s, in, out);
	if (in->kind != IN(INSTALLED))
		check_entries(s, committed(out));
	check_reads(s, out);
}

static const struct watch watched = { watch_command, watch_step, check_send };

/* --- Lines --- */

static void open_run(void)
{
	world_init();
	world.quiet = true;
	done.count = 0;
	walker.clear();
	common.max = 0;
}

static bool may(const struct command *c, char **word)
{
	struct shell *s = word[0] && word[0][0] == 'n' && !word[0][2] && !c->before ? &world.shell[word[0][1] - '0'] : nullptr;

	if (!s)
		return true;
	/* n0: nobody is there. */
	if (s == world.shell || c->f == do_tick)
		return s != world.shell;
	if (!s->name[0] || s->alive == (c->f == do_restart || strcmp(c->name, "wipe") == 0 ||
					  strcmp(c->name, "quorums") == 0))
		return false;
	if (c->f == do_spoil)
		return s->loading.index > 0;
	if (c->f == do_join || c->f == do_leave || c->f == do_transfer)
		return !word[1] || world.shell[shell_number(word[1])].name[0];
	if (c->f == do_snapshot) {
		uint64_t at = strtoull(word[1], nullptr, 10), first = word[2] ? strtoull(word[2], nullptr, 10) : at + 1;

		return at <= s->applied && at > s->memory.snapshot.index && first > s->memory.base && first <= at + 1 &&
		       !s->loading.index;
	}
	return true;
}

/* Does it, if there is any sense in it; then it is one of those that were done. */
static bool perform(const char *line)
{
	char copy[LINE_BYTES], *word[WORDS_MAX + 1], *rest = copy;
	const struct command *command;
	int n = 0;

	if (done.count == LINES_MAX)
		return false;
	snprintf(copy, sizeof(copy), "%s", line);
	while (n < WORDS_MAX && (word[n] = strtok_r(rest, " ", &rest)))
		n++;
	word[n] = nullptr;
	command = command_find(word[0]);
	if (!command->before)
		wake();
	if (!may(command, word + 1) || !may_lose(command, word + 1) || !walker.may(command, word + 1))
		return false;
	/* Noted first: it may be the one that fails. */
	snprintf(done.line[done.count++], LINE_BYTES, "%s", line);
	line_began = steps;
	command_do(command, word + 1);
	return true;
}

[[gnu::format(printf, 1, 2)]]
static bool say_line(const char *format, ...)
{
	char line[LINE_BYTES];
	va_list args;

	va_start(args, format);
	vsnprintf(line, sizeof(line), format, args);
	va_end(args);
	return perform(line);
}

/* --- Rest: all is well again --- */

static bool leads(int n)
{
	return world.shell[n].alive && (int)CORE(role)(world.shell[n].PROTOCOL) == LEADS;
}

static int leader_of_all(void)
{
	int leader = 0;

	for (int n = 1; n <= world.nodes; n++)
		if (leads(n) && (!leader || walker.epoch(&world.shell[n]) > walker.epoch(&world.shell[leader])))
			leader = n;
	return leader;
}

/* All members have all that the leader has. */
static bool is_level(int leader)
{
	const struct shell *l = &world.shell[leader];
	const struct CORE(config) *config = leader ? CORE(config_latest)(l->PROTOCOL) : nullptr;

	for (uint32_t i = 0; config && i < config->count; i++) {
		const struct shell *s = &world.shell[shell_number(config->member[i].name)];

		if (s->applied != walker.last(l) || (!config->member[i].voter && !walker.stays_learner(s)))
			return false;
	}
	return config != nullptr;
}

/* Of lines that were left out nothing may be left that is a cluster. */
static bool is_well(void)
{
	static const bool none[SHELL_NODES_MAX][SHELL_NODES_MAX];
	bool any = false;

	for (int n = 1; n <= world.nodes; n++) {
		if (world.shell[n].name[0] && (!world.shell[n].alive || !walker.is_heard(&world.shell[n])))
			return false;
		any |= world.shell[n].name[0] && CORE(config_latest)(world.shell[n].PROTOCOL)->count > 0;
	}
	return any && !world.held.first && memcmp(world.cut, none, sizeof(none)) == 0;
}

/* Behind `run 10s`, if all was well before that. */
static void check_rest(void)
{
	int leader = leader_of_all();

	holds(leader, "there is a leader when all is well");
	holds(is_level(leader), "all members have all when all is well");
	say_line("propose n%d last", leader);
	say_line("run 1s");
	holds(leader_of_all() == leader, "a leader stays when all is well");
	holds(is_level(leader), "what is proposed is chosen when all is well");
}

static void come_to_rest(void)
{
	int first;

	perform("heal");
	perform("release");
	for (int n = 1; n <= world.nodes; n++)
		if (world.shell[n].name[0] && !world.shell[n].alive)
			say_line("restart n%d", n);
	for (int n = 1; n <= world.nodes; n++)
		if (world.shell[n].name[0] && !walker.is_heard(&world.shell[n]) && say_line("crash n%d", n) && say_line("new n%d", n))
			say_line("restart n%d", n);
	first = done.count;
	for (int s = 1; s <= 10; s++) {
		perform("run 1s");
		if (is_level(leader_of_all()))
			return;
	}
	/* The same in a word. */
	done.count = first;
	snprintf(done.line[done.count++], LINE_BYTES, "run 10s");
	check_rest();
}

/* --- Runs --- */

static uint64_t drawn;                                  /* the state of the draws */

static uint64_t below(uint64_t bound)
{
	return splitmix_next(&drawn) % bound;
}

static bool one_in(uint64_t n)
{
	return below(n) == 0;
}

static void walk(uint64_t seed);

static void repeat(const struct lines *lines)
{
	for (int i = 0; i < lines->count; i++) {
		bool well = strcmp(lines->line[i], "run 10s") == 0 && is_well();

		if (perform(lines->line[i]) && well)
			check_rest();
	}
}

/* What does not hold, and `done` is how it came to it; nullptr: all holds.  Of these lines, or of a seed. */
static const char *run_once(const struct lines *lines, uint64_t seed)
{
	open_run();
	if (setjmp(failure.jump)) {
		/* A core that asserts is in the midst of a step: it is left as it is. */
		if (!failure.assertion)
			world_release();
		return failure.what;
	}
	if (lines)
		repeat(lines);
	else
		walk(seed);
	world_release();
	shell_configs_release();
	return nullptr;
}

/* --- What is found --- */

/* Fewer lines that fail in the same way. */
static void shrink(struct lines *lines, const char *what)
{
	static struct lines trial;
	int runs = 0;

	for (int size = lines->count / 2; size > 0; size = size > 1 ? (size + 1) / 2 : 0)
		for (int at = lines->count - size; at > -size && runs < SHRINK_RUNS; at -= size) {
			int from = at > 0 ? at : 0, to = at + size;
			const char *why;

			if (to > lines->count)
				continue;
			trial = *lines;
			memmove(trial.line[from], trial.line[to], (size_t)(lines->count - to) * LINE_BYTES);
			trial.count -= to - from;
			why = run_once(&trial, 0);
			runs++;
			if (!why || strcmp(why, what))
				continue;
			*lines = done;
			/* From the end again, once lines go one by one. */
			if (size == 1)
				at = lines->count;
		}
}

/* As tests/node/unit/scenario.h plays it: a core that asserts says nothing. */
static void write_scenario(const struct lines *lines, const char *what, const char *path)
{
	FILE *f = fopen(path, "w+");

	if (!f) {
		fprintf(stderr, "walk: cannot write '%s': %s\n", path, strerror(errno));
		exit(4);
	}
	fprintf(f, "# Does not hold: %s.\n", what);
	for (int i = 0; i < lines->count; i++)
		fprintf(f, "%s\n", lines->line[i]);
	fprintf(f, "status\nlog\n----\n\n");
	rewind(f);
	memset(&watch, 0, sizeof(watch));
	if (setjmp(failure.jump) == 0) {
		struct text is = play(f);

		rewind(f);
		fwrite(is.p, 1, is.length, f);
		free(is.p);
	}
	watch = watched;
	fclose(f);
}

/* --- Asked for --- */

static double seconds(void)
{
	return (double)clock_read_ns(CLOCK_PROCESS_CPUTIME_ID) / 1e9;
}

/* The seeds up to the first that fails; its number, or 0. */
static uint64_t search(uint64_t first, uint64_t last, double limit, const char *into)
{
	static struct lines found;
	char path[4096], what[sizeof(failure.what)];

	for (uint64_t seed = first; seed <= last && seconds() < limit; seed++) {
		const char *why = run_once(nullptr, seed);

		if (!why)
			continue;
		snprintf(what, sizeof(what), "%s", why);
		found = done;
		fprintf(stderr, "walk: %s seed %" PRIu64 ": does not hold: %s\n    after %" PRIu64 " steps, %.1f s\n", walker.name, seed, what,
			steps, seconds());
		shrink(&found, what);
		snprintf(path, sizeof(path), "%s/%s-%" PRIu64 ".txt", into, walker.name, seed);
		write_scenario(&found, what, path);
		fprintf(stderr, "    %d commands: %s\n", found.count, path);
		return seed;
	}
	fprintf(stderr, "walk: %s: %" PRIu64 " steps, %.1f s\n", walker.name, steps, seconds());
	return 0;
}

static int replay(const char *path)
{
	FILE *f = fopen(path, "r");
	const char *volatile why = nullptr;

	if (!f) {
		fprintf(stderr, "walk: cannot open '%s': %s\n", path, strerror(errno));
		return 2;
	}
	open_run();
	if (setjmp(failure.jump) == 0)
		free(play(f).p);
	else
		why = failure.what;
	fclose(f);
	printf("%s: %s%s\n", path, why ? "does not hold: " : "holds", why ? why : "");
	return why != nullptr;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "seeds", required_argument, nullptr, 's' }, { "seconds", required_argument, nullptr, 't' },
		{ "into", required_argument, nullptr, 'i' }, { nullptr, 0, nullptr, 0 },
	};
	uint64_t first = 1, last = CHECK_SEEDS, failed;
	double limit = INFINITY;
	const char *into = ".";
	int rc = 0;

	for (int o; (o = getopt_long(argc, argv, "", options, nullptr)) != -1;) {
		char *end = optarg;

		if (o == 's')
			rc |= sscanf(optarg, "%" SCNu64 "-%" SCNu64, &first, &last) != 2;
		else if (o == 't')
			limit = strtod(optarg, &end);
		else if (o == 'i')
			into = optarg;
		else
			rc = 1;
		rc |= o == 't' && (end == optarg || *end);
	}
	if (rc) {
		fprintf(stderr, "usage: walk [--seeds A-B] [--seconds N] [--into FOLDER] | FILE...\n");
		return 2;
	}
	own = walker.scenarios;
	watch = watched;
	for (int i = optind; i < argc; i++)
		rc |= replay(argv[i]);
	if (optind < argc)
		return rc;
	failed = search(first, last, limit, into);
	printf("1..1\n%sok 1 - %s: all holds on walks from seed %" PRIu64 " on\n", failed ? "not " : "", walker.name, first);
	return failed != 0;
}

#endif
