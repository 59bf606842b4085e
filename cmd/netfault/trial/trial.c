/* trial: see trial.h */
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/base/os/shell.h"
#include "lib/base/visible.h"
#include "cmd/netfault/account/account.h"
#include "cmd/netfault/evidence/blame.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/lockstep/turn/input.h"
#include "cmd/netfault/realtime/net.h"
#include "cmd/netfault/sandbox/scratch.h"
#include "cmd/netfault/sandbox/signals.h"
#include "cmd/netfault/trial/inside.h"
#include "cmd/netfault/trial/virtual.h"

#include <fcntl.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

/* For atexit: an exit before any node has run removes the directory. */
static struct trial *running;

static void discard_unless_started(void)
{
	if (!running->started)
		output_dir_discard(running);
}

/* --- The verdict --- */

/* lincheck's exit status decides. `why` has its option or nothing, and gets its verdict or its error. */
static bool check_history(struct report *report, struct buf *why)
{
	static const char tool[] = "lincheck: ";
	char option[48], arguments[64];
	int status;

	snprintf(option, sizeof(option), "%.*s", (int)why->len, why->len ? why->at : "");
	snprintf(arguments, sizeof(arguments), "%s history --all", option);
	why->len = 0;
	status = shell_runs(report->directory, (const char *[]){ "lincheck", "history", *option ? option : nullptr, nullptr },
			    why);
	blame_output(why->at, why->len);
	blame_exit(status, "", false);
	buf_putc(why, '\0');
	buf_drop(why, strncmp(why->at, tool, strlen(tool)) ? 0 : strlen(tool));
	why->len = strcspn(why->at, "\n");
	if (WIFEXITED(status) && WEXITSTATUS(status) == EXIT_NO)
		report_contradiction(report, arguments, why);
	else if (!WIFEXITED(status) || WEXITSTATUS(status) >= EXIT_SYSTEM)
		failure_warn(FAILURE_SYSTEM, "", "lincheck has reached no verdict: %s", WIFSIGNALED(status) ?
			     strsignal(WTERMSIG(status)) : scratch_text("%.*s", (int)why->len, why->at));
	return !status;
}

static bool check_workload(struct trial *t, const struct maelstrom_finding *found, struct buf *why)
{
	enum maelstrom_verdict verdict = maelstrom_check(t->workload, why);
	struct report *r = &t->report;

	if (found->anomaly) {
		snprintf(r->anomaly, sizeof(r->anomaly), "%s", found->anomaly);
		for (size_t i = 0; i < least(found->lines, REPORT_LINES_MAX); i++)
			r->culprit = r->line[i] = found->line[i];
		r->at_ns = found->ns;
	}
	/* The sentence of a node failure starts with the node's name. */
	if (!strcmp(r->anomaly, "node failure"))
		snprintf(r->node, sizeof(r->node), "%.*s", (int)strcspn(why->at, " "), why->at);
	if (*r->node && *failure_error(r->node))
		buf_printf(why, "; its stderr: %s", failure_error(r->node));
	return verdict == MAELSTROM_BY_HISTORY ? check_history(r, why) : verdict == MAELSTROM_YES;
}

/* Adds the reasons why a pass proves little to the rows, and to the results. */
static void add_warnings(struct trial *t, struct buf *lines)
{
	buf_putc(lines, '\0');
	for (char *line = strtok(lines->at, "\n"); line; line = strtok(nullptr, "\n")) {
		buf_printf(&t->report.rows, FAILURE_ROW "%s\n", "warning", line);
		buf_puts(&t->warnings, t->warnings.len ? "," : "");
		wire_put_string(&t->warnings, line, strlen(line));
	}
}

/* Returns false if --strict fails the run.  The other gaps become warnings. */
static bool settle_account(struct trial *t, const struct maelstrom_results *r)
{
	struct account *a = t->net.trial.account;

	if (!t->net.lockstep)
		account_read(a, t->history, 0, r->end_ns);
	for (const char *gap = nullptr; (gap = buf_next_string(r->gaps, gap));)
		account_add_gap(a, gap);
	t->is_settled = true;
	/* A shrunk run has only a few operations, and must pass once its bug is fixed. */
	return account_settle(a, !failure_is_wanted() && !t->options.only, r->warnings);
}

/* A run that the system has broken proves nothing about the nodes. */
static void withhold_verdict(struct trial *t, struct buf *why)
{
	failure_stop(FAILURE_SYSTEM);
	why->len = 0;
	buf_printf(why, "no verdict: %s", failure_record()->message);
	buf_printf(&t->report.verdict, "%s: %.*s", t->name, (int)why->len, why->at);
	printf("%s: no verdict\n", t->name);
	*t->report.anomaly = '\0';
	t->report.failed = true;
}

/* Prints the verdict, and records it for a search and for the report. */
static void print_verdict(struct trial *t, const struct maelstrom_results *r, bool right, enum exit_status status,
			  struct buf *why)
{
	struct buf passed = {};

	failure_clock(&t->report.at_ns);
	if (right)
		printf("%s: %.*s\n", t->name, (int)why->len, why->at);
	else
		failure_warn(FAILURE_WORKLOAD, r->finding->anomaly ? r->finding->check : "result ", "%s%s: %.*s",
			     t->name, failure_is_wanted() ? "" : " fails", (int)why->len, why->at);
	results_passed(r, &t->options.limits, &passed);
	if (passed.len) {
		failure_warn(FAILURE_JUDGE, "", "%s is outside its limits: %.*s", t->name, (int)passed.len, passed.at);
		if (right)
			failure_narrow(failure_record()->message);
		buf_printf(why, "; outside its limits: %.*s", (int)passed.len, passed.at);
	}
	t->report.failed = !right || passed.len;
	if (!t->report.failed && status == EXIT_DONE && !settle_account(t, r)) {
		t->report.failed = true;
		buf_printf(why, "; but %s", failure_record()->message);
	}
	buf_printf(&t->report.verdict, "%s%s: %.*s", t->name, t->report.failed ? " fails" : "", (int)why->len, why->at);
	if (right)
		add_warnings(t, r->warnings);
	buf_release(&passed);
}

/*
 * Prints the new rows, and with `recorded` also passes them to a search. SIGPIPE is deferred, so that the
 * directory is completed after `| head`.
 */
static void print_rows(struct trial *t, bool recorded)
{
	struct failure *f = failure_record();
	size_t start = t->printed, len = t->report.rows.len - start;

	if (len)
		visible_print(stdout, t->report.rows.at + start, len);
	if (len && recorded)
		strncat(f->rows, t->report.rows.at + start, least(len, sizeof(f->rows) - strlen(f->rows) - 1));
	t->printed += len;
	t->unread |= flush_answers() == EPIPE;
}

static bool write_results(struct trial *t, const struct maelstrom_results *r, const struct buf *why,
			  enum exit_status status)
{
	struct failure *f = failure_record();
	/* An interrupted run skips the slow diagram. */
	const bool draw = maelstrom_over(t->workload) || f->source == FAILURE_NODE || !r->count.ops;
	struct buf json = {};
	bool written;

	results_json(r, t, why, &json);
	written = path_write(t->report.directory, report_name(&t->report, "results.json").s, json.at, json.len);
	if (status != EXIT_DONE && !t->report.failed)
		buf_printf(&t->report.verdict, "; but the run failed: %s", *f->message ? f->message : "see its stderr");
	t->report.failed |= status != EXIT_DONE;
	if (!failure_is_wanted())
		written &= report_write(&t->report, draw);
	else if (draw)
		report_draw(&t->report);
	print_rows(t, true);
	buf_release(&json);
	return written;
}

/* Shows progress on a terminal, in a line that the next one overwrites. */
static void show(void *what, uint64_t now_ns)
{
	const struct trial *t = what;

	fprintf(stderr, "%ju s, %ju operations\033[K\r", (uintmax_t)(now_ns / 1000000000), (uintmax_t)maelstrom_count(t->workload).ops);
}

/* Called after the nodes have exited: see struct net_over. */
static enum exit_status finish_run(void *what, const char *directory, enum exit_status status)
{
	struct trial *t = what;
	struct buf why = {};
	struct maelstrom_results r = maelstrom_results(t->workload);
	bool right, broken, keeps;

	if (status == EXIT_USAGE)
		return status;          /* a node could not be started */
	t->started = true;
	if (t->net.trial.over.show)
		fputs("\033[K", stderr);
	t->report.directory = directory ? directory : t->directory;
	t->report.kept = t->net.trial.keep;
	output_dir_link_trace(t);
	report_reserve(&t->report, false);
	t->report.unrepeatable = failure_record()->unrepeatable;
	right = check_workload(t, r.finding, &why);
	if (t->report.culprit)
		blame_forget_refusals();
	if (blame_settle(right || status != EXIT_DONE ? status : EXIT_NO) == EXIT_SYSTEM)
		status = EXIT_SYSTEM;
	broken = !right && status == EXIT_SYSTEM;
	if (broken)
		withhold_verdict(t, &why);
	else
		print_verdict(t, &r, right, status, &why);
	if (!strcmp(r.finding->check, "unavailable cas all"))
		snprintf(failure_record()->hint, sizeof(failure_record()->hint),
			 "to test a register without cas, use --workload lin-kv:mix=read,write");
	keeps = t->net.trial.keep && (!failure_is_staged() || ((t->report.failed || status != EXIT_DONE) && !signals_came()));
	/* A search needs only the verdict. */
	if (!broken && (keeps || (t->report.failed && !failure_is_wanted())))
		report_explain(&t->report, failure_record());
	print_rows(t, true);
	results_rows(&r, t, &t->report.rows);
	snprintf(failure_record()->measurements, sizeof(failure_record()->measurements), "%.*s",
		 (int)(t->report.rows.len - t->printed), t->report.rows.at + t->printed);
	print_rows(t, false);
	if (keeps && !write_results(t, &r, &why, status))
		status = EXIT_SYSTEM;
	report_unrepeatable(&t->report, &t->report.rows);
	print_rows(t, false);
	buf_release(&why);
	if (!t->net.trial.keep && !t->net.lockstep)
		output_dir_discard(t);
	return blame_settle(t->report.failed && status == EXIT_DONE ? EXIT_NO : status);
}

/* --- The whole run --- */

static void read_stdin_from(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0 || dup2(fd, STDIN_FILENO) < 0)
		die(EXIT_SYSTEM, "cannot open '%s': %s", path, strerror(errno));
	close(fd);
}

/* The command needs a copy of stdin, so the run then reads that copy. */
static void put_command(struct trial *t, const struct net_options *o)
{
	struct input input = { .count = 0 };
	char *copy;

	t->report.kept = t->directory;
	if (o->lockstep)
		input_read(&input, o);
	if (!report_command(&t->report, o, input.count ? &input.text : nullptr))
		exit(EXIT_SYSTEM);
	copy = path_of(t->directory, keep_name(nullptr, "input").s);
	if (input.count)
		read_stdin_from(copy);
	input_release(&input);
	free(copy);
}

enum exit_status trial_run(const struct net_options *options, const struct maelstrom_options *workload)
{
	static struct trial t;
	const char **nodes = must_calloc(options->topology.nodes, sizeof(*nodes));
	struct net_options *o = &t.net;
	enum exit_status status;

	t = (struct trial){
		.net = *options, .options = *workload, .name = maelstrom_workload_name(workload->workload),
	};
	for (size_t i = 0; i < o->topology.nodes; i++)
		if (!o->topology.node[i].command)
			nodes[t.options.nodes++] = o->topology.node[i].name;
	if (!t.options.nodes)
		die_usage("--workload %s: there are no nodes to test: give -n COUNT -- COMMAND", t.name);
	if (t.options.clients > MAELSTROM_CLIENTS_MAX / t.options.nodes)
		die_usage("--workload %s: %ju clients per node on %zu nodes exceed the limit of %d", t.name,
			  (uintmax_t)t.options.clients, t.options.nodes, MAELSTROM_CLIENTS_MAX);
	t.options.node = nodes;
	t.options.strict = o->trial.strict;
	t.options.seed = o->faults.model.seed;
	t.options.faultless = !o->faults.model.nemesis && !o->faults.model.order_count && !o->faults.model.clients &&
			      !o->real_time.listens && !o->faults.replay && !o->cluster.restart;
	t.report.virtual_time = o->lockstep;
	running = &t;
	atexit(discard_unless_started);
	/* Virtual time starts only at the end of stdin. A user at a terminal should not have to type EOF. */
	if (o->lockstep && isatty(STDIN_FILENO))
		read_stdin_from("/dev/null");
	output_dir_open(&t);
	/* A search builds the command and writes the page itself. */
	if (o->trial.keep && !failure_is_wanted())
		put_command(&t, options);
	if (!o->faults.trace)
		o->faults.trace = t.trace;
	o->cluster.history = t.history;
	o->cluster.workload = t.workload = maelstrom_new(&t.options);
	o->trial.account = account_new(o);
	o->trial.again = o->trial.twice ? maelstrom_new(&t.options) : nullptr;
	o->trial.over = (struct net_over){ finish_run, isatty(STDERR_FILENO) ? show : nullptr, &t };
	status = o->lockstep ? virtual_run(o) : net_run(o);
	maelstrom_free(o->cluster.workload);
	maelstrom_free(o->trial.again);
	account_free(o->trial.account);
	report_release(&t.report);
	buf_release(&t.warnings);
	free(nodes);
	if (t.unread) {
		signal(SIGPIPE, SIG_DFL);
		raise(SIGPIPE);
	}
	return status;
}
