/*
 * ids: the virtual process and thread ids that the program sees.
 *
 * Ids count up from a number derived from the seed, so they are the same in each run.  They are above all kernel ids,
 * so an untranslated id names no process.  Any process outside the run has id 1.
 */
#include "lib/simtime/linux.h"
#include "lib/simtime/signals.h"
#include "lib/simtime/copies.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/msg.h>
#include <sys/resource.h>
#include <sys/sem.h>
#include <sys/shm.h>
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
	group = (int)c.a[1] ? (int)c.a[1] : p->id;
	c.a[0] = (uint64_t)p->pid;
	c.a[1] = (uint64_t)(group == p->id ? p->pid : group_of(group));
	if (!call_make(t, &c))
		p->group = group;
}

/* --- Ids in memory --- */

/* These translate the owner of a descriptor, which is a thread or process, or the negated id of a group. */
static int owner_of(int id)
{
	return id < 0 && id != INT32_MIN ? -group_of(-id) : tid_of(id);
}

static int owner_id(int owner)
{
	return owner < 0 ? -group_id(-owner) : id_of(owner);
}

/* Translates the id at `at`.  Returns the old id, or 0 if there is none. */
static int translate_id(const struct thread *t, uint64_t at, int (*translate)(int))
{
	int id = 0;

	if (tracee_get(t, at, &id, sizeof(id)) && id)
		tracee_put(t, at, &(int){ translate(id) }, sizeof(id));
	return id;
}

/* Runs the call with the kernel's id in place of the virtual id at `at`. */
static void pass_id(struct thread *t, uint64_t at, int (*translate)(int))
{
	const int id = translate_id(t, at, translate);

	if (!id)
		return;
	call_make(t, &t->call);
	tracee_put(t, at, &id, sizeof(id));
}

/* Translates a terminal's foreground group and session, and a socket's owner.  FIONREAD on an empty stdin is a poll. */
static void on_ioctl(struct thread *t)
{
	const uint64_t at = t->call.a[2];
	const uint32_t what = (uint32_t)t->call.a[1];

	if (what == FIONREAD && !sim.told && descriptor_kind(t, (int)t->call.a[0]) == KIND_STDIN)
		clock_look();
	if (what == FIOSETOWN || what == SIOCSPGRP)
		signals_expect();
	switch (what) {
	case TIOCSPTLCK: terminal_created(); return;
	case TIOCSPGRP: pass_id(t, at, group_of); return;
	case FIOSETOWN: case SIOCSPGRP: pass_id(t, at, owner_of); return;
	case TIOCGPGRP: case TIOCGSID: case FIOGETOWN: case SIOCGPGRP:
		if (!call_make(t, &t->call))
			translate_id(t, at, what == TIOCGPGRP || what == TIOCGSID ? group_id : owner_id);
	}
}

void ids_fcntl(struct thread *t)
{
	struct call c = t->call;
	struct f_owner_ex owner = { 0 };
	struct flock lock;
	const int what = (int)c.a[1];
	long result;

	if (what == F_SETOWN || what == F_SETOWN_EX || what == F_NOTIFY)
		signals_expect();
	switch (what) {
	case F_SETOWN:
		c.a[2] = (uint64_t)owner_of((int)c.a[2]);
		call_make(t, &c);
		return;
	case F_GETOWN:
		c = (struct call){ SYS_fcntl, { c.a[0], F_GETOWN_EX } };
		result = descriptor_ask(t, c, 1U << 2, &owner, sizeof(owner));
		call_answer(t, result ? result : owner_id(owner.type == F_OWNER_PGRP ? -owner.pid : owner.pid));
		return;
	case F_SETOWN_EX:
		tracee_get(t, c.a[2], &owner, sizeof(owner));
		pass_id(t, c.a[2] + sizeof(owner.type), owner.type == F_OWNER_PGRP ? group_of : tid_of);
		return;
	case F_GETOWN_EX:
		if (!call_make(t, &c) && tracee_get(t, c.a[2], &owner, sizeof(owner)))
			translate_id(t, c.a[2] + sizeof(owner.type), owner.type == F_OWNER_PGRP ? group_id : id_of);
		return;
	case F_GETLK: case F_OFD_GETLK:
		if (!call_make(t, &c) && tracee_get(t, c.a[2], &lock, sizeof(lock)) && lock.l_type != F_UNLCK)
			translate_id(t, c.a[2] + offsetof(struct flock, l_pid), id_of);
	}
}

/* The header of capget and capset has the id after a version. */
static void on_capabilities(struct thread *t)
{
	pass_id(t, t->call.a[0] + sizeof(uint32_t), tid_of);
}

/* Translates the peer's pid in SO_PEERCRED. */
static void on_getsockopt(struct thread *t)
{
	socklen_t len;

	if ((int)t->call.a[1] == SOL_SOCKET && (int)t->call.a[2] == SO_PEERCRED && !call_make(t, &t->call) &&
	    tracee_get(t, t->call.a[4], &len, sizeof(len)) && len >= sizeof(pid_t))
		translate_id(t, t->call.a[3], id_of);
}

/* The status of a shared segment has three times, which show the present if they are set, and then two ids. */
static void on_shmctl(struct thread *t)
{
	const uint64_t now = clock_wall() / SECOND_NS, at = t->call.a[2];

	if (((int)t->call.a[1] != IPC_STAT && (int)t->call.a[1] != SHM_STAT) || call_make(t, &t->call) < 0)
		return;
	for (uint64_t time, i = offsetof(struct shmid_ds, shm_atime); i <= offsetof(struct shmid_ds, shm_ctime); i += 8)
		if (tracee_get(t, at + i, &time, sizeof(time)) && time)
			tracee_put(t, at + i, &now, sizeof(now));
	translate_id(t, at + offsetof(struct shmid_ds, shm_cpid), id_of);
	translate_id(t, at + offsetof(struct shmid_ds, shm_lpid), id_of);
}

static void on_status(struct thread *t)
{
	const int what = (int)t->call.a[t->call.nr == SYS_semctl ? 2 : 1];

	if (t->call.nr == SYS_semctl && what == GETPID)
		call_answer(t, id_of((int)call_make(t, &t->call)));
	else if (what == IPC_STAT || what == (t->call.nr == SYS_semctl ? SEM_STAT : MSG_STAT))
		run_unrepeatable("it reads the status of a System V queue or semaphore, which has real times and pids");
}

/* --- Arguments --- */

/* The id is the first argument, or the second after the kind of the id. */
long ids_make(struct thread *t)
{
	struct call c = t->call;
	const bool io = c.nr == SYS_ioprio_get || c.nr == SYS_ioprio_set;       /* their kinds count from 1 */
	const bool second = io || c.nr == SYS_getpriority || c.nr == SYS_setpriority;
	const int kind = second ? (int)c.a[0] - io : PRIO_PROCESS, id = (int)c.a[second];

	if (id <= 0 || kind == PRIO_USER)
		return call_make(t, &c);
	c.a[second] = (uint64_t)(kind == PRIO_PGRP ? group_of(id) : tid_of(id));
	if (c.nr == SYS_kcmp)
		c.a[1] = (uint64_t)tid_of((int)c.a[1]);
	return call_make(t, &c);
}

static void on_ids(struct thread *t)
{
	if ((int)t->call.a[0] > 0)
		ids_make(t);
}

static void on_own(struct thread *t)
{
	const struct process *p = t->process;
	const int parent = p == sim.root ? p->id - 1 : p->parent ? p->parent->id : OUTSIDE;

	call_answer(t, t->call.nr == SYS_gettid ? t->id : t->call.nr == SYS_getpid ? p->id : parent);
}

const struct handler id_calls[] = {
	{ SYS_getpid, on_own }, { SYS_gettid, on_own }, { SYS_getppid, on_own }, { SYS_getpgid, on_group }, { SYS_getsid, on_group },
	{ SYS_setpgid, on_setpgid }, { SYS_setsid, on_setsid }, { SYS_ioctl, on_ioctl }, { SYS_capget, on_capabilities },
	{ SYS_capset, on_capabilities }, { SYS_getsockopt, on_getsockopt }, { SYS_sched_getparam, on_ids },
	{ SYS_prlimit64, on_ids }, { SYS_pidfd_open, on_ids }, { SYS_process_vm_readv, on_ids },
	{ SYS_process_vm_writev, on_ids }, { SYS_get_robust_list, on_ids }, { SYS_kcmp, on_ids }, { SYS_migrate_pages, on_ids },
	{ SYS_move_pages, on_ids }, { SYS_msgctl, on_status }, { SYS_shmctl, on_shmctl }, { SYS_semctl, on_status },
	{ SYS_getpgrp, on_group },
	{ 0, NULL },
};
