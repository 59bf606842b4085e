/* eventfd: changes the counter of an eventfd of the program from the tracer. */
#include "cmd/simtime/time/time.h"

#include <errno.h>
#include <unistd.h>

/* The kernel's ids start at 0. */
int eventfd_identity(const struct process *p, int fd)
{
	char text[512];

	procfs_read(text, sizeof(text), PROCFS_PATH("/proc/%d/fdinfo/%d", p->pid, fd));
	if (!strstr(text, "eventfd-id:"))
		return 0;
	return (int)procfs_number(text, "eventfd-id:", 10) + 1;
}

/* True if the thread is stopped before its own call, so that it can make one for the tracer. */
static bool can_inject(const struct thread *t)
{
	return t->wait.kind > WAIT_NONE && t->wait.kind < WAIT_VFORK && !t->registers_dirty && !t->after_syscall;
}

bool eventfd_add(const struct process *p, int fd, uint64_t count)
{
	const struct call write_count = { SYS_write, { (uint64_t)fd, 0, sizeof(count) } };
	const int copy = remote_fd_copy(p, fd);
	struct thread *t = tasks.threads;

	if (copy >= 0) {
		/* A full counter is readable anyway. */
		(void)!write(copy, &count, sizeof(count));
		close(copy);
		return true;
	}
	while (t && (t->process != p || !can_inject(t)))
		t = t->next;
	if (!t)
		return errno == EBADF;
	inject_with_memory(t, write_count, POINTER_ARG(1), &count, sizeof(count));
	return true;
}

void eventfd_clear(struct thread *t, int fd)
{
	const struct call read_count = { SYS_read, { (uint64_t)fd, 0, sizeof(uint64_t) } };
	struct pollfd f = { .fd = fd, .events = POLLIN };
	uint64_t count;

	if (descriptors_poll(t, &f, 1) == 1 && f.revents == POLLIN)
		remote_fd_call(t, read_count, POINTER_ARG(1), &count, sizeof(count));
}
