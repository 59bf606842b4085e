/* run: configures a run, starts the program, and then runs one thread after another from stop to stop. */
#include "cmd/simtime/control.h"
#include "cmd/simtime/hooks.h"
#include "cmd/simtime/host.h"
#include "cmd/simtime/inet/inet.h"
#include "cmd/simtime/input.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/refusals.h"
#include "cmd/simtime/kit/rng.h"
#include "cmd/simtime/kit/unrepeatable.h"
#include "cmd/simtime/process/process.h"
#include "cmd/simtime/realtime.h"
#include "cmd/simtime/stalls.h"
#include "cmd/simtime/start.h"
#include "cmd/simtime/syscalls.h"
#include "cmd/simtime/time/time.h"
#include "lib/base/os/spawn.h"
#include "lib/format/virtual.h"

#include <assert.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
	YEAR_S = 365 * 24 * 3600,
	START_UNIX_S = 1700000000,      /* the earliest start that a seed chooses */
	POLL_NS = 1000,                 /* without netfault */
};

/* --- The start --- */

static void configure(const struct simtime_options *options)
{
	sim = (struct sim_config){ .options = options, .poll_ns = POLL_NS, .start_unix_ns = START_UNIX_S * SECOND_NS };
	rng_set_seed(options->seed);
	control_open();
	host_open();
	journal_begin();
	/* Servers read the clock often, and the time that this takes would wake their other threads. */
	sim.clock_read_ns = sim.poll_ns;
	if (sim.host && sim.poll_ns == VIRTUAL_LOOK_NS)
		sim.clock_read_ns = CALL_NS;
	/* Many programs seed their random numbers from the time. */
	if (options->start_s)
		sim.start_unix_ns = options->start_s * SECOND_NS + rng_u64() % SECOND_NS;
	else if (!sim.netfault)
		sim.start_unix_ns += rng_u64() % YEAR_S * SECOND_NS;
}

static void open_modules(void)
{
	tracer.hooks = &simtime_tracer_hooks;
	schedule_open(&simtime_scheduler_hooks);
	clocks_open();
	metadata_open();
	syscalls_open();
}

static void start(char **argv)
{
	struct rlimit files;
	struct thread *t;
	int status;

	spawn_pin();
	prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
	t = process_add_root(start_traced(exec_argv, argv));
	/* Not earlier: the new process would inherit the handlers, and a signal would have no process to go to. */
	signals_forward();
	/* The tracer has a descriptor for each socket of each process. */
	if (!getrlimit(RLIMIT_NOFILE, &files))
		setrlimit(RLIMIT_NOFILE, &(struct rlimit){ files.rlim_max, files.rlim_max });
	status = tracee_wait(t);
	if (status >= 0)
		tracer.hooks->stopped(t, status);
	tracer_start_ticks();
}

/* --- From one stop to the next --- */

/* Returns the announced bytes only if all have arrived, so that a read gives the same result in each run. */
static uint64_t stdin_bytes_ready(void)
{
	int arrived = 0;

	if (!turn.stdin_bytes_pending || ioctl(STDIN_FILENO, FIONREAD, &arrived) || (uint64_t)arrived != turn.stdin_bytes_pending)
		return 0;
	return turn.stdin_bytes_pending;
}

static void grant_fast_path(const struct thread *t)
{
	const uint64_t due_ns = freeze_limit(schedule_due(t));
	struct page_grant grant = {
		.now_ns = sched.now_ns,
		.read_ns = clock_read_cost(t),
		.limit_ns = clock_read_limit(t, due_ns),
		.clock_base_ns = clock_bases(),
		/* If other threads are runnable, they must get a turn soon, so no call may skip its stop. */
		.fast_calls = due_ns != sched.now_ns && !sim.stalls,
	};

	if (grant.fast_calls)
		grant.stdin_bytes = stdin_bytes_ready();
	turn.stdin_bytes_pending -= grant.stdin_bytes;
	page_grant(t, &grant);
}

static void account_fast_path(struct thread *t)
{
	const struct page_usage usage = page_collect(t);

	charge_fast_reads(t, usage.now_ns);
	turn.stdin_bytes_pending += usage.stdin_bytes_left;
	if (usage.wrote_stdout)
		turn.wrote_stdout = true;
	page_send_queued(t);
}

static void run_thread(struct thread *t)
{
	int status;

	assert(!t->process->exited);
	t->known_ready = false;
	if (t->stall_id && syscall_has_result(t) && stall_after(t))
		return;
	if (t->process->page)
		grant_fast_path(t);
	if (t->stall_id)
		tracee_resume_syscall(t);
	else
		tracee_resume(t);
	status = tracee_wait(t);
	if (status >= 0) {
		if (t->process->page)
			account_fast_path(t);
		descriptors_after_call(t);
		inet_pump();
		tracer.hooks->stopped(t, status);
	}
	/* An exit or an exec may have closed sockets. */
	if (status < 0 || t->wait.kind == WAIT_EXITED || ptrace_event_of(status) == PTRACE_EVENT_EXEC)
		inet_pump();
	if (tracer.interrupted) {
		overlap_note_interrupt();
		schedule_pass_over(t);
	}
}

/* A program that hangs is usually stopped by a signal from outside, after which it may exit with any status. */
static void explain_failure(int status)
{
	const bool closed_pipe = WIFSIGNALED(status) && WTERMSIG(status) == SIGPIPE;

	if ((status && !closed_pipe) || signals_were_forwarded())
		refusals_report();
}

static void report_background_processes(void)
{
	static const struct call_report report = { .call = FAULT_CALL_NONE };
	const struct process *p = tasks.processes;

	while (p && p->exited)
		p = p->next;
	if (p && sim.disk && !sim.host)
		control_report_call(&report, sizeof(report));
}

struct simtime_result simtime_run(const struct simtime_options *options)
{
	struct thread *t;

	configure(options);
	if (sim.realtime) {
		const int status = realtime_run(exec_argv, options->argv);

		explain_failure(status);
		simtime_exit(status);
	}
	if (!sim.netfault)
		input_open();
	open_modules();
	start(options->argv);
	control_await_first_turn();
	while ((t = schedule_next()))
		run_thread(t);
	input_consume();
	report_background_processes();
	control_linger();
	explain_failure(tasks.root_status);
	return (struct simtime_result){ .status = tasks.root_status, .repeatable = !unrepeatable.marked };
}
