/*
 * remote_fd: runs calls on the program's descriptors.
 *
 * The tracer normally uses a copy of the descriptor.  Docker denies such copies, and the thread then makes the call.
 */
#include "cmd/simtime/tracer/scratch.h"

#include <assert.h>
#include <errno.h>
#include <unistd.h>

int remote_fd_copy(const struct process *p, int fd)
{
	return (int)syscall(SYS_pidfd_getfd, p->pidfd, fd, 0);
}

long remote_fd_call(struct thread *t, struct call c, unsigned pointer_args, void *memory, size_t bytes)
{
	const int copy = remote_fd_copy(t->process, (int)c.args[0]);
	long result;

	if (copy < 0)
		return inject_with_memory(t, c, pointer_args, memory, bytes);
	scratch_relocate(&c, pointer_args, (uintptr_t)memory);
	result = syscall(c.nr, copy, c.args[1], c.args[2], c.args[3], c.args[4], c.args[5]);
	if (result < 0)
		result = -errno;
	close(copy);
	return result;
}

static long get_flags(struct thread *t, int fd)
{
	return remote_fd_call(t, (struct call){ SYS_fcntl, { (uint64_t)fd, F_GETFL } }, 0, nullptr, 0);
}

bool descriptor_blocks(struct thread *t, int fd)
{
	return !(get_flags(t, fd) & O_NONBLOCK);
}

void descriptor_set_blocking(struct thread *t, int fd, bool blocks)
{
	long flags = get_flags(t, fd) & ~O_NONBLOCK;

	if (!blocks)
		flags |= O_NONBLOCK;
	remote_fd_call(t, (struct call){ SYS_fcntl, { (uint64_t)fd, F_SETFL, (uint64_t)flags } }, 0, nullptr, 0);
}

bool descriptor_permits(struct thread *t, int fd, short events)
{
	const long flags = get_flags(t, fd);

	if (flags < 0 || flags & O_PATH)
		return false;
	if (events == POLLIN)
		return (flags & O_ACCMODE) != O_WRONLY;
	return (flags & O_ACCMODE) != O_RDONLY;
}

void descriptor_option(struct thread *t, int fd, int name, void *to, size_t bytes)
{
	struct option { char value[16]; socklen_t len; } option = { .len = (socklen_t)bytes };
	const uint64_t value_at = offsetof(struct option, value), len_at = offsetof(struct option, len);
	const struct call c = { SYS_getsockopt, { (uint64_t)fd, SOL_SOCKET, (uint64_t)name, value_at, len_at } };

	assert(bytes <= sizeof(option.value));
	remote_fd_call(t, c, POINTER_ARG(3) | POINTER_ARG(4), &option, sizeof(option));
	memcpy(to, option.value, bytes);
}

long inject_nonblocking(struct thread *t, int fd, struct call c)
{
	long result;

	descriptor_set_blocking(t, fd, false);
	result = inject_syscall(t, c);
	descriptor_set_blocking(t, fd, true);
	return result;
}
