/* run: see lockstep.h.  The loop, the beginning and the end. */
#include "lib/netfault/lockstep/inside.h"
#include "lib/format/virtual.h"
#include "lib/base/os/aslr.h"
#include "lib/base/clock.h"
#include "lib/base/cli/duration.h"
#include "lib/base/output.h"
#include "lib/base/os/spawn.h"
#include "lib/netfault/evidence/blame.h"
#include "lib/netfault/kit/failure.h"
#include "lib/netfault/keep/keep.h"
#include "lib/netfault/report/report.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

enum { FLUSH_TICKS = 10 };              /* between writes of a trace, if it is not long */

static const uint64_t ms_ns = 1000000;

/* For atexit: what runs now. */
static struct lockstep *running;

/* --- The loop --- */

static uint64_t next_input(const struct lockstep *l)
{
	return l->input_next < l->input->count ? l->input->line[l->input_next].at_ns : FAULT_NEVER;
}

uint64_t run_until(const struct lockstep *l)
{
	struct traffic *t = l->cluster.network.traffic;

	if (l->ready.len)
		return l->run.now_ns;
	return least(least(least(traffic_next(t), faults_deadline(&l->cluster.faults)),
			   least(l->until_ns, cluster_deadline(&l->cluster))),
		     least(next_input(l), l->run.now_ns + LOCKSTEP_SLICE_NS));
}

/* Once stdin has been sent, answers are waited for a while. */
static void look_at_end(struct lockstep *l)
{
	const bool has_clients = l->options->topology.clients > (l->options->virtual_time.ready ? 1 : 0);

	if (l->ready.len || l->options->cluster.workload || l->input_next < l->input->count || l->clients_left ||
	    ((l->options->until_ns != FAULT_NEVER || l->options->virtual_time.hosts) && !has_clients))
		return;
	/* What could not be asked yet: the nodes have their time to begin first. */
	if (l->cluster.handshake.held.len)
		return;
	if (l->drain_ns == FAULT_NEVER)
		l->drain_ns = l->run.now_ns + l->options->drain_ms * ms_ns;
	if (l->own.end.replies >= l->own.end.requests && !traffic_clients_under_way(l->cluster.network.traffic))
		l->run.over = true;
}

static void end_of_drain(struct lockstep *l)
{
	const struct router_end *own = &l->own.end;

	if (own->requests > own->replies)
		run_warn(&l->run, "stdin: %ju of %ju requests have no answer after %ju ms",
			    (uintmax_t)(own->requests - own->replies), (uintmax_t)own->requests,
			    (uintmax_t)l->options->drain_ms);
	process_look_at_last(l);
	if (own->requests > own->replies)
		advice_on_silence(&l->cluster.advice);
	l->run.over = true;
}

/* Nobody will do anything any more. */
static void asleep(struct lockstep *l)
{
	for (size_t i = l->nodes; i < l->parties; i++) {
		if (!l->party[i].pid)
			continue;
		run_warn(&l->run, "%s is blocked, and no message or timer is pending", l->party[i].end.label);
		run_fail(&l->run, EXIT_NO);
	}
	if (!l->clients_left)
		end_of_drain(l);
	l->run.over = true;
}

static void send_input(struct lockstep *l)
{
	const struct input_line *line = &l->input->line[l->input_next++];

	l->own.end.lines = line->number - 1;
	router_line(&l->cluster.router, &l->own.end, l->input->text.at + line->start, line->len);
}

/* Does time pass at all? */
static bool moves(struct lockstep *l, uint64_t next)
{
	if (next > l->run.now_ns) {
		l->run.now_ns = next;
		l->still = 0;
	}
	if (++l->still < LOCKSTEP_STILL_MAX)
		return true;
	if (!l->ready.len && l->heap[0]->due_ns == next && l->heap[0]->spin.busy) {
		spin_fail(l->heap[0]);
		return false;
	}
	run_warn(&l->run, "virtual time stands still at %ju ns, because messages have no delay: give --delay, and --client-links for clients",
	     (uintmax_t)l->run.now_ns);
	run_stop(&l->run, EXIT_SYSTEM);
	return false;
}

/* One event. */
static void step(struct lockstep *l)
{
	struct traffic *t = l->cluster.network.traffic;
	uint64_t arrival = traffic_next(t), fault = faults_deadline(&l->cluster.faults), due = l->heap[0]->due_ns;
	uint64_t inside = cluster_deadline(&l->cluster), input = next_input(l), next;

	if (l->ready.len) {
		if (moves(l, l->run.now_ns))
			post_ready(l);
		return;
	}
	next = least(least(arrival, fault), least(inside, least(due, input)));
	if (next == FAULT_NEVER && l->until_ns == FAULT_NEVER) {
		asleep(l);
		return;
	}
	if (next >= l->until_ns && l->readiness.waiting) {
		l->run.now_ns = l->until_ns;
		readiness_expire(l);
		return;
	}
	if (next >= l->until_ns || next > l->drain_ns) {
		l->run.now_ns = least(l->until_ns, l->drain_ns);
		if (l->run.now_ns == l->drain_ns)
			end_of_drain(l);
		l->run.over = true;
		return;
	}
	if (!moves(l, next))
		return;
	if (fault == next && !(least(arrival, least(due, input)) == next && replay_waits(l, next)))
		faults_apply_due(&l->cluster.faults);
	else if (inside == next)
		cluster_turn(&l->cluster);
	else if (input == next)
		send_input(l);
	else if (arrival == next)
		router_arrival(&l->cluster.router);
	else
		party_due(l->heap[0]);
}

void run_tick(struct lockstep *l)
{
	static unsigned ticks;

	if (ticks == signals_ticks())
		return;
	ticks = signals_ticks();
	spin_sample(l);
	blame_sample();
	post_flush(l);
	if (ticks % FLUSH_TICKS == 0)
		network_flush(&l->cluster.network);
	if (l->options->trial.over.show)
		l->options->trial.over.show(l->options->trial.over.what, l->run.now_ns);
}

static void loop(struct lockstep *l)
{
	while (!l->run.over && !signals_came()) {
		look_at_end(l);
		if (l->run.over)
			break;
		step(l);
		run_tick(l);
		spin_probe(l);
	}
}

/* --- The beginning --- */

static const struct end_ops ops = { .put = post_put, .apply_fault = party_apply_fault, .refuse = party_refuse };

/* The nodes come first, then the clients. */
static void make(struct lockstep *l, size_t i)
{
	const struct net_options *o = l->options;
	const struct net_node *node = i < o->topology.nodes ? &o->topology.node[i] : &o->topology.client[i - o->topology.nodes];
	struct party *p = l->heap[i] = &l->party[i];

	*p = (struct party){
		.end = { .ops = &ops, .role = i < o->topology.nodes ? ROUTER_NODE : ROUTER_CLIENT, .name = node->name },
		.l = l, .in = -1, .out = -1, .err = -1, .talk = -1, .place = i,
		.clock = { .drift = 1 }, .wake_shown_ns = FAULT_NEVER, .restart_ns = FAULT_NEVER, .due_ns = FAULT_NEVER,
	};
	p->member = members_register(&l->cluster.members, &p->end, net_argv(o, node), l->directory);
	if (l->directory && !node->command)
		scratch_words(p->member->argv);
	if (p->end.role == ROUTER_NODE) {
		p->journal = disk_needs_journal(o) ? scratch_fresh(scratch_text("unsynced.%zu", i + 1)) : NULL;
		return;
	}
	p->end.label = scratch_text("client '%s'", node->name);
}

static void make_all(struct lockstep *l)
{
	const struct net_options *o = l->options;

	l->nodes = o->topology.nodes;
	l->clients_left = o->topology.clients;
	l->parties = o->topology.nodes + o->topology.clients;
	l->party = must_calloc(l->parties, sizeof(*l->party));
	l->heap = must_calloc(l->parties, sizeof(*l->heap));
	for (size_t i = 0; i < l->parties; i++)
		make(l, i);
	l->own = (struct party){
		.end = { .ops = &ops, .role = ROUTER_CLIENT, .label = scratch_text("stdin"), .up = true },
		.l = l,
	};
}

/* --- The end --- */

static void free_all(struct lockstep *l)
{
	for (size_t i = 0; i < l->parties; i++) {
		buf_release(&l->party[i].past_clocks);
	}
	buf_release(&l->ready);
	buf_release(&l->print);
	buf_release(&l->line);
	buf_release(&l->taken);
	buf_release(&l->without);
	inodes_close(l->inodes);
	free(l->asked_at);
	free(l->heap);
	free(l->party);
}

/*
 * To simtime: files that are later belong to the run.  Their clock moves every few milliseconds: it has to, before there is one.
 */
static void say_when(void)
{
	const uint64_t began_ns = clock_read_ns(CLOCK_REALTIME_COARSE);

	setenv(VIRTUAL_BEGAN_ENV, scratch_text("%ju", (uintmax_t)began_ns), 1);
	for (int i = 0; i < 100 && clock_read_ns(CLOCK_REALTIME_COARSE) == began_ns; i++)
		usleep(500);
}

/* A client that is cut off has not made its last checks, such as a final read, so the run must not pass. */
static void cut_off_clients(struct lockstep *l)
{
	char at[DURATION_BYTES];

	duration_write(at, l->options->until_ns);
	for (struct party *p = l->party + l->nodes; p < l->party + l->parties && l->run.status == EXIT_DONE; p++) {
		if (!p->pid)
			continue;
		if (!l->run.quiet)
			failure_warn(FAILURE_CUT_OFF, "", "%s has not finished at --until %s", p->end.label, at);
		l->run.status = EXIT_NO;
	}
}

/* Ends a run whose clients and faults have started. */
static void end_test(struct lockstep *l)
{
	const struct net_options *o = l->options;

	if (o->virtual_time.stop)
		lockstep_freeze(l);
	if (o->virtual_time.hosts && l->run.now_ns == l->until_ns)
		cut_off_clients(l);
	if (o->virtual_time.hosts && o->faults.model.nemesis && !l->cluster.faults.has_started_any && l->run.status == EXIT_DONE && !lockstep_was_frozen())
		run_warn_untested(&l->run, "the nemesis started no fault: lower --every, or raise --calm");
	if (l->run.status <= EXIT_NO && !signals_came() && !lockstep_was_frozen())
		crash_points_warn(l);
}

static enum exit_status run_once(const struct net_options *options, const struct input *input, bool quiet)
{
	struct lockstep l = { .run = { .options = options, .quiet = quiet }, .options = options, .input = input, .until_ns = options->until_ns, .drain_ns = FAULT_NEVER };

	if (options->virtual_time.simtime) {
		aslr_disable();
		say_when();
		l.inodes = inodes_open(-1);
	}
	if (options->virtual_time.scratch)
		l.directory = scratch_fresh("run");
	cluster_open(&l.cluster, &l.run, (struct engine){ .faults_applied = census_faults, .find_replayed = replay_order, .owner = &l });
	running = &l;
	make_all(&l);
	replay_open(&l);
	census_open(&l);
	crash_points_open(&l);
	readiness_start(&l);
	loop(&l);
	if (!l.readiness.waiting)
		end_test(&l);
	/* A server cannot shut down cleanly once its network and its clock have stopped. */
	if (options->virtual_time.hosts)
		process_kill_all(&l);
	process_end_all(&l);
	readiness_finish(&l);
	census_close(&l);
	running = NULL;
	crash_points_close(&l);
	post_flush(&l);
	cluster_close(&l.cluster);
	free_all(&l);
	return blame_settle(l.run.status);
}

/* --- The whole command --- */

/* Processes first: they might go on writing. */
static void clean_up(void)
{
	if (running)
		process_kill_all(running);
	scratch_remove();
}

/* True if something reads the run's directory, which then has the trace and the output. */
static bool is_examined(const struct net_options *o)
{
	return o->trial.judge || o->trial.keep || o->cluster.workload;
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
	again = run_once(&o, input, true);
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
	status = run_once(&o, input, false);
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

enum exit_status lockstep_run(const struct net_options *options)
{
	struct net_options o = *options;
	const bool judged = is_examined(&o) || o.trial.twice;
	struct output traced = { .file = NULL };
	enum exit_status status;
	struct input input;

	if (judged && o.faults.trace)
		output_open(&traced, o.faults.trace);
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
	o.cluster.history = o.cluster.workload ? scratch_path("run/history") : NULL;
	status = judged ? run_judged(o, &input, &traced) : run_once(&o, &input, false);
	if (signals_came())
		blame_interrupted();
	if ((status == EXIT_NO || signals_came()) && *failure_record()->hint && !o.cluster.workload && !failure_is_wanted())
		warn("hint: %s", failure_record()->hint);
	input_release(&input);
	scratch_remove();
	signals_end();
	return status;
}
