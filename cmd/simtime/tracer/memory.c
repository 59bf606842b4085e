/* memory: reads and writes a stopped thread's memory. */
#include "cmd/simtime/tracer/tracer.h"

#include <errno.h>
#include <sys/param.h>
#include <unistd.h>

enum { SHORT_STRING_BYTES = 128 };      /* most paths fit, and a short read is cheaper */

/*
 * True if process_vm_readv or process_vm_writev has stopped at memory whose protection forbids the access.
 * /proc/PID/mem ignores the protection.  It is still needed to grow the stack, and if a container denies these calls.
 */
static bool is_protected(const struct thread *t, uint64_t at, ssize_t done, bool writes)
{
	struct mapping m;

	if (!at || (done < 0 && errno != EFAULT))
		return false;
	if (done > 0)
		at += (uint64_t)done;
	if (!mapping_after(t->tid, at, &m) || at < m.from)
		return false;
	if (writes)
		return m.permissions[1] != 'w';
	return !strncmp(m.permissions, "---", 3);
}

static ssize_t read_some(const struct thread *t, uint64_t at, void *to, size_t n)
{
	const struct iovec local = { to, n }, remote = { (void *)(uintptr_t)at, n };
	const ssize_t got = process_vm_readv(t->tid, &local, 1, &remote, 1, 0);

	if (got == (ssize_t)n || is_protected(t, at, got, false))
		return got;
	return pread(t->process->mem_fd, to, n, (off_t)at);
}

bool tracee_read(const struct thread *t, uint64_t at, void *to, size_t n)
{
	return read_some(t, at, to, n) == (ssize_t)n;
}

bool tracee_read_string(const struct thread *t, uint64_t at, char *to, size_t n)
{
	ssize_t got = read_some(t, at, to, MIN(n - 1, SHORT_STRING_BYTES));

	if (got == SHORT_STRING_BYTES && !memchr(to, '\0', SHORT_STRING_BYTES))
		got = read_some(t, at, to, n - 1);
	to[MAX(got, 0)] = '\0';
	return got > 0;
}

bool tracee_write(const struct thread *t, uint64_t at, const void *from, size_t n)
{
	const struct iovec local = { (void *)(uintptr_t)from, n }, remote = { (void *)(uintptr_t)at, n };
	const ssize_t put = process_vm_writev(t->tid, &local, 1, &remote, 1, 0);

	if (put == (ssize_t)n)
		return true;
	return !is_protected(t, at, put, true) && tracee_poke(t, at, from, n);
}

bool tracee_poke(const struct thread *t, uint64_t at, const void *from, size_t n)
{
	return pwrite(t->process->mem_fd, from, n, (off_t)at) == (ssize_t)n;
}
