/*
 * disk_fault: a host's disk returns errors, is full or is slow, for as long as netfault says so.
 *
 * A write fails before it changes anything.  A flush fails if the fault is in force when the flush completes.  Files in
 * /run, in /dev/shm and from memfd_create are in memory, so they never fail.
 */
#include "cmd/simtime/files/disk.h"
#include "lib/base/path.h"
#include "lib/format/notice.h"
#include "lib/format/unsynced/extents.h"
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/files/opened.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/notice.h"

#include <errno.h>
#include <sys/param.h>
#include <unistd.h>

static struct virtual_disk fault;
static const struct point *failing_flush;

void disk_fault_set(const struct virtual_disk *disk)
{
	if (disk->delay_ns < fault.delay_ns)
		disk_shorten_flushes(disk->delay_ns);
	fault = *disk;
}

/* netfault restarts a server that exits soon after an error.  One notice per second is enough for that. */
int disk_inject_error(int error)
{
	static uint64_t next_notice_ns;

	if (sched.now_ns >= next_notice_ns) {
		notice_disk_error(sched.now_ns);
		next_notice_ns = sched.now_ns + NOTICE_DISK_ERROR_NS;
	}
	return -error;
}

static bool starts_with(const char *text, const char *prefix)
{
	return !strncmp(text, prefix, strlen(prefix));
}

/* Without namespaces, the working directory can really be in /dev/shm. */
bool disk_has_path(const char *path)
{
	static const char *const in_memory[] = { "/run", "/dev", "/proc", "/sys" };
	static char working[PATH_MAX];

	if (((*working || getcwd(working, sizeof(working))) && path_below(path, working)) || starts_with(path, "/run/netfault/"))
		return true;
	/* A crash test must know of all changes outside its directory. */
	if (!sim.host && (starts_with(path, "/dev/shm/") || starts_with(path, "/run/")))
		return true;
	for (size_t i = 0; i < sizeof(in_memory) / sizeof(*in_memory); i++)
		if (path_below(path, in_memory[i]))
			return false;
	return *path == '/' && !starts_with(path, "/memfd:") && !starts_with(path, "/SYSV");
}

static bool links_to_disk(const char *link)
{
	char path[PATH_MAX];

	return procfs_readlink(path, sizeof(path), link) && disk_has_path(path);
}

/* A relative path counts as on the disk, where a host's working directory is. */
static bool statfs_reaches_disk(struct thread *t)
{
	char path[PATH_MAX];

	if (t->call.nr == SYS_fstatfs)
		return links_to_disk(descriptor_path(t, (int)t->call.args[0]).text);
	return tracee_read_string(t, t->call.args[0], path, sizeof(path)) && (*path != '/' || disk_has_path(path));
}

bool disk_is_full(struct thread *t)
{
	return fault.write_error == ENOSPC && statfs_reaches_disk(t) && disk_inject_error(ENOSPC);
}

/* --- Writes --- */

/* Returns false unless the descriptor can write a regular file on the disk. */
static bool read_target(struct thread *t, uint64_t fd, struct opened *o)
{
	return descriptor_kind(t, (int)fd) == KIND_FILE && opened_read(t, fd, o) && S_ISREG(o->st.st_mode) &&
	       (o->flags & O_ACCMODE) != O_RDONLY && links_to_disk(o->link.text);
}

static int error_in_range(const struct stat *st, off_t at, uint64_t bytes)
{
	const off_t end = at + (off_t)MIN(bytes, (uint64_t)(INT64_MAX - at) / 2);

	if (fault.write_error == ENOSPC && !extents_need_space(st, at, end))
		return 0;
	return disk_inject_error(fault.write_error);
}

int disk_write_error(struct thread *t, const struct file_write *w)
{
	struct opened o;

	if (!fault.write_error || !w->bytes || w->at < -1 || !read_target(t, w->fd, &o))
		return 0;
	return error_in_range(&o.st, file_write_offset(w, &o), w->bytes);
}

void disk_fault_sys_write(struct thread *t)
{
	struct file_write w;
	int error;

	if (!fault.write_error || !file_write_read(t, &w))
		return;
	error = disk_write_error(t, &w);
	if (error)
		call_return(t, error);
}

/* A hole can be punched, because that is how a program frees space. */
void disk_fault_sys_fallocate(struct thread *t)
{
	const off_t at = (off_t)t->call.args[2], bytes = (off_t)t->call.args[3];
	struct opened o;
	int error;

	if (!fault.write_error || at < 0 || bytes <= 0 || t->call.args[1] & FALLOC_FL_PUNCH_HOLE ||
	    !read_target(t, t->call.args[0], &o))
		return;
	error = error_in_range(&o.st, at, (uint64_t)bytes);
	if (error)
		call_return(t, error);
}

/* --- Flushes --- */

/* Returns false unless the descriptor refers to a file or directory on the disk. */
static bool stat_on_disk(struct process *p, int fd, struct stat *st)
{
	const int copy = remote_fd_copy(p, fd);
	bool found;

	if (copy < 0)
		return false;
	found = !fstat(copy, st) && links_to_disk(PROCFS_PATH("/proc/self/fd/%d", copy));
	close(copy);
	return found;
}

bool disk_find_msync_file(const struct thread *t, struct mapping *m)
{
	const uint64_t first = t->call.args[0], end = first + t->call.args[1];

	for (uint64_t at = first; at < end && mapping_after(t->tid, at, m) && m->from < end; at = m->to)
		if (m->permissions[3] == 's' && disk_has_path(m->name))
			return true;
	return false;
}

static bool msync_reaches_disk(const struct thread *t)
{
	struct mapping m;

	return disk_find_msync_file(t, &m);
}

void disk_fail_flush(const struct point *point)
{
	failing_flush = point;
}

static bool flush_fails(void)
{
	return fault.flush_error || failing_flush;
}

uint64_t disk_fault_delay(const struct thread *t, int fd)
{
	struct stat st;

	if (!fault.delay_ns || t->call.nr == SYS_sync)
		return fault.delay_ns;
	if (t->call.nr == SYS_msync)
		return msync_reaches_disk(t) ? fault.delay_ns : 0;
	return stat_on_disk(t->process, fd, &st) ? fault.delay_ns : 0;
}

/* Linux reports a failed writeback once to each descriptor that was open, because its writes may be among the lost. */
static void notify_descriptors(const struct stat *file)
{
	struct stat st;

	for (struct process *p = tasks.processes; p; p = p->next)
		for (int fd = 0; fd < CACHED_FDS_MAX && !p->exited; fd++)
			if (p->fd_kind[fd] == KIND_FILE && stat_on_disk(p, fd, &st) &&
			    st.st_dev == file->st_dev && st.st_ino == file->st_ino)
				p->fd_info[fd].flush_failed = true;
}

int disk_flush_error(struct process *p, int fd)
{
	const bool cached = fd >= 0 && fd < CACHED_FDS_MAX && p->fd_kind[fd] == KIND_FILE;
	bool fails = cached && p->fd_info[fd].flush_failed;
	struct stat st;

	if (flush_fails() && stat_on_disk(p, fd, &st)) {
		notify_descriptors(&st);
		fails = true;
	}
	if (!fails)
		return 0;
	if (cached)
		p->fd_info[fd].flush_failed = false;
	return disk_inject_error(EIO);
}

int disk_msync_error(const struct thread *t)
{
	return flush_fails() && msync_reaches_disk(t) ? disk_inject_error(EIO) : 0;
}

/* An error that only reports an earlier failure loses nothing more. */
void disk_record_failed_flush(const struct flush *flush)
{
	if (flush_fails() && flush->dev && !(flush->flags & FLUSH_DIRECTORY && !flush->writeback))
		journal_flush_failed(flush, failing_flush ? failing_flush->evicts : fault.evicts);
}
