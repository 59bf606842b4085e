/* signals: the delivery of signals, and the calls that send them or wait for them. */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/process/handlers.h"
#include "cmd/simtime/process/process.h"
#include "cmd/simtime/time/time.h"

#include <errno.h>
#include <sys/signalfd.h>
#include <unistd.h>

#define SIGNALS_THAT_STOP (SIGNAL_BIT(SIGTSTP) | SIGNAL_BIT(SIGTTIN) | SIGNAL_BIT(SIGTTOU))

/* --- Delivery --- */

/* If the tracer has sent this SIGCHLD, returns the child that has stopped or continued.  Otherwise nullptr. */
static const struct process *job_change_of(const struct process *parent, const siginfo_t *info)
{
	if (info->si_signo != SIGCHLD || info->si_pid != getpid())
		return nullptr;
	for (const struct process *p = tasks.processes; p; p = p->next)
		if (p->parent == parent && p->state_change)
			return p;
	return nullptr;
}

/* Translates the sender's id, hides a child's CPU time, and fills in a SIGCHLD that the tracer sent for a stop. */
static void translate(const struct process *p, siginfo_t *info)
{
	const struct process *child = job_change_of(p, info);

	if (info->si_code == SI_TIMER)
		timers_delivered(p, info);
	if ((info->si_code > 0 && info->si_signo != SIGCHLD) || info->si_code == SI_TIMER || info->si_code == SI_SIGIO)
		return;
	info->si_pid = id_of(info->si_pid);
	if (child) {
		info->si_pid = child->id;
		info->si_code = child->state_change == SIGCONT ? CLD_CONTINUED : CLD_STOPPED;
		info->si_status = child->state_change;
	}
	if (info->si_signo == SIGCHLD)
		info->si_utime = info->si_stime = 0;
}

/* Call this before a process is killed. */
static void release_robust_locks(const struct process *p)
{
	for (const struct thread *t = tasks.threads; t; t = t->next)
		if (t->process == p)
			futex_exit_robust_list(t);
}

void signal_deliver(struct thread *t, int signal)
{
	struct signal_sets s;
	siginfo_t info;

	t->signal = signal;
	if (ptrace(PTRACE_GETSIGINFO, t->tid, nullptr, &info))
		return;
	if (is_foreign_syscall(&info))
		refuse_foreign_syscall(t);
	translate(t->process, &info);
	ptrace(PTRACE_SETSIGINFO, t->tid, nullptr, &info);
	if (SIGNAL_BIT(signal) & signals_of_signalfds())
		signals_scan(t->process);
	if (SIGNAL_BIT(signal) & SIGNALS_IGNORED || !signal_sets_read(t, &s) || (s.caught | s.ignored) & SIGNAL_BIT(signal))
		return;
	if (signal == SIGSTOP || SIGNAL_BIT(signal) & SIGNALS_THAT_STOP) {
		t->signal = 0;
		process_stop(t->process, signal);
		return;
	}
	/* The signal kills the whole process. */
	freeze_if_dying(t, signal);
	release_robust_locks(t->process);
	tracee_resume(t);
	tracee_await_exit(t->process);
}

/* --- Calls that send --- */

static bool stops(const struct process *p, int signal)
{
	struct signal_sets s = {};

	for (const struct thread *t = tasks.threads; t; t = t->next)
		if (t->process == p && signal_sets_read(t, &s))
			break;
	return signal == SIGSTOP || (SIGNAL_BIT(signal) & SIGNALS_THAT_STOP & ~(s.blocked | s.caught | s.ignored));
}

/* Runs the call with signal 0, so that the kernel only checks it.  A pidfd's siginfo must have the same signal. */
static long check_only(struct thread *t, struct call c, int at)
{
	const uint64_t info = c.nr == SYS_pidfd_send_signal ? c.args[2] : 0;
	int signal = 0;
	long result;

	if (info && tracee_read(t, info, &signal, sizeof(signal)) && signal != (int)c.args[at])
		return -EINVAL;
	c.args[at] = 0;
	if (signal)
		tracee_poke(t, info, &(int){ 0 }, sizeof(signal));
	result = inject_syscall(t, c);
	if (signal)
		tracee_poke(t, info, &signal, sizeof(signal));
	return result;
}

/* Runs a call that signals process p.  `at` is the index of the signal among the arguments. */
static long send_to(struct thread *t, struct process *p, struct call c, int at)
{
	int signal = (int)c.args[at];
	bool stop = signal > 0 && signal <= 64 && stops(p, signal);
	long result;

	if (stop || signal == SIGKILL)
		result = check_only(t, c, at);
	else
		result = inject_syscall(t, c);
	if (!result && signal == SIGKILL) {
		release_robust_locks(p);
		result = inject_syscall(t, c);
	}
	if (result || p->exited)
		return result;
	if (stop)
		process_stop(p, signal);
	else if (signal == SIGCONT)
		process_continue(p);
	if (signal == SIGKILL)
		tracee_await_exit(p);          /* so that it is dead when the call returns */
	else if (signal && !stop)
		signals_scan(p);
	return 0;
}

/* Signals a group, or (-1) all but the caller.  Only processes of the run are signalled, and the caller last. */
static long send_to_many(struct thread *t, int id)
{
	int group = id ? -id : t->process->group;
	long result = -ESRCH;

	for (int own = 0; own < 2; own++)
		for (struct process *p = tasks.processes, *next; p; p = next) {
			struct call c = t->call;

			next = p->next;
			if (p->exited || (p == t->process) != own)
				continue;
			if ((id == -1 && own) || (id != -1 && p->group != group))
				continue;
			c.args[0] = (uint64_t)p->pid;
			result = send_to(t, p, c, 1);
		}
	return result;
}

/* If the recipient is not a process of the run, the kernel returns the error. */
static void send_if_known(struct thread *t, struct process *p, struct call c, int at)
{
	if (p)
		call_return(t, send_to(t, p, c, at));
	else
		call_return(t, inject_syscall(t, c));
}

/* Handles the calls whose arguments start with an id and a signal. */
void sys_kill(struct thread *t)
{
	const int id = (int)t->call.args[0];
	const struct thread *to = thread_find(tid_of(id));
	struct call c = t->call;

	if (c.nr == SYS_kill && id <= 0 && id != INT32_MIN) {
		call_return(t, send_to_many(t, id));
		return;
	}
	c.args[0] = (uint64_t)(int64_t)tid_of(id);
	send_if_known(t, to ? to->process : process_of(t, id), c, 1);
}

/* Handles the calls whose arguments start with a process, a thread and a signal. */
void sys_tgkill(struct thread *t)
{
	const int id = (int)t->call.args[0], tid = tid_of((int)t->call.args[1]);
	const struct thread *to = thread_find(tid);
	struct call c = t->call;

	c.args[0] = (uint64_t)(int64_t)tid_of(id);
	c.args[1] = (uint64_t)(int64_t)tid;
	send_if_known(t, to ? to->process : process_of(t, id), c, 2);
}

void sys_pidfd_send_signal(struct thread *t)
{
	send_if_known(t, process_of_pidfd(t, (int)t->call.args[0]), t->call, 1);
}

/* --- Calls that wait --- */

/* Waits for a signal that the mask unblocks.  The kernel then runs the call, and sets and restores the mask. */
void sys_rt_sigsuspend(struct thread *t)
{
	t->wait.signals = 0;
	if (!t->call.args[0] || !wait_set_sigmask(t, t->call.args[0], t->call.args[1]))
		return;
	wait_begin(t, WAIT_SIGNAL, NEVER);
	signals_scan(t->process);
}

void sys_rt_sigtimedwait(struct thread *t)
{
	uint64_t ns = timespec_read(t, t->call.args[2]), set;
	struct signal_sets s;
	siginfo_t info;

	if (t->call.args[3] != sizeof(set) || !tracee_read(t, t->call.args[0], &set, sizeof(set)) ||
	    timespec_check(t, t->call.args[2]))
		return;
	if (signal_sets_read(t, &s) && (s.own | s.shared) & set) {
		if (call_execute(t, &t->call) > 0 && t->call.args[1] && tracee_read(t, t->call.args[1], &info, sizeof(info))) {
			translate(t->process, &info);
			tracee_poke(t, t->call.args[1], &info, sizeof(info));
		}
		return;
	}
	t->wait.signals = set;
	wait_begin(t, WAIT_SIGNAL, deadline_after(ns));
}

void sys_pause(struct thread *t)
{
	wait_begin(t, WAIT_TIME, NEVER);
}

/* --- signalfd --- */

void sys_signalfd(struct thread *t)
{
	uint64_t set = 0;

	tracee_read(t, t->call.args[1], &set, sizeof(set));
	signals_note_signalfd(set);
}

bool signalfd_read(struct thread *t)
{
	const int fd = (int)t->call.args[0];
	struct signalfd_siginfo record;

	if (!signals_of_signalfds() || t->call.nr != SYS_read || descriptor_special(t, fd) != SPECIAL_SIGNALFD)
		return false;
	if (t->call.args[2] >= sizeof(record) && descriptor_blocks(t, fd) && !descriptor_ready(t, fd, POLLIN)) {
		wait_for_descriptor(t, fd, POLLIN);
		return true;
	}
	for (long at = 0, bytes = call_execute(t, &t->call); at < bytes; at += sizeof(record)) {
		tracee_read(t, t->call.args[1] + (uint64_t)at, &record, sizeof(record));
		record.ssi_pid = (uint32_t)id_of((int)record.ssi_pid);
		record.ssi_utime = record.ssi_stime = 0;
		tracee_poke(t, t->call.args[1] + (uint64_t)at, &record, sizeof(record));
	}
	signals_scan(t->process);
	return true;
}
