/*
 * freeze: --until leaves all processes stopped at a given time, so that a debugger can attach.
 *
 * A process can have only one tracer, so simtime detaches from the stopped processes.  They cannot continue, because
 * nothing handles their trapped calls, and they are killed when simtime exits.
 */
#include "cmd/simtime/kit/config.h"
#include "lib/format/virtual.h"
#include "cmd/simtime/kit/refusals.h"
#include "cmd/simtime/scheduler/scheduler.h"
#include "lib/base/clock.h"
#include "lib/base/cli/duration.h"
#include "lib/base/err.h"

#include <errno.h>
#include <linux/ptrace.h>
#include <sys/prctl.h>
#include <sys/time.h>
#include <sys/wait.h>

uint64_t freeze_limit(uint64_t due_ns)
{
	return earlier(due_ns, sim.options->until_ns);
}

/* True if the thread is stopped before a call that has not run and has no result. */
static bool has_call(const struct thread *t)
{
	struct ptrace_syscall_info info = {};

	ptrace(PTRACE_GET_SYSCALL_INFO, t->tid, sizeof(info), &info);
	return info.op == PTRACE_SYSCALL_INFO_SECCOMP && !t->registers_dirty;
}

/* Detaches with the thread rewound to its call instruction, so that the call never runs. */
static void detach(struct thread *t)
{
	if (has_call(t) && registers_read(t->tid, &t->regs)) {
		registers_rewind(&t->regs, &t->call);
		t->registers_dirty = true;
	}
	if (t->registers_dirty)
		registers_write(t->tid, &t->regs);
	ptrace(PTRACE_DETACH, t->tid, nullptr, (long)t->signal);
}

static void report_frozen(const struct process *p)
{
	char name[64], at[DURATION_BYTES];

	procfs_read(name, sizeof(name), PROCFS_PATH("/proc/%d/comm", p->pid));
	name[strcspn(name, "\n")] = '\0';
	duration_write(at, sched.now_ns);
	warn("'%s' stands at %s, to be looked into: gdb -p %d", name, at, p->pid);
}

static volatile sig_atomic_t ended_by;

static void on_signal(int signal)
{
	ended_by = signal;
}

void freeze_now(void)
{
	static const int ends[] = { SIGINT, SIGTERM, SIGHUP };
	const struct sigaction end = { .sa_handler = on_signal };

	for (size_t i = 0; i < sizeof(ends) / sizeof(*ends); i++)
		sigaction(ends[i], &end, nullptr);
	setitimer(ITIMER_REAL, &(struct itimerval){}, nullptr);
	if (sim.netfault)
		prctl(PR_SET_PDEATHSIG, SIGTERM);
	/* Each process dies with its parent, and so with simtime, even if simtime is killed. */
	for (struct thread *t = tasks.threads; t; t = t->next)
		if (has_call(t))
			inject_syscall(t, (struct call){ SYS_prctl, { PR_SET_PDEATHSIG, SIGKILL } });
	for (const struct process *p = tasks.processes; p; p = p->next)
		if (!p->exited)
			kill(p->pid, SIGSTOP);
	for (struct thread *t = tasks.threads; t; t = t->next)
		detach(t);
	/* The processes are reported in order of creation. */
	for (const struct thread *t = tasks.threads; t; t = t->next)
		if (t->process && t->process->pid == t->tid)
			report_frozen(t->process);
	refusals_report();
	while (!ended_by && (waitpid(-1, nullptr, 0) >= 0 || errno == EINTR))
		;
	for (const struct process *p = tasks.processes; p; p = p->next)
		if (!p->exited)
			kill(p->pid, SIGKILL);
	simtime_exit(W_EXITCODE(EXIT_DONE, ended_by));
}

void freeze_if_due(void)
{
	if (sched.now_ns < sim.options->until_ns)
		return;
	/* A thread inside vfork cannot be stopped, but leaves it soon. */
	for (const struct thread *t = tasks.threads; t; t = t->next)
		if (t->wait.kind == WAIT_VFORK)
			return;
	freeze_now();
}

/* A server that crashes may be the child of a script, but the exit of a child is nothing unusual. */
void freeze_if_dying(struct thread *t, int signal)
{
	const bool crashes = signal == SIGABRT || signal == SIGBUS || signal == SIGFPE || signal == SIGILL || signal == SIGSEGV;

	if (!turn.hold || (t->process != tasks.root && !(crashes && turn.hold == VIRTUAL_HOLD_CRASHES)))
		return;
	t->signal = 0;
	while (sim.netfault)
		sched.hooks->end_turn(NEVER);
	t->signal = signal;
}
