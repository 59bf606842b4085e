/*
 * ids: the virtual process and thread ids that the program sees.
 *
 * Ids count up from a number derived from the seed, so they are the same in each run.  They are above all kernel ids,
 * so an untranslated id names no process.  Any process outside the run has id 1.
 */
#include "lib/simtime/inside.h"

#include <errno.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum {
	OUTSIDE = 1,
	KERNEL_MAX = 1 << 22,           /* above all kernel ids */
};

int id_of(int tid)
{
	const struct thread *t = thread_find(tid);

	if (tid <= 0 || tid > KERNEL_MAX)
		return tid;
	if (t && t->id)
		return t->id;
	for (const struct process *p = sim.processes; p; p = p->next)
		if (p->pid == tid)
			return p->id;
	return tid == getpid() ? sim.root->id - 1 : OUTSIDE;
}

int tid_of(int id)
{
	if (id <= 0)
		return id;
	for (const struct thread *t = sim.threads; t; t = t->next)
		if (t->id == id)
			return t->tid;
	for (const struct process *p = sim.processes; p; p = p->next)
		if (p->id == id)
			return p->pid;
	return id == sim.root->id - 1 ? getpid() : INT32_MAX;
}

struct process *process_of(const struct thread *t, int id)
{
	struct process *p = sim.processes;

	while (p && (id ? p->id != id : p != t->process))
		p = p->next;
	return p;
}

struct process *process_of_pidfd(const struct thread *t, int fd)
{
	struct process *p = sim.processes;
	char text[512];
	int pid;

	kernel_text(text, sizeof(text), KERNEL_PATH("/proc/%d/fdinfo/%d", t->process->pid, fd));
	pid = (int)kernel_number(text, "Pid:", 10);
	while (p && p->pid != pid)
		p = p->next;
	return p;
}

static int parent_id(const struct process *p)
{
	return p == sim.root ? p->id - 1 : p->parent ? p->parent->id : OUTSIDE;
}

/* --- Groups and sessions, which can outlive their leader --- */

/* Returns the kernel's id of a group, found through one of its members. */
static int group_of(int id)
{
	for (const struct process *p = sim.processes; p; p = p->next)
		if (p->group == id && getpgid(p->pid) > 0)
			return getpgid(p->pid);
	return id == sim.root->id - 1 ? getpgid(0) : tid_of(id);
}

static int group_id(int group)
{
	for (const struct process *p = sim.processes; p; p = p->next)
		if (getpgid(p->pid) == group)
			return p->group;
	return group == getpgid(0) ? sim.root->id - 1 : OUTSIDE;
}

static void on_group(struct thread *t)
{
	const struct process *p = process_of(t, t->call.nr == SYS_getpgid || t->call.nr == SYS_getsid ? (int)t->call.a[0] : 0);

	call_answer(t, !p ? -ESRCH : t->call.nr == SYS_getsid ? p->session : p->group);
}

static void on_setsid(struct thread *t)
{
	struct process *p = t->process;

	if (call_make(t, &t->call) <= 0)
		return;
	p->group = p->session = p->id;
	call_answer(t, p->id);
}

static void on_setpgid(struct thread *t)
{
	struct process *p = process_of(t, (int)t->call.a[0]);
	struct call c = t->call;
	int group;

	if (!p || (int)c.a[1] < 0) {
		call_answer(t, p ? -EINVAL : -ESRCH);
		return;
	}
	group = c.a[1] ? (int)c.a[1] : p->id;
	c.a[0] = (uint64_t)p->pid;
	c.a[1] = (uint64_t)(group == p->id ? p->pid : group_of(group));
	if (!call_make(t, &c))
		p->group = group;
}

/* Translates the ids of a terminal's foreground group and session.  FIONREAD on an empty stdin is a poll. */
static void on_ioctl(struct thread *t)
{
	uint64_t what = t->call.a[1], at = t->call.a[2];
	int id, group;

	if (what == FIONREAD && !sim.told && descriptor_kind(t, (int)t->call.a[0]) == KIND_STDIN)
		clock_look();
	if ((what != TIOCSPGRP && what != TIOCGPGRP && what != TIOCGSID) || !tracee_get(t, at, &id, sizeof(id)))
		return;
	if (what == TIOCSPGRP) {
		group = group_of(id);
		tracee_put(t, at, &group, sizeof(group));
		call_make(t, &t->call);
		tracee_put(t, at, &id, sizeof(id));
	} else if (!call_make(t, &t->call) && tracee_get(t, at, &group, sizeof(group))) {
		id = group_id(group);
		tracee_put(t, at, &id, sizeof(id));
	}
}

/* --- Ids in memory --- */

/* The header of capget and capset has the id after a version. */
static void on_capabilities(struct thread *t)
{
	const uint64_t at = t->call.a[0] + sizeof(uint32_t);
	int id, tid;

	if (!tracee_get(t, at, &id, sizeof(id)) || id <= 0)
		return;
	tid = tid_of(id);
	tracee_put(t, at, &tid, sizeof(tid));
	call_make(t, &t->call);
	tracee_put(t, at, &id, sizeof(id));
}

/* Translates the peer's pid in SO_PEERCRED. */
static void on_getsockopt(struct thread *t)
{
	uint64_t at = t->call.a[3];
	int pid;

	if (t->call.a[1] != SOL_SOCKET || t->call.a[2] != SO_PEERCRED || call_make(t, &t->call) ||
	    !tracee_get(t, at, &pid, sizeof(pid)))
		return;
	pid = id_of(pid);
	tracee_put(t, at, &pid, sizeof(pid));
}

/* --- Arguments --- */

/* A call with an id as its first argument, or as its second after the kind of the id. */
static void on_ids(struct thread *t)
{
	struct call c = t->call;
	uint64_t *id = &c.a[c.nr == SYS_getpriority || c.nr == SYS_setpriority];

	if ((int)*id <= 0)
		return;
	*id = (uint64_t)tid_of((int)*id);
	call_make(t, &c);
}

static void on_own(struct thread *t)
{
	call_answer(t, t->call.nr == SYS_gettid ? t->id : t->call.nr == SYS_getpid ? t->process->id : parent_id(t->process));
}

const struct handler id_calls[] = {
	{ SYS_getpid, on_own }, { SYS_gettid, on_own }, { SYS_getppid, on_own }, { SYS_getpgid, on_group }, { SYS_getsid, on_group },
	{ SYS_setpgid, on_setpgid }, { SYS_setsid, on_setsid }, { SYS_ioctl, on_ioctl }, { SYS_capget, on_capabilities },
	{ SYS_capset, on_capabilities }, { SYS_getsockopt, on_getsockopt }, { SYS_sched_setparam, on_ids },
	{ SYS_sched_getparam, on_ids }, { SYS_sched_setscheduler, on_ids }, { SYS_sched_getscheduler, on_ids },
	{ SYS_sched_setattr, on_ids }, { SYS_sched_getattr, on_ids }, { SYS_getpriority, on_ids },
	{ SYS_setpriority, on_ids }, { SYS_prlimit64, on_ids }, { SYS_pidfd_open, on_ids }, { SYS_process_vm_readv, on_ids },
	{ SYS_process_vm_writev, on_ids }, { SYS_get_robust_list, on_ids },
#ifdef __x86_64__
	{ SYS_getpgrp, on_group },
#endif
	{ 0, NULL },
};
