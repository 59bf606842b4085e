/* fd_kind: classifies the program's descriptors, and caches the result until a descriptor is closed. */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/tracer/tracer.h"

#include <sys/sysmacros.h>
#include <unistd.h>

enum { MEMORY_MAJOR = 1, RANDOM_MINOR = 8, URANDOM_MINOR = 9, TTY_MAJOR = 5 };

static bool is_cached(int fd)
{
	return fd >= 0 && fd < CACHED_FDS_MAX;
}

/* True if the file is a pipe that the tracer has as descriptor `fd`. */
static bool is_own_pipe(const struct stat *st, int fd)
{
	struct stat own;

	return S_ISFIFO(st->st_mode) && !fstat(fd, &own) && st->st_ino == own.st_ino && st->st_dev == own.st_dev;
}

static enum fd_kind kind_of_socket(const struct thread *t, int fd, const struct stat *st)
{
	if (tracer.hooks->is_emulated_socket(st->st_ino))
		return KIND_INET;
	if (outside_peer(thread_find(t->tid), fd, nullptr))
		return KIND_OUTSIDE;
	return KIND_SOCKET;
}

static enum fd_kind kind_of_device(dev_t device)
{
	if (major(device) != MEMORY_MAJOR)
		return KIND_OTHER;              /* a terminal */
	if (minor(device) == RANDOM_MINOR || minor(device) == URANDOM_MINOR)
		return KIND_RANDOM;
	return KIND_FILE;
}

static bool is_cpus_online(const struct stat *st)
{
	static struct stat online;

	if (!online.st_ino && stat(PROCFS_CPUS_ONLINE, &online))
		return false;
	return st->st_ino == online.st_ino && st->st_dev == online.st_dev;
}

static enum fd_kind kind_of(const struct thread *t, int fd, const struct stat *st)
{
	if (is_own_pipe(st, STDIN_FILENO))
		return sim.netfault ? KIND_STDIN : KIND_INPUT;
	if (sim.netfault && is_own_pipe(st, STDOUT_FILENO))
		return KIND_STDOUT;
	if (sim.netfault && is_own_pipe(st, STDERR_FILENO))
		return KIND_STDERR;
	/* In a session that the run has started, /dev/tty is one of its own terminals. */
	if (S_ISCHR(st->st_mode) && st->st_rdev == makedev(TTY_MAJOR, 0) && t->process->session != tracer_id())
		return KIND_OTHER;
	if (!sim.netfault && outside_is_inherited(st))
		return KIND_OUTSIDE;
	switch (st->st_mode & S_IFMT) {
	case S_IFREG:
		return procfs_has_device(st->st_dev) || is_cpus_online(st) ? KIND_PROC : KIND_FILE;
	case S_IFDIR:
	case S_IFBLK:
		return KIND_FILE;
	case S_IFIFO:
		return KIND_PIPE;
	case S_IFSOCK:
		return kind_of_socket(t, fd, st);
	case S_IFCHR:
		return kind_of_device(st->st_rdev);
	default:
		return KIND_OTHER;
	}
}

enum fd_kind descriptor_kind(const struct thread *t, int fd)
{
	enum fd_kind kind = KIND_UNKNOWN;
	struct stat st;

	if (is_cached(fd))
		kind = t->process->fd_kind[fd];
	if (kind >= KIND_STREAM)
		return KIND_INET;
	if (kind != KIND_UNKNOWN)
		return kind;
	if (!stat(PROCFS_PATH("/proc/%d/fd/%d", t->process->pid, fd), &st))
		kind = kind_of(t, fd, &st);
	descriptor_set_kind(t, fd, kind);
	return kind;
}

void descriptor_set_kind(const struct thread *t, int fd, enum fd_kind kind)
{
	if (!is_cached(fd))
		return;
	t->process->fd_kind[fd] = (uint8_t)kind;
	if (kind < KIND_STREAM)
		t->process->fd_info[fd] = (struct fd_info){};
}

struct fd_info *descriptor_info(const struct thread *t, int fd)
{
	static struct fd_info uncached;

	if (is_cached(fd))
		return &t->process->fd_info[fd];
	uncached = (struct fd_info){};
	return &uncached;
}

uint64_t descriptor_inode(const struct thread *t, int fd)
{
	struct fd_info *info = descriptor_info(t, fd);
	struct stat st;

	if (!info->inode && !stat(PROCFS_PATH("/proc/%d/fd/%d", t->process->pid, fd), &st))
		info->inode = (uint32_t)st.st_ino;
	return info->inode;
}

static enum special special_of(const char *link)
{
	if (strstr(link, "pidfd"))
		return SPECIAL_PIDFD;
	if (strstr(link, "[eventpoll]"))
		return SPECIAL_EPOLL;
	if (strstr(link, "[signalfd]"))
		return SPECIAL_SIGNALFD;
	if (strstr(link, "[eventfd]"))
		return SPECIAL_EVENTFD;
	return SPECIAL_NONE;
}

enum special descriptor_special(const struct thread *t, int fd)
{
	struct fd_info *info;
	char link[32];

	if (descriptor_kind(t, fd) != KIND_OTHER)
		return SPECIAL_NONE;
	info = descriptor_info(t, fd);
	if (info->special == SPECIAL_UNKNOWN) {
		procfs_readlink(link, sizeof(link), descriptor_path(t, fd).text);
		info->special = (uint8_t)special_of(link);
	}
	return info->special;
}

struct procfs_path descriptor_path(const struct thread *t, int fd)
{
	if (fd == AT_FDCWD)
		return procfs_path("/proc/%d/cwd", t->tid);
	return procfs_path("/proc/%d/fd/%d", t->tid, fd);
}
