/* crashtest: see crashtest.h. */
#include "cmd/netfault/crashtest/crashtest.h"
#include "lib/base/clock.h"
#include "cmd/netfault/crashtest/children.h"
#include "cmd/netfault/crashtest/findings.h"
#include "cmd/netfault/crashtest/outside.h"
#include "cmd/netfault/crashtest/recording.h"
#include "cmd/netfault/crashtest/workers.h"
#include "cmd/netfault/sandbox/isolation.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <unistd.h>

#define SECOND_NS UINT64_C(1000000000)
/* The parts of --time at which the test may reach its first and its last point. */
#define FIRST_POINT_TIME 0.3
#define LAST_POINT_TIME 0.9

/* A check hangs if it takes CHECK_S_MIN seconds, plus CHECK_FACTOR times as long as without a crash. */
enum { CHECK_S_MIN = 10, CHECK_FACTOR = 20 };

struct test {
	struct workspace workspace;
	struct workers *workers;
	struct findings findings;
	struct program_point clean;     /* point 0, whose image is a lasting copy of the one after the exit */
	bool is_failure_confirmed;      /* a check has failed alone too */
	bool checks_interfere;          /* a check has failed only beside others, so the results are void */
	uint64_t shown_ns;              /* when the progress was last shown */
};

static double used_time(const struct workspace *w)
{
	return (double)(monotonic_ns() - w->start_ns) / (double)w->options.time_ns;
}

/* --- The result without a crash --- */

static bool has_changed_files(const struct findings *f, const struct execution *program)
{
	for (size_t i = 0; i < program->calls; i++)
		if (program->call[i].type != FAULT_CALL_FLUSH && !program->call[i].is_elsewhere)
			return true;
	/* A mapping that mprotect makes writable has no call. */
	return f->gaps >> GAP_STORE_ORDER & 1 && f->initial.hash != f->final.hash;
}

/* A program without a testable change passes only if there is no sign of any other change. */
static void refuse_untested_changes(const struct findings *f, const struct execution *program)
{
	outside_refuse_if_changed(program);
	if (f->workspace->has_background)
		die(EXIT_USAGE, "nothing was tested: the program changes no file, and the setup's background processes are not traced; "
		    "let the program start its server, as in: -- sh -c 'SERVER & CLIENT'");
	if (f->left_background)
		die(EXIT_USAGE, "nothing was tested: the program exits before its background processes change a file; "
		    "run them in the foreground, or wait for them");
	if (f->initial.hash != f->final.hash)
		die(EXIT_USAGE, "nothing was tested: the files change without a file call of the program");
	for (enum unsynced_gap gap = 0; gap < UNSYNCED_GAPS; gap++)
		if (f->gaps >> gap & 1)
			die(EXIT_USAGE, "nothing was tested: %s are not modelled, and the program changes nothing else", unsynced_gap_text(gap));
}

static void examine_run(struct test *t, const struct execution *program)
{
	struct workspace *w = &t->workspace;
	struct findings *f = &t->findings;

	f->points = program->point.number;
	f->initial = file_tree_read(w->initial_files);
	f->final = file_tree_read(scratch_text("%s/" IMAGE_FILES, states_image(&program->point)));
	f->outside = outside_find_lasting(program);
	f->left_background = program->left_background;
	if (w->has_background)
		f->changed_by_setup = outside_find_untraced(program, &f->initial, &f->final);
	if (!has_changed_files(f, program)) {
		refuse_untested_changes(f, program);
		warn("warning: the program changes no file, so the test proves nothing");
	}
	if (f->outside)
		warn("warning: the program changes files outside the scratch directory, such as '%s': they are neither tested nor restored",
		     f->outside);
	if (f->left_background)
		warn("warning: the program exits before its background processes, so their later changes are not tested");
	if (f->changed_by_setup)
		warn("warning: a background process of the setup changes files, such as '%s': its changes are not tested", f->changed_by_setup);
	if (w->options.point > f->points)
		die_usage("--point %ju: the last point is %ju", (uintmax_t)w->options.point, (uintmax_t)f->points);
}

static void stop_isolating(struct test *t)
{
	t->workspace.is_isolated = false;
	t->workspace.options.jobs = 1;
	states_forget_results();
}

/* Returns the state, and sets the time limit of the following checks. */
static struct crash_state check_exit(struct test *t, const struct program_point *exit_point)
{
	const uint64_t start_ns = monotonic_ns();
	struct crash_state state;

	t->workspace.check_ns_max = t->workspace.options.time_ns;
	state = states_test_kill(&t->workspace, exit_point);
	t->workspace.check_ns_max = CHECK_S_MIN * SECOND_NS + CHECK_FACTOR * (monotonic_ns() - start_ns);
	return state;
}

/* An isolated check cannot reach the machine's servers. */
static void check_clean_result(struct test *t, const struct program_point *exit_point)
{
	struct crash_state state = check_exit(t, exit_point);

	if (states_status(&state) && t->workspace.is_isolated) {
		stop_isolating(t);
		state = check_exit(t, exit_point);
	}
	if (states_status(&state) && t->findings.gaps >> GAP_EXTENDED_ATTRIBUTES & 1)
		warn("hint: the check cannot see the extended attributes that the program sets");
	if (states_status(&state))
		workspace_refuse("the check", states_status(&state), " on the result of a run without a crash", states_log(&state));
	t->clean = (struct program_point){ .has_exited = true };
	workspace_copy(states_image(exit_point), states_image(&t->clean), IMAGE_JOURNAL);
}

/* --- The crashes --- */

/* A test that falls behind skips points evenly, instead of omitting the end of the program. */
static bool is_selected(const struct test *t, const struct program_point *point)
{
	const double reached = (double)point->number / (double)t->findings.points;

	return t->workspace.options.point ||
	       used_time(&t->workspace) < (point->is_rare ? 1 : FIRST_POINT_TIME + (LAST_POINT_TIME - FIRST_POINT_TIME) * reached);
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

/* A check can be spoiled by what earlier checks have left outside the scratch directory.  Its failures then prove nothing. */
static void require_clean_result_to_pass(struct test *t)
{
	const char *log = scratch_path("control.log");
	const int status = states_repeat(&t->workspace, &(struct point_states){ .point = t->clean }, 0, log);

	if (!status)
		return;
	warn("hint: let the check remove its locks, sockets and other files outside the scratch directory, or keep them inside");
	workspace_refuse("the check", status, " when it is repeated on the result of a run without a crash", log);
}

/* Parallel checks can share a lock or a socket outside the scratch directory.  So the first failure is repeated alone. */
static void confirm_failure(struct test *t, const struct point_states *states)
{
	size_t i = 0;

	if (t->is_failure_confirmed)
		return;
	while (i < states->count && !states_status(&states->state[i]))
		i++;
	if (i == states->count)
		return;
	workers_await_all(t->workers);
	require_clean_result_to_pass(t);
	t->is_failure_confirmed = t->workspace.options.jobs == 1 || states_repeat(&t->workspace, states, i, "/dev/null");
	t->checks_interfere = !t->is_failure_confirmed;
}

/* Returns false if no point is left to collect. */
static bool collect_point(struct test *t, const struct execution *program)
{
	const struct point_states *states = workers_collect(t->workers);

	if (!states)
		return false;
	if (!t->checks_interfere)
		confirm_failure(t, states);
	if (!t->checks_interfere)
		findings_add(&t->findings, program, states);
	show_progress(t, &states->point);
	return true;
}

static void test_point(struct test *t, const struct execution *program, const struct program_point *point, bool is_wanted)
{
	if (!is_wanted || t->checks_interfere) {
		scratch_remove_tree(states_image(point));
		return;
	}
	if (workers_are_full(t->workers))
		collect_point(t, program);
	workers_start(t->workers, point);
}

/* Returns the fraction of the points from `next` on for which the time suffices.  It is not positive if none is left. */
static double affordable_fraction(const struct test *t, uint64_t next)
{
	const double used = used_time(&t->workspace), per_point = used / (double)later(t->findings.tested, 1);

	return (LAST_POINT_TIME - used) / per_point / (double)(later(t->findings.points, next + 1) - next);
}

/* Tests and removes the images.  Returns the plan of the next run, whose `first` is 0 if there is none. */
static struct recording_plan test_recording(struct test *t, const struct recording *r)
{
	const uint64_t only = t->workspace.options.point;
	struct recording_plan plan = { .last = UINT64_MAX };

	t->workers = workers_new(&t->workspace);
	t->findings.runs_differ |= r->program->point.number != t->findings.points;
	for (size_t i = 0; i < r->points; i++)
		test_point(t, r->program, &r->point[i], is_selected(t, &r->point[i]));
	while (r->next && collect_point(t, r->program))
		continue;
	plan.fraction = r->next ? affordable_fraction(t, r->next) : 0;
	plan.first = plan.fraction > 0 ? r->next : 0;
	test_point(t, r->program, &r->program->point, only ? only == r->program->point.number : !plan.first);
	while (collect_point(t, r->program))
		continue;
	workers_free(t->workers);
	return plan;
}

static struct recording_plan first_plan(const struct crash_options *o)
{
	return (struct recording_plan){ .first = later(o->point, 1), .last = o->point ? o->point : UINT64_MAX, .fraction = 1 };
}

static struct recording_plan start_again_alone(struct test *t)
{
	warn("warning: a check has failed only beside other checks, so the test starts again with --jobs 1");
	t->checks_interfere = false;
	t->workspace.options.jobs = 1;
	states_forget_results();
	findings_forget_points(&t->findings);
	return first_plan(&t->workspace.options);
}

static void test_all_points(struct test *t, struct recording r)
{
	for (;;) {
		struct recording_plan plan = test_recording(t, &r);

		recording_release(&r);
		if (t->checks_interfere)
			plan = start_again_alone(t);
		if (!plan.first)
			break;
		r = recording_make(&t->workspace, plan);
	}
	if (t->shown_ns > t->workspace.start_ns && isatty(STDERR_FILENO))
		fputs("\033[K", stderr);
}

static void run_test(void *test)
{
	struct test *t = test;
	struct workspace *w = &t->workspace;
	struct recording first;
	enum exit_status status;

	unsetenv(ISOLATION_ENV);
	workspace_set_up(w);
	states_forget_results();
	first = recording_make(w, first_plan(&w->options));
	t->findings.gaps = first.gaps;
	findings_add_refusals(&t->findings, &first.refusals);
	examine_run(t, first.program);
	/* The recovery probably uses the same files outside, and a namespace does not separate those. */
	if (!w->is_isolated || t->findings.outside || w->options.point)
		w->options.jobs = 1;
	check_clean_result(t, &first.program->point);
	test_all_points(t, first);
	status = findings_print(&t->findings);
	findings_release(&t->findings);
	finish(status);
}

enum exit_status crash_test_main(int argc, char **argv)
{
	struct test t = { .workspace.options = crash_options_parse(argc, argv), .findings.workspace = &t.workspace };

	t.shown_ns = t.workspace.start_ns = monotonic_ns();
	t.workspace.deadline_ns = t.workspace.start_ns + t.workspace.options.time_ns;
	t.workspace.is_isolated = isolation_probe();
	return children_supervise(run_test, &t);
}
