/* fifo: emulates the open of a FIFO, which waits for its other end. */
#include "cmd/simtime/files/names.h"
#include "cmd/simtime/files/special.h"

#include <errno.h>

/* The read end can be opened without a writer.  A read of an empty FIFO returns 0 only if there is no writer. */
static bool has_writer(struct thread *t, int fd)
{
	const struct call read_it = { SYS_read, { (uint64_t)fd, registers_stack_pointer(&t->regs), 1 } };

	return descriptor_ready(t, fd, POLLIN) || inject_syscall(t, read_it);
}

/* Runs the thread's open with O_NONBLOCK.  openat2 has its flags in memory. */
static long open_unblocked(struct thread *t)
{
	struct call c = file_call_normalize(t);
	const uint64_t flags = c.args[2];
	long fd;

	c.args[2] |= O_NONBLOCK;
	if (t->call.nr != SYS_openat2)
		return inject_syscall(t, c);
	tracee_poke(t, t->call.args[2], &c.args[2], sizeof(flags));
	fd = inject_syscall(t, t->call);
	tracee_poke(t, t->call.args[2], &flags, sizeof(flags));
	return fd;
}

bool fifo_open(struct thread *t, const char *path)
{
	const uint64_t flags = file_call_normalize(t).args[2];
	struct stat st;
	long fd;

	if (stat(path, &st) || !S_ISFIFO(st.st_mode) || flags & (O_NONBLOCK | O_PATH | O_RDWR))
		return false;
	/* A read end that is already open is kept in `progress`, plus 1. */
	if (t->progress)
		fd = (long)t->progress - 1;
	else
		fd = open_unblocked(t);
	if (fd == -ENXIO || (fd >= 0 && !(flags & O_WRONLY) && !has_writer(t, (int)fd))) {
		if (fd >= 0)
			t->progress = (uint64_t)fd + 1;
		wait_for_others(t);
		return true;
	}
	if (fd >= 0)
		descriptor_set_blocking(t, (int)fd, true);
	call_return(t, fd);
	return true;
}
