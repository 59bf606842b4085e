/* seeds: see seeds.h. The search. */
#include "lib/netfault/keep/keep.h"
#include "lib/netfault/seeds/inside.h"
#include "lib/netfault/seeds/summary.h"
#include "lib/base/visible.h"
#include "lib/base/write.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

struct search {
	const struct seeds_options *options;
	uint64_t warned, first_warned;  /* the number of runs that passed with a warning, and the lowest of them */
	struct failure warning;         /* of that run */
	struct summary summary;
	uint64_t failed;                /* the lowest run that has failed so far, or the number of seeds */
	bool finished;                  /* all runs before `failed` have passed */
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

static bool fails(void *what, uint64_t i, const struct verdict *v)
{
	struct search *s = what;

	if (!v->status && *v->failure.rows && (!s->warned++ || i < s->first_warned)) {
		s->first_warned = i;
		s->warning = v->failure;
	}
	summary_add(&s->summary, i, &v->failure.coverage);
	if (v->status == EXIT_NO)
		s->failed = least(s->failed, i);
	else
		stage_discard(i);
	return v->status;
}

static void on_stop(void *what, int sig, struct progress *progress)
{
	const struct search *s = what;
	const struct seeds_range *range = &s->options->range;

	stage_close();
	keep_close();
	/* After the search, the pool's runs are those of the shrinking or of the report. */
	if (s->finished)
		*progress = (struct progress){ .next = s->failed };
	summary_print(&s->summary);
	if (s->warned) {
		warn("%ju passed with a warning, first seed %ju", (uintmax_t)s->warned,
		     (uintmax_t)seeds_range_at(range, s->first_warned));
		visible_print(stderr, s->warning.rows, strlen(s->warning.rows));
	}
	interrupt_print(range, sig, progress, s->failed < range->count ? &s->failed : NULL);
}

static void print_passed(const struct search *s)
{
	const struct seeds_range *range = &s->options->range;

	/* The summary goes to stderr and comes first, because scripts match stdout or the last line. */
	summary_print(&s->summary);
	printf("%ju seed%s, none fails", (uintmax_t)range->count, range->count == 1 ? "" : "s");
	if (s->warned)
		printf("; %ju passed with a warning, first seed %ju", (uintmax_t)s->warned,
		       (uintmax_t)seeds_range_at(range, s->first_warned));
	putchar('\n');
	visible_print(stdout, s->warning.rows, strlen(s->warning.rows));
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
static enum exit_status report_failure(struct pool *p, const struct seeds_options *o, struct recipe recipe,
				       const struct verdict *v, const char *staged)
{
	const struct shrunk shrunk = shrink(p, o, &recipe, v);
	bool complete = !p->broken.len;

	pool_hide(p);
	if (!complete)
		warn("cannot finish shrinking: %.*s", (int)p->broken.len, p->broken.at);
	complete &= report(p, &o->net->options, &recipe, v, staged, &shrunk);
	buf_release(&p->broken);
	recipe_release(&recipe);
	return complete ? EXIT_NO : EXIT_SYSTEM;
}

/* Explains a run that has tested nothing.  Its options came from this command line, so a usage error is the user's. */
static enum exit_status report_obstacle(uint64_t seed, const struct verdict *v)
{
	struct buf why = { 0 };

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

enum exit_status seeds_run(const struct seeds_options *o)
{
	struct search search = { .options = o, .failed = o->range.count };
	struct verdict verdict = { .status = 0 };
	enum exit_status status = EXIT_DONE;
	struct pool pool;
	uint64_t first;
	int input;

	/* The pool blocks the stop signals, so a read after it opens could not be interrupted. */
	input = o->net->options.virtual_time.hosts ? -1 : read_input();
	pool_open(&pool, o->jobs);
	pool.input = input;
	pool.on_stop = on_stop;
	pool.context = &search;
	if (!o->shrink_ns)
		stage_open();
	first = pool_first(&pool, o->range.count, make_staged, fails, &search, &verdict);
	search.finished = true;
	if (!verdict.status) {
		pool_hide(&pool);
		print_passed(&search);
	} else if (verdict.status == EXIT_NO) {
		status = report_failure(&pool, o, make(&search, first), &verdict, stage_path(first));
	} else {
		pool_hide(&pool);
		status = report_obstacle(seeds_range_at(&o->range, first), &verdict);
	}
	stage_close();
	if (pool.input >= 0)
		close(pool.input);
	buf_release(&verdict.log);
	summary_release(&search.summary);
	return status;
}
