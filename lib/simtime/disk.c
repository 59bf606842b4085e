/*
 * disk: on a host, a flush takes virtual time.  Otherwise no crash could come between a write and its flush.
 *
 * The call runs first, without the machine's real flush.  The thread then waits, and the journal records the flush
 * when the wait ends.
 */
#include "lib/simtime/disk.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/uio.h>

enum { FLUSH_NS_MIN = 500000, FLUSH_NS_MAX = 4500000 };

/* Runs the call without the bits `drop` of one argument, or skips it if `argument` is negative.  Then waits. */
static void flush(struct thread *t, int argument, uint64_t drop)
{
	struct call c = t->call;

	/* A call that has run skips the later stages, so the journal's handler must run here. */
	for (const struct handler *h = journal_calls; sim.journal && h->take; h++)
		if (h->nr == c.nr)
			h->take(t);
	if (argument < 0)
		call_answer(t, 0);
	else
		c.a[argument] &= ~drop;
	if (argument < 0 || call_make(t, &c) >= 0)
		wait_begin(t, WAIT_DISK, clock_after(FLUSH_NS_MIN + random_draw() % (FLUSH_NS_MAX - FLUSH_NS_MIN)));
}

static bool is_buffered(const struct thread *t, uint64_t fd)
{
	return fd < KINDS_MAX && descriptor_kind(t, (int)fd) == KIND_FILE && t->process->known[fd].buffered;
}

static void on_fsync(struct thread *t)
{
	struct opened o;

	if (t->call.nr == SYS_sync || is_buffered(t, t->call.a[0]) || disk_look(t, t->call.a[0], &o))
		flush(t, -1, 0);
}

static void on_msync(struct thread *t)
{
	if ((t->call.a[2] & (MS_SYNC | MS_ASYNC)) == MS_SYNC)
		flush(t, 2, MS_SYNC);
}

/* SYNC_FILE_RANGE_WRITE alone only starts the writeback. */
static void on_sync_file_range(struct thread *t)
{
	const uint64_t waits = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WAIT_AFTER;

	if (t->call.a[3] & waits)
		flush(t, 3, waits | SYNC_FILE_RANGE_WRITE);
}

static void on_write(struct thread *t)
{
	const uint64_t fd = t->call.a[t->call.nr == SYS_copy_file_range ? 2 : 0];
	const uint64_t how = t->call.nr == SYS_pwritev2 ? t->call.a[5] & (RWF_DSYNC | RWF_SYNC) : 0;
	struct opened o;

	if ((!how && is_buffered(t, fd)) || descriptor_kind(t, (int)fd) != KIND_FILE || !disk_look(t, fd, &o))
		return;
	if (fd < KINDS_MAX)
		t->process->known[fd].buffered = !(o.flags & O_DSYNC);
	if (!how && !(o.flags & O_DSYNC))
		return;
	if (descriptor_will_change(t, (int)fd))
		file_written(t, (int)fd);
	flush(t, 5, how);
}

const struct handler disk_calls[] = {
	{ SYS_fsync, on_fsync }, { SYS_fdatasync, on_fsync }, { SYS_sync, on_fsync }, { SYS_syncfs, on_fsync },
	{ SYS_msync, on_msync }, { SYS_sync_file_range, on_sync_file_range }, { SYS_write, on_write },
	{ SYS_pwrite64, on_write }, { SYS_writev, on_write }, { SYS_pwritev, on_write }, { SYS_pwritev2, on_write },
	{ SYS_sendfile, on_write }, { SYS_copy_file_range, on_write },
	{ 0, NULL },
};
