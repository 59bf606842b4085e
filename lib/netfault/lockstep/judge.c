/*
 * judge: runs the --judge command in the run's scratch directory, and copies that directory for --keep.
 *
 * The directory has the files that nodes and clients wrote, `trace`, and `output` (netfault's stdout).
 */
#include "lib/netfault/lockstep/inside.h"
#include "lib/base/path.h"
#include "lib/netfault/failure.h"
#include "lib/base/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* --- Capturing stdout in a file, and printing it afterwards --- */

static int begin_output(const char *path)
{
	int own = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
	int file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);

	if (own < 0 || file < 0 || dup2(file, STDOUT_FILENO) < 0)
		die(EXIT_SYSTEM, "cannot open '%s': %s", path, strerror(errno));
	close(file);
	return own;
}

static void end_output(const char *path, int own)
{
	if (dup2(own, STDOUT_FILENO) < 0)
		die(EXIT_SYSTEM, "cannot use 'stdout': %s", strerror(errno));
	close(own);
	scratch_copy(path, stdout);     /* finish reports an error */
}

/* --- A command in the run's directory --- */

/* Returns the status of waitpid. The command's stdout goes to stderr. */
static int run_there(const char *directory, const char *command, const char *name)
{
	struct spawn s = {
		SPAWN_SHELL(command, name), .directory = directory, .in = SPAWN_NULL, .out = STDERR_FILENO,
		.death_signal = SIGKILL,
	};
	int status = 0, before = signals_came();
	pid_t pid = spawn_must_start(&s, "start a shell");

	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		if (before ? signals_again() : signals_came())
			kill(pid, SIGTERM);
	return status;
}

static enum exit_status judge(const struct net_options *o, const char *directory)
{
	char seed[32];
	int status;

	snprintf(seed, sizeof(seed), "%ju", (uintmax_t)o->fault.seed);
	setenv("FAULTLINE_SEED", seed, 1);
	status = run_there(directory, o->judge, "judge");
	if (!status || signals_came())
		return EXIT_DONE;
	failure_warn_exit(FAILURE_JUDGE, NULL, "the judge", status, "");
	return EXIT_NO;
}

/* On failure, mkdir or cp has printed the reason. */
static bool keep(const struct net_options *o, const char *directory)
{
	char *here = getcwd(NULL, 0), *to = *o->keep == '/' ? must_strdup(o->keep) : path_of(here ? here : ".", o->keep);
	/* A workload writes its logs to the destination. An earlier run may have left its diagram there. */
	bool done = !run_there(directory, o->workload ? "rm -f -- \"$0/why.svg\" && cp -R . \"$0\"" :
			       "mkdir -p -- \"$0\" && rm -f -- \"$0/why.svg\" && cp -R . ../node-logs \"$0\"", to);

	free(here);
	free(to);
	return done;
}

enum exit_status judge_all(const struct net_options *o, enum exit_status status)
{
	const char *directory = scratch_path("run");

	/* What a client recorded before it was cut off can already prove a violation. */
	if (o->judge && (status == EXIT_DONE || failure_record()->source == FAILURE_CUT_OFF) && !signals_came() &&
	    judge(o, directory) != EXIT_DONE)
		status = EXIT_NO;
	if (o->over.judge)
		status = o->over.judge(o->over.what, directory, status);
	/* A workload's files are useful even after an interrupt. */
	if (o->keep && (o->over.judge ? status != EXIT_USAGE : !signals_came()) && !keep(o, directory))
		status = EXIT_SYSTEM;
	return status;
}

/* --- The whole run --- */

enum exit_status lockstep_judged(const struct net_options *options)
{
	struct net_options o = *options;
	const char *output = scratch_path("output"), *kept = scratch_path("run/output");
	FILE *traced = options->trace ? fopen(options->trace, "we") : NULL;
	enum exit_status status;
	struct input input;
	int own;

	if (options->trace && !traced)
		die(EXIT_SYSTEM, "cannot open '%s': %s", options->trace, strerror(errno));
	input_read(&input, options);
	o.scratch = true;
	/* A run of a search writes its trace only if something will read it. */
	o.trace = o.judge || o.keep || traced || !failure_is_wanted() ? scratch_path("run/trace") : "/dev/null";
	if (o.keep && !o.workload)
		words_keep(scratch_path("."), &o);
	o.history = o.workload ? scratch_path("run/history") : NULL;
	own = begin_output(output);
	status = run_once(&o, &input, false);
	end_output(output, own);
	if (rename(output, kept))
		die(EXIT_SYSTEM, "cannot create '%s': %s", kept, strerror(errno));
	if (traced)
		twice_keep(o.trace, traced, options->trace);
	status = judge_all(&o, status);
	input_release(&input);
	run_end();
	return status;
}
