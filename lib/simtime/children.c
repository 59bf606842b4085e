/* children: emulates wait4 and waitid, which report that a child has exited, stopped or continued. */
#include "lib/simtime/inside.h"
#include "lib/simtime/copies.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#ifndef P_PIDFD
#define P_PIDFD 3
#endif
enum { CONTINUED = 0xffff };            /* the wait status for SIGCONT */

/* Returns the thread's call as a waitid: the kind of the id, the id, the siginfo, the flags and the usage. */
static struct call as_waitid(const struct thread *t)
{
	const uint64_t *a = t->call.a, id = (uint64_t)labs((int)a[0]);
	const idtype_t kind = (int)a[0] > 0 ? P_PID : (int)a[0] == -1 ? P_ALL : P_PGID;

	if (t->call.nr == SYS_waitid)
		return (struct call){ SYS_waitid, { (uint32_t)a[0], a[1], a[2], (uint32_t)a[3], a[4] } };
	return (struct call){ SYS_waitid, { kind, id, 0, (uint32_t)a[2] | WEXITED, a[3] } };
}

static bool is_valid(const struct thread *t)
{
	const uint32_t common = WNOHANG | WSTOPPED | WCONTINUED | __WNOTHREAD | __WCLONE | __WALL;
	const struct call c = as_waitid(t);
	const int id = (int)c.a[1];

	if (t->call.nr == SYS_wait4)
		return !((uint32_t)t->call.a[2] & ~common) && id != INT32_MIN;
	if (c.a[3] & ~(common | WEXITED | WNOWAIT) || !(c.a[3] & (WEXITED | WSTOPPED | WCONTINUED)))
		return false;
	switch (c.a[0]) {
	case P_ALL: return true;
	case P_PID: return id > 0;
	case P_PGID: return id >= 0;
	case P_PIDFD: return process_of_pidfd(t, id);
	default: return false;
	}
}

static bool selects(const struct thread *t, uint64_t kind, int id, const struct process *child)
{
	switch (kind) {
	case P_PID: return child->id == id;
	case P_PGID: return child->group == (id ? id : t->process->group);
	case P_PIDFD: return process_of_pidfd(t, id) == child;
	default: return true;
	}
}

/* Returns the oldest child with a state change, or NULL.  *any: the call selects at least one child. */
static struct process *child_with_news(const struct thread *t, bool *any)
{
	const struct call c = as_waitid(t);
	struct process *first = NULL;

	*any = false;
	for (struct process *p = sim.processes; p; p = p->next) {
		const unsigned news = p->ended ? WEXITED : p->news == SIGCONT ? WCONTINUED : p->news ? WSTOPPED : 0;

		if (p->parent != t->process || !selects(t, c.a[0], (int)c.a[1], p))
			continue;
		*any = true;
		if (c.a[3] & news && (!first || p->id < first->id))
			first = p;
	}
	return first;
}

bool child_ready(const struct thread *t)
{
	bool any;

	return child_with_news(t, &any) || !any;
}

static bool put_siginfo(const struct thread *t, int code, int id, int status)
{
	siginfo_t info = { .si_signo = code ? SIGCHLD : 0, .si_code = code };

	info.si_pid = id;
	info.si_uid = code ? getuid() : 0;
	info.si_status = status;
	return tracee_store(t, t->call.a[2], &info, offsetof(siginfo_t, si_status) + sizeof(info.si_status));
}

/* Lets the kernel report an exit.  -ECHILD: the child is already reaped, because its parent ignores SIGCHLD. */
static long reap(struct thread *t, const struct process *child)
{
	const uint64_t *a = t->call.a, pid = (uint64_t)child->pid;
	long result;

	if (t->call.nr == SYS_waitid)
		return call_make_other(t, (struct call){ SYS_waitid, { P_PID, pid, a[2], a[3] | WNOHANG, a[4] } });
	result = call_make_other(t, (struct call){ SYS_wait4, { pid, a[1], a[2] | WNOHANG, a[3] } });
	return result ? result : -ECHILD;
}

/* Completes the call for a child that has been reaped, or has stopped or continued. */
static void report(struct thread *t, struct process *child)
{
	const struct call c = as_waitid(t);
	const bool continued = child->news == SIGCONT;
	const int status = continued ? CONTINUED : W_STOPCODE(child->news);
	bool stored = true;

	if (child->ended && c.a[2])
		tracee_put(t, c.a[2] + offsetof(siginfo_t, si_pid), &child->id, sizeof(child->id));
	else if (c.a[2])
		stored = put_siginfo(t, continued ? CLD_CONTINUED : CLD_STOPPED, child->id, child->news);
	else if (!child->ended && t->call.nr == SYS_wait4 && t->call.a[1])
		stored = tracee_store(t, t->call.a[1], &status, sizeof(status));
	/* Resource usage would reveal real CPU time. */
	if (c.a[4] && stored)
		stored = tracee_store(t, c.a[4], &(struct rusage){ 0 }, sizeof(struct rusage));
	call_answer(t, !stored ? -EFAULT : t->call.nr == SYS_wait4 ? child->id : 0);
	if (c.a[3] & WNOWAIT)
		return;
	child->news = 0;
	if (child->ended)
		process_free(child);
}

static void on_wait(struct thread *t)
{
	const struct call c = as_waitid(t);
	const uint64_t kind = c.a[0], flags = c.a[3];
	struct process *child;
	long result = 0;
	bool any;

	if (!is_valid(t))
		return;
	while ((child = child_with_news(t, &any)) && child->ended && (result = reap(t, child)) == -ECHILD)
		process_free(child);
	if (child && (!child->ended || result >= 0)) {
		report(t, child);
	} else if (child || !any) {
		call_answer(t, child ? result : -ECHILD);
	} else if (flags & WNOHANG) {
		call_answer(t, !c.a[2] || put_siginfo(t, 0, 0, 0) ? 0 : -EFAULT);
	} else if (kind == P_PIDFD && !descriptor_blocks(t, (int)c.a[1])) {
		call_answer(t, -EAGAIN);
	} else {
		wait_begin(t, WAIT_CHILD, NEVER);
	}
}

const struct handler child_calls[] = {
	{ SYS_wait4, on_wait }, { SYS_waitid, on_wait },
	{ 0, NULL },
};
