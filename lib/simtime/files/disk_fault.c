/*
 * disk_fault: a host's disk returns errors, is full or is slow, for as long as netfault says so.
 *
 * A write fails before it changes anything.  A flush fails if the fault is in force when the flush completes.  Files in
 * /run, in /dev/shm and from memfd_create are in memory, so they never fail.
 */
#include "lib/simtime/files/disk.h"
#include "lib/format/notice.h"
#include "lib/format/unsynced/extents.h"
#include "lib/simtime/files/handlers.h"
#include "lib/simtime/files/opened.h"
#include "lib/simtime/kit/config.h"
#include "lib/simtime/kit/notice.h"

#include <errno.h>
#include <fnmatch.h>
#include <sys/param.h>
#include <unistd.h>

static struct virtual_disk fault;

void disk_fault_set(const struct virtual_disk *disk)
{
	if (disk->delay_ns < fault.delay_ns)
		disk_shorten_flushes(disk->delay_ns);
	fault = *disk;
}

/* netfault restarts a server that exits soon after an error.  One notice per second is enough for that. */
static int inject(int error)
{
	static uint64_t next_notice_ns;

	if (sched.now_ns >= next_notice_ns) {
		notice_disk_error(sched.now_ns);
		next_notice_ns = sched.now_ns + NOTICE_DISK_ERROR_NS;
	}
	return -error;
}

static bool is_on_disk(const char *path)
{
	if (!fnmatch("/run/netfault/*", path, 0))
		return true;
	return *path == '/' &&
	       fnmatch("/@(@(run|dev/shm|dev/mqueue|proc|sys)?(/*)|@(dev/zero|memfd:|SYSV)*)", path, FNM_EXTMATCH);
}

static bool links_to_disk(const char *link)
{
	char path[PATH_MAX];

	return procfs_readlink(path, sizeof(path), link) && is_on_disk(path);
}

/* A relative path counts as on the disk, where a host's working directory is. */
static bool statfs_reaches_disk(struct thread *t)
{
	char path[PATH_MAX];

	if (t->call.nr == SYS_fstatfs)
		return links_to_disk(descriptor_path(t, (int)t->call.args[0]).text);
	return tracee_read_string(t, t->call.args[0], path, sizeof(path)) && (*path != '/' || is_on_disk(path));
}

bool disk_is_full(struct thread *t)
{
	return fault.write_error == ENOSPC && statfs_reaches_disk(t) && inject(ENOSPC);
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
	return inject(fault.write_error);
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

/* True if the range of the thread's msync includes a shared mapping of a file on the disk. */
static bool msync_reaches_disk(const struct thread *t)
{
	const uint64_t first = t->call.args[0], end = first + t->call.args[1];
	struct mapping m;

	for (uint64_t at = first; at < end && mapping_after(t->tid, at, &m) && m.from < end; at = m.to)
		if (m.permissions[3] == 's' && is_on_disk(m.name))
			return true;
	return false;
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

	if (fault.flush_error && stat_on_disk(p, fd, &st)) {
		notify_descriptors(&st);
		fails = true;
	}
	if (!fails)
		return 0;
	if (cached)
		p->fd_info[fd].flush_failed = false;
	return inject(EIO);
}

int disk_msync_error(const struct thread *t)
{
	return fault.flush_error && msync_reaches_disk(t) ? inject(EIO) : 0;
}

/* An error that only reports an earlier failure loses nothing more. */
void disk_record_failed_flush(const struct flush *flush)
{
	if (fault.flush_error && flush->dev && !(flush->flags & FLUSH_DIRECTORY && !flush->writeback))
		journal_flush_failed(flush, fault.evicts);
}
