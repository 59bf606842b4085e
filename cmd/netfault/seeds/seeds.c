/* seeds: see seeds.h. The search. */
#include "cmd/netfault/keep/keep.h"
#include "cmd/netfault/seeds/causes.h"
#include "cmd/netfault/seeds/inside.h"
#include "cmd/netfault/seeds/summary.h"
#include "cmd/netfault/seeds/warnings.h"
#include "lib/base/visible.h"
#include "lib/base/write.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

enum { REPORTS_MAX = 20 };

struct search {
	const struct seeds_options *options;
	const struct pool *pool;
	struct warnings warnings, chance_gaps;
	struct summary summary;
	struct causes causes;
	uint64_t end;                   /* the run that has ended the search, or the number of seeds */
	bool finished;                  /* no more seeds will run */
	uint64_t unfinished;            /* the seeds that a halt has left without a verdict */
	size_t reported;                /* causes */
};

static struct recipe make(void *what, uint64_t i)
{
	const struct search *s = what;

	return recipe_for_seed(s->options, seeds_range_at(&s->options->range, i));
}

static struct recipe make_staged(void *what, uint64_t i)
{
	struct recipe r = make(what, i);

	if (stage_path(i))
		recipe_add(&r, "keep", stage_path(i));
	return r;
}

static bool ends_search(void *what, uint64_t i, const struct verdict *v)
{
	struct search *s = what;

	if (!v->status) {
		warnings_add(&s->warnings, i, v->failure.rows);
		warnings_add(&s->chance_gaps, i, v->failure.coverage.chance_gaps);
		summary_add(&s->summary, &v->failure.coverage);
	}
	if (v->status == EXIT_NO) {
		causes_add(&s->causes, i, v);
		return !s->options->keeps_going;
	}
	stage_discard(i);
	return v->status;
}

/* Prints the summary to stderr, and appends the rows of the common chance gaps.  Returns whether there are such gaps. */
static bool summarize(struct search *s, struct buf *rows)
{
	const bool has_common_gaps = warnings_put_common(rows, &s->chance_gaps, s->summary.counts.runs, &s->warnings);

	summary_print(&s->summary, has_common_gaps || s->summary.counts.with_gap);
	return has_common_gaps;
}

/* Prints to stderr what the passing runs have tested. */
static void print_tested(struct search *s)
{
	struct buf rows = {};

	summarize(s, &rows);
	if (s->warnings.runs)
		warn("%ju passed with a warning, first seed %ju", (uintmax_t)s->warnings.runs,
		     (uintmax_t)seeds_range_at(&s->options->range, s->warnings.first));
	warnings_print(stderr, &s->warnings, &s->options->range);
	if (rows.len)
		visible_print(stderr, rows.at, rows.len);
	buf_release(&rows);
}

/* This comes before the reports, because a SIGKILL may follow a SIGTERM. */
static void on_halt(void *what, struct progress *progress)
{
	struct search *s = what;
	const bool lists_causes = s->options->keeps_going && s->causes.count;

	/* After the search, the pool's runs are those of the shrinking or of the report. */
	if (s->finished)
		*progress = (struct progress){ .next = s->end };
	else
		s->unfinished = s->options->range.count - (progress->next - progress->count);
	if (s->pool->signal && !lists_causes)
		print_tested(s);
	if (s->pool->signal || !s->finished)
		interrupt_print(&s->options->range, s->pool->signal, progress, lists_causes ? "ran" : "passed");
	if (s->pool->signal && s->causes.count)
		warn("writing the report of what has failed; another signal ends the search without it");
}

static void on_abort(void *what)
{
	struct search *s = what;

	stage_close();
	keep_close();
	for (size_t i = s->reported; i < least(s->causes.count, s->options->keeps_going ? REPORTS_MAX : 1); i++)
		warn("seed %ju fails, but its report was not written", (uintmax_t)seeds_range_at(&s->options->range, s->causes.cause[i].first));
}

/* The summary goes to stderr and comes first, because scripts match stdout or the last line. */
static enum exit_status report_passes(struct search *s)
{
	const struct seeds_range *range = &s->options->range;
	const uint64_t passed = range->count - s->unfinished;
	struct buf rows = {};
	const bool fails = summarize(s, &rows) && s->options->net->options.trial.strict;

	printf("%ju seed%s", (uintmax_t)passed, passed == 1 ? "" : "s");
	fputs(fails ? " ran, but --strict fails the search for its gaps" : ", none fails", stdout);
	if (s->warnings.runs)
		printf("; %ju passed with a warning, first seed %ju", (uintmax_t)s->warnings.runs,
		       (uintmax_t)seeds_range_at(range, s->warnings.first));
	else if (rows.len && !fails)
		fputs("; the search has gaps", stdout);
	if (s->unfinished)
		printf("; %ju did not run within --budget", (uintmax_t)s->unfinished);
	putchar('\n');
	warnings_print(stdout, &s->warnings, range);
	if (rows.len)
		visible_print(stdout, rows.at, rows.len);
	buf_release(&rows);
	return fails ? EXIT_NO : EXIT_DONE;
}

/* Copies stdin to a file that all runs read. Returns -1 if stdin is a terminal. */
static int read_input(void)
{
	int fd = isatty(STDIN_FILENO) ? -1 : must_memfd();

	if (fd >= 0 && !write_from(fd, STDIN_FILENO))
		die(EXIT_SYSTEM, "cannot read 'stdin': %s", strerror(errno));
	return fd;
}

/* Shrinks and reports a failure.  A system error on the way does not hide it, but decides the exit status. */
static enum exit_status report_cause(struct pool *p, struct search *s, const struct cause *c)
{
	struct net_options options = s->options->net->options;
	struct recipe recipe = make(s, c->first);
	struct shrunk shrunk = shrink(p, s->options, &recipe, &c->verdict);
	struct buf directory = {};
	bool complete = !p->broken.len;

	pool_hide(p);
	if (!complete)
		warn("cannot finish shrinking: %.*s", (int)p->broken.len, p->broken.at);
	if (s->options->keeps_going && options.trial.keep && strcmp(options.trial.keep, "/dev/null") != 0) {
		buf_printf(&directory, "%s/seed-%ju%c", options.trial.keep, (uintmax_t)recipe.seed, '\0');
		options.trial.keep = directory.at;
	}
	recipe_remove(&recipe, "keep");
	complete &= report(p, &options, &recipe, &c->verdict, stage_path(c->first), &shrunk);
	recipe_release(&shrunk.regression.recipe);
	buf_release(&directory);
	buf_release(&p->broken);
	recipe_release(&recipe);
	return complete ? EXIT_NO : EXIT_SYSTEM;
}

static enum exit_status report_all_causes(struct pool *p, struct search *s)
{
	const bool shows = p->shows;
	enum exit_status status = EXIT_NO;

	pool_hide(p);
	print_tested(s);
	causes_print(stdout, &s->causes, &s->options->range, s->end - least(s->end, s->unfinished));
	if (s->causes.count > REPORTS_MAX)
		warn("only the first %d causes get a report: run another cause with its seed in --seeds", REPORTS_MAX);
	for (; s->reported < least(s->causes.count, REPORTS_MAX); s->reported++) {
		putchar('\n');
		fflush(stdout);
		p->shows = shows;
		if (report_cause(p, s, &s->causes.cause[s->reported]) == EXIT_SYSTEM)
			status = EXIT_SYSTEM;
	}
	return status;
}

/* Explains a run that has tested nothing.  Its options came from this command line, so a usage error is the user's. */
static enum exit_status report_obstacle(uint64_t seed, const struct verdict *v)
{
	struct buf why = {};

	verdict_obstacle(v, &why);
	if (v->status < EXIT_SYSTEM && v->failure.source != FAILURE_INPUT)
		fputs(v->log.at, stderr);
	else
		warn("seed %ju: %.*s", (uintmax_t)seed, (int)why.len, why.at);
	if (v->failure.source == FAILURE_INPUT)
		visible_print(stderr, v->failure.rows, strlen(v->failure.rows));
	buf_release(&why);
	return v->status < EXIT_SYSTEM ? (enum exit_status)v->status : EXIT_SYSTEM;
}

/* `last` is the verdict of the run that has ended the search, if one has. */
static enum exit_status conclude(struct pool *p, struct search *s, const struct verdict *last)
{
	enum exit_status status = EXIT_DONE;

	s->finished = true;
	causes_settle(&s->causes, s->end + 1);
	if (s->causes.count)
		status = s->options->keeps_going ? report_all_causes(p, s) : report_cause(p, s, s->causes.cause);
	pool_hide(p);
	if (last->status > EXIT_NO)
		return report_obstacle(seeds_range_at(&s->options->range, s->end), last);
	if (s->causes.count || p->signal)
		return status;
	if (s->unfinished < s->options->range.count)
		return report_passes(s);
	warn("no seed has finished within --budget, so nothing was tested");
	return EXIT_SYSTEM;
}

enum exit_status seeds_run(const struct seeds_options *o)
{
	struct pool pool;
	struct search search = { .options = o, .pool = &pool };
	struct verdict last = { .status = 0 };
	enum exit_status status;
	int input;

	/* The pool blocks the stop signals, so a read after it opens could not be interrupted. */
	input = o->net->options.virtual_time.hosts ? -1 : read_input();
	pool_open(&pool, o->jobs);
	pool.input = input;
	pool.on_halt = on_halt;
	pool.on_abort = on_abort;
	if (o->budget_ns)
		pool.budget_end_ns = pool.started_ns + o->budget_ns;
	pool.context = &search;
	if (!o->shrink_ns)
		stage_open();
	search.end = pool_first(&pool, o->range.count, make_staged, ends_search, &search, &last);
	status = conclude(&pool, &search, &last);
	stage_close();
	pool_raise(&pool);
	if (pool.input >= 0)
		close(pool.input);
	buf_release(&last.log);
	causes_release(&search.causes);
	summary_release(&search.summary);
	warnings_release(&search.warnings);
	warnings_release(&search.chance_gaps);
	return status;
}
