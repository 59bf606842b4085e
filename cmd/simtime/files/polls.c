/* polls: poll, select and epoll_wait in all their forms. */
#include "cmd/simtime/files/files.h"
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/kit/config.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>

enum {
	SETS = 3,
	BATCH = 256,                    /* descriptors that the tracer copies at once */
	DESCRIPTORS_MAX = 1 << 20,      /* Linux's limit for a process, unless fs.nr_open is raised */
};

/* The descriptors of one call.  For select, `set` holds its sets as well, each of `bytes`. */
static struct { struct pollfd at[DESCRIPTORS_MAX]; size_t count, bytes; uint8_t set[SETS][DESCRIPTORS_MAX / 8]; } list;

static const short events_of[SETS] = { POLLIN, POLLOUT, POLLPRI };

static bool is_select(const struct thread *t)
{
	return t->call.nr == SYS_select || t->call.nr == SYS_pselect6;
}

/* --- The list --- */

static bool read_sets(const struct thread *t)
{
	int n = (int)t->call.args[0];

	/* Linux reads no bits beyond the descriptor table, so a program may pass its limit with a short set. */
	if (n > FD_SETSIZE) {
		char status[1024];
		int table_size;

		procfs_read(status, sizeof(status), PROCFS_PATH("/proc/%d/status", t->tid));
		table_size = (int)procfs_number(status, "FDSize:", 10);
		n = MIN(n, table_size);
		n = MIN(n, DESCRIPTORS_MAX);
	}
	list.bytes = ((size_t)n + 63) / 64 * 8;
	for (int k = 0; k < SETS; k++)
		if (n < 0 || (t->call.args[k + 1] && !tracee_read(t, t->call.args[k + 1], list.set[k], list.bytes)))
			return false;
	for (int fd = 0; fd < n; fd++) {
		int events = 0;

		for (int k = 0; k < SETS; k++)
			if (t->call.args[k + 1] && isset(list.set[k], fd))
				events |= events_of[k];
		if (events)
			list.at[list.count++] = (struct pollfd){ .fd = fd, .events = (short)events };
	}
	return true;
}

/* Reads the descriptors of the thread's poll or select.  False: the arguments are invalid, and the list is empty. */
static bool read_list(const struct thread *t)
{
	const size_t n = (uint32_t)t->call.args[1];

	list.count = 0;
	if (is_select(t))
		return read_sets(t);
	if (n <= DESCRIPTORS_MAX && tracee_read(t, t->call.args[0], list.at, n * sizeof(*list.at)))
		list.count = n;
	return list.count == n;
}

/* Turns the polled list into select's sets, and returns select's result. */
static int fill_sets(void)
{
	static const short shown[SETS] = { POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI };
	int ready = 0;

	for (int k = 0; k < SETS; k++) {
		memset(list.set[k], 0, list.bytes);
		for (const struct pollfd *f = list.at; f < list.at + list.count; f++) {
			if (f->revents & POLLNVAL)
				return -EBADF;
			if (f->events & events_of[k] && f->revents & shown[k]) {
				setbit(list.set[k], f->fd);
				ready++;
			}
		}
	}
	return ready;
}

bool poll_finish(struct thread *t, bool timed_out)
{
	int ready = 0;

	/* The kernel reports invalid arguments. */
	if (!read_list(t))
		return true;
	for (size_t i = 0; i < list.count; i += BATCH)
		ready += descriptors_poll(t, list.at + i, MIN(list.count - i, BATCH));
	if (is_select(t))
		ready = fill_sets();
	if (!ready && !timed_out)
		return false;
	if (!is_select(t) && !tracee_write(t, t->call.args[0], list.at, list.count * sizeof(*list.at)))
		ready = -EFAULT;
	for (int k = 0; k < SETS && is_select(t) && ready >= 0; k++)
		if (t->call.args[k + 1] && !tracee_write(t, t->call.args[k + 1], list.set[k], list.bytes))
			ready = -EFAULT;
	wait_write_remaining(t, t->wait.deadline_ns);
	call_return(t, ready);
	return true;
}

size_t polls_of(const struct thread *t, struct pollfd *polled)
{
	if (aio_is_getevents(t))
		return 0;
	switch (t->wait.kind) {
	case WAIT_POLL: case WAIT_SELECT:
		read_list(t);
		memcpy(polled, list.at, MIN(list.count, POLLED_MAX) * sizeof(*polled));
		return MIN(list.count, POLLED_MAX);
	case WAIT_DESCRIPTOR: case WAIT_RETRY:
		polled[0] = (struct pollfd){ .fd = t->wait.fd, .events = t->wait.events };
		return t->wait.events != 0;
	default: return 0;
	}
}

/* --- The calls --- */

/* Makes the thread wait, unless a descriptor is ready or the call's mask unblocks a pending signal. */
static void wait_polled(struct thread *t, enum wait_kind kind, uint64_t ns)
{
	/* Even a poll with a timeout of 0 takes look_ns, so that a busy loop lets time pass. */
	t->wait.deadline_ns = deadline_after(MAX(ns, sim.poll_ns));
	if (kind != WAIT_DESCRIPTOR && poll_finish(t, false)) {
		t->wait.has_sigmask = false;
		return;
	}
	wait_begin(t, kind, t->wait.deadline_ns);
	if (t->wait.has_sigmask)
		signals_scan(t->process);
}

static uint64_t from_ms(uint64_t ms)
{
	if ((int)ms < 0)
		return NEVER;
	return (uint32_t)ms * (SECOND_NS / 1000);
}

void sys_poll(struct thread *t)
{
	const uint64_t *args = t->call.args;

	if (t->call.nr != SYS_ppoll)
		wait_polled(t, WAIT_POLL, from_ms(args[2]));
	else if (!timespec_check(t, args[2]) && wait_set_sigmask(t, args[3], args[4]))
		wait_polled(t, WAIT_POLL, timespec_read(t, args[2]));
}

void sys_select(struct thread *t)
{
	const uint64_t *args = t->call.args;
	uint64_t mask[2] = { 0, 0 };
	int64_t limit[2] = { 0, 0 };

	/* Unlike all other calls, select accepts a million microseconds or more. */
	if (t->call.nr != SYS_pselect6) {
		if (!args[4] || (tracee_read(t, args[4], limit, sizeof(limit)) && limit[0] >= 0 && limit[1] >= 0))
			wait_polled(t, WAIT_SELECT, timeval_read(t, args[4]));
	} else if (!timespec_check(t, args[4]) && (!args[5] || tracee_read(t, args[5], mask, sizeof(mask))) &&
		   wait_set_sigmask(t, mask[0], mask[1])) {
		wait_polled(t, WAIT_SELECT, timespec_read(t, args[4]));
	}
}

/* All anonymous descriptors share an inode, so they all count as outside if the run has inherited one. */
static bool is_epoll(const struct thread *t, int fd)
{
	return descriptor_special(t, fd) == SPECIAL_EPOLL || descriptor_kind(t, fd) == KIND_OUTSIDE;
}

/* An epoll descriptor can itself be polled.  Once it is ready, the kernel runs the call. */
void sys_epoll_wait(struct thread *t)
{
	const uint64_t *args = t->call.args;
	const bool precise = t->call.nr == SYS_epoll_pwait2, masks = precise || t->call.nr == SYS_epoll_pwait;
	const uint32_t most = (uint32_t)args[2];

	if (!is_epoll(t, (int)args[0]) || (int64_t)args[1] < 0 || !most || most > INT32_MAX / sizeof(struct epoll_event))
		return;
	if ((precise && timespec_check(t, args[3])) || (masks && !wait_set_sigmask(t, args[4], args[5])))
		return;
	t->wait.fd = (int)args[0];
	t->wait.events = POLLIN;
	wait_polled(t, WAIT_DESCRIPTOR, precise ? timespec_read(t, args[3]) : from_ms(args[3]));
	if (!t->wait.ready)
		t->wait.ready = wait_ready(t);
}
