/* locks: file locks, semaphores and message queues.  A call that would block is retried later. */
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/unrepeatable.h"
#include "cmd/simtime/process/process.h"
#include "cmd/simtime/time/time.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ipc.h>
#include <sys/sem.h>
#include <sys/sysmacros.h>
#include <time.h>

enum {
	OPERATIONS_MAX = 500,           /* the kernel's default limit per semop */
	CYCLE_MAX = 10,                 /* the longest cycle of record locks that the kernel detects */
	RETRY_NS = 10000000,            /* for a file lock that another host may hold */
};

/* Under netfault, a traced process belongs to another host or node.  So may the lock of a process that has exited. */
static bool is_outside(int pid)
{
	char text[512];

	procfs_read(text, sizeof(text), PROCFS_PATH("/proc/%d/status", pid));
	return !outside_is_own_pid(pid) && (!sim.netfault || (strstr(text, "TracerPid:\t0") && !strstr(text, "(zombie)")));
}

/*
 * If a process outside the run holds a lock on the file, the thread has to wait in real time.  Under netfault it
 * retries in virtual time, because nothing announces that another host has released the lock.
 */
static void check_outside_holder(struct thread *t)
{
	char file[64], text[256];
	bool own = false;               /* a process of this run or host holds a lock on the file */
	struct stat st;
	FILE *locks;

	t->may_block_outside = false;
	if (t->wait.kind != WAIT_RETRY || stat(PROCFS_PATH("/proc/%d/fd/%d", t->process->pid, (int)t->call.args[0]), &st))
		return;
	snprintf(file, sizeof(file), "%02x:%02x:%lu", major(st.st_dev), minor(st.st_dev), (unsigned long)st.st_ino);
	locks = fopen("/proc/locks", "re");
	while (locks && fgets(text, sizeof(text), locks)) {
		char held[64];
		int pid;

		if (sscanf(text, "%*d: %*s %*s %*s %d %63s", &pid, held) != 2 || strcmp(held, file) != 0 || pid <= 0)
			continue;
		own |= outside_is_own_pid(pid);
		if (is_outside(pid)) {
			mark_unrepeatable("it waits for a lock that process %d has, which is outside", pid);
			t->may_block_outside = true;
			unrepeatable.outside_peer = true;
		}
	}
	if (locks)
		fclose(locks);
	if (sim.netfault && !own)
		timers_retry(RETRY_NS);
}

/*
 * Runs the call with `value` as one argument, so that it does not block.  `progress` marks a retry, for which an invalid id
 * means that the object was removed.
 */
static void try_nonblocking(struct thread *t, int argument, uint64_t value)
{
	struct call c = t->call;
	long result;

	c.args[argument] = value;
	result = inject_syscall(t, c);
	if (result == -EAGAIN || result == -ENOMSG || (result == -EACCES && c.nr == SYS_fcntl))
		wait_for_others(t);
	else if (result == -EINVAL && t->progress)
		call_return(t, -EIDRM);
	else
		call_return(t, result);
	t->progress = 1;
	if (c.nr == SYS_flock || c.nr == SYS_fcntl)
		check_outside_holder(t);
}

void sys_flock(struct thread *t)
{
	if (!(t->call.args[1] & (LOCK_NB | LOCK_UN)))
		try_nonblocking(t, 1, t->call.args[1] | LOCK_NB);
}

/* Returns a thread that waits in F_SETLKW, and whose process holds the lock that `t` waits for; or nullptr. */
static struct thread *blocker_of(struct thread *t)
{
	struct flock wanted, held = {};
	struct thread *other = tasks.threads;

	if (!tracee_read(t, t->call.args[2], &wanted, sizeof(wanted)))
		return nullptr;
	if (!inject_syscall(t, (struct call){ SYS_fcntl, { t->call.args[0], F_GETLK, t->call.args[2] } }))
		tracee_read(t, t->call.args[2], &held, sizeof(held));
	tracee_poke(t, t->call.args[2], &wanted, sizeof(wanted));
	while (other && (other->wait.kind != WAIT_RETRY || other->call.nr != SYS_fcntl ||
			 (int)other->call.args[1] != F_SETLKW || held.l_type == F_UNLCK ||
			 other->process->pid != held.l_pid))
		other = other->next;
	return other;
}

/* The kernel cannot detect a deadlock, because no thread waits there. */
static bool is_deadlocked(struct thread *t)
{
	struct thread *other = t;

	for (int n = 0; n < CYCLE_MAX; n++) {
		other = blocker_of(other);
		if (!other)
			return false;
		if (other->process == t->process)
			return true;
	}
	return false;
}

static void set_lock_waiting(struct thread *t)
{
	const bool is_retry = t->progress;

	try_nonblocking(t, 1, F_SETLK);
	if (!is_retry && t->wait.kind == WAIT_RETRY && is_deadlocked(t)) {
		t->wait.kind = WAIT_NONE;
		call_return(t, -EDEADLK);
	}
}

/* Nobody can open a deleted file by its name, and so break its lease. */
static bool has_name(const struct thread *t)
{
	struct stat st;

	return stat(PROCFS_PATH("/proc/%d/fd/%d", t->process->pid, (int)t->call.args[0]), &st) || st.st_nlink;
}

void sys_fcntl(struct thread *t)
{
	const int command = (int)t->call.args[1];

	if (command == F_SETLEASE && (int)t->call.args[2] != F_UNLCK && has_name(t))
		mark_unrepeatable("it takes a lease on a file, which the kernel breaks in real time");
	if (command == F_SETLKW)
		set_lock_waiting(t);
	else if (command == F_OFD_SETLKW)
		try_nonblocking(t, 1, F_OFD_SETLK);
	else
		ids_fcntl(t);
}

/* A queue's descriptor can be polled.  Before a wait, the kernel gets the chance to refuse the call. */
void sys_mq(struct thread *t)
{
	long result;

	t->wait.fd = (int)t->call.args[0];
	t->wait.events = t->call.nr == SYS_mq_timedsend ? POLLOUT : POLLIN;
	sched.fds_changed = true;
	if (t->call.nr == SYS_mq_notify) {
		signals_expect();
		return;
	}
	if (descriptor_ready(t, t->wait.fd, t->wait.events) || !descriptor_blocks(t, t->wait.fd))
		return;
	result = inject_nonblocking(t, t->wait.fd, t->call);
	if (result != -EAGAIN)
		call_return(t, result);
	else
		wait_until_clock(t, WAIT_RETRY, CLOCK_REALTIME, timespec_read(t, t->call.args[4]));
}

void sys_msg(struct thread *t)
{
	const int flags = t->call.nr == SYS_msgsnd ? 3 : 4;

	if (!(t->call.args[flags] & IPC_NOWAIT))
		try_nonblocking(t, flags, t->call.args[flags] | IPC_NOWAIT);
}

/* Each semaphore operation has its own IPC_NOWAIT flag, in the thread's memory. */
void sys_semop(struct thread *t)
{
	struct sembuf own[OPERATIONS_MAX], tried[OPERATIONS_MAX];
	size_t count = (uint32_t)t->call.args[2], bytes = count * sizeof(*own);
	const uint64_t limit = t->call.nr == SYS_semtimedop ? t->call.args[3] : 0;

	if (count > OPERATIONS_MAX || timespec_check(t, limit) || !tracee_read(t, t->call.args[1], own, bytes))
		return;
	memcpy(tried, own, bytes);
	for (size_t i = 0; i < count; i++)
		tried[i].sem_flg |= IPC_NOWAIT;
	if (!memcmp(tried, own, bytes))
		return;
	tracee_poke(t, t->call.args[1], tried, bytes);
	try_nonblocking(t, 1, t->call.args[1]);
	tracee_poke(t, t->call.args[1], own, bytes);
	if (t->wait.kind == WAIT_RETRY)
		t->wait.deadline_ns = deadline_after(timespec_read(t, limit));
}
