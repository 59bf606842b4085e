/* commands: the commands of a search's report.  They reproduce the failure, stop it for a debugger, and test a fix. */
#include "lib/base/cli/duration.h"
#include "cmd/netfault/lockstep/process/process.h"
#include "cmd/netfault/report/report.h"
#include "cmd/netfault/seeds/inside.h"

enum { FAILURES_CONVINCING = 3 };

void commands_put(struct buf *b, const struct report *page, const struct recipe *r, const struct run_inputs *inputs)
{
	report_put_directory(page, b);
	recipe_print(b, r, inputs->plan);
	if (inputs->input) {
		buf_puts(b, " <");
		buf_put_shell_word(b, inputs->input);
	} else if (!page->hosts) {
		buf_puts(b, " </dev/null");
	}
}

/* Takes the recipe. */
static void add_row(struct report *page, const char *label, struct recipe r, const struct run_inputs *inputs)
{
	buf_printf(&page->rows, FAILURE_ROW, label);
	commands_put(&page->rows, page, &r, inputs);
	buf_putc(&page->rows, '\n');
	recipe_release(&r);
}

static bool dies_at_restart(const struct bands *all, const struct failure *f)
{
	for (size_t i = 0; i < all->count; i++) {
		const struct band *b = &all->band[i];

		if (b->kind == BAND_DOWN && !strcmp(b->label, f->dead) && b->to_s == (double)f->at_ns / 1e9)
			return true;
	}
	return false;
}

/*
 * The events at the time of --until do not happen.  simtime holds a node at its death, so its last turn may run.
 * Returns 0 if there is no time at which the node could be stopped.
 */
static uint64_t stop_time(const struct report *page, const struct recipe *r, const struct failure *f)
{
	if (f->source == FAILURE_NODE && *f->dead && recipe_find(r, "hosts virtual"))
		return f->at_ns + PROCESS_SLICE_NS;
	if (dies_at_restart(&page->bands, f))
		return 0;
	return page->failure_ns ? least(page->failure_ns, page->bands.end_ns) : page->bands.end_ns;
}

void commands_add_debug(struct report *page, const struct recipe *failing, const struct run_inputs *inputs, const struct failure *f)
{
	const uint64_t at_ns = stop_time(page, failing, f);
	char until[DURATION_BYTES];
	struct recipe r;

	if (at_ns <= f->ready_ns || f->source == FAILURE_TWICE)
		return;
	r = recipe_copy(failing);
	recipe_remove(&r, "twice");
	/* The nemesis of hosts spreads its faults up to the original --until. */
	if (!page->hosts || !recipe_find(&r, "nemesis"))
		recipe_remove(&r, "until");
	else if (!recipe_find(&r, "until"))
		recipe_add(&r, "until", "8760h");
	duration_write(until, at_ns - f->ready_ns);
	recipe_add(&r, "stop", nullptr);
	recipe_add(&r, "until", until);
	add_row(page, "debug", r, inputs);
}

static void add_counts(struct report *page, const struct regression *found)
{
	const uintmax_t omitted = found->tried - found->range.count;

	buf_printf(&page->rows, FAILURE_ROW "%ju of %ju seed%s fail%s in this way with the shrunk faults", "other seeds",
		   (uintmax_t)found->failed, (uintmax_t)found->tried, found->tried == 1 ? "" : "s", found->failed == 1 ? "s" : "");
	if (omitted)
		buf_printf(&page->rows, "; the test below omits %ju with another failure", omitted);
	if (found->failed < FAILURES_CONVINCING)
		buf_puts(&page->rows, "; that is too few to prove a fix, so repeat the search too");
	buf_putc(&page->rows, '\n');
}

void commands_add_regression(struct report *page, const struct run_inputs *inputs, const struct regression *found)
{
	struct recipe r = { .argv = found->recipe.argv };
	struct buf seeds = {};

	if (found->tried)
		add_counts(page, found);
	else
		buf_printf(&page->rows, FAILURE_ROW "none tried in the time of --shrink; to test a fix, repeat the search\n", "other seeds");
	if (!found->failed)
		return;
	seeds_range_print(&seeds, &found->range, 0, found->range.count);
	buf_putc(&seeds, '\0');
	recipe_add(&r, "seeds", seeds.at);
	recipe_add(&r, "shrink", "0s");
	recipe_append(&r, &found->recipe);
	recipe_remove(&r, "seed keep");
	add_row(page, "regression", r, inputs);
	buf_release(&seeds);
}
