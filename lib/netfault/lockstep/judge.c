/*
 * judge: runs the --judge command in the run's scratch directory, and copies that directory for --keep.
 *
 * The directory has the files that nodes and clients wrote, `trace`, and `output` (netfault's stdout).
 */
#include "lib/netfault/lockstep/inside.h"
#include "lib/netfault/failure.h"
#include "lib/base/shell.h"
#include "lib/base/spawn.h"
#include "lib/base/script.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* --- Capturing stdout in a file, and printing it afterwards --- */

int judge_capture(void)
{
	const char *path = scratch_path("output");
	int own = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
	int file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);

	if (own < 0 || file < 0 || dup2(file, STDOUT_FILENO) < 0)
		die(EXIT_SYSTEM, "cannot open '%s': %s", path, strerror(errno));
	close(file);
	return own;
}

void judge_end_capture(int own)
{
	const char *path = scratch_path("output"), *kept = scratch_path("run/output");

	if (dup2(own, STDOUT_FILENO) < 0)
		die(EXIT_SYSTEM, "cannot use 'stdout': %s", strerror(errno));
	close(own);
	scratch_copy(path, stdout);     /* finish reports an error */
	if (rename(path, kept))
		die(EXIT_SYSTEM, "cannot create '%s': %s", kept, strerror(errno));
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
	const char *fault;
	char suffix[SCRIPT_FAULT_BYTES + 2] = "";
	int status;

	setenv("FAULTLINE_SEED", scratch_text("%ju", (uintmax_t)o->fault.seed), 1);
	status = run_there(directory, o->judge, "judge");
	if (!status || signals_came())
		return EXIT_DONE;
	fault = script_fault_of_command(o->judge, directory);
	if (o->hosts && (WEXITSTATUS(status) == SHELL_CANNOT_RUN || WEXITSTATUS(status) == SHELL_NOT_FOUND)) {
		failure_warn(FAILURE_INPUT, "", "cannot run --judge '%s': %s", o->judge,
			     fault ? fault : "a command is missing or not executable");
		return EXIT_USAGE;
	}
	if (fault)
		snprintf(suffix, sizeof(suffix), ": %s", fault);
	failure_warn_exit(FAILURE_JUDGE, NULL, "the judge", status, suffix);
	return EXIT_NO;
}

/* On failure, mkdir or cp has printed the reason. */
static bool keep(const struct net_options *o, const char *directory)
{
	const char *here = getenv("FAULTLINE_HOME");
	const char *to = *o->keep == '/' ? o->keep : scratch_text("%s/%s", here ? here : ".", o->keep);

	/* A workload writes its logs to the destination. An earlier run may have left its diagram there. */
	return !run_there(directory, o->workload ? "rm -f -- \"$0/why.svg\" && cp -R . \"$0\"" :
			  "mkdir -p -- \"$0\" && rm -f -- \"$0/why.svg\" && cp -R . ../node-logs \"$0\"", to);
}

enum exit_status judge_all(const struct net_options *o, enum exit_status status)
{
	const char *directory = scratch_path("run");

	/* What a client recorded before it was cut off can already prove a violation. */
	if (o->judge && (status == EXIT_DONE || failure_record()->source == FAILURE_CUT_OFF) && !signals_came()) {
		enum exit_status judged = judge(o, directory);

		status = judged == EXIT_DONE ? status : judged;
	}
	if (o->over.judge)
		status = o->over.judge(o->over.what, directory, status);
	/* A workload's files are useful even after an interrupt. */
	if (o->keep && (o->over.judge ? status != EXIT_USAGE : !signals_came()) && !keep(o, directory))
		status = EXIT_SYSTEM;
	return status;
}
