/* virtual: see virtual.h */
#include "cmd/netfault/trial/virtual.h"
#include "lib/base/cli/overwrite.h"
#include "lib/base/output.h"
#include "cmd/netfault/account/account.h"
#include "cmd/netfault/evidence/blame.h"
#include "cmd/netfault/evidence/words.h"
#include "cmd/netfault/keep/keep.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/lockstep/lockstep.h"
#include "cmd/netfault/lockstep/observers/spin.h"
#include "cmd/netfault/sandbox/scratch.h"
#include "cmd/netfault/sandbox/signals.h"
#include "cmd/netfault/trial/judge.h"
#include "cmd/netfault/trial/twice.h"

#include <errno.h>
#include <sys/prctl.h>

/* Processes first: they might still be writing. */
static void clean_up(void)
{
	lockstep_abort();
	scratch_remove();
}

/* True if something reads the run's directory, which then has the trace and the output. */
static bool is_examined(const struct net_options *o)
{
	return o->trial.judge || o->trial.keep || o->trial.strict || o->cluster.workload;
}

static void move(const char *from, const char *to)
{
	if (rename(scratch_path(from), scratch_path(to)))
		die(EXIT_SYSTEM, "cannot create '%s': %s", scratch_path(to), strerror(errno));
}

/*
 * The second run of --twice.  The first one wrote options.trace, and ended with `status`.  Its directory is restored
 * afterwards, for the judge and for --keep, which also gets the second trace if that differs.
 */
static enum exit_status run_again(struct net_options o, const struct input *input, enum exit_status status)
{
	const char *first = o.faults.trace, *second = scratch_path("second/trace");
	enum exit_status again;

	move("run", "first");
	if (!is_examined(&o))
		o.faults.trace = second = scratch_path("trace.2");
	o.cluster.workload = o.trial.again;
	o.trial.account = nullptr;
	again = lockstep_run(&o, input, true);
	move("run", "second");
	move("first", "run");
	if (signals_came())
		return status;
	if (again == EXIT_SYSTEM)
		return again;
	if (!twice_same(first, second)) {
		(void)rename(second, scratch_path("run/trace.2"));
		return EXIT_NO;
	}
	if (status == again)
		return status;
	failure_warn(FAILURE_TWICE, "", "the first run ends with status %d, the second with %d", status, again);
	return EXIT_NO;
}

/* Runs in the scratch directory, once or twice, and judges the result.  `traced` may have a file for the trace. */
static enum exit_status run_judged(struct net_options o, const struct input *input, struct output *traced)
{
	/* A run of a search writes its trace only if something will read it. */
	const bool traces = o.trial.judge || o.trial.keep || o.trial.twice || traced->file || !failure_is_wanted();
	const int own = is_examined(&o) ? judge_capture() : -1;
	enum exit_status status;

	o.virtual_time.scratch = true;
	o.faults.trace = traces ? scratch_path(is_examined(&o) ? "run/trace" : "trace") : "/dev/null";
	if (o.trial.keep && !o.cluster.workload)
		words_keep(scratch_path("node-logs"), &o);
	status = lockstep_run(&o, input, false);
	if (own >= 0)
		judge_end_capture(own);
	if (traced->file) {
		scratch_copy(o.faults.trace, traced->file);
		output_close(traced);
	}
	if (o.trial.twice && status != EXIT_USAGE && status != EXIT_SYSTEM && !signals_came())
		status = run_again(o, input, status);
	return judge_all(&o, input, status);
}

enum exit_status virtual_run(const struct net_options *options)
{
	struct net_options o = *options;
	const bool judged = is_examined(&o) || o.trial.twice;
	struct output traced = { .file = nullptr };
	struct account *own_account = nullptr;  /* a workload has its own */
	enum exit_status status;
	struct input input;

	if (judged && o.faults.trace) {
		overwrite_refuse(o.faults.trace, o.faults.trace, "-");
		output_open(&traced, o.faults.trace);
	}
	/* A search gives each run an empty directory, and keeps the results itself. */
	if (o.trial.keep && !o.cluster.workload)
		keep_open(o.trial.keep, &o, !failure_is_wanted());
	input_read(&input, &o);
	net_raise_descriptor_limit();
	spawn_pin();
	spin_open();
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	atexit(clean_up);
	signals_begin();
	o.cluster.history = o.cluster.workload ? scratch_path("run/history") : nullptr;
	if (!o.cluster.workload && (is_examined(&o) || failure_is_wanted()))
		o.trial.account = own_account = account_new(&o);
	status = judged ? run_judged(o, &input, &traced) : judge_coverage(&o, lockstep_run(&o, &input, false));
	account_free(own_account);
	if (signals_came())
		blame_interrupted();
	if ((status == EXIT_NO || signals_came()) && *failure_record()->hint && !o.cluster.workload && !failure_is_wanted())
		warn("hint: %s", failure_record()->hint);
	input_release(&input);
	scratch_remove();
	signals_end();
	return status;
}
