/*
 * stand: --until leaves all processes stopped at a given time, so that a debugger can attach.
 *
 * A process can have only one tracer, so simtime detaches from the stopped processes.  They cannot continue, because
 * nothing handles their trapped calls, and they are killed when simtime exits.
 */
#include "lib/simtime/inside.h"
#include "lib/base/duration.h"
#include "lib/base/err.h"

#include <errno.h>
#include <linux/ptrace.h>
#include <sys/prctl.h>
#include <sys/time.h>
#include <sys/wait.h>

uint64_t stand_due(uint64_t due)
{
	return due < sim.options->until_ns ? due : sim.options->until_ns;
}

/* True if the thread is stopped before a call that has not run and has no result. */
static bool has_call(const struct thread *t)
{
	struct ptrace_syscall_info info = { 0 };

	ptrace(PTRACE_GET_SYSCALL_INFO, t->tid, sizeof(info), &info);
	return info.op == PTRACE_SYSCALL_INFO_SECCOMP && !t->written;
}

/* Detaches with the thread rewound to its call instruction, so that the call never runs. */
static void let_go(struct thread *t)
{
	if (has_call(t) && machine_read(t->tid, &t->machine)) {
		machine_repeat(&t->machine, &t->call);
		t->written = true;
	}
	if (t->written)
		machine_write(t->tid, &t->machine);
	ptrace(PTRACE_DETACH, t->tid, NULL, (long)t->signal);
}

static void tell(const struct process *p)
{
	char name[64], at[DURATION_BYTES];

	kernel_text(name, sizeof(name), KERNEL_PATH("/proc/%d/comm", p->pid));
	name[strcspn(name, "\n")] = '\0';
	duration_write(at, sim.now_ns);
	warn("'%s' stands at %s, to be looked into: gdb -p %d", name, at, p->pid);
}

static volatile sig_atomic_t ended_by;

static void on_signal(int signal)
{
	ended_by = signal;
}

void stand_still(void)
{
	static const int ends[] = { SIGINT, SIGTERM, SIGHUP };
	const struct sigaction end = { .sa_handler = on_signal };

	for (size_t i = 0; i < sizeof(ends) / sizeof(*ends); i++)
		sigaction(ends[i], &end, NULL);
	setitimer(ITIMER_REAL, &(struct itimerval){ 0 }, NULL);
	if (sim.control >= 0)
		prctl(PR_SET_PDEATHSIG, SIGTERM);
	/* Each process dies with its parent, and so with simtime, even if simtime is killed. */
	for (struct thread *t = sim.threads; t; t = t->next)
		if (has_call(t))
			call_make_other(t, (struct call){ SYS_prctl, { PR_SET_PDEATHSIG, SIGKILL } });
	for (const struct process *p = sim.processes; p; p = p->next)
		if (!p->ended)
			kill(p->pid, SIGSTOP);
	for (struct thread *t = sim.threads; t; t = t->next)
		let_go(t);
	/* The processes are reported in order of creation. */
	for (const struct thread *t = sim.threads; t; t = t->next)
		if (t->process && t->process->pid == t->tid)
			tell(t->process);
	while (!ended_by && (waitpid(-1, NULL, 0) >= 0 || errno == EINTR))
		;
	for (const struct process *p = sim.processes; p; p = p->next)
		if (!p->ended)
			kill(p->pid, SIGKILL);
	simtime_exit(W_EXITCODE(EXIT_DONE, ended_by));
}

void stand_look(void)
{
	if (sim.now_ns < sim.options->until_ns)
		return;
	/* A thread inside vfork cannot be stopped, but leaves it soon. */
	for (const struct thread *t = sim.threads; t; t = t->next)
		if (t->wait.kind == WAIT_VFORK)
			return;
	stand_still();
}
