/* crashtest: see crashtest.h. */
#include "lib/netfault/crashtest/crashtest.h"
#include "lib/base/clock.h"
#include "lib/netfault/crashtest/children.h"
#include "lib/netfault/crashtest/findings.h"
#include "lib/netfault/crashtest/workers.h"
#include "lib/netfault/lockstep/lockstep.h"

#include <unistd.h>

#define SECOND_NS UINT64_C(1000000000)

/* A check hangs if it takes CHECK_S_MIN seconds, plus CHECK_FACTOR times as long as without a crash. */
enum { CHECK_S_MIN = 10, CHECK_FACTOR = 20 };

struct test {
	struct workspace workspace;
	struct workers *workers;
	struct findings findings;
	uint64_t shown_ns;              /* when the progress was last shown */
};

/* --- The run without a crash --- */

static void check_clean_result(struct test *t, const struct program_point *exit_point)
{
	const uint64_t start_ns = monotonic_ns();
	const struct crash_state *state;

	t->workspace.check_ns_max = t->workspace.options.time_ns;
	workers_start(t->workers, exit_point, states_test_kill);
	state = &workers_collect(t->workers)->state[0];
	if (states_status(state))
		workspace_refuse("the check", states_status(state), " on the result of a run without a crash", states_log(state));
	t->workspace.check_ns_max = CHECK_S_MIN * SECOND_NS + CHECK_FACTOR * (monotonic_ns() - start_ns);
}

static bool has_changed_files(const struct findings *f, const struct execution *program)
{
	for (size_t i = 0; i < program->calls; i++)
		if (program->call[i].type != FAULT_CALL_FLUSH)
			return true;
	return f->initial.hash != f->final.hash;
}

static void require_point(const struct test *t)
{
	if (t->workspace.options.point > t->findings.points)
		die_usage("--point %ju: the last point is %ju", (uintmax_t)t->workspace.options.point, (uintmax_t)t->findings.points);
}

static void run_without_crash(struct test *t)
{
	const struct workspace *w = &t->workspace;
	struct execution *program = execution_start(w);

	while (execution_advance(program))
		t->findings.points++;
	t->findings.initial = file_tree_read(w->initial_files);
	t->findings.final = file_tree_read(w->live_files);
	if (!has_changed_files(&t->findings, program))
		warn("warning: the program changes no file in the scratch directory, so the test proves nothing: use relative paths");
	if (program->outside)
		warn("warning: the program changes files outside the scratch directory, such as '%s': they are neither tested nor restored",
		     program->outside);
	if (program->left_background)
		warn("warning: the program exits before its background processes, so their later changes are not tested");
	require_point(t);
	check_clean_result(t, &program->point);
	execution_free(program);
}

/* --- The run with crashes --- */

/* A test that falls behind skips points evenly, instead of omitting the end of the program. */
static bool is_selected(const struct test *t, const struct program_point *point)
{
	const struct workspace *w = &t->workspace;
	const double used = (double)(monotonic_ns() - w->start_ns) / (double)w->options.time_ns;
	const double reached = (double)point->number / (double)t->findings.points;

	if (w->options.point)
		return point->number == w->options.point;
	return point->has_exited || used < (point->is_rare ? 1 : 0.3 + 0.6 * reached);
}

static void show_progress(struct test *t, const struct program_point *point)
{
	const bool is_terminal = isatty(STDERR_FILENO);
	const struct weaknesses *found = &t->findings.weaknesses;

	if (monotonic_ns() - t->shown_ns < (is_terminal ? 1 : 10) * SECOND_NS)
		return;
	t->shown_ns = monotonic_ns();
	fprintf(stderr, CRASH_TEST_NAME ": point %ju of %ju, %u states, %u failing%c", (uintmax_t)point->number,
		(uintmax_t)t->findings.points, found->states.count, found->failed_states.count, is_terminal ? '\r' : '\n');
}

/* Returns false if no point is left to collect. */
static bool collect_point(struct test *t, const struct execution *program)
{
	const struct point_states *states = workers_collect(t->workers);

	if (!states)
		return false;
	findings_add(&t->findings, program, states);
	show_progress(t, &states->point);
	return true;
}

static void run_with_crashes(struct test *t)
{
	struct execution *program = execution_start(&t->workspace);

	while (execution_advance(program)) {
		if (!is_selected(t, &program->point))
			continue;
		if (workers_are_full(t->workers))
			collect_point(t, program);
		workers_start(t->workers, &program->point, states_test);
	}
	t->findings.runs_differ = t->findings.points != program->point.number;
	t->findings.points = program->point.number;
	require_point(t);
	while (collect_point(t, program))
		continue;
	if (t->shown_ns > t->workspace.start_ns && isatty(STDERR_FILENO))
		fputs("\033[K", stderr);
	execution_free(program);
}

static void run_test(void *test)
{
	struct test *t = test;
	bool is_unsafe;

	unsetenv(ISOLATION_ENV);
	workspace_set_up(&t->workspace);
	t->workers = workers_new(&t->workspace);
	run_without_crash(t);
	run_with_crashes(t);
	findings_print(&t->findings);
	is_unsafe = t->findings.weaknesses.count > 0;
	findings_release(&t->findings);
	workers_free(t->workers);
	finish(is_unsafe ? EXIT_NO : EXIT_DONE);
}

enum exit_status crash_test_main(int argc, char **argv)
{
	struct test t = { .workspace.options = crash_options_parse(argc, argv), .findings.workspace = &t.workspace };

	t.shown_ns = t.workspace.start_ns = monotonic_ns();
	t.workspace.deadline_ns = t.workspace.start_ns + t.workspace.options.time_ns;
	t.workspace.has_namespaces = isolation_probe();
	return children_supervise(run_test, &t);
}
