/*
 * report: keeps the failing run's files and logs, and writes its index.html. Then it explains the failure, and prints
 * the command that reproduces it. A file that cannot be written does not prevent the report.
 */
#include "lib/base/path.h"
#include "lib/base/os/shell.h"
#include "lib/base/visible.h"
#include "cmd/netfault/report/report.h"
#include "cmd/netfault/seeds/inside.h"
#include "lib/format/phrases.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { NAME_BYTES = 32 };

static bool keeps_nothing(const struct net_options *o, const struct recipe *r)
{
	return recipe_find(r, "workload") && o->trial.keep && !strcmp(o->trial.keep, "/dev/null");
}

/* Returns the directory of --keep, or a new one: seed-7, or seed-7.2 if seed-7 exists.  The caller frees the name. */
static char *make_directory(const struct net_options *o, const struct recipe *r)
{
	char name[NAME_BYTES], *made;
	struct buf printed = {};

	if (o->trial.keep) {
		if (!keeps_nothing(o, r) && !shell_reads(nullptr, "mkdir -p -- \"$0\"", o->trial.keep, &printed))
			warn("cannot create '%s'", o->trial.keep);
		buf_release(&printed);
		return must_strdup(o->trial.keep);
	}
	snprintf(name, sizeof(name), "seed-%ju", (uintmax_t)r->seed);
	made = path_make_new(name);
	if (!made)
		warn("cannot create '%s': %s", name, strerror(errno));
	return made ? made : must_strdup(name);
}

/* --- Parts of the report --- */

static void put_size(struct buf *b, struct run_size s)
{
	buf_printf(b, "%zu fault%s, ", s.faults, s.faults == 1 ? "" : "s");
	if (s.requests)
		buf_printf(b, "%ju request%s, ", (uintmax_t)s.requests, s.requests == 1 ? "" : "s");
	buf_printf(b, "%.6g s", (double)s.until_ns / 1e9);
}

/* Puts the result of shrinking before the other rows. */
static void prepend_shrunk(struct report *page, const struct shrunk *s, uint64_t until_ns)
{
	struct buf b = {};

	if (s->reduced) {
		buf_printf(&b, "  shrunk in %ju runs to ", (uintmax_t)s->runs);
		put_size(&b, (struct run_size){ s->after.faults, s->after.requests, until_ns });
		buf_puts(&b, " (from ");
		put_size(&b, s->before);
		buf_printf(&b, ")%s%s\n", s->obstacle ? "; incomplete: " : "", s->obstacle ? s->obstacle : "");
	} else if (s->obstacle) {
		buf_printf(&b, "  not shrunk: %s\n", s->obstacle);
	}
	buf_add(&b, page->rows.at, page->rows.len);
	buf_release(&page->rows);
	page->rows = b;
}

/* Returns the length of the kept run, as --until counts it. */
static uint64_t duration_of(const struct report *page, const struct verdict *v)
{
	return page->bands.end_ns - least(page->bands.end_ns, v->failure.ready_ns);
}

/* Returns the path of the runs' input, which the caller frees, or nullptr if they have none. */
static char *write_input(struct pool *p, bool *written)
{
	off_t size = p->input < 0 ? 0 : lseek(p->input, 0, SEEK_END);
	struct buf b = {};
	char *path;

	if (size <= 0)
		return nullptr;
	if (pread(p->input, buf_room(&b, (size_t)size), (size_t)size, 0) == size)
		b.len = (size_t)size;
	path = keep_write("input", &b, written);
	buf_release(&b);
	return path;
}

/* --- The report --- */

/* A regular expression would take quadratic time on a long line. */
static bool is_bad_input(const char *line)
{
	return strstr(line, ": " PHRASE_NO_HOST) || !fnmatch("*: [0-9]*: *: not found", line, 0) ||
	       !fnmatch("*: command not found", line, 0);
}

/* Quotes the first log line about an unknown name or a missing command.  The failure itself may name neither. */
static void quote_bad_input(struct report *page, const struct buf *log)
{
	char *lines = must_strdup(log->len ? log->at : ""), *line;

	for (char *rest = lines; (line = strsep(&rest, "\n")) && !is_bad_input(line);)
		;
	if (line)
		buf_printf(&page->rows, FAILURE_ROW "%s\n", "logged", line);
	free(lines);
}

/* The run of a workload has had a directory of its own, in which the logs have their usual name. */
static void put_workload_rows(struct report *page, const char *rows)
{
	static const char usual[] = "; see node-logs/";
	const char *logs = strstr(rows, usual);

	if (logs) {
		buf_printf(&page->rows, "%.*s; see %s/", (int)(logs - rows), rows, keep_name(page->directory, "node-logs").s);
		rows = logs + strlen(usual);
	}
	buf_puts(&page->rows, rows);
}

/* Adds the rows that explain the kept run.  A workload has recorded its own rows. */
static void explain(struct report *page, const struct recipe *r, const struct verdict *v)
{
	if (recipe_find(r, "workload")) {
		/* The page needs the faults that this call reads from the trace, but not its rows. */
		report_explain(page, &v->failure);
		page->rows.len = 0;
		put_workload_rows(page, v->failure.rows);
		buf_puts(&page->measurements, v->failure.measurements);
		return;
	}
	report_explain_judged(page, recipe_find(r, "judge"), &v->failure);
	if (v->failure.source == FAILURE_GAP)
		buf_printf(&page->rows, "%s%s", v->failure.measurements, v->failure.rows);
	if (page->hosts)
		quote_bad_input(page, &v->log);
}

/* A workload has written its own log and diagram. */
static bool write_page(struct report *page, const struct recipe *r, const struct verdict *v)
{
	bool written = true;

	if (recipe_find(r, "workload"))
		return report_write(page, false);
	free(keep_write("log", &v->log, &written));
	return written && report_write(page, true);
}

/* Repeats the run with --keep.  `plan` is the file of its plan, or nullptr.  Returns false, after a warning, if that has given no verdict. */
static bool repeat(struct pool *p, const struct recipe *original, const char *directory, const char *plan,
		   struct verdict *v)
{
	struct recipe r = recipe_copy(original);
	struct buf why = {};
	bool finished;

	/* With the plan in its file, the run's own trace names that file. */
	if (plan) {
		recipe_add(&r, "plan", plan);
		r.plan.len = 0;
	}
	recipe_add(&r, "keep", directory);
	finished = pool_repeat(p, &r, v);
	recipe_release(&r);
	if (finished && v->status <= EXIT_NO)
		return true;
	if (finished)
		verdict_obstacle(v, &why);
	else
		buf_puts(&why, "the failing run did not finish again in time");
	warn("the report is incomplete: %.*s", (int)why.len, why.at);
	buf_release(&why);
	return false;
}

/* Copies the files that the search's own run has kept.  Returns false after a warning. */
static bool copy_staged(const char *staged, const struct report *page)
{
	static const char copy[] = "exec cp -R -- \"$1/.\" \"$0\"";
	struct buf printed = {};
	const bool copied = !shell_runs(".", (const char *[]){ "sh", "-c", copy, page->directory, staged, nullptr }, &printed);

	buf_putc(&printed, '\0');
	if (!copied)
		warn("the report is incomplete: cannot keep the run in '%s': %.*s", page->kept,
		     (int)strcspn(printed.at, "\n"), printed.at);
	buf_release(&printed);
	return copied;
}

/* Sets the directory in which the report is assembled.  Returns false after a warning. */
static bool open_stage(struct report *page)
{
	const char *stage = keep_stage();

	if (stage)
		page->directory = stage;
	else
		warn("the report is incomplete: cannot keep the run in '%s': %s", page->kept, strerror(errno));
	return stage;
}

/*
 * Sets the inputs, and puts the run's files into the report's directory.  Without `staged`, it repeats the run, and
 * sets *v to that verdict.  Returns false after a warning.
 */
static bool gather(struct report *page, struct pool *p, const struct recipe *r, const char *staged, bool keeps,
		   struct run_inputs *inputs, struct verdict *v)
{
	bool has_files = !keeps || open_stage(page), has_input = true, has_plan = true;

	inputs->input = write_input(p, &has_input);
	inputs->plan = r->plan.len ? keep_write("plan", &r->plan, &has_plan) : nullptr;
	if (has_files && staged)
		has_files = !keeps || (copy_staged(staged, page) && has_plan);
	else if (has_files)
		has_files = repeat(p, r, page->directory, has_plan ? inputs->plan : nullptr, v);
	report_reserve(page, recipe_find(r, "workload"));
	return has_files;
}

/* The regression test has its own plan if its stalls were generalized.  Returns false if that cannot be written. */
static bool add_regression(struct report *page, const struct recipe *shrunk, struct run_inputs inputs, const struct regression *found)
{
	const struct buf *plan = &found->recipe.plan;
	const bool differs = found->failed && plan->len && (plan->len != shrunk->plan.len || memcmp(plan->at, shrunk->plan.at, plan->len) != 0);
	bool written = true;

	if (differs)
		inputs.plan = keep_write("regression-plan", plan, &written);
	commands_add_regression(page, &inputs, found);
	if (differs)
		free(inputs.plan);
	return written;
}

bool report(struct pool *p, const struct net_options *o, const struct recipe *r, const struct verdict *first,
	    const char *staged, const struct shrunk *s)
{
	const bool keeps = !keeps_nothing(o, r);
	char *directory = make_directory(o, r);
	struct report page = { .directory = directory, .kept = directory, .failed = true, .virtual_time = true,
			       .hosts = o->virtual_time.hosts, .base_ns = net_history_start_ns(o, recipe_find(r, "workload")) };
	struct verdict kept = { .status = 0 }, *v = &kept;
	struct run_inputs inputs;
	bool has_files, complete;

	keep_open(directory, o, keeps);
	verdict_copy(v, first);
	has_files = gather(&page, p, r, staged, keeps, &inputs, v);
	commands_put(&page.command, &page, r, &inputs);
	buf_printf(&page.verdict, "seed %ju fails: ", (uintmax_t)r->seed);
	if (!v->status)
		buf_puts(&page.verdict, "only in some runs: the program is not deterministic; the first failure: ");
	verdict_reason(v->status == EXIT_NO ? v : first, &page.verdict);
	page.at_ns = v->failure.at_ns;
	page.unrepeatable = *v->failure.unrepeatable ? v->failure.unrepeatable : first->failure.unrepeatable;
	if (has_files)
		explain(&page, r, v);
	if (s->reduced)
		has_files &= add_regression(&page, r, inputs, &s->regression);
	commands_add_debug(&page, r, &inputs, &v->failure);
	prepend_shrunk(&page, s, o->virtual_time.hosts && has_files ? duration_of(&page, v) : s->after.until_ns);
	complete = has_files && (!keeps || write_page(&page, r, v));
	if (page.directory != directory)
		complete &= keep_publish();
	keep_close();
	report_unrepeatable(&page, &page.rows);
	visible_print(stdout, page.verdict.at, page.verdict.len);
	putchar('\n');
	visible_print(stdout, page.rows.at, page.rows.len);
	printf("  %.*s\n", (int)page.command.len, page.command.at);
	/* Without a directory, as in a read-only checkout, the printed report is all there is. */
	complete |= access(directory, W_OK) != 0;
	buf_release(&kept.log);
	free(inputs.plan);
	free(inputs.input);
	report_release(&page);
	free(directory);
	return complete;
}
