/* descriptors: read, write, ioctl, close and dup, whose handling depends on the kind of the descriptor. */
#include "cmd/simtime/files/changes.h"
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/files/opened.h"
#include "cmd/simtime/files/overlap.h"
#include "cmd/simtime/files/special.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/process/process.h"
#include "cmd/simtime/time/time.h"

#include <errno.h>
#include <linux/close_range.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <unistd.h>

/* --- Reads and writes --- */

/* Announced input is read in full, however long it takes to come through the pipe. */
static long copy_stdin(struct thread *t, uint64_t at, size_t n)
{
	const size_t all = MIN(n, turn.stdin_bytes_pending);
	char some[1 << 16];
	size_t done = 0;

	while (done < all) {
		const ssize_t got = read(STDIN_FILENO, some, MIN(all - done, sizeof(some)));

		if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
			poll(&(struct pollfd){ .fd = STDIN_FILENO, .events = POLLIN }, 1, -1);
			continue;
		}
		if (got <= 0)
			break;
		if (!tracee_poke(t, at + done, some, (size_t)got))
			return -EFAULT;
		done += (size_t)got;
	}
	turn.stdin_bytes_pending -= all;
	return (long)done;
}

static void read_stdin(struct thread *t, int fd)
{
	if (turn.stdin_bytes_pending)
		transfer_read(t, copy_stdin);
	else if (descriptor_blocks(t, fd))
		wait_begin(t, WAIT_INPUT, NEVER);
	else
		wait_begin(t, WAIT_INPUT, deadline_after(sim.poll_ns));
}

/* True if Linux refuses the read even though the descriptor is not ready. */
static bool is_invalid_read(struct thread *t, int fd)
{
	struct message m;
	int listens = 0;

	if (message_read(&m, t, 0))
		return true;
	if (descriptor_kind(t, fd) == KIND_SOCKET)
		descriptor_option(t, fd, SO_ACCEPTCONN, &listens, sizeof(listens));
	switch (descriptor_special(t, fd)) {
	case SPECIAL_EVENTFD: return m.bytes < sizeof(uint64_t);
	case SPECIAL_SIGNALFD: return m.bytes < sizeof(struct signalfd_siginfo);
	case SPECIAL_EPOLL: case SPECIAL_PIDFD: return true;
	default: return listens;
	}
}

static void await_read(struct thread *t, int fd)
{
	wait_until_ready(t, POLLIN);
	if (t->wait.kind != WAIT_NONE && is_invalid_read(t, fd))
		t->wait.kind = WAIT_NONE;
}

void sys_read(struct thread *t)
{
	int fd = (int)t->call.args[0];

	if (!t->call.args[2])
		return;
	switch (descriptor_kind(t, fd)) {
	case KIND_UNKNOWN: case KIND_FILE: case KIND_INET:
		return;
	case KIND_PROC:
		if (descriptor_permits(t, fd, POLLIN))
			proc_file_read(t);
		return;
	case KIND_RANDOM:
		if (descriptor_permits(t, fd, POLLIN))
			transfer_read(t, random_fill);
		return;
	case KIND_STDIN:
		read_stdin(t, fd);
		return;
	case KIND_OUTSIDE:
		outside_report_wait();
		await_read(t, fd);
		return;
	default:
		if (descriptor_kind(t, fd) != KIND_OTHER || (!timerfd_read(t) && !signalfd_read(t) && !terminal_read(t)))
			await_read(t, fd);
		sched.fds_changed = true;
	}
}

void sys_write(struct thread *t)
{
	const int fd = (int)t->call.args[0];
	const enum fd_kind kind = descriptor_kind(t, fd);

	switch (kind) {
	case KIND_FILE:
		if (!descriptor_will_change(t, fd))
			return;
		if (t->call.nr == SYS_write)
			sched.now_ns += MIN(t->call.args[2], INT32_MAX) * BYTE_NS;
		file_written(t, fd);
		overlap_finish_write(t);
		return;
	case KIND_UNKNOWN: case KIND_RANDOM: case KIND_PROC: case KIND_STDERR:
		return;
	case KIND_STDOUT:
		turn.wrote_stdout = true;
		return;
	case KIND_OUTSIDE:
		t->may_block_outside = true;
		return;
	default:
		sched.fds_changed = true;
		/* The kernel refuses a write to the other special descriptors, which never become writable. */
		if (kind == KIND_OTHER && timers_have(t->process, fd))
			call_return(t, -EINVAL);
		else if (descriptor_special(t, fd) <= SPECIAL_EVENTFD)
			transfer_write(t, kind);
	}
}

void sys_ioctl(struct thread *t)
{
	const uint32_t request = (uint32_t)t->call.args[1];

	/* FIONREAD on an empty stdin is a poll. */
	if (request == FIONREAD && !turn.stdin_bytes_pending && descriptor_kind(t, (int)t->call.args[0]) == KIND_STDIN)
		charge_clock_read(t);
	else if (request == TIOCSPTLCK)
		pty_created();
	else
		ids_ioctl(t);
}

/* --- Calls that free or reuse a descriptor number --- */

static void forget(const struct thread *t, unsigned first, unsigned last)
{
	for (unsigned fd = first; fd <= last && fd < CACHED_FDS_MAX; fd++) {
		descriptor_set_kind(t, (int)fd, KIND_UNKNOWN);
		if ((unsigned)t->process->epoll.fd == fd)
			epoll_cache_close(t->process);
	}
	sched.fds_changed = true;
}

static void closed(const struct thread *t, unsigned first, unsigned last)
{
	forget(t, first, last);
	timers_close(t->process, first, last);
}

/* close frees an open descriptor even if it fails, so its result is not needed. */
void sys_close(struct thread *t)
{
	closed(t, (unsigned)t->call.args[0], (unsigned)t->call.args[0]);
}

void sys_close_range(struct thread *t)
{
	if (!call_execute(t, &t->call) && !(t->call.args[2] & CLOSE_RANGE_CLOEXEC))
		closed(t, (unsigned)t->call.args[0], (unsigned)t->call.args[1]);
}

void sys_dup3(struct thread *t)
{
	const unsigned from = (unsigned)t->call.args[0], to = (unsigned)t->call.args[1];

	if (call_execute(t, &t->call) >= 0 && from != to)
		closed(t, to, to);
}

/* Another thread may have used the descriptor between the stop and the close. */
void descriptors_after_call(const struct thread *t)
{
	if (t->call.nr == SYS_close)
		forget(t, (unsigned)t->call.args[0], (unsigned)t->call.args[0]);
}
