/*
 * copies: inspects the program's descriptors from the tracer: whether they are ready, and whether they block.
 *
 * The tracer normally uses a copy of the descriptor.  Docker denies such copies, and a copy of a signalfd would report
 * the tracer's own signals.  In these cases a waiting thread makes the call for the tracer.
 */
#include "lib/simtime/inside.h"
#include "lib/base/err.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum {
	STACK_SPARE = 256,              /* skips the red zone below the stack pointer */
	LENT_BYTES_MAX = (POLLED_MAX + 2) * sizeof(struct pollfd),
};

/* --- Calls in the thread --- */

/* Memory below a thread's stack pointer, borrowed for a call of the tracer. */
struct lent { uint64_t at; size_t bytes; char before[LENT_BYTES_MAX]; };

static void lend(struct thread *t, struct lent *l, const void *from, size_t bytes)
{
	l->at = (machine_stack(&t->machine) - STACK_SPARE - bytes) & ~UINT64_C(15);
	l->bytes = bytes;
	if (!tracee_get(t, l->at, l->before, bytes) || !tracee_put(t, l->at, from, bytes))
		die(EXIT_SYSTEM, "thread %d has no room on its stack for a look at its descriptors", t->id);
}

static void give_back(struct thread *t, const struct lent *l, void *to)
{
	tracee_get(t, l->at, to, l->bytes);
	tracee_put(t, l->at, l->before, l->bytes);
}

/* Each bit of `pointers` marks an argument that is an offset into `memory`. */
static long ask_itself(struct thread *t, struct call c, unsigned pointers, void *memory, size_t bytes)
{
	struct lent l = { .at = 0 };
	long result;

	if (bytes)
		lend(t, &l, memory, bytes);
	for (int i = 0; i < 6; i++)
		c.a[i] += pointers >> i & 1 ? l.at : 0;
	result = call_make_other(t, c);
	if (bytes)
		give_back(t, &l, memory);
	return result;
}

static int poll_itself(struct thread *t, struct pollfd *fds, size_t n)
{
	const size_t bytes = n * sizeof(*fds);
	const struct call poll = { SYS_ppoll, { 0, n, bytes } };
	struct pollfd asked[POLLED_MAX + 2];
	long ready;

	memcpy(asked, fds, bytes);
	memset(asked + n, 0, 2 * sizeof(*fds));                 /* a timeout of 0 */
	ready = ask_itself(t, poll, 1U << 0 | 1U << 2, asked, bytes + 2 * sizeof(*fds));
	memcpy(fds, asked, bytes);
	return ready < 0 ? 0 : (int)ready;
}

/* --- Calls on a copy --- */

int descriptor_copy(const struct process *p, int fd)
{
	return (int)syscall(SYS_pidfd_getfd, p->pidfd, fd, 0);
}

long descriptor_ask(struct thread *t, struct call c, unsigned pointers, void *memory, size_t bytes)
{
	int copy = descriptor_copy(t->process, (int)c.a[0]);
	long result;

	if (copy < 0)
		return ask_itself(t, c, pointers, memory, bytes);
	for (int i = 0; i < 6; i++)
		c.a[i] += pointers >> i & 1 ? (uintptr_t)memory : 0;
	result = syscall(c.nr, copy, c.a[1], c.a[2], c.a[3], c.a[4], c.a[5]);
	result = result < 0 ? -errno : result;
	close(copy);
	return result;
}

/* Copies all descriptors, or none and returns false. */
static bool copy_all(const struct process *p, const struct pollfd *fds, struct pollfd *own, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		own[i] = fds[i];
		own[i].fd = fds[i].fd < 0 ? -1 : descriptor_copy(p, fds[i].fd);
		if (own[i].fd >= 0 || fds[i].fd < 0 || errno == EBADF)
			continue;
		while (i--)
			close(own[i].fd);
		return false;
	}
	return true;
}

int descriptors_poll(struct thread *t, struct pollfd *fds, size_t n)
{
	struct pollfd own[POLLED_MAX];
	int ready;

	/* Most waits are for netfault's input alone.  That input is announced, so no poll is needed. */
	if (n == 1 && sim.control >= 0 && fds->fd >= 0 && descriptor_kind(t, fds->fd) == KIND_STDIN) {
		fds->revents = (short)(sim.told ? fds->events & POLLIN : 0);
		return fds->revents != 0;
	}
	if (t->process->asks_itself || !copy_all(t->process, fds, own, n)) {
		t->process->asks_itself = true;
		return poll_itself(t, fds, n);
	}
	/* The tracer's real-time tick can interrupt even this poll. */
	do
		ready = poll(own, n, 0);
	while (ready < 0 && errno == EINTR);
	for (size_t i = 0; i < n; i++) {
		fds[i].revents = own[i].revents;
		if (own[i].fd >= 0)
			close(own[i].fd);
		else if (fds[i].fd >= 0 && ++ready)
			fds[i].revents = POLLNVAL;
	}
	return ready;
}

bool descriptor_ready(struct thread *t, int fd, short events)
{
	struct pollfd f = { .fd = fd, .events = events };

	return descriptors_poll(t, &f, 1) != 0;
}

bool descriptor_blocks(struct thread *t, int fd)
{
	return !(descriptor_ask(t, (struct call){ SYS_fcntl, { (uint64_t)fd, F_GETFL } }, 0, NULL, 0) & O_NONBLOCK);
}

/* --- Counters: the eventfds that emulate timerfds --- */

/* True if the thread is stopped before its own call, so that it can make one for the tracer. */
static bool can_be_asked(const struct thread *t)
{
	return t->wait.kind > WAIT_NONE && t->wait.kind < WAIT_VFORK && !t->written;
}

bool counter_add(const struct process *p, int fd, uint64_t count)
{
	const struct call write_it = { SYS_write, { (uint64_t)fd, 0, sizeof(count) } };
	int copy = descriptor_copy(p, fd);
	struct thread *t = sim.threads;

	if (copy >= 0) {
		/* A full counter is readable anyway. */
		(void)!write(copy, &count, sizeof(count));
		close(copy);
		return true;
	}
	while (t && (t->process != p || !can_be_asked(t)))
		t = t->next;
	if (!t)
		return errno == EBADF;
	ask_itself(t, write_it, 1U << 1, &count, sizeof(count));
	return true;
}

void counter_clear(struct thread *t, int fd)
{
	const struct call read_it = { SYS_read, { (uint64_t)fd, 0, sizeof(uint64_t) } };
	struct pollfd f = { .fd = fd, .events = POLLIN };
	uint64_t count;

	if (descriptors_poll(t, &f, 1) == 1 && f.revents == POLLIN)
		descriptor_ask(t, read_it, 1U << 1, &count, sizeof(count));
}
