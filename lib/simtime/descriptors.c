/* descriptors: classifies the program's descriptors, and handles read, write, close and dup. */
#include "lib/simtime/inside.h"

#include <sys/sysmacros.h>
#include <unistd.h>

/* --- Kinds --- */

static bool is_same(const struct stat *a, int fd)
{
	struct stat b;

	return !fstat(fd, &b) && a->st_ino == b.st_ino && a->st_dev == b.st_dev;
}

static enum kind kind_of(const struct thread *t, int fd, const struct stat *st)
{
	if (S_ISFIFO(st->st_mode) && is_same(st, STDIN_FILENO))
		return sim.control >= 0 ? KIND_STDIN : KIND_INPUT;
	if (sim.control >= 0 && S_ISFIFO(st->st_mode) && is_same(st, STDOUT_FILENO))
		return KIND_STDOUT;
	if (sim.control >= 0 && S_ISFIFO(st->st_mode) && is_same(st, STDERR_FILENO))
		return KIND_STDERR;
	if (sim.control < 0 && outside_given(st))
		return KIND_OUTSIDE;
	switch (st->st_mode & S_IFMT) {
	case S_IFREG: return proc_has(st->st_dev) ? KIND_PROC : KIND_FILE;
	case S_IFDIR: case S_IFBLK: return KIND_FILE;
	case S_IFIFO: return KIND_PIPE;
	case S_IFSOCK: return outside_peer(thread_find(t->tid), fd, NULL) ? KIND_OUTSIDE : KIND_SOCKET;
	case S_IFCHR:
		if (major(st->st_rdev) != 1)
			return KIND_OTHER;              /* a terminal */
		return minor(st->st_rdev) == 8 || minor(st->st_rdev) == 9 ? KIND_RANDOM : KIND_FILE;
	default: return KIND_OTHER;
	}
}

enum kind descriptor_kind(const struct thread *t, int fd)
{
	const struct process *p = t->process;
	enum kind kind = KIND_UNKNOWN;
	struct stat st;

	if (fd >= 0 && fd < KINDS_MAX && p->kind[fd] != KIND_UNKNOWN)
		return p->kind[fd];
	if (!stat(KERNEL_PATH("/proc/%d/fd/%d", p->pid, fd), &st))
		kind = kind_of(t, fd, &st);
	descriptor_found(t, fd, kind);
	return kind;
}

void descriptor_found(const struct thread *t, int fd, enum kind kind)
{
	if (fd >= 0 && fd < KINDS_MAX)
		t->process->kind[fd] = (uint8_t)kind;
}

/* --- Reads and writes --- */

static void on_read(struct thread *t)
{
	int fd = (int)t->call.a[0];

	switch (descriptor_kind(t, fd)) {
	case KIND_UNKNOWN: case KIND_FILE:
		return;
	case KIND_PROC:
		text_read(t);
		return;
	case KIND_RANDOM:
		transfer_read(t, random_fill);
		return;
	case KIND_STDIN:
		if (sim.told)
			transfer_read(t, stdin_read);
		else
			wait_begin(t, WAIT_INPUT, descriptor_blocks(t, fd) ? NEVER : clock_after(sim.look_ns));
		return;
	case KIND_OUTSIDE:
		outside_heard();
		transfer_await(t, POLLIN);
		return;
	default:
		transfer_await(t, POLLIN);
		sim.changed = true;
	}
}

static void on_write(struct thread *t)
{
	enum kind kind = descriptor_kind(t, (int)t->call.a[0]);

	switch (kind) {
	case KIND_FILE:
		file_written(t, (int)t->call.a[0]);
		return;
	case KIND_UNKNOWN: case KIND_RANDOM: case KIND_PROC: case KIND_STDERR:
		return;
	case KIND_STDOUT:
		sim.spoke = true;
		return;
	case KIND_OUTSIDE:
		t->patient = true;
		return;
	default:
		sim.changed = true;
		transfer_write(t, kind == KIND_SOCKET);
	}
}

/* --- Calls that free or reuse a descriptor number --- */

static void on_close(struct thread *t)
{
	uint64_t last = t->call.a[0];

	if (t->call.nr == SYS_close_range)
		last = t->call.a[1] < KINDS_MAX ? t->call.a[1] : KINDS_MAX;
	for (uint64_t fd = t->call.a[0]; fd <= last; fd++) {
		descriptor_found(t, (int)fd, KIND_UNKNOWN);
		timers_forget(t->process, (int)fd);
	}
	sim.changed = true;
}

static void on_dup(struct thread *t)
{
	descriptor_found(t, (int)t->call.a[1], KIND_UNKNOWN);
	timers_forget(t->process, (int)t->call.a[1]);
	sim.changed = true;
}

static void on_signalfd(struct thread *t)
{
	t->process->asks_itself = true;
}

const struct handler descriptor_calls[] = {
	{ SYS_read, on_read }, { SYS_readv, on_read }, { SYS_write, on_write }, { SYS_writev, on_write }, { SYS_close, on_close },
	{ SYS_close_range, on_close }, { SYS_dup3, on_dup }, { SYS_signalfd4, on_signalfd },
#ifdef __x86_64__
	{ SYS_dup2, on_dup }, { SYS_signalfd, on_signalfd },
#endif
	{ 0, NULL },
};
