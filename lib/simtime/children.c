/* children: emulates wait4 and waitid, which report that a child has exited, stopped or continued. */
#include "lib/simtime/inside.h"

#include <errno.h>
#include <sys/wait.h>
#include <unistd.h>

#ifndef P_PIDFD
#define P_PIDFD 3
#endif
enum { CONTINUED = 0xffff };            /* the wait status for SIGCONT */

static bool is_waitid(const struct thread *t)
{
	return t->call.nr == SYS_waitid;
}

static uint64_t flags_of(const struct thread *t)
{
	return is_waitid(t) ? t->call.a[3] : t->call.a[2] | WEXITED;
}

/* True if the thread's wait4 or waitid selects this child. */
static bool is_waited_for(const struct thread *t, const struct process *child)
{
	int id = (int)t->call.a[is_waitid(t) ? 1 : 0];
	long which = is_waitid(t) ? (long)t->call.a[0] : id > 0 ? P_PID : id == -1 ? P_ALL : P_PGID;

	if (child->parent != t->process)
		return false;
	switch (which) {
	case P_PID: return child->id == id;
	case P_PGID: return child->group == (id ? id < 0 ? -id : id : t->process->group);
	case P_PIDFD: return process_of_pidfd(t, id) == child;
	default: return true;
	}
}

static bool has_news(const struct thread *t, const struct process *child)
{
	uint64_t flags = flags_of(t);

	return child->ended ? flags & WEXITED : child->news && flags & (child->news == SIGCONT ? WCONTINUED : WUNTRACED);
}

/* Returns the oldest child with a state change, or NULL.  *any: the call selects at least one child. */
static struct process *child_with_news(const struct thread *t, bool *any)
{
	struct process *first = NULL;

	*any = false;
	for (struct process *p = sim.processes; p; p = p->next) {
		if (!is_waited_for(t, p))
			continue;
		*any = true;
		if (has_news(t, p) && (!first || p->id < first->id))
			first = p;
	}
	return first;
}

bool child_ready(const struct thread *t)
{
	bool any;

	return child_with_news(t, &any) || !any;
}

/* Resource usage would reveal real CPU time. */
static void clear_usage(const struct thread *t)
{
	static const char none[144];
	uint64_t at = t->call.a[is_waitid(t) ? 4 : 3];

	if (at)
		tracee_put(t, at, none, sizeof(none));
}

static void put_siginfo(const struct thread *t, int code, int id, int status)
{
	siginfo_t info = { .si_signo = code ? SIGCHLD : 0, .si_code = code };

	info.si_pid = id;
	info.si_uid = code ? getuid() : 0;
	info.si_status = status;
	if (t->call.a[2])
		tracee_put(t, t->call.a[2], &info, offsetof(siginfo_t, si_status) + sizeof(info.si_status));
}

/* Lets the kernel report an exit.  False: the child is already reaped, because its parent ignores SIGCHLD. */
static bool take_end(struct thread *t, struct process *child)
{
	struct call c = t->call;
	int id = child->id;
	long result;

	if (is_waitid(t))
		c.a[0] = P_PID;
	c.a[is_waitid(t) ? 1 : 0] = (uint64_t)child->pid;
	c.a[is_waitid(t) ? 3 : 2] |= WNOHANG;
	result = call_make_other(t, c);
	if (result == -ECHILD || (!is_waitid(t) && !result)) {
		process_free(child);
		return false;
	}
	if (result < 0) {
		call_answer(t, result);
		return true;
	}
	clear_usage(t);
	if (is_waitid(t) && c.a[2])
		tracee_put(t, c.a[2] + offsetof(siginfo_t, si_pid), &id, sizeof(id));
	if (!(flags_of(t) & WNOWAIT))
		process_free(child);
	call_answer(t, is_waitid(t) ? 0 : id);
	return true;
}

static void take_news(struct thread *t, struct process *child)
{
	bool goes_on = child->news == SIGCONT;
	const int status = goes_on ? CONTINUED : child->news << 8 | 0x7f;

	clear_usage(t);
	if (is_waitid(t))
		put_siginfo(t, goes_on ? CLD_CONTINUED : CLD_STOPPED, child->id, child->news);
	else if (t->call.a[1])
		tracee_put(t, t->call.a[1], &status, sizeof(status));
	if (!(flags_of(t) & WNOWAIT))
		child->news = 0;
	call_answer(t, is_waitid(t) ? 0 : child->id);
}

static void on_wait(struct thread *t)
{
	struct process *child;
	bool any;

	if (!(flags_of(t) & (WEXITED | WSTOPPED | WCONTINUED)) || (!is_waitid(t) && flags_of(t) & WNOWAIT) ||
	    (is_waitid(t) && t->call.a[0] >= P_PIDFD && !process_of_pidfd(t, (int)t->call.a[1])))
		return;
	while ((child = child_with_news(t, &any)) && child->ended)
		if (take_end(t, child))
			return;
	if (child) {
		take_news(t, child);
	} else if (!any) {
		call_answer(t, -ECHILD);
	} else if (flags_of(t) & WNOHANG) {
		if (is_waitid(t))
			put_siginfo(t, 0, 0, 0);
		call_answer(t, 0);
	} else if (is_waitid(t) && t->call.a[0] == P_PIDFD && !descriptor_blocks(t, (int)t->call.a[1])) {
		call_answer(t, -EAGAIN);
	} else {
		wait_begin(t, WAIT_CHILD, NEVER);
	}
}

const struct handler child_calls[] = {
	{ SYS_wait4, on_wait }, { SYS_waitid, on_wait },
	{ 0, NULL },
};
