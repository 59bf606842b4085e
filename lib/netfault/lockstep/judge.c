/*
 * judge: a run that is judged by a command, in the directory where its processes ran; and that directory kept.
 *
 * The command finds there what nodes and clients have written, `trace`, and `output`, what was printed for clients of stdin.
 */
#include "lib/netfault/lockstep/inside.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum { COPY_BYTES = 1 << 16 };

static const char run_directory[] = "run";

/* --- What stdout gets goes into a file, and then on --- */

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
	static char bytes[COPY_BYTES];
	FILE *f = fopen(path, "re");
	size_t got;

	if (!f || dup2(own, STDOUT_FILENO) < 0)
		die(EXIT_SYSTEM, "cannot open '%s': %s", path, strerror(errno));
	close(own);
	/* What goes wrong here, finish() tells at the end. */
	while ((got = fread(bytes, 1, sizeof(bytes), f)) > 0 && fwrite(bytes, 1, got, stdout) == got)
		;
	fclose(f);
}

/* --- A command in the run's directory --- */

__attribute__((noreturn))
static void become(const char *directory, const char *command, const char *name)
{
	int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);

	signal(SIGPIPE, SIG_DFL);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (chdir(directory) || dup2(nothing, STDIN_FILENO) < 0 || dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
		_exit(EXIT_SYSTEM);
	execl("/bin/sh", "sh", "-c", command, name, (char *)NULL);
	_exit(EXIT_SYSTEM);
}

/* As waitpid has it; what it prints is on stderr. */
static int run_there(const char *directory, const char *command, const char *name)
{
	pid_t pid = fork();
	int status = 0, before = signals_came();

	if (pid < 0)
		die(EXIT_SYSTEM, "cannot start '%s': %s", command, strerror(errno));
	if (!pid)
		become(directory, command, name);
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
	if (WIFEXITED(status))
		warn("the judge ended with status %d", WEXITSTATUS(status));
	else
		warn("the judge was killed by signal %d", WTERMSIG(status));
	return EXIT_NO;
}

/* False: cp has said why. */
static bool keep(const struct net_options *o, const char *directory)
{
	char *here = getcwd(NULL, 0), *to = *o->keep == '/' ? must_strdup(o->keep) : path_of(here ? here : ".", o->keep);
	bool done = !run_there(directory, "mkdir -p -- \"$0\" && cp -R . \"$0\"", to);

	free(here);
	free(to);
	return done;
}

enum exit_status judge_all(const struct net_options *o, const char *directory, enum exit_status status)
{
	if (o->judge && status == EXIT_DONE && !signals_came())
		status = judge(o, directory);
	if (o->over.judge)
		status = o->over.judge(o->over.what, directory, status);
	/* What was interrupted is of use to who looks at what a workload did. */
	if (o->keep && (o->over.judge ? status != EXIT_USAGE : !signals_came()) && !keep(o, directory))
		status = EXIT_SYSTEM;
	return status;
}

/* --- All --- */

enum exit_status lockstep_judged(const struct net_options *options)
{
	struct net_options o = *options;
	char *directory = path_of(scratch_open(), run_directory), *output = path_of(scratch_open(), "output");
	char *trace = path_of(directory, "trace"), *kept = path_of(directory, "output");
	char *history = path_of(directory, "history");
	FILE *traced = options->trace ? fopen(options->trace, "we") : NULL;
	enum exit_status status;
	struct input input;
	int own;

	if (options->trace && !traced)
		die(EXIT_SYSTEM, "cannot open '%s': %s", options->trace, strerror(errno));
	input_read(&input);
	o.scratch = true;
	o.trace = trace;
	o.history = o.workload ? history : NULL;
	own = begin_output(output);
	status = run_once(&o, &input, false);
	end_output(output, own);
	if (rename(output, kept))
		die(EXIT_SYSTEM, "cannot make '%s': %s", kept, strerror(errno));
	if (traced)
		twice_keep(trace, traced, options->trace);
	status = judge_all(&o, directory, status);
	input_release(&input);
	free(directory);
	free(output);
	free(trace);
	free(kept);
	free(history);
	run_end();
	return status;
}
