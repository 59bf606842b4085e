/*
 * report: repeats the failing run and keeps its files, logs and index.html. Then it explains the failure, and prints
 * the command that reproduces it. A file that cannot be written does not prevent the report.
 */
#include "lib/base/path.h"
#include "lib/base/shell.h"
#include "lib/base/visible.h"
#include "lib/netfault/report/report.h"
#include "lib/netfault/seeds/inside.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { NAME_BYTES = 32 };

/* Returns the directory of --keep, or a new one: seed-7, or seed-7.2 if seed-7 exists.  The caller frees the name. */
static char *make_directory(const struct net_options *o, uint64_t seed)
{
	char name[NAME_BYTES], *made;
	struct buf printed = { 0 };

	if (o->keep) {
		if (!shell_reads(NULL, "mkdir -p -- \"$0\"", o->keep, &printed))
			warn("cannot create '%s'", o->keep);
		buf_release(&printed);
		return must_strdup(o->keep);
	}
	snprintf(name, sizeof(name), "seed-%ju", (uintmax_t)seed);
	made = path_make_new(name);
	if (!made)
		warn("cannot create '%s': %s", name, strerror(errno));
	return made ? made : must_strdup(name);
}

static struct recipe make(void *what, uint64_t i)
{
	(void)i;
	return recipe_copy(what);
}

/* --- Parts of the report --- */

static void print_size(struct run_size s)
{
	printf("%zu fault%s, ", s.faults, s.faults == 1 ? "" : "s");
	if (s.requests)
		printf("%ju request%s, ", (uintmax_t)s.requests, s.requests == 1 ? "" : "s");
	printf("%.6g s", (double)s.until_ns / 1e9);
}

static void print_shrunk(const struct shrunk *s, uint64_t until_ns)
{
	if (s->obstacle) {
		printf("  not shrunk: %s\n", s->obstacle);
	} else if (s->runs) {
		printf("  shrunk in %ju runs to ", (uintmax_t)s->runs);
		print_size((struct run_size){ s->after.faults, s->after.requests, until_ns });
		fputs(" (from ", stdout);
		print_size(s->before);
		puts(")");
	}
}

/* Returns the length of the repeated run, as --until counts it. */
static uint64_t duration_of(const struct report *page, const struct verdict *v)
{
	return page->bands.end_ns - least(page->bands.end_ns, v->failure.ready_ns);
}

/* The other rows count from the start of the run, as the trace and the logs do. */
static void explain_readiness(struct report *page, uint64_t ready_ns)
{
	const uintmax_t ms = ready_ns / 1000000;

	buf_printf(&page->rows, REPORT_ROW "at %ju.%03ju s; the plan, --calm and --until count from then\n", "ready",
		   ms / 1000, ms % 1000);
}

/* Returns false if the runs have no input. */
static bool write_input(struct pool *p, const char *directory)
{
	off_t size = p->input < 0 ? 0 : lseek(p->input, 0, SEEK_END);
	struct buf b = { 0 };

	if (size > 0 && pread(p->input, buf_room(&b, (size_t)size), (size_t)size, 0) == size)
		path_write(directory, "input", b.at, (size_t)size);
	buf_release(&b);
	return size > 0;
}

/* --- The report --- */

/* One pattern with FNM_EXTMATCH would take quadratic time on a long line. */
static bool is_bad_input(const char *line)
{
	return strstr(line, ": no host has the name ") || !fnmatch("*: [0-9]*: *: not found", line, 0) ||
	       !fnmatch("*: command not found", line, 0);
}

/* Quotes the first log line about an unknown name or a missing command.  The failure itself may name neither. */
static void quote_bad_input(struct report *page, const struct buf *log)
{
	char *lines = must_strdup(log->len ? log->at : ""), *line;

	for (char *rest = lines; (line = strsep(&rest, "\n")) && !is_bad_input(line);)
		;
	if (line)
		buf_printf(&page->rows, REPORT_ROW "%s\n", "logged", line);
	free(lines);
}

/*
 * Writes the report of a run without a workload, or returns false. A judge of the form `lincheck ... history` can name
 * the anomaly.
 */
static bool explain(struct report *page, const char *judge, const struct verdict *v)
{
	struct buf why = { 0 };

	if (v->failure.source == FAILURE_JUDGE && judge &&
	    !fnmatch("lincheck?( *([!;&|<>$#`\n])) history", judge, FNM_EXTMATCH))
		report_contradiction(page, judge + strlen("lincheck"), &why);
	buf_release(&why);
	if (v->failure.ready_ns)
		explain_readiness(page, v->failure.ready_ns);
	report_explain(page, &v->failure);
	if (page->hosts)
		quote_bad_input(page, &v->log);
	return path_write(page->directory, "log", v->log.at, v->log.len) && report_write(page, true);
}

/* Sets the command that reproduces the run. */
static void put_command(struct report *page, struct pool *p, const struct recipe *r, const char *plan)
{
	char *input = path_of(page->directory, "input"), *here = page->hosts ? getcwd(NULL, 0) : NULL;

	/* The plan, the servers and the adapters may have relative paths. */
	if (here) {
		buf_puts(&page->command, "cd");
		buf_put_shell_word(&page->command, here);
		buf_puts(&page->command, " && ");
	}
	recipe_print(&page->command, r, plan);
	if (write_input(p, page->directory)) {
		buf_puts(&page->command, " <");
		buf_put_shell_word(&page->command, input);
	} else if (!page->hosts) {
		buf_puts(&page->command, " </dev/null");
	}
	free(input);
	free(here);
}

/* Repeats the run with --keep, and takes the recipe.  Returns false, after a warning, if that has given no verdict. */
static bool repeat(struct pool *p, struct recipe r, const char *directory, const char *plan, struct verdict *v)
{
	struct buf why = { 0 };

	/* With the plan in its file, the run's own trace and report name that file. */
	if (r.plan.len && path_write(directory, "plan", r.plan.at, r.plan.len)) {
		recipe_add(&r, "plan", plan);
		r.plan.len = 0;
	}
	recipe_add(&r, "keep", directory);
	(void)pool_first(p, 1, make, NULL, &r, v);
	recipe_release(&r);
	if (v->status <= EXIT_NO)
		return true;
	verdict_obstacle(v, &why);
	warn("the report is incomplete: %.*s", (int)why.len, why.at);
	buf_release(&why);
	return false;
}

bool report(struct pool *p, const struct net_options *o, const struct recipe *r, const struct verdict *first,
	    const struct shrunk *s)
{
	char *directory = make_directory(o, r->seed), *plan = path_of(directory, "plan");
	struct report page = { .directory = directory, .kept = directory, .failed = true, .virtual_time = true,
			       .hosts = o->hosts };
	struct recipe kept = recipe_copy(r);
	struct verdict v = { .status = 0 };
	bool repeated, complete;

	recipe_remove(&kept, "keep");
	put_command(&page, p, &kept, plan);
	complete = repeated = repeat(p, kept, directory, plan, &v);
	buf_printf(&page.verdict, "seed %ju fails: ", (uintmax_t)r->seed);
	if (!v.status)
		buf_puts(&page.verdict, "only in some runs: the program is not deterministic; the first failure: ");
	verdict_reason(v.status == EXIT_NO ? &v : first, &page.verdict);
	page.at_ns = v.failure.at_ns;
	page.unrepeatable = *v.failure.unrepeatable ? v.failure.unrepeatable : first->failure.unrepeatable;
	/* A workload writes its own report. */
	if (repeated && recipe_find(r, "workload"))
		buf_puts(&page.rows, v.failure.rows);
	else if (repeated)
		complete = explain(&page, recipe_find(r, "judge"), &v);
	report_unrepeatable(&page, &page.rows);
	visible_print(stdout, page.verdict.at, page.verdict.len);
	putchar('\n');
	print_shrunk(s, o->hosts && repeated ? duration_of(&page, &v) : s->after.until_ns);
	visible_print(stdout, page.rows.at, page.rows.len);
	printf("  %.*s\n", (int)page.command.len, page.command.at);
	/* Without a directory, as in a read-only checkout, the printed report is all there is. */
	complete |= access(directory, W_OK) != 0;
	buf_release(&v.log);
	report_release(&page);
	free(directory);
	free(plan);
	return complete;
}
