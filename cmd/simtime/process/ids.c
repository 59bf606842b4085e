/*
 * ids: translates between the kernel's ids and the virtual ones in the arguments and results of calls.
 *
 * Virtual ids count up from a number derived from the seed, so they are the same in each run.
 */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/unrepeatable.h"
#include "cmd/simtime/process/handlers.h"
#include "cmd/simtime/process/process.h"
#include "cmd/simtime/time/time.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/msg.h>
#include <sys/resource.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <unistd.h>

void sys_gettid(struct thread *t)
{
	call_return(t, t->id);
}

void sys_getpid(struct thread *t)
{
	call_return(t, t->process->id);
}

void sys_getppid(struct thread *t)
{
	const struct process *p = t->process;

	if (p == tasks.root)
		call_return(t, tracer_id());
	else if (p->parent)
		call_return(t, p->parent->id);
	else
		call_return(t, ID_OUTSIDE);
}

/* --- Groups and sessions, which can outlive their leader --- */

/* Returns the kernel's id of a group, found through one of its members. */
static int group_of(int id)
{
	for (const struct process *p = tasks.processes; p; p = p->next)
		if (p->group == id && getpgid(p->pid) > 0)
			return getpgid(p->pid);
	if (id == tracer_id())
		return getpgid(0);
	return tid_of(id);
}

static int group_id(int group)
{
	for (const struct process *p = tasks.processes; p; p = p->next)
		if (getpgid(p->pid) == group)
			return p->group;
	if (group == getpgid(0))
		return tracer_id();
	return ID_OUTSIDE;
}

void sys_getpgrp(struct thread *t)
{
	call_return(t, t->process->group);
}

void sys_getpgid(struct thread *t)
{
	const struct process *p = process_of(t, (int)t->call.args[0]);

	call_return(t, p ? p->group : -ESRCH);
}

void sys_getsid(struct thread *t)
{
	const struct process *p = process_of(t, (int)t->call.args[0]);

	call_return(t, p ? p->session : -ESRCH);
}

void sys_setsid(struct thread *t)
{
	struct process *p = t->process;

	if (call_execute(t, &t->call) <= 0)
		return;
	p->group = p->session = p->id;
	call_return(t, p->id);
}

void sys_setpgid(struct thread *t)
{
	struct process *p = process_of(t, (int)t->call.args[0]);
	int group = (int)t->call.args[1];
	struct call c = t->call;

	if (!p || group < 0) {
		call_return(t, p ? -EINVAL : -ESRCH);
		return;
	}
	if (!group)
		group = p->id;
	c.args[0] = (uint64_t)p->pid;
	c.args[1] = (uint64_t)p->pid;
	if (group != p->id)
		c.args[1] = (uint64_t)group_of(group);
	if (!call_execute(t, &c))
		p->group = group;
}

/* --- Ids in memory --- */

/* These translate the owner of a descriptor, which is a thread or process, or the negated id of a group. */
static int owner_of(int id)
{
	if (id < 0 && id != INT32_MIN)
		return -group_of(-id);
	return tid_of(id);
}

static int owner_id(int owner)
{
	if (owner < 0)
		return -group_id(-owner);
	return id_of(owner);
}

/* Translates the id at `at`.  Returns the old id, or 0 if there is none. */
static int translate_id(const struct thread *t, uint64_t at, int (*translate)(int))
{
	int id = 0;

	if (tracee_read(t, at, &id, sizeof(id)) && id)
		tracee_poke(t, at, &(int){ translate(id) }, sizeof(id));
	return id;
}

/* Runs the call with the kernel's id in place of the virtual id at `at`. */
static void pass_id(struct thread *t, uint64_t at, int (*translate)(int))
{
	const int id = translate_id(t, at, translate);

	if (!id)
		return;
	call_execute(t, &t->call);
	tracee_poke(t, at, &id, sizeof(id));
}

/* Runs the call, and translates the kernel's id that it has written to `at`. */
static void return_id(struct thread *t, uint64_t at, int (*translate)(int))
{
	if (!call_execute(t, &t->call))
		translate_id(t, at, translate);
}

/* Translates a terminal's foreground group and session, and a socket's owner. */
void ids_ioctl(struct thread *t)
{
	const uint64_t at = t->call.args[2];

	switch ((uint32_t)t->call.args[1]) {
	case TIOCSPGRP:
		pass_id(t, at, group_of);
		break;
	case TIOCGPGRP:
	case TIOCGSID:
		return_id(t, at, group_id);
		break;
	case FIOSETOWN:
	case SIOCSPGRP:
		signals_expect();
		pass_id(t, at, owner_of);
		break;
	case FIOGETOWN:
	case SIOCGPGRP:
		return_id(t, at, owner_id);
		break;
	}
}

/* The kernel's F_GETOWN returns a small group as if it were an error, so F_GETOWN_EX runs instead. */
static long get_owner(struct thread *t)
{
	const struct call c = { SYS_fcntl, { t->call.args[0], F_GETOWN_EX } };
	struct f_owner_ex owner = {};
	const long error = remote_fd_call(t, c, POINTER_ARG(2), &owner, sizeof(owner));

	if (error)
		return error;
	if (owner.type == F_OWNER_PGRP)
		return owner_id(-owner.pid);
	return owner_id(owner.pid);
}

void ids_fcntl(struct thread *t)
{
	struct call c = t->call;
	struct f_owner_ex owner = {};
	struct flock lock;
	const int what = (int)c.args[1];

	if (what == F_SETOWN || what == F_SETOWN_EX || what == F_NOTIFY)
		signals_expect();
	switch (what) {
	case F_SETOWN:
		c.args[2] = (uint64_t)owner_of((int)c.args[2]);
		call_execute(t, &c);
		return;
	case F_GETOWN:
		call_return(t, get_owner(t));
		return;
	case F_SETOWN_EX:
		tracee_read(t, c.args[2], &owner, sizeof(owner));
		pass_id(t, c.args[2] + sizeof(owner.type), owner.type == F_OWNER_PGRP ? group_of : tid_of);
		return;
	case F_GETOWN_EX:
		if (!call_execute(t, &c) && tracee_read(t, c.args[2], &owner, sizeof(owner)))
			translate_id(t, c.args[2] + sizeof(owner.type), owner.type == F_OWNER_PGRP ? group_id : id_of);
		return;
	case F_GETLK: case F_OFD_GETLK:
		if (!call_execute(t, &c) && tracee_read(t, c.args[2], &lock, sizeof(lock)) && lock.l_type != F_UNLCK)
			translate_id(t, c.args[2] + offsetof(struct flock, l_pid), id_of);
	}
}

/* The header of capget and capset has the id after a version. */
void sys_capabilities(struct thread *t)
{
	pass_id(t, t->call.args[0] + sizeof(uint32_t), tid_of);
}

/* Translates the peer's pid in SO_PEERCRED. */
void sys_getsockopt(struct thread *t)
{
	socklen_t len;

	if ((int)t->call.args[1] == SOL_SOCKET && (int)t->call.args[2] == SO_PEERCRED && !call_execute(t, &t->call) &&
	    tracee_read(t, t->call.args[4], &len, sizeof(len)) && len >= sizeof(pid_t))
		translate_id(t, t->call.args[3], id_of);
}

/* The status of a shared segment has three times, which show the present if they are set, and then two ids. */
void sys_shmctl(struct thread *t)
{
	const uint64_t now = clock_wall() / SECOND_NS, at = t->call.args[2];

	if (((int)t->call.args[1] != IPC_STAT && (int)t->call.args[1] != SHM_STAT) || call_execute(t, &t->call) < 0)
		return;
	for (uint64_t time, i = offsetof(struct shmid_ds, shm_atime); i <= offsetof(struct shmid_ds, shm_ctime); i += 8)
		if (tracee_read(t, at + i, &time, sizeof(time)) && time)
			tracee_poke(t, at + i, &now, sizeof(now));
	translate_id(t, at + offsetof(struct shmid_ds, shm_cpid), id_of);
	translate_id(t, at + offsetof(struct shmid_ds, shm_lpid), id_of);
}

static void report_ipc_status(void)
{
	mark_unrepeatable("it reads the status of a System V queue or semaphore, which has real times and pids");
}

void sys_msgctl(struct thread *t)
{
	const int command = (int)t->call.args[1];

	if (command == IPC_STAT || command == MSG_STAT)
		report_ipc_status();
}

void sys_semctl(struct thread *t)
{
	const int command = (int)t->call.args[2];

	if (command == GETPID)
		call_return(t, id_of((int)call_execute(t, &t->call)));
	else if (command == IPC_STAT || command == SEM_STAT)
		report_ipc_status();
}

/* --- Arguments --- */

/* The id is the first argument, or the second after the kind of the id. */
long ids_execute(struct thread *t)
{
	struct call c = t->call;
	int kind = PRIO_PROCESS, index = 0, id;

	if (c.nr == SYS_getpriority || c.nr == SYS_setpriority) {
		kind = (int)c.args[0];
		index = 1;
	} else if (c.nr == SYS_ioprio_get || c.nr == SYS_ioprio_set) {
		kind = (int)c.args[0] - 1;      /* their kinds count from 1 */
		index = 1;
	}
	id = (int)c.args[index];
	if (id <= 0 || kind == PRIO_USER)
		return call_execute(t, &c);
	if (kind == PRIO_PGRP)
		c.args[index] = (uint64_t)group_of(id);
	else
		c.args[index] = (uint64_t)tid_of(id);
	if (c.nr == SYS_kcmp)
		c.args[1] = (uint64_t)tid_of((int)c.args[1]);
	return call_execute(t, &c);
}

/* Handles a call that needs only its first argument translated. */
void sys_with_pid(struct thread *t)
{
	if ((int)t->call.args[0] > 0)
		ids_execute(t);
}
