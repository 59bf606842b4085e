/*
 * judge: runs the --judge command in the run's scratch directory, and copies that directory for --keep, with a report.
 *
 * The directory has the files that nodes and clients wrote, `trace`, and `output` (netfault's stdout).
 */
#include "cmd/netfault/trial/judge.h"
#include "lib/base/pattern.h"
#include "cmd/netfault/account/account.h"
#include "cmd/netfault/evidence/blame.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/keep/keep.h"
#include "cmd/netfault/lockstep/freeze.h"
#include "cmd/netfault/report/report.h"
#include "lib/base/os/shell.h"
#include "lib/base/os/spawn.h"
#include "lib/base/os/script.h"
#include "lib/base/write.h"
#include "cmd/netfault/sandbox/scratch.h"
#include "cmd/netfault/sandbox/signals.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { TAIL_BYTES = 1 << 16, SHELL_KILLED = 128 + SIGKILL };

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

/* Copies what the pipe has to stderr, and keeps the end in `tail`.  Returns the result of read. */
static ssize_t relay(int fd, struct buf *tail)
{
	const ssize_t got = read(fd, buf_room(tail, TAIL_BYTES), TAIL_BYTES);

	if (got <= 0)
		return got;
	(void)!write_all(STDERR_FILENO, tail->at + tail->len, (size_t)got);
	tail->len += (size_t)got;
	buf_drop(tail, tail->len - least(tail->len, TAIL_BYTES));
	return got;
}

/* Returns the status of waitpid.  The command's output goes to stderr, and its end to *printed. */
static int run_there(const char *directory, const char *command, const char *name, char **printed)
{
	const struct spawn s = {
		SPAWN_SHELL(command, name), .directory = directory, .in = SPAWN_NULL, .out = SPAWN_PIPE,
		.err = STDOUT_FILENO, .death_signal = SIGKILL,
	};
	struct spawned child;
	struct buf tail = {};
	int status = 0, before = signals_came(), why = spawn_start(&s, &child);

	if (why)
		die(EXIT_SYSTEM, "cannot start a shell: %s", strerror(why));
	/* A tick interrupts each wait.  A background process may hold the pipe after the command has exited. */
	for (bool open = true; waitpid(child.pid, &status, open ? WNOHANG : 0) != child.pid;) {
		open = open && relay(child.out, &tail);
		if (before ? signals_again() : signals_came())
			kill(child.pid, SIGTERM);
	}
	if (poll(&(struct pollfd){ .fd = child.out, .events = POLLIN }, 1, 0) > 0)
		relay(child.out, &tail);
	close(child.out);
	*printed = scratch_text("%.*s", (int)tail.len, tail.len ? tail.at : "");
	buf_release(&tail);
	return status;
}

/* With these lines, a shell or an interpreter reports that a part of the judge is missing or malformed. */
static const char *const cannot_run[] = {
	"^(judge|/.*|[.][.]/caller/.*): (line )?[0-9]+: .*: (command )?not found$", "^judge: [0-9].*: .*/.*: Permission denied$",
	"^(judge|/.*|[.][.]/caller/.*): [0-9]+: Syntax error: ", "^judge: -c: line .*: syntax error",
	"^sh: 0: cannot open ", "^bash: [^ ]+: No such file or directory$",
	"^(.*/)?env: [^ ]+: No such file or directory$", "^timeout: failed to run command ",
	"python.*: can't open file ", "python.*: No module named ", "^ModuleNotFoundError: ",
	"^Can't open perl script ", "^ruby: .* [(]LoadError[)]$", "^Error: Cannot find module ",
	"^Error: Unable to access jarfile ", "^(.*awk|jq): .*open .*[.](awk|jq)[^.a-z]", "^jq: [0-9]+ compile errors?$", nullptr,
};

/* Returns the first line of the text that matches one of the patterns, or nullptr. */
static const char *find_line(const char *text, const char *const *patterns)
{
	for (char *rest = scratch_text("%s", text), *line; (line = strsep(&rest, "\n"));)
		if (pattern_any_matches(patterns, line))
			return line;
	return nullptr;
}

/* Returns the line of the judge's output that shows that it could not run, or nullptr. */
static const char *find_obstacle(const char *printed, int status)
{
	const char *line = find_line(printed, cannot_run);

	/* Python prints a traceback first, unless the script itself does not compile. */
	if (!line && pattern_matches("^  File \"", printed))
		line = find_line(printed, (const char *[]){ "^(Syntax|Indentation|Tab)Error: ", nullptr });
	if (!line && WEXITSTATUS(status) == EXIT_USAGE && strstr(printed, "\n" ERR_HELP_HINT "lincheck "))
		line = find_line(printed, (const char *[]){ "^lincheck: ", nullptr });
	return line;
}

/* Returns why a judge that has failed could not run, or nullptr if it has run.  A pipeline can hide the status. */
static const char *why_not_run(const char *command, const char *directory, int status, const char *printed)
{
	const char *fault = script_fault_of_command(command, directory);

	if (!fault)
		fault = script_fault_of_command(command, nullptr);
	if (WEXITSTATUS(status) == SHELL_CANNOT_RUN || WEXITSTATUS(status) == SHELL_NOT_FOUND)
		return fault ? fault : "a command is missing or not executable";
	return fault ? fault : find_obstacle(printed, status);
}

/* Returns the last line that is not empty, or "". */
static const char *last_line(const char *text)
{
	const char *last = "";

	for (char *rest = scratch_text("%s", text), *line; (line = strsep(&rest, "\n"));)
		last = *line ? line : last;
	return last;
}

/* *output gets the end of what the judge has printed. */
static enum exit_status judge(const struct net_options *o, const char *directory, char **output)
{
	const char *why, *printed;
	bool killed;
	int status;

	setenv("FAULTLINE_SEED", scratch_text("%ju", (uintmax_t)o->faults.model.seed), 1);
	status = run_there(directory, judge_paths(o->trial.judge, directory), "judge", output);
	printed = *output;
	if (!status || signals_came())
		return EXIT_DONE;
	blame_output(printed, strlen(printed));
	blame_exit(status, printed, false);
	why = why_not_run(o->trial.judge, directory, status, printed);
	if (why) {
		failure_warn(FAILURE_INPUT, "", "cannot run --judge '%s': %s", o->trial.judge, why);
		return blame_settle(EXIT_USAGE);
	}
	/* lincheck has run out of time or memory.  A client that was cut off remains the failure. */
	why = find_line(printed, (const char *[]){ "(^|: )unknown: ", nullptr });
	if (why && WEXITSTATUS(status) == EXIT_SYSTEM && strstr(o->trial.judge, "lincheck") &&
	    failure_record()->source != FAILURE_CUT_OFF) {
		failure_warn(FAILURE_STUCK, "", "the judge has reached no verdict: %s", why);
		return blame_settle(EXIT_SYSTEM);
	}
	/* SIGKILL comes from a limit or from the kernel's OOM killer, and is not a verdict. */
	killed = WTERMSIG(status) == SIGKILL || WEXITSTATUS(status) == SHELL_KILLED;
	failure_warn_exit(killed ? FAILURE_SYSTEM : FAILURE_JUDGE, nullptr, "the judge", status, "");
	failure_narrow(last_line(printed));
	/* A search quotes the line before this message as the cause.  After a silent judge, that would be any line of the run. */
	if (!*last_line(printed))
		failure_record()->log_bytes = 0;
	return blame_settle(EXIT_NO);
}

enum exit_status judge_coverage(const struct net_options *o, enum exit_status status)
{
	struct failure *f = failure_record();
	struct buf warnings = {}, line = {};

	if (!o->trial.account || status != EXIT_DONE || signals_came() || freeze_has_happened())
		return status;
	status = account_settle(o->trial.account, !failure_is_wanted(), &warnings) ? EXIT_DONE : EXIT_NO;
	account_put(o->trial.account, &line);
	if (!failure_is_wanted() && (f->coverage.counts.histories || o->trial.strict))
		warn("%.*s", (int)line.len, line.at);
	snprintf(f->measurements, sizeof(f->measurements), FAILURE_ROW "%.*s\n", "coverage", (int)line.len, line.at);
	buf_putc(&warnings, '\0');
	for (char *rest = warnings.at; *rest;) {
		const char *gap = strsep(&rest, "\n");

		warn("warning: %s", gap);
		failure_add_warning_row(gap);
	}
	buf_release(&warnings);
	buf_release(&line);
	return status;
}

static bool copy_to_stage(const struct net_options *o, const char *directory, const char *stage)
{
	const char *here = getenv("FAULTLINE_HOME");
	const char *to = *stage == '/' ? stage : scratch_text("%s/%s", here ? here : ".", stage);
	char *printed;

	/* A workload writes its logs to the destination. */
	if (!run_there(directory, o->cluster.workload ? "cp -R . \"$0\"" : "cp -R . ../node-logs \"$0\"", to, &printed))
		return true;
	failure_warn(FAILURE_SYSTEM, "", "cannot keep the run in '%s': %s", o->trial.keep,
		     *printed ? strsep(&printed, "\n") : "cp has failed");
	return false;
}

static void put_verdict(struct report *r, const struct net_options *o, char *judge_output)
{
	const struct failure *f = failure_record();
	const char *last = f->source == FAILURE_JUDGE && judge_output ? last_line(judge_output) : "";

	buf_printf(&r->verdict, "seed %ju %s", (uintmax_t)o->faults.model.seed,
		   r->failed ? "fails: " : freeze_has_happened() ? "was stopped by --stop" : "passes");
	if (!r->failed)
		return;
	if (*f->error)
		buf_printf(&r->verdict, "%s: %s; ", f->dead, f->error);
	else if (*last)
		buf_printf(&r->verdict, "%s; ", last);
	buf_puts(&r->verdict, *f->message ? f->message : "see its stderr");
}

/* Writes index.html for a single run without a workload.  Returns false after a warning. */
static bool write_report(const struct net_options *o, const char *stage, const struct input *input, bool failed,
			 char *judge_output)
{
	const struct failure *f = failure_record();
	struct report r = {
		.directory = stage, .kept = o->trial.keep, .failed = failed, .virtual_time = true, .hosts = o->virtual_time.hosts,
		.base_ns = net_history_start_ns(o, false), .at_ns = failed ? f->at_ns : 0, .unrepeatable = f->unrepeatable,
	};
	bool written;

	report_reserve(&r, false);
	put_verdict(&r, o, judge_output);
	written = report_command(&r, o, input->count ? &input->text : nullptr);
	report_explain_judged(&r, o->trial.judge, f);
	if (!failed || f->source == FAILURE_GAP)
		buf_printf(&r.rows, "%s%s", f->measurements, f->rows);
	written &= report_write(&r, true);
	report_release(&r);
	return written;
}

/* A workload's files are useful even after an interrupt, and an interrupt is the normal end of --stop. */
static bool is_kept(const struct net_options *o, enum exit_status status)
{
	if (failure_is_staged())
		return status == EXIT_NO && !signals_came();
	return o->trial.keep && (o->trial.over.judge ? status != EXIT_USAGE : !signals_came() || freeze_has_happened());
}

static enum exit_status keep_run(const struct net_options *o, const struct input *input, enum exit_status status,
				 char *judge_output)
{
	/* A workload and a search write their own reports. */
	const bool reports = !o->cluster.workload && !failure_is_wanted() && status <= EXIT_NO;
	const char *stage = keep_stage();
	bool complete;

	if (!stage) {
		failure_warn(FAILURE_SYSTEM, "", "cannot keep the run in '%s': %s", o->trial.keep, strerror(errno));
		return EXIT_SYSTEM;
	}
	complete = copy_to_stage(o, scratch_path("run"), stage) &&
		   (!reports || write_report(o, stage, input, status == EXIT_NO, judge_output));
	complete &= keep_publish();
	return complete ? status : EXIT_SYSTEM;
}

enum exit_status judge_all(const struct net_options *o, const struct input *input, enum exit_status status)
{
	char *output = nullptr;
	const char *directory = scratch_path("run");
	/* What a client recorded before it was cut off can already prove a violation. */
	const bool judged = status == EXIT_DONE || failure_record()->source == FAILURE_CUT_OFF;

	if (o->trial.judge && judged && !signals_came() && !freeze_has_happened()) {
		enum exit_status verdict = judge(o, directory, &output);

		status = verdict == EXIT_DONE ? status : verdict;
	}
	if (o->trial.over.judge)
		status = o->trial.over.judge(o->trial.over.what, directory, status);
	else
		status = judge_coverage(o, status);
	return is_kept(o, status) ? keep_run(o, input, status, output) : status;
}
