/* locks: file locks, semaphores, message queues and FIFOs.  A call that would block is retried later. */
#include "lib/simtime/disk.h"
#include "lib/simtime/signals.h"
#include "lib/simtime/copies.h"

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

	kernel_text(text, sizeof(text), KERNEL_PATH("/proc/%d/status", pid));
	return !outside_knows(pid) && (sim.control < 0 || (strstr(text, "TracerPid:\t0") && !strstr(text, "(zombie)")));
}

/*
 * If a process outside the run holds a lock on the file, the thread has to wait in real time.  Under netfault it
 * retries in virtual time, because nothing announces that another host has released the lock.
 */
static void look_outside(struct thread *t)
{
	char file[64], text[256];
	bool own = false;               /* a process of this run or host holds a lock on the file */
	struct stat st;
	FILE *locks;

	t->patient = false;
	if (t->wait.kind != WAIT_AGAIN || stat(KERNEL_PATH("/proc/%d/fd/%d", t->process->pid, (int)t->call.a[0]), &st))
		return;
	snprintf(file, sizeof(file), "%02x:%02x:%lu", major(st.st_dev), minor(st.st_dev), (unsigned long)st.st_ino);
	locks = fopen("/proc/locks", "re");
	while (locks && fgets(text, sizeof(text), locks)) {
		char held[64];
		int pid;

		if (sscanf(text, "%*d: %*s %*s %*s %d %63s", &pid, held) != 2 || strcmp(held, file) != 0 || pid <= 0)
			continue;
		own |= outside_knows(pid);
		if (is_outside(pid)) {
			run_unrepeatable("it waits for a lock that process %d has, which is outside", pid);
			t->patient = sim.outside = true;
		}
	}
	if (locks)
		fclose(locks);
	if (sim.control >= 0 && !own)
		timers_retry(RETRY_NS);
}

/*
 * Runs the call with `value` as one argument, so that it does not block.  `done` marks a retry, for which an invalid id
 * means that the object was removed.
 */
static void try(struct thread *t, int argument, uint64_t value)
{
	struct call c = t->call;
	long result;

	c.a[argument] = value;
	result = call_make_other(t, c);
	if (result == -EAGAIN || result == -ENOMSG || (result == -EACCES && c.nr == SYS_fcntl))
		wait_for_others(t);
	else
		call_answer(t, result == -EINVAL && t->done ? -EIDRM : result);
	t->done = 1;
	if (c.nr == SYS_flock || c.nr == SYS_fcntl)
		look_outside(t);
}

static void on_flock(struct thread *t)
{
	if (!(t->call.a[1] & (LOCK_NB | LOCK_UN)))
		try(t, 1, t->call.a[1] | LOCK_NB);
}

/* Returns a thread that waits in F_SETLKW, and whose process holds the lock that `t` waits for; or NULL. */
static struct thread *blocker_of(struct thread *t)
{
	struct flock wanted, held = { 0 };
	struct thread *other = sim.threads;

	if (!tracee_get(t, t->call.a[2], &wanted, sizeof(wanted)))
		return NULL;
	if (!call_make_other(t, (struct call){ SYS_fcntl, { t->call.a[0], F_GETLK, t->call.a[2] } }))
		tracee_get(t, t->call.a[2], &held, sizeof(held));
	tracee_put(t, t->call.a[2], &wanted, sizeof(wanted));
	while (other && (other->wait.kind != WAIT_AGAIN || other->call.nr != SYS_fcntl ||
			 (int)other->call.a[1] != F_SETLKW || held.l_type == F_UNLCK ||
			 other->process->pid != held.l_pid))
		other = other->next;
	return other;
}

static void on_fcntl(struct thread *t)
{
	const int what = (int)t->call.a[1];
	struct thread *other = what == F_SETLKW && !t->done ? t : NULL;

	if (what == F_SETLEASE && (int)t->call.a[2] != F_UNLCK)
		run_unrepeatable("it takes a lease on a file, which the kernel breaks in real time");
	if (what == F_SETLKW || what == F_OFD_SETLKW)
		try(t, 1, what == F_SETLKW ? F_SETLK : F_OFD_SETLK);
	else
		ids_fcntl(t);
	/* The kernel cannot detect a deadlock, because no thread waits there. */
	for (int n = 0; n < CYCLE_MAX && other && t->wait.kind == WAIT_AGAIN && (other = blocker_of(other)); n++)
		if (other->process == t->process) {
			t->wait.kind = WAIT_NONE;
			call_answer(t, -EDEADLK);
		}
}

/* A queue's descriptor can be polled.  Before a wait, the kernel gets the chance to refuse the call. */
static void on_queue(struct thread *t)
{
	long result;

	t->wait.fd = (int)t->call.a[0];
	t->wait.events = t->call.nr == SYS_mq_timedsend ? POLLOUT : POLLIN;
	sim.changed = true;
	if (t->call.nr == SYS_mq_notify) {
		signals_expect();
		return;
	}
	if (descriptor_ready(t, t->wait.fd, t->wait.events) || !descriptor_blocks(t, t->wait.fd))
		return;
	result = transfer_try(t, t->wait.fd, t->call);
	if (result != -EAGAIN)
		call_answer(t, result);
	else
		wait_until(t, WAIT_AGAIN, CLOCK_REALTIME, clock_get_timeout(t, t->call.a[4]));
}

static void on_message(struct thread *t)
{
	const int flags = t->call.nr == SYS_msgsnd ? 3 : 4;

	if (!(t->call.a[flags] & IPC_NOWAIT))
		try(t, flags, t->call.a[flags] | IPC_NOWAIT);
}

/* Each semaphore operation has its own IPC_NOWAIT flag, in the thread's memory. */
static void on_semaphore(struct thread *t)
{
	struct sembuf own[OPERATIONS_MAX], tried[OPERATIONS_MAX];
	size_t count = (uint32_t)t->call.a[2], bytes = count * sizeof(*own);
	const uint64_t limit = t->call.nr == SYS_semtimedop ? t->call.a[3] : 0;

	if (count > OPERATIONS_MAX || clock_check(t, limit, 1) || !tracee_get(t, t->call.a[1], own, bytes))
		return;
	memcpy(tried, own, bytes);
	for (size_t i = 0; i < count; i++)
		tried[i].sem_flg |= IPC_NOWAIT;
	if (!memcmp(tried, own, bytes))
		return;
	tracee_put(t, t->call.a[1], tried, bytes);
	try(t, 1, t->call.a[1]);
	tracee_put(t, t->call.a[1], own, bytes);
	if (t->wait.kind == WAIT_AGAIN)
		t->wait.deadline_ns = clock_after(clock_get_timeout(t, limit));
}

/* --- FIFOs --- */

/* The read end can be opened without a writer.  A read of an empty FIFO returns 0 only if there is no writer. */
static bool has_writer(struct thread *t, int fd)
{
	const struct call read_it = { SYS_read, { (uint64_t)fd, machine_stack(&t->machine), 1 } };

	return descriptor_ready(t, fd, POLLIN) || call_make_other(t, read_it);
}

/* Runs the thread's open with O_NONBLOCK.  openat2 has its flags in memory. */
static long open_unblocked(struct thread *t)
{
	struct call c = file_call(t);
	const uint64_t flags = c.a[2];
	long fd;

	c.a[2] |= O_NONBLOCK;
	if (t->call.nr != SYS_openat2)
		return call_make_other(t, c);
	tracee_put(t, t->call.a[2], &c.a[2], sizeof(flags));
	fd = call_make_other(t, t->call);
	tracee_put(t, t->call.a[2], &flags, sizeof(flags));
	return fd;
}

bool fifo_open(struct thread *t, const char *path)
{
	const uint64_t flags = file_call(t).a[2];
	struct stat st;
	long fd;

	if (stat(path, &st) || !S_ISFIFO(st.st_mode) || flags & (O_NONBLOCK | O_PATH | O_RDWR))
		return false;
	fd = t->done ? (long)t->done - 1 : open_unblocked(t);
	if (fd == -ENXIO || (fd >= 0 && !(flags & O_WRONLY) && !has_writer(t, (int)fd))) {
		t->done = fd < 0 ? 0 : (uint64_t)fd + 1;
		wait_for_others(t);
		return true;
	}
	if (fd >= 0)
		descriptor_block(t, (int)fd, true);
	call_answer(t, fd);
	return true;
}

const struct handler lock_calls[] = {
	{ SYS_flock, on_flock }, { SYS_fcntl, on_fcntl }, { SYS_msgsnd, on_message }, { SYS_msgrcv, on_message },
	{ SYS_semop, on_semaphore }, { SYS_semtimedop, on_semaphore }, { SYS_mq_timedsend, on_queue },
	{ SYS_mq_timedreceive, on_queue }, { SYS_mq_notify, on_queue },
	{ 0, NULL },
};
