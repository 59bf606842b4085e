/*
 * priority: the nice value, scheduling policy and I/O priority that each thread sees.
 *
 * The program starts with the defaults, whatever the priority of simtime's caller.  The kernel still runs each call, and
 * so checks its arguments and the thread's privileges.  A thread may run at a lower priority than it sees.  The kernel
 * can then refuse a change that needs no privilege in the thread's own view, and simtime reports success instead.
 */
#include "cmd/simtime/process/handlers.h"
#include "cmd/simtime/process/process.h"

#include <errno.h>
#include <sched.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

enum { NICE_MIN = -20, NICE_MAX = 19, NICE_BIAS = 20 };         /* the kernel's getpriority returns 20 - nice */
enum { IO_CLASS_SHIFT = 13, IO_BEST_EFFORT = 2, NICE_PER_IO_LEVEL = 5 };
enum { FLAG_RESET_ON_FORK = 0x01, FLAG_KEEP_POLICY = 0x08, FLAG_KEEP_PARAMS = 0x10 };
enum { DEADLINE_RANK = -101, SLICE_NS = 4000000 };

/* The start of the kernel's struct sched_attr. */
struct attributes { uint32_t size, policy; uint64_t flags; int32_t nice; uint32_t realtime; };

static bool is_realtime(int policy)
{
	return policy == SCHED_FIFO || policy == SCHED_RR;
}

static bool is_fair(int policy)
{
	return policy == SCHED_OTHER || policy == SCHED_BATCH;
}

void priority_open(void)
{
	if (is_realtime(sched_getscheduler(0)))
		sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){});
	if (getpriority(PRIO_PROCESS, 0) < 0)
		setpriority(PRIO_PROCESS, 0, 0);
}

struct priority priority_of(int tid)
{
	const struct thread *t = thread_find(tid);

	return t ? t->priority : (struct priority){};
}

struct priority priority_inherit(struct priority parent)
{
	struct priority child = parent;

	if (!parent.reset_on_fork)
		return child;
	child.reset_on_fork = false;
	child.nice = MAX(parent.nice, 0);
	if (is_realtime(parent.policy) || parent.policy == SCHED_DEADLINE)
		child = (struct priority){ .io = parent.io };
	return child;
}

int priority_rank(struct priority p)
{
	if (p.policy == SCHED_DEADLINE)
		return DEADLINE_RANK;
	if (is_realtime(p.policy))
		return -1 - p.realtime;
	return NICE_BIAS + p.nice;
}

/* --- Calls for a thread, a process group or a user --- */

static int kind_of(const struct call *c)
{
	const bool io = c->nr == SYS_ioprio_get || c->nr == SYS_ioprio_set;     /* their kinds count from 1 */

	return (int)c->args[0] - io;
}

static uid_t user_of(const struct thread *t)
{
	char text[1024];

	procfs_read(text, sizeof(text), PROCFS_PATH("/proc/%d/status", t->tid));
	return (uid_t)procfs_number(text, "\nUid:", 10);
}

/* Returns the id by which a call of this kind selects the thread. */
static int selector_of(const struct thread *t, int kind)
{
	switch (kind) {
	case PRIO_PROCESS: return t->id;
	case PRIO_PGRP: return t->process->group;
	default: return (int)user_of(t);
	}
}

/* True if the call of `t` applies to `other`. */
static bool selects(const struct thread *t, const struct thread *other)
{
	const int kind = kind_of(&t->call), id = (int)t->call.args[1];

	if (!other->process || other->wait.kind == WAIT_EXITED)
		return false;
	if (!id)
		return selector_of(other, kind) == selector_of(t, kind);
	return selector_of(other, kind) == id;
}

void sys_getpriority(struct thread *t)
{
	int best = INT32_MAX;

	if (ids_execute(t) < 0)
		return;
	for (const struct thread *other = tasks.threads; other; other = other->next)
		if (selects(t, other))
			best = MIN(best, other->priority.nice);
	call_return(t, best == INT32_MAX ? NICE_BIAS : NICE_BIAS - best);
}

static int clamp_nice(int nice)
{
	return MAX(NICE_MIN, MIN(nice, NICE_MAX));
}

void sys_setpriority(struct thread *t)
{
	const int nice = clamp_nice((int)t->call.args[2]);
	const long result = ids_execute(t);
	bool denied = false;

	if (result && result != -EACCES)
		return;
	for (struct thread *other = tasks.threads; other; other = other->next) {
		if (!selects(t, other))
			continue;
		if (result && nice < other->priority.nice)
			denied = true;
		else
			other->priority.nice = nice;
	}
	call_return(t, denied ? -EACCES : 0);
}

/* For a group or a user, Linux derives an unset I/O priority from the nice value. */
static int effective_io(struct priority p)
{
	if (p.io >> IO_CLASS_SHIFT)
		return p.io;
	return IO_BEST_EFFORT << IO_CLASS_SHIFT | (p.nice - NICE_MIN) / NICE_PER_IO_LEVEL;
}

void sys_ioprio_get(struct thread *t)
{
	const bool single = kind_of(&t->call) == PRIO_PROCESS;
	int best = INT32_MAX;

	if (ids_execute(t) < 0)
		return;
	for (const struct thread *other = tasks.threads; other; other = other->next)
		if (selects(t, other))
			best = MIN(best, single ? other->priority.io : effective_io(other->priority));
	call_return(t, best == INT32_MAX ? 0 : best);
}

void sys_ioprio_set(struct thread *t)
{
	if (ids_execute(t))
		return;
	for (struct thread *other = tasks.threads; other; other = other->next)
		if (selects(t, other))
			other->priority.io = (uint16_t)t->call.args[2];
}

/* --- Calls for the scheduling policy of one thread --- */

static int target_tid(const struct thread *t)
{
	const int id = (int)t->call.args[0];

	return id ? tid_of(id) : t->tid;
}

void sys_sched_getscheduler(struct thread *t)
{
	const struct priority p = priority_of(target_tid(t));

	if (ids_execute(t) >= 0)
		call_return(t, p.reset_on_fork ? p.policy | SCHED_RESET_ON_FORK : p.policy);
}

void sys_sched_getattr(struct thread *t)
{
	const struct priority p = priority_of(target_tid(t));
	struct attributes a;

	if (ids_execute(t) || !tracee_read(t, t->call.args[1], &a, sizeof(a)))
		return;
	a.policy = (uint32_t)p.policy;
	a.flags &= ~(uint64_t)FLAG_RESET_ON_FORK;
	if (p.reset_on_fork)
		a.flags |= FLAG_RESET_ON_FORK;
	if (!is_realtime(p.policy) && p.policy != SCHED_DEADLINE)
		a.nice = p.nice;
	tracee_poke(t, t->call.args[1], &a, sizeof(a));
}

/* Except under a real-time policy, the kernel's time slice depends on the nice value and on the machine's load. */
void sys_sched_rr_get_interval(struct thread *t)
{
	if (!ids_execute(t) && !is_realtime(priority_of(target_tid(t)).policy))
		timespec_write(t, t->call.args[1], SLICE_NS);
}

static bool needs_privilege(struct priority from, struct priority to)
{
	if (to.nice < from.nice || (from.reset_on_fork && !to.reset_on_fork))
		return true;
	return to.policy != SCHED_IDLE && !(is_fair(from.policy) && is_fair(to.policy));
}

/* Runs a call that gives its target the priority `to`. */
static void change(struct thread *t, struct priority to)
{
	const long result = ids_execute(t);
	struct thread *target = thread_find(target_tid(t));

	if (!target || (result && (result != -EPERM || needs_privilege(target->priority, to))))
		return;
	target->priority = to;
	call_return(t, 0);
}

void sys_sched_setparam(struct thread *t)
{
	struct priority to = priority_of(target_tid(t));

	tracee_read(t, t->call.args[1], &to.realtime, sizeof(to.realtime));
	change(t, to);
}

void sys_sched_setscheduler(struct thread *t)
{
	struct priority to = priority_of(target_tid(t));

	to.policy = (int)t->call.args[1] & ~SCHED_RESET_ON_FORK;
	to.reset_on_fork = t->call.args[1] & SCHED_RESET_ON_FORK;
	tracee_read(t, t->call.args[2], &to.realtime, sizeof(to.realtime));
	change(t, to);
}

void sys_sched_setattr(struct thread *t)
{
	struct priority to = priority_of(target_tid(t));
	struct attributes a = {};

	tracee_read(t, t->call.args[1], &a, sizeof(a));
	if (!(a.flags & FLAG_KEEP_POLICY))
		to.reset_on_fork = a.flags & FLAG_RESET_ON_FORK;
	if (!(a.flags & (FLAG_KEEP_POLICY | FLAG_KEEP_PARAMS)))
		to.policy = (int)a.policy;
	if (!(a.flags & FLAG_KEEP_PARAMS)) {
		to.realtime = (int)a.realtime;
		if (is_fair(to.policy))
			to.nice = clamp_nice(a.nice);
	}
	change(t, to);
}
