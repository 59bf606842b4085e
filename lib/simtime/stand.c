/*
 * stand: --until: all processes are left standing at a moment, so that debuggers can look into them.
 *
 * A process has one tracer: so we let go of them, stopped.  They cannot go on, as nobody answers their calls any more, and
 * are killed when we end.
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

/* It waits, before a call that is not made yet and has no answer. */
static bool has_call(const struct thread *t)
{
	struct ptrace_syscall_info info = { 0 };

	ptrace(PTRACE_GET_SYSCALL_INFO, t->tid, sizeof(info), &info);
	return info.op == PTRACE_SYSCALL_INFO_SECCOMP && !t->written;
}

/* Its process is killed with its parent, so with us in the end, also where nobody asks us to end. */
static void tie(struct thread *t)
{
	if (has_call(t))
		call_make_other(t, (struct call){ SYS_prctl, { PR_SET_PDEATHSIG, SIGKILL } });
}

/* Before the instruction that makes the call: so it is never made. */
static void let_go(struct thread *t)
{
	if (has_call(t) && machine_read(t->tid, &t->machine)) {
		struct call call = machine_call(&t->machine);

		machine_repeat(&t->machine, &call);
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
	for (struct thread *t = sim.threads; t; t = t->next)
		tie(t);
	for (const struct process *p = sim.processes; p; p = p->next)
		if (!p->ended)
			kill(p->pid, SIGSTOP);
	for (struct thread *t = sim.threads; t; t = t->next)
		let_go(t);
	/* In the order of their start. */
	for (const struct thread *t = sim.threads; t; t = t->next)
		if (t->process && t->process->pid == t->tid)
			tell(t->process);
	while (!ended_by && (waitpid(-1, NULL, 0) >= 0 || errno == EINTR))
		;
	for (const struct process *p = sim.processes; p; p = p->next)
		if (!p->ended)
			kill(p->pid, SIGKILL);
	if (ended_by) {
		signal(ended_by, SIG_DFL);
		raise(ended_by);
	}
	finish(EXIT_DONE);
}

void stand_look(void)
{
	if (sim.now_ns < sim.options->until_ns)
		return;
	/* Who waits for its child within vfork cannot be stopped; that is soon over. */
	for (const struct thread *t = sim.threads; t; t = t->next)
		if (t->wait.kind == WAIT_VFORK)
			return;
	stand_still();
}
