/* seeds: see seeds.h. The search and its progress line. */
#include "lib/netfault/seeds/inside.h"
#include "lib/base/visible.h"
#include "lib/base/write.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

/* --- On a terminal --- */

struct shown { uint64_t count, began_ns, seed; };

static void show(void *what, uint64_t done)
{
	const struct shown *s = what;
	uint64_t spent_s = (monotonic_ns() - s->began_ns) / 1000000000, left_s = done ? spent_s * (s->count - done) / done : 0;

	fprintf(stderr, "\r%ju of %ju seeds, none fails", (uintmax_t)done, (uintmax_t)s->count);
	if (done && spent_s)
		fprintf(stderr, "; %ju:%02ju left ", (uintmax_t)(left_s / 60), (uintmax_t)(left_s % 60));
	fputs("\033[K", stderr);
}

static void show_shrinking(void *what, uint64_t done)
{
	const struct shown *s = what;

	(void)done;
	fprintf(stderr, "\rseed %ju fails; shrinking for %ju s\033[K", (uintmax_t)s->seed,
		(uintmax_t)((monotonic_ns() - s->began_ns) / 1000000000));
}

static void show_nothing(struct pool *p)
{
	if (p->show)
		fputs("\r\033[K", stderr);
	p->show = NULL;
}

/* --- The search --- */

struct hunt {
	const struct seeds_options *options;
	uint64_t warned, first_warned;  /* the number of runs that passed with a warning, and the lowest of them */
	struct failure warning;         /* of that run */
};

static void make(void *what, uint64_t i, struct recipe *r)
{
	const struct hunt *h = what;

	draw_recipe(h->options, seeds_range_at(&h->options->range, i), r);
}

static bool fails(void *what, uint64_t i, const struct verdict *v)
{
	struct hunt *h = what;

	if (!v->status && *v->failure.rows && (!h->warned++ || i < h->first_warned)) {
		h->first_warned = i;
		h->warning = v->failure;
	}
	return v->status;
}

static void print_passed(const struct hunt *h)
{
	const struct seeds_range *range = &h->options->range;

	printf("%ju seed%s, none fails", (uintmax_t)range->count, range->count == 1 ? "" : "s");
	if (h->warned)
		printf("; %ju passed with a warning, first seed %ju", (uintmax_t)h->warned,
		       (uintmax_t)seeds_range_at(range, h->first_warned));
	putchar('\n');
	visible_print(stdout, h->warning.rows, strlen(h->warning.rows));
}

/* Copies stdin to a file that all runs read. Returns -1 if stdin is a terminal. */
static int read_input(void)
{
	int fd = isatty(STDIN_FILENO) ? -1 : nameless_new();

	if (fd >= 0 && !write_from(fd, STDIN_FILENO))
		die(EXIT_SYSTEM, "cannot read 'stdin': %s", strerror(errno));
	return fd;
}

static void tell(struct pool *p, const struct seeds_options *o, uint64_t i, const struct verdict *v, struct shown *shown)
{
	struct recipe recipe;
	struct shrunk shrunk;

	draw_recipe(o, seeds_range_at(&o->range, i), &recipe);
	*shown = (struct shown){ .began_ns = monotonic_ns(), .seed = recipe.seed };
	if (p->show)
		p->show = show_shrinking;
	shrink(p, o, &recipe, v, &shrunk);
	show_nothing(p);
	report(p, &o->net->options, &recipe, v, &shrunk);
	recipe_release(&recipe);
}

enum exit_status seeds_run(const struct seeds_options *o)
{
	struct shown shown = { .count = o->range.count, .began_ns = monotonic_ns() };
	struct hunt hunt = { .options = o };
	enum exit_status status = EXIT_DONE;
	struct verdict verdict;
	struct pool pool;
	uint64_t first;

	if (o->net->plan_is_stdin)
		die_usage("--plan '-' and --seeds do not go together: each run would have to read it");
	pool_open(&pool, o->jobs);
	pool.input = o->net->options.hosts ? -1 : read_input();
	pool.shown = &shown;
	if (isatty(STDERR_FILENO))
		pool.show = show;
	first = pool_first(&pool, o->range.count, make, fails, &hunt, &verdict);
	if (first == o->range.count) {
		show_nothing(&pool);
		print_passed(&hunt);
	} else if (verdict.status == EXIT_USAGE) {
		/* The run's options came from this command line, so its usage error is the user's. */
		show_nothing(&pool);
		if (verdict.failure.source == FAILURE_INPUT)
			warn("seed %ju: %s", (uintmax_t)seeds_range_at(&o->range, first), verdict.failure.message);
		else
			fputs(verdict.log.at, stderr);
		status = EXIT_USAGE;
	} else {
		tell(&pool, o, first, &verdict, &shown);
		status = EXIT_NO;
	}
	if (pool.input >= 0)
		close(pool.input);
	verdict_release(&verdict);
	return status;
}
