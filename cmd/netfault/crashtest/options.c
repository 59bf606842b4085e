/* options: see options.h. */
#include "cmd/netfault/crashtest/options.h"
#include "lib/base/cli/duration.h"
#include "lib/base/clock.h"
#include "cmd/netfault/crashtest/crashtest.h"

#include <sched.h>
#include <sys/stat.h>

#define SECOND_NS UINT64_C(1000000000)
#define DEFAULT_TIME_NS (300 * SECOND_NS)

enum option { OPT_SETUP = 256, OPT_CHECK, OPT_DISK, OPT_SEED, OPT_POINT, OPT_TIME, OPT_JOBS, OPT_KEEP };

static const struct opt options[] = {
	{ OPT_SETUP, "setup", "COMMAND", .help = "create the initial files, which count as flushed" },
	{ OPT_CHECK, "check", "COMMAND", .help = "recover, and exit with 0 if the files are acceptable" },
	{ OPT_DISK, "disk", "MODEL", .help = "choose what a power failure can lose (ext4)", OPT_CHOICE, "ext4 posix" },
	{ OPT_SEED, "seed", "N", .help = "set the seed of the program's run and of the sample of states (1)" },
	{ OPT_POINT, "point", "N", .help = "test only the N-th crash point" },
	{ OPT_TIME, "time", "T", .help = "skip points as needed to finish in about T (5m)" },
	{ OPT_JOBS, "jobs", "N", .help = "run N checks in parallel (the number of processors)" },
	{ OPT_KEEP, "keep", "DIR", .help = "keep the first damaged state in this new directory (crash-test)", OPT_DIRECTORY },
};

static const struct opt_tool tool = {
	.name = CRASH_TEST_NAME,
	.usage = CRASH_TEST_NAME " [options] --check COMMAND -- PROGRAM [ARGUMENT ...]",
	.purpose = "Runs a program in a scratch directory, and simulates a kill and a power failure at each of its file calls and "
		   "after its exit.  Runs the check on each state that the files can be left in.",
	.options = options,
	.count = sizeof(options) / sizeof(*options),
	.ending = "The check finds the program's output so far in the files $FAULTLINE_STDOUT and $FAULTLINE_STDERR.  "
		  "$FAULTLINE_EXITED is 1 after its exit, and otherwise 0.  $FAULTLINE_HOME is the current directory.\n"
		  "Exit status: 0 safe, 1 a check fails, 2 usage or no verdict, 4 system.  See faultline-crash-test(1).",
	.brief = {
		.summary = "Simulate a power failure at each file call of a program, and run a check on\n"
			   "each state that its files can be left in.",
		.examples = "faultline crash-test --setup 'echo old >f' --check 'grep -qE \"old|new\" f' \\\n"
			    "-- sh -c 'echo new >t; mv t f'  # fails, and names the missing fsync\n"
			    "faultline crash-test --setup 'echo old >f' --check 'grep -qE \"old|new\" f' \\\n"
			    "-- sh -c 'echo new >t; sync t; mv t f'  # passes\n"
			    "faultline crash-test --setup 'seq 9 >f' --check 'grep 9 f || gzip -t f.gz' \\\n"
			    "-- gzip --synchronous f  # passes",
		.options = "setup check disk time keep",
	},
};

static unsigned count_processors(void)
{
	cpu_set_t cpus;

	return sched_getaffinity(0, sizeof(cpus), &cpus) ? 1 : (unsigned)earlier((uint64_t)CPU_COUNT(&cpus), CRASH_JOBS_MAX);
}

static void set_option(struct crash_options *o, const struct opt_state *given, enum option id)
{
	static const char *const models[] = { "posix", "ext4", nullptr };

	switch (id) {
	case OPT_SETUP: o->setup = opt_last(given, o->setup); break;
	case OPT_CHECK: o->check = opt_last(given, o->check); break;
	case OPT_DISK: o->ext4 = opt_choice(given, "model", given->argument, models); break;
	case OPT_SEED: o->seed = opt_number(given, 0, UINT64_C(1) << 53); break;
	case OPT_POINT: o->point = opt_number(given, 1, UINT32_MAX); break;
	case OPT_TIME: o->time_ns = duration_option(given, SECOND_NS, SECOND_NS * 3600 * 24); break;
	case OPT_JOBS: o->jobs = (unsigned)opt_number(given, 1, CRASH_JOBS_MAX); break;
	case OPT_KEEP: o->keep = given->argument; break;
	}
}

struct crash_options crash_options_parse(int argc, char **argv)
{
	struct crash_options o = { .ext4 = true, .seed = 1, .time_ns = DEFAULT_TIME_NS, .jobs = count_processors() };
	struct opt_state given;
	struct stat st;

	opt_init(&given, &tool, argc, argv);
	for (int id; (id = opt_next(&given)) != -1;)
		set_option(&o, &given, (enum option)id);
	if (!o.check || !o.check[strspn(o.check, " \t\n")])
		die_usage("--check is missing: give a command that fails if the files are damaged");
	if (given.operand == argc)
		die_usage("PROGRAM is missing");
	if (o.keep && (!*o.keep || !lstat(o.keep, &st)))
		die_usage("--keep '%s': must name a directory that does not exist yet", o.keep);
	o.argv = argv + given.operand;
	return o;
}

void crash_options_print(struct buf *b, const struct crash_options *o, uint64_t point)
{
	buf_printf(b, CRASH_TEST_NAME " --point %ju%s", (uintmax_t)point, o->ext4 ? "" : " --disk posix");
	if (o->seed != 1)
		buf_printf(b, " --seed %ju", (uintmax_t)o->seed);
	if (o->time_ns > DEFAULT_TIME_NS)
		buf_printf(b, " --time %jus", (uintmax_t)(o->time_ns / SECOND_NS));
	if (o->setup) {
		buf_puts(b, " --setup");
		buf_put_shell_word(b, o->setup);
	}
	buf_puts(b, " --check");
	buf_put_shell_word(b, o->check);
	buf_puts(b, " --");
	for (char **word = o->argv; *word; word++)
		buf_put_shell_word(b, *word);
}
