/*
 * input: input from outside the run, which is checked before time advances.
 *
 * If stdin is a pipe, the program reads from a second pipe.  The tracer feeds that pipe one line at a time, when all
 * threads wait and one waits for stdin.  The run thus depends on the input, but not on its timing.  While a thread
 * waits for anything else outside the run, virtual time follows real time.
 */
#include "cmd/simtime/input.h"
#include "cmd/simtime/inet/inet.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/refusals.h"
#include "cmd/simtime/kit/unrepeatable.h"
#include "lib/base/buf.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/os/peek.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
	SILENT_TICKS = 50,              /* of real time; a writer this silent may be waiting for output */
	LINE_BYTES_MAX = 1 << 16,       /* the capacity of a pipe; a longer line is fed in parts */
	PEEK_BYTES = 4096,
	NAP_MS = 100,
};

static struct {
	int from, to;                   /* -1: stdin is not a pipe, or has ended */
	bool silent;                    /* after a long silence, stdin counts as outside */
	struct buf unfed;
	size_t lent;                    /* bytes at the end of the last line that are still in `from` */
} input = { .from = -1, .to = -1 };

void input_open(void)
{
	struct stat st;
	int pipes[2], domain = 0;
	socklen_t len = sizeof(domain);

	outside_open();
	/* node.js gives its children Unix sockets for pipes. */
	getsockopt(STDIN_FILENO, SOL_SOCKET, SO_DOMAIN, &domain, &len);
	if (fstat(STDIN_FILENO, &st) || (!S_ISFIFO(st.st_mode) && domain != AF_UNIX))
		return;
	input.from = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3);
	if (input.from < 0 || pipe2(pipes, O_CLOEXEC) || dup2(pipes[0], STDIN_FILENO) < 0)
		die(EXIT_SYSTEM, "cannot make a pipe: %s", strerror(errno));
	close(pipes[0]);
	input.to = pipes[1];
}

/* --- Lines --- */

/* Returns the length of the next line, or of the rest if no more can come or fit; 0: no line yet. */
static size_t next_line_bytes(void)
{
	const struct buf *b = &input.unfed;
	const char *newline = b->len ? memchr(b->at, '\n', b->len) : nullptr;

	if (newline)
		return (size_t)(newline - b->at) + 1;
	if (input.from < 0 || b->len == LINE_BYTES_MAX)
		return b->len;
	return 0;
}

/* The end of a line is only lent to the program, so that what it never reads stays with the caller. */
static ssize_t read_rest_of_line(void)
{
	char *const room = buf_room(&input.unfed, LINE_BYTES_MAX);
	const size_t most = earlier(LINE_BYTES_MAX - input.unfed.len, PEEK_BYTES);
	const ssize_t peeked = peek(input.from, room, most);
	const char *newline = peeked > 0 ? memchr(room, '\n', (size_t)peeked) : nullptr;

	if (!newline)
		return read(input.from, room, peeked > 0 ? (size_t)peeked : most);
	input.lent = (size_t)(newline + 1 - room);
	return (ssize_t)input.lent;
}

void input_consume(void)
{
	char used[PEEK_BYTES];
	int unread = 0;

	if (input.lent && !ioctl(STDIN_FILENO, FIONREAD, &unread) && (size_t)unread < input.lent &&
	    poll(&(struct pollfd){ .fd = input.from, .events = POLLIN }, 1, 0) > 0)
		(void)!read(input.from, used, input.lent - (size_t)unread);
	input.lent = 0;
}

/* Reads more input, waiting up to SILENT_TICKS if wait_ms is set.  False: none came. */
static bool read_more(int wait_ms)
{
	struct pollfd f = { .fd = input.from, .events = POLLIN };
	unsigned began = (unsigned)tracer.ticks;
	ssize_t got;

	while (poll(&f, 1, wait_ms) < 1)
		if (!wait_ms || (unsigned)tracer.ticks - began > SILENT_TICKS)
			return false;
	got = read_rest_of_line();
	if (got > 0) {
		input.unfed.len += (size_t)got;
	} else {
		close(input.from);
		input.from = -1;
	}
	return true;
}

/* Feeds the next line to the program.  Returns false if there is none yet, or the last one is unread. */
static bool feed(void)
{
	int left = 0;
	size_t n;

	if (ioctl(STDIN_FILENO, FIONREAD, &left) || left)
		return false;
	input_consume();
	while (!next_line_bytes() && input.from >= 0)
		if (!read_more(input.silent ? 0 : NAP_MS)) {
			if (!input.silent)
				mark_unrepeatable("its input has been silent for seconds, "
						 "so that time passes as it really does");
			input.silent = true;
			return false;
		}
	n = next_line_bytes();
	if (n && write(input.to, input.unfed.at, n) != (ssize_t)n)
		die(EXIT_SYSTEM, "cannot pass on the input: %s", strerror(errno));
	buf_drop(&input.unfed, n);
	if (!n) {
		close(input.to);
		input.to = -1;
	}
	sched.fds_changed = true;
	return true;
}

/* --- What the threads wait for --- */

struct waits { bool input, outside, others; };

static void add(struct waits *w, const struct thread *t, int fd)
{
	const enum fd_kind kind = descriptor_kind(t, fd);

	if (kind == KIND_INPUT && input.to >= 0)
		w->input = true;
	if (kind == KIND_OUTSIDE || inet_is_outside(t, fd))
		w->outside = true;
}

/* Adds the descriptors that an epoll instance watches, as listed in /proc. */
static void add_watched(struct thread *t, int fd, struct waits *w)
{
	FILE *info = fopen(PROCFS_PATH("/proc/%d/fdinfo/%d", t->process->pid, fd), "re");
	char text[256];
	unsigned events;
	int watched;

	while (info && fgets(text, sizeof(text), info))
		if (sscanf(text, "tfd: %d events: %x", &watched, &events) == 2 && events & POLLIN)
			add(w, t, watched);
	if (info)
		fclose(info);
}

/* `others`: all threads wait only for other threads. */
static struct waits classify_waits(void)
{
	static struct pollfd polled[POLLED_MAX];
	struct waits w = { false, false, true };

	for (struct thread *t = tasks.threads; t; t = t->next) {
		const enum wait_kind kind = t->wait.kind;
		const size_t n = polls_of(t, polled);

		if (kind != WAIT_FUTEX && kind != WAIT_CHILD && kind != WAIT_VFORK && kind != WAIT_EXITED)
			w.others = false;
		if (kind == WAIT_RETRY && t->may_block_outside)
			w.outside = true;
		for (size_t i = 0; i < n; i++) {
			if (!(polled[i].events & POLLIN))
				continue;
			add(&w, t, polled[i].fd);
			if (descriptor_kind(t, polled[i].fd) == KIND_OTHER && (input.to >= 0 || unrepeatable.marked))
				add_watched(t, polled[i].fd, &w);
		}
	}
	return w;
}

/* Reports threads that wait only for each other, without a timeout, and exits. */
[[noreturn]]
static void refuse_deadlock(void)
{
	static const char *const waits[] = {
		[WAIT_FUTEX] = "waits for a futex", [WAIT_CHILD] = "waits for a child", [WAIT_VFORK] = "waits for its child",
	};
	struct buf list = {};

	for (const struct thread *t = tasks.threads; t; t = t->next)
		if (t->wait.kind != WAIT_EXITED)
			buf_printf(&list, "%s%d %s", list.len ? ", " : "", t->id, waits[t->wait.kind]);
	buf_putc(&list, '\0');
	refusals_report();
	die(EXIT_SYSTEM, "all threads wait for each other, for ever: %s", list.at);
}

/* --- Real time --- */

/* Sleeps until an awaited descriptor is ready or until `due_ns`, but only briefly, because signals may arrive. */
static void pass_real_time(uint64_t due_ns)
{
	static struct pollfd polled[POLLED_MAX], all[POLLED_MAX];
	uint64_t began = monotonic_ns(), left = due_ns - sched.now_ns, most = NAP_MS * UINT64_C(1000000);
	size_t count = 1;

	all[0] = (struct pollfd){ .fd = inet_descriptor(), .events = POLLIN };
	for (struct thread *t = tasks.threads; t; t = t->next) {
		size_t n = polls_of(t, polled);

		for (size_t i = 0; i < n && count < POLLED_MAX; i++) {
			all[count] = polled[i];
			all[count].fd = remote_fd_copy(t->process, polled[i].fd);
			/* Without a copy, the descriptor is checked after each millisecond. */
			if (all[count].fd < 0)
				most = 1000000;
			count++;
		}
	}
	ppoll(all, count, &(struct timespec){ .tv_nsec = (long)earlier(left, most) }, nullptr);
	while (count > 1)
		close(all[--count].fd);
	sched.now_ns += earlier(monotonic_ns() - began, left);
	sched.fds_changed = true;
	sched.steps++;                    /* so that locks are retried */
}

bool input_wait(uint64_t due_ns)
{
	struct waits w;

	if (sim.netfault || due_ns <= sched.now_ns)
		return false;
	w = classify_waits();
	if (w.input && feed())
		return true;
	if (w.others && due_ns == NEVER)
		refuse_deadlock();
	if (!w.outside && !(w.input && input.silent) && due_ns != NEVER)
		return false;
	if (w.outside)
		outside_report_wait();
	pass_real_time(due_ns);
	return true;
}
