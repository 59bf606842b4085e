/* search: runs seeds or plans, and counts the findings by their kind. README.md in this directory says how to use it. */
#include "lib/base/err.h"
#include "tests/node/search/trial.h"

#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

enum { KINDS_MAX = 100 };

static const char usage[] =
	"usage: search [OPTION...] [+FEATURE | -FEATURE]... [PLAN...]\n"
	"  --seeds FROM-TO   run these seeds; the default is 1-100 if no plan is given\n"
	"  --time SECONDS    stop after this much processor time\n"
	"  --first           stop at the first finding\n"
	"  --shrink SECONDS  processor time for shrinking a plan of each kind of finding (30)\n"
	"  --into DIR        write those plans there (.)\n"
	"  --transcript      print all that happens\n"
	"  --bin DIR         the virtual nodes (virtual, beside this program)\n"
	"  --tap             print the results in the Test Anything Protocol\n";

static struct {
	uint64_t from, to;
	double seconds, shrink_seconds;
	const char *into;
	bool first, tap;
} options = { .seconds = 1e9, .shrink_seconds = 30, .into = "." };

static struct kind {
	char text[KIND_BYTES];
	uint64_t count, seed;
	char *plan;                     /* the shortest */
} kinds[KINDS_MAX];
static size_t kind_count;
static unsigned tests;

static void result(bool good, const char *name)
{
	if (options.tap)
		printf("%sok %u - %s\n", good ? "" : "not ", ++tests, name);
}

static void note(const struct outcome *outcome, unsigned i, const char *source, const char *plan, uint64_t seed)
{
	struct kind *k = kinds;

	while (k < kinds + kind_count && strcmp(k->text, outcome->finding[i].kind))
		k++;
	if (k == kinds + KINDS_MAX)
		return;
	if (!k->count++) {
		kind_count++;
		memcpy(k->text, outcome->finding[i].kind, KIND_BYTES);
		printf("%s, after %.1f s: %s\n    %s\n", source, trial_seconds(), k->text, outcome->finding[i].detail);
	}
	if (!k->plan || strlen(plan) < strlen(k->plan)) {
		free(k->plan);
		k->plan = must_strdup(plan);
		k->seed = seed;
	}
}

static void run_seeds(void)
{
	uint64_t runs = 0, live = 0, entries = 0, steps = 0, fragmented = 0, expiries = 0;
	double began = trial_seconds();
	size_t kinds_before = kind_count;
	char name[64];

	for (uint64_t seed = options.from; seed <= options.to && trial_seconds() < options.seconds; seed++) {
		const struct outcome *outcome = trial(nullptr, seed);

		snprintf(name, sizeof(name), "seed %" PRIu64, seed);
		for (unsigned i = 0; i < outcome->findings; i++)
			note(outcome, i, name, outcome->plan, seed);
		runs++;
		live += outcome->live;
		entries += outcome->entries;
		steps += outcome->steps;
		expiries += outcome->expiries;
		fragmented += outcome->joined > 0;
		if (options.first && kind_count)
			break;
	}
	printf("# %" PRIu64 " seeds in %.1f s of processor time: %" PRIu64 " entries, %" PRIu64 " steps, %" PRIu64
	       " seeds checked for progress, %" PRIu64 " with fragments, %" PRIu64 " expired keys\n", runs,
	       trial_seconds() - began, entries, steps, live, fragmented, expiries);
	result(kind_count == kinds_before, "the seeds of the search break no promise");
}

static void run_plan(const char *path)
{
	FILE *file = fopen(path, "re");
	const struct outcome *outcome;
	char *plan = nullptr;
	size_t room = 0;

	if (!file || getdelim(&plan, &room, '\0', file) < 0)
		die(EXIT_USAGE, "cannot read '%s': %s", path, strerror(errno));
	fclose(file);
	outcome = trial(plan, 0);
	for (unsigned i = 0; i < outcome->findings; i++)
		note(outcome, i, path, plan, 0);
	result(!outcome->findings, path);
	free(plan);
}

static void keep(const struct kind *k)
{
	char *plan = trial_shrink(k->plan, k->text, options.shrink_seconds);
	char *path = text_of("%s/search-%" PRIu64 "-%zu.plan", options.into, k->seed, (size_t)(k - kinds) + 1);
	FILE *file = fopen(path, "we");

	if (!file || fprintf(file, "# %s\n%s", k->text, plan) < 0 || fclose(file))
		die(EXIT_SYSTEM, "cannot write '%s': %s", path, strerror(errno));
	printf("%6" PRIu64 "  %s: %s\n", k->count, k->text, path);
	free(path);
	free(plan);
}

static bool take_value(const char *name, const char *value)
{
	if (!strcmp(name, "--seeds")) {
		if (sscanf(value, "%" SCNu64 "-%" SCNu64, &options.from, &options.to) == 1)
			options.to = strchr(value, '-') ? NEVER - 1 : options.from;
		return options.from;
	}
	if (!strcmp(name, "--time"))
		return sscanf(value, "%lf", &options.seconds) == 1;
	if (!strcmp(name, "--shrink"))
		return sscanf(value, "%lf", &options.shrink_seconds) == 1;
	if (!strcmp(name, "--into"))
		return *(options.into = value);
	return !strcmp(name, "--bin") && (world.bin = realpath(value, nullptr));
}

/* Returns the number of words taken, or 0 for a bad one. */
static int take_option(char **word)
{
	bool *flag = !strcmp(*word, "--first") ? &options.first : !strcmp(*word, "--tap") ? &options.tap :
		!strcmp(*word, "--transcript") ? &world.tells : nullptr;

	if (flag)
		return *flag = true;
	if (draw_force(*word))
		return 1;
	return word[1] && take_value(word[0], word[1]) ? 2 : 0;
}

int main(int argc, char **argv)
{
	char self[PATH_MAX];
	int at = 1;

	err_tool("search");
	setvbuf(stdout, nullptr, _IOLBF, 0);
	for (int taken; at < argc && (*argv[at] == '-' || *argv[at] == '+'); at += taken) {
		taken = take_option(argv + at);
		if (!taken) {
			fputs(usage, stderr);
			return EXIT_USAGE;
		}
	}
	if (!world.bin)
		world.bin = text_of("%s/virtual", realpath("/proc/self/exe", self) ? dirname(self) : ".");
	if (!options.from && at == argc)
		take_value("--seeds", options.seconds < 1e9 ? "1-" : "1-100");
	for (; at < argc; at++)
		run_plan(argv[at]);
	if (options.from)
		run_seeds();
	if (options.tap)
		printf("1..%u\n", tests);
	/* A transcript is for reading: it leaves no files. */
	for (size_t i = 0; i < kind_count && !world.tells; i++)
		keep(&kinds[i]);
	finish(kind_count ? EXIT_NO : EXIT_DONE);
}
