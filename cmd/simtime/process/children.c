/* children: emulates wait4 and waitid, which report that a child has exited, stopped or continued. */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/process/handlers.h"
#include "cmd/simtime/process/process.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#ifndef P_PIDFD
#define P_PIDFD 3
#endif
enum { STATUS_CONTINUED = 0xffff };

/* The arguments of either call. */
struct wait_options {
	uint32_t type;                  /* P_ALL, P_PID, P_PGID or P_PIDFD */
	int id;
	uint32_t flags;                 /* as for waitid */
	uint64_t info_at, status_at, usage_at;
};

static struct wait_options options_of(const struct thread *t)
{
	const uint64_t *args = t->call.args;
	const int pid = (int)args[0];
	uint32_t type = P_PGID;

	if (t->call.nr == SYS_waitid)
		return (struct wait_options){ (uint32_t)args[0], (int)args[1], (uint32_t)args[3], args[2], 0, args[4] };
	if (pid > 0)
		type = P_PID;
	else if (pid == -1)
		type = P_ALL;
	return (struct wait_options){ type, (int)labs(pid), (uint32_t)args[2] | WEXITED, 0, args[1], args[3] };
}

static bool is_valid(const struct thread *t, const struct wait_options *o)
{
	const uint32_t common = WNOHANG | WSTOPPED | WCONTINUED | __WNOTHREAD | __WCLONE | __WALL;

	if (t->call.nr == SYS_wait4)
		return !((uint32_t)t->call.args[2] & ~common) && o->id != INT32_MIN;
	if (o->flags & ~(common | WEXITED | WNOWAIT) || !(o->flags & (WEXITED | WSTOPPED | WCONTINUED)))
		return false;
	switch (o->type) {
	case P_ALL: return true;
	case P_PID: return o->id > 0;
	case P_PGID: return o->id >= 0;
	case P_PIDFD: return process_of_pidfd(t, o->id);
	default: return false;
	}
}

static bool selects(const struct thread *t, const struct wait_options *o, const struct process *child)
{
	switch (o->type) {
	case P_PID: return child->id == o->id;
	case P_PGID: return child->group == (o->id ? o->id : t->process->group);
	case P_PIDFD: return process_of_pidfd(t, o->id) == child;
	default: return true;
	}
}

/* Returns the flag of waitid that reports the child's state, or 0 if it has not changed. */
static unsigned change_of(const struct process *child)
{
	if (child->exited)
		return WEXITED;
	if (child->state_change == SIGCONT)
		return WCONTINUED;
	if (child->state_change)
		return WSTOPPED;
	return 0;
}

/* Returns the oldest child with a state change, or nullptr.  *any: the call selects at least one child. */
static struct process *find_changed(const struct thread *t, const struct wait_options *o, bool *any)
{
	struct process *first = nullptr;

	*any = false;
	for (struct process *p = tasks.processes; p; p = p->next) {
		if (p->parent != t->process || !selects(t, o, p))
			continue;
		*any = true;
		if (o->flags & change_of(p) && (!first || p->id < first->id))
			first = p;
	}
	return first;
}

bool child_ready(const struct thread *t)
{
	const struct wait_options o = options_of(t);
	bool any;

	return find_changed(t, &o, &any) || !any;
}

/* --- Results --- */

/* waitid writes only the start of its siginfo. */
static bool write_siginfo(const struct thread *t, uint64_t at, const siginfo_t *info)
{
	return tracee_write(t, at, info, offsetof(siginfo_t, si_status) + sizeof(info->si_status));
}

/* Writes that the child has stopped or continued. */
static bool write_job_change(const struct thread *t, const struct wait_options *o, const struct process *child)
{
	siginfo_t info = { .si_signo = SIGCHLD, .si_code = CLD_STOPPED };
	int status = W_STOPCODE(child->state_change);

	info.si_pid = child->id;
	info.si_uid = getuid();
	info.si_status = child->state_change;
	if (child->state_change == SIGCONT) {
		info.si_code = CLD_CONTINUED;
		status = STATUS_CONTINUED;
	}
	if (o->info_at)
		return write_siginfo(t, o->info_at, &info);
	return !o->status_at || tracee_write(t, o->status_at, &status, sizeof(status));
}

/* Completes the call for a child that has been reaped, or has stopped or continued. */
static void report(struct thread *t, const struct wait_options *o, struct process *child)
{
	bool written = true;

	if (!child->exited)
		written = write_job_change(t, o, child);
	else if (o->info_at)
		tracee_poke(t, o->info_at + offsetof(siginfo_t, si_pid), &child->id, sizeof(child->id));
	/* Resource usage would reveal real CPU time. */
	if (o->usage_at && written)
		written = tracee_write(t, o->usage_at, &(struct rusage){}, sizeof(struct rusage));
	if (!written)
		call_return(t, -EFAULT);
	else if (t->call.nr == SYS_wait4)
		call_return(t, child->id);
	else
		call_return(t, 0);
	if (o->flags & WNOWAIT)
		return;
	child->state_change = 0;
	if (child->exited)
		process_free(child);
}

/* Lets the kernel report an exit.  -ECHILD: the child is already reaped, because its parent ignores SIGCHLD. */
static long reap(struct thread *t, const struct process *child)
{
	const uint64_t *args = t->call.args, pid = (uint64_t)child->pid;
	long result;

	if (t->call.nr == SYS_waitid)
		return inject_syscall(t, (struct call){ SYS_waitid, { P_PID, pid, args[2], args[3] | WNOHANG, args[4] } });
	result = inject_syscall(t, (struct call){ SYS_wait4, { pid, args[1], args[2] | WNOHANG, args[3] } });
	if (!result)
		return -ECHILD;
	return result;
}

static void wait_for_change(struct thread *t, const struct wait_options *o)
{
	if (o->flags & WNOHANG && o->info_at && !write_siginfo(t, o->info_at, &(siginfo_t){}))
		call_return(t, -EFAULT);
	else if (o->flags & WNOHANG)
		call_return(t, 0);
	else if (o->type == P_PIDFD && !descriptor_blocks(t, o->id))
		call_return(t, -EAGAIN);
	else
		wait_begin(t, WAIT_CHILD, NEVER);
}

void sys_wait(struct thread *t)
{
	const struct wait_options o = options_of(t);
	struct process *child;
	bool any;

	if (!is_valid(t, &o))
		return;
	while ((child = find_changed(t, &o, &any))) {
		long result = 0;

		if (child->exited)
			result = reap(t, child);
		if (result == -ECHILD) {
			process_free(child);
			continue;
		}
		if (result < 0)
			call_return(t, result);
		else
			report(t, &o, child);
		return;
	}
	if (any)
		wait_for_change(t, &o);
	else
		call_return(t, -ECHILD);
}
