/*
 * disk: on a host, a flush takes virtual time.  Otherwise no crash could come between a write and its flush.
 *
 * The call runs first, without the machine's real flush.  The thread then waits, and the journal records the flush
 * when the wait ends.  A call that has run skips the later handlers, so these handlers call the journal's themselves.
 */
#include "cmd/simtime/files/disk.h"
#include "lib/base/clock.h"
#include "cmd/simtime/files/aio_context.h"
#include "cmd/simtime/files/changes.h"
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/files/overlap.h"
#include "cmd/simtime/files/points.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/rng.h"

#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <sys/vfs.h>

enum { FLUSH_NS_MIN = 500000, FLUSH_NS_MAX = 4500000 };

uint64_t disk_flush_deadline(const struct thread *t, int fd)
{
	return deadline_after(FLUSH_NS_MIN + rng_u64() % (FLUSH_NS_MAX - FLUSH_NS_MIN) + disk_fault_delay(t, fd));
}

void disk_shorten_flushes(uint64_t delay_ns)
{
	const uint64_t latest_ns = deadline_after(FLUSH_NS_MAX + delay_ns);

	for (struct thread *t = tasks.threads; t; t = t->next)
		if (t->wait.kind == WAIT_DISK)
			t->wait.deadline_ns = earlier(t->wait.deadline_ns, latest_ns);
	aio_limit_due(latest_ns);
}

/* On btrfs and overlayfs, one file system has several device numbers. */
static bool is_on_working_file_system(const char *path)
{
	struct statfs type, working_type;
	struct stat st, working;

	if (stat(path, &st) || stat(".", &working) || st.st_dev == working.st_dev || statfs(path, &type) || statfs(".", &working_type))
		return true;
	return type.f_type == working_type.f_type && ((uint32_t)type.f_type == BTRFS_SUPER_MAGIC || type.f_type == OVERLAYFS_SUPER_MAGIC);
}

/* A crash test has only the file system of its directory.  A node has one disk for all files that are not in memory. */
bool disk_syncs_elsewhere(const struct thread *t)
{
	struct procfs_path link;
	char path[PATH_MAX];

	if (t->call.nr != SYS_syncfs)
		return false;
	link = descriptor_path(t, (int)t->call.args[0]);
	if (is_on_working_file_system(link.text))
		return false;
	return (sim.disk && !sim.host) || (procfs_readlink(path, sizeof(path), link.text) && !disk_has_path(path));
}

static void await_flush(struct thread *t)
{
	const int fd = (int)file_write_target(t);

	if (!disk_syncs_elsewhere(t))
		points_begin_flush(t, &t->flush_point, fd);
	wait_begin(t, WAIT_DISK, disk_flush_deadline(t, fd));
	overlap_limit_changes();
}

/* Runs the call without the bits `flags` of one argument, and then waits. */
static void execute_and_flush(struct thread *t, syscall_handler *journal, int argument, uint64_t flags)
{
	struct call c = t->call;

	if (sim.journal)
		journal(t);
	c.args[argument] &= ~flags;
	if (call_execute(t, &c) >= 0)
		await_flush(t);
}

static bool is_buffered(const struct thread *t, uint64_t fd)
{
	return fd < CACHED_FDS_MAX && descriptor_kind(t, (int)fd) == KIND_FILE && t->process->fd_info[fd].buffered;
}

void disk_sys_fsync(struct thread *t)
{
	struct opened o;

	if (t->call.nr != SYS_sync && !is_buffered(t, t->call.args[0]) && !opened_read(t, t->call.args[0], &o))
		return;
	if (sim.journal)
		journal_sys_fsync(t);
	call_return(t, 0);
	await_flush(t);
}

void disk_sys_msync(struct thread *t)
{
	if ((t->call.args[2] & (MS_SYNC | MS_ASYNC)) == MS_SYNC)
		execute_and_flush(t, journal_sys_msync, 2, MS_SYNC);
}

/* SYNC_FILE_RANGE_WRITE alone only starts the writeback. */
void disk_sys_sync_file_range(struct thread *t)
{
	const uint64_t waits = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WAIT_AFTER;

	if (t->call.args[3] & waits)
		execute_and_flush(t, journal_sys_sync_file_range, 3, waits | SYNC_FILE_RANGE_WRITE);
}

/* A write is flushed if the file has O_DSYNC, or if pwritev2 has RWF_DSYNC or RWF_SYNC. */
void disk_sys_write(struct thread *t)
{
	const uint64_t fd = file_write_target(t);
	const uint64_t sync_flags = t->call.nr == SYS_pwritev2 ? t->call.args[5] & (RWF_DSYNC | RWF_SYNC) : 0;
	struct opened o;

	if (!sync_flags && is_buffered(t, fd))
		return;
	if (descriptor_kind(t, (int)fd) != KIND_FILE || !opened_read(t, fd, &o))
		return;
	descriptor_info(t, (int)fd)->buffered = !(o.flags & O_DSYNC);
	if (!sync_flags && !(o.flags & O_DSYNC))
		return;
	if (descriptor_will_change(t, (int)fd))
		file_written(t, (int)fd);
	execute_and_flush(t, journal_sys_write, 5, sync_flags);
}

/* sync cannot report an error, so it always succeeds.  io_destroy only waits for the flushes of its requests. */
void disk_finish_flush(struct thread *t)
{
	int error = 0;

	if (t->call.nr == SYS_msync)
		error = disk_msync_error(t);
	else if (t->call.nr != SYS_sync && t->call.nr != SYS_io_destroy)
		error = disk_flush_error(t->process, (int)file_write_target(t));
	if (error)
		call_return(t, error);
}
