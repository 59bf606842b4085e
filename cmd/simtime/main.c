/*
 * simtime: runs a program in virtual time.  The options; the work is in cmd/simtime.
 */
#include <stdlib.h>
#include <string.h>

#include "lib/base/cli/date.h"
#include "lib/base/cli/duration.h"
#include "lib/base/err.h"
#include "lib/base/cli/opt.h"
#include "lib/base/os/init.h"
#include "cmd/simtime/kit/notice.h"
#include "cmd/simtime/simtime.h"
#include "lib/base/os/script.h"
#include "lib/format/virtual.h"

enum option { OPT_SEED = 256, OPT_START, OPT_TWICE, OPT_UNTIL };

static const struct opt options[] = {
	{ OPT_SEED, "seed", "N", "set the random seed, which reproduces the run (1)", OPT_TEXT, nullptr, nullptr },
	{ OPT_START, "start", "DATE", "start the clock at DATE: now, 2026-01-31, 2026-01-31T12:00:00Z or a Unix time "
	  "(chosen by the seed)", OPT_TEXT, nullptr, nullptr },
	{ OPT_TWICE, "twice", nullptr, "run twice; compare the output and exit status", OPT_TEXT, nullptr, nullptr },
	{ OPT_UNTIL, "until", "T", "stop the program at virtual time T, for a debugger", OPT_TEXT, nullptr, nullptr },
};

static const struct opt_tool tool = {
	.name = "simtime",
	.usage = "simtime [options] -- PROGRAM [ARGUMENT ...]",
	.purpose = "Runs a program, with its threads and child processes, in virtual time.  Waits take no real time, "
		   "and the same seed reproduces the run.",
	.options = options,
	.count = sizeof(options) / sizeof(*options),
	.ending = "Exit status: PROGRAM's, or 1 runs differ, 2 usage, 4 system, 126 cannot run, 127 not found.  See simtime(1).",
	.brief = {
		.summary = "Run an unmodified program deterministically in virtual time.  Waits take no\n"
			   "real time, and the same seed reproduces the run.",
		.examples = "simtime -- sh -c 'sleep 3600; echo done'  # prints done immediately\n"
			    "simtime --seed 7 -- od -An -N4 -tx4 /dev/urandom  # the same on each run\n"
			    "simtime --start 2030-01-01 -- date -u +%F  # prints 2030-01-01",
		.options = "seed start twice until",
	},
	.has_free_operand = true,
};

static uint64_t read_start(const struct opt_state *o)
{
	if (!strcmp(o->argument, "now"))
		warn("--start %s reproduces this run", date_now());
	return date_option(o);
}

int main(int argc, char **argv)
{
	struct simtime_options run = { .seed = 1, .until_ns = UINT64_MAX };
	struct opt_state o;
	bool twice = false;
	int id;

	hold_descriptors();
	init_if_first(argv);
	notice_open();
	opt_init(&o, &tool, argc, argv);
	while ((id = opt_next(&o)) != -1) {
		if (id == OPT_SEED)
			run.seed = opt_number(&o, 0, UINT64_C(1) << 53);
		else if (id == OPT_START)
			run.start_s = read_start(&o);
		else if (id == OPT_TWICE)
			twice = true;
		else if (id == OPT_UNTIL)
			run.until_ns = duration_option(&o, 0, UINT64_MAX / 2);
	}
	if (twice && run.until_ns != UINT64_MAX)
		die_usage("--until and --twice do not go together");
	if (o.operand == argc)
		die_usage("PROGRAM is missing");
	run.argv = argv + o.operand;
	/* The exec may succeed and leave the failure to an interpreter.  Under netfault, netfault names the cause. */
	run.script_fault = getenv(VIRTUAL_ENV) ? nullptr : script_fault_of_argv(run.argv, nullptr);
	if (run.script_fault)
		warn("%s", run.script_fault);
	if (twice)
		finish(simtime_twice(&run));
	simtime_exit(simtime_run(&run).status);
}
