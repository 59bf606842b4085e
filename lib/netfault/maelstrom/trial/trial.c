/* trial: see trial.h */
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/base/shell.h"
#include "lib/netfault/failure.h"
#include "lib/netfault/lockstep/lockstep.h"
#include "lib/netfault/maelstrom/trial/inside.h"

#include <fcntl.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PICTURE_EVENTS = 600 };          /* a larger diagram is unreadable */

/* For atexit: an exit before any node has run removes the directory. */
static struct trial *running;

static void forget_all(void)
{
	if (running && !running->began)
		kept_forget(running);
}

/* --- The verdict --- */

/* The exit status of lincheck decides.  `why` has its options, and gets its verdict or its first error message. */
static bool judge_history(const char *directory, struct buf *why)
{
	static const char command[] = "verdict=$(lincheck $0 --svg why.svg history) && printf %s \"$verdict\"";
	static const char tool[] = "lincheck: ";
	struct buf printed = { 0 };
	const char *line;
	bool right;

	buf_putc(why, '\0');
	right = shell_reads(directory, command, why->at, &printed);
	buf_putc(&printed, '\0');
	line = right ? strrchr(printed.at, '\n') : NULL;
	line = line ? line + 1 : printed.at;
	if (!strncmp(line, tool, strlen(tool)))
		line += strlen(tool);
	buf_clear(why, SIZE_MAX);
	buf_add(why, line, strcspn(line, "\n"));
	buf_release(&printed);
	return right;
}

static bool is_right(const struct trial *t, const char *directory, struct buf *why)
{
	enum maelstrom_verdict verdict = maelstrom_judge(t->workload, why);

	return verdict == MAELSTROM_BY_HISTORY ? judge_history(directory, why) : verdict == MAELSTROM_YES;
}

static bool tell(const struct trial *t, const struct results *r, bool right, struct buf *why)
{
	struct buf passed = { 0 };

	if (right)
		printf("%s: %.*s\n", t->name, (int)why->len, why->at);
	else
		failure_warn(FAILURE_WORKLOAD, maelstrom_check(t->workload), "%s fails: %.*s", t->name,
			     (int)why->len, why->at);
	results_passed(r, &t->asked.limits, &passed);
	if (passed.len) {
		failure_warn(FAILURE_JUDGE, "", "%s is outside its limits: %.*s", t->name, (int)passed.len, passed.at);
		buf_printf(why, "; outside its limits: %.*s", (int)passed.len, passed.at);
		right = false;
	}
	buf_release(&passed);
	results_print(r);
	return right;
}

/* Lists the files in the output directory. */
static void print_files(const struct trial *t, const char *directory)
{
	static const char *const files[] = { "log", "trace", "history", "results.json", "picture.svg", "why.svg" };
	const char *comma = "";

	printf("  %-13s %s: ", "folder", t->folder);
	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		/* The log is written directly to the output directory. */
		if (!kept_has(i ? directory : t->folder, files[i]))
			continue;
		printf("%s%s", comma, files[i]);
		comma = ", ";
	}
	putchar('\n');
}

/* Defers SIGPIPE, so that the directory is completed even if a reader such as head has closed stdout. */
static void say_figures(struct trial *t)
{
	t->unread |= flush_answers() == EPIPE;
}

static bool keep_results(struct trial *t, const char *directory, const struct results *r, bool right, const struct buf *why)
{
	static const uint64_t before_ns = 100000000;
	uint64_t wrong_ns = maelstrom_wrong_ns(t->workload), from_ns = 0;
	struct buf text = { 0 }, command = { 0 }, said = { 0 };
	bool written;

	results_json(r, t, right, why, &text);
	written = path_write(directory, "results.json", text.at, text.len);
	/* Start the diagram shortly before the violation, to show its cause. */
	if (wrong_ns > before_ns)
		from_ns = (wrong_ns - before_ns) / 1000000 * 1000000;
	buf_printf(&command, "spacetime --max-events %d --from %juns trace >picture.svg || rm -f picture.svg", PICTURE_EVENTS,
		   (uintmax_t)from_ns);
	buf_putc(&command, '\0');
	say_figures(t);                 /* before the slow diagram, which an interrupted run skips */
	if (maelstrom_over(t->workload))
		(void)shell_reads(directory, command.at, "sh", &said);
	print_files(t, directory);
	buf_release(&text);
	buf_release(&command);
	buf_release(&said);
	return written;
}

/* Shows progress on a terminal, in a line that the next one overwrites. */
static void show(void *what, uint64_t now_ns)
{
	const struct trial *t = what;

	fprintf(stderr, "%ju s, %ju operations\033[K\r", (uintmax_t)(now_ns / 1000000000), (uintmax_t)maelstrom_count(t->workload).ops);
}

/* Called after the nodes have exited: see struct net_over. */
static enum exit_status judge(void *what, const char *directory, enum exit_status status)
{
	struct trial *t = what;
	struct buf why = { 0 };
	struct results r;
	bool right;

	if (status == EXIT_USAGE)
		return status;          /* a node could not be started */
	t->began = true;
	if (t->net.over.show)
		fputs("\033[K", stderr);
	directory = directory ? directory : t->folder;
	r = results_of(t->workload);
	right = is_right(t, directory, &why);
	right = tell(t, &r, right, &why);
	if (t->net.keep && !keep_results(t, directory, &r, right, &why))
		status = EXIT_SYSTEM;
	buf_release(&why);
	if (!t->net.keep && !t->net.lockstep)
		kept_forget(t);
	say_figures(t);                 /* a signal may end the process right after this */
	return right || status != EXIT_DONE ? status : EXIT_NO;
}

/* --- The whole run --- */

/* Virtual time starts only at the end of stdin. A user at a terminal should not have to type EOF. */
static void leave_terminal(void)
{
	int nothing = isatty(STDIN_FILENO) ? open("/dev/null", O_RDONLY | O_CLOEXEC) : -1;

	if (nothing < 0)
		return;
	(void)!dup2(nothing, STDIN_FILENO);
	close(nothing);
}

enum exit_status trial_run(const struct net_options *options, const struct maelstrom_options *workload)
{
	static struct trial t;
	const char **nodes = must_calloc(options->nodes, sizeof(*nodes));
	struct net_options *o = &t.net;
	enum exit_status status;

	t = (struct trial){ .net = *options, .asked = *workload, .name = maelstrom_workload_name(workload->workload) };
	for (size_t i = 0; i < o->nodes; i++)
		if (!o->node[i].command)
			nodes[t.asked.nodes++] = o->node[i].name;
	if (!t.asked.nodes)
		die_usage("--workload %s: who is asked?  Give -n COUNT -- COMMAND", t.name);
	if (t.asked.clients > MAELSTROM_CLIENTS_MAX / t.asked.nodes)
		die_usage("--workload %s: %ju clients for each of %zu nodes are more than %d", t.name, (uintmax_t)t.asked.clients,
			  t.asked.nodes, MAELSTROM_CLIENTS_MAX);
	t.asked.node = nodes;
	t.asked.seed = o->fault.seed;
	running = &t;
	atexit(forget_all);
	if (o->lockstep)
		leave_terminal();
	kept_open(&t);
	if (!o->trace)
		o->trace = t.trace;
	o->history = t.history;
	o->workload = t.workload = maelstrom_new(&t.asked);
	o->again = o->twice ? maelstrom_new(&t.asked) : NULL;
	o->over = (struct net_over){ judge, isatty(STDERR_FILENO) ? show : NULL, &t };
	status = o->twice ? lockstep_twice(o) : o->lockstep ? lockstep_judged(o) : net_run(o);
	maelstrom_free(o->workload);
	maelstrom_free(o->again);
	free(nodes);
	if (t.unread) {
		signal(SIGPIPE, SIG_DFL);
		raise(SIGPIPE);
	}
	return status;
}
