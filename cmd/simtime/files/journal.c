/*
 * journal: records the program's file changes for --lose-unsynced, in the journal of lib/format/unsynced.  Writes and
 * truncations are recorded before the call.  Directory changes and flushes are recorded after it.
 *
 * fsync is recorded but not executed.  Only the process crashes, and the kernel's cache survives that.
 */
#include "cmd/simtime/files/closes.h"
#include "cmd/simtime/files/disk.h"
#include "cmd/simtime/files/fallbacks.h"
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/files/metadata.h"
#include "cmd/simtime/files/names.h"
#include "cmd/simtime/files/opened.h"
#include "lib/base/err.h"
#include "lib/format/unsynced/unsynced.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <unistd.h>

enum {
	WRITE_BYTES_MAX = 0x7ffff000,           /* the most that Linux writes in one call */
	WRITE_AND_WAIT = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER,
};

/* A directory change, or else a flush, whose call has not finished yet. */
struct change { struct naming naming; struct flush flush; };

static bool protectable;                /* mprotect could make a shared mapping of a file writable */

void journal_begin(void)
{
	const char *directory = getenv(UNSYNCED_ENV);

	if (!directory)
		return;
	sim.journal = true;
	sim.realtime = !sim.netfault && !sim.disk;
	journal_open(directory, sim.realtime ? nullptr : &sched.now_ns);
	if (sim.disk && !sim.host) {
		journal_allow_large_mappings();
		fallbacks_begin();
	}
	unsetenv(UNSYNCED_ENV);
}

static void expect(struct thread *t, const struct change *change)
{
	t->change = memcpy(must_malloc(sizeof(*change)), change, sizeof(*change));
}

static void expect_flush(struct thread *t, struct flush flush)
{
	expect(t, &(struct change){ .flush = flush });
}

/* to 0: up to the file's end.  Device 0: all files. */
static struct flush begin_flush(const struct stat *st, off_t from, off_t to, unsigned flags)
{
	closes_check();
	return (struct flush){ st->st_dev, st->st_ino, from, to, journal_mark(), flags, false };
}

/* `flags` has those of sync_file_range. */
static struct flush begin_writeback(const struct stat *st, off_t from, off_t to, unsigned flags)
{
	struct flush flush = begin_flush(st, from, to, flags);

	flush.writeback = true;
	return flush;
}

/* --- Descriptors --- */

/* Returns false unless the descriptor can write a regular file that has a name or can get one. */
static bool read_writable(const struct thread *t, uint64_t fd, struct opened *o)
{
	if (!opened_read(t, fd, o) || (o->flags & O_ACCMODE) == O_RDONLY ||
	    (!o->st.st_nlink && (o->flags & O_TMPFILE) != O_TMPFILE && !file_was_unnamed(o->link.text)))
		return false;
	if (!o->st.st_nlink && !o->st.st_size)
		journal_fresh(&o->st);
	closes_opened(&o->st);
	return true;
}

/* --- Writes --- */

bool journal_before_write(struct thread *t, const struct file_write *w, struct flush *flush)
{
	struct opened o;
	off_t at;
	size_t n;

	if (!w->bytes || (!sim.realtime && descriptor_kind(t, (int)w->fd) != KIND_FILE) || !read_writable(t, w->fd, &o))
		return false;
	at = file_write_offset(w, &o);
	n = MIN(w->bytes, WRITE_BYTES_MAX);
	n = MIN(n, (uint64_t)(INT64_MAX - at) / 2);
	journal_write(o.link.text, &o.st, at, n);
	if ((o.flags & O_SYNC) == O_SYNC || w->rw_flags & RWF_SYNC)
		*flush = begin_flush(&o.st, at, at + (off_t)n, 0);
	else if (o.flags & O_DSYNC || w->rw_flags & RWF_DSYNC)
		*flush = begin_flush(&o.st, at, at + (off_t)n, FLUSH_DATA);
	else if (o.flags & O_DIRECT)
		*flush = begin_writeback(&o.st, at, at + (off_t)n, WRITE_AND_WAIT);
	else
		return false;
	return true;
}

void journal_sys_write(struct thread *t)
{
	struct file_write w;
	struct flush flush;

	if (file_write_read(t, &w) && journal_before_write(t, &w, &flush))
		expect_flush(t, flush);
}

/* --- Lengths --- */

static void note_cut(const char *path, const struct stat *st, off_t size, bool opened)
{
	if (size < 0)
		return;
	journal_cut(path, st, CUT_TRUNCATES, size, 0);
	if (!size)
		closes_watch(st);
	if (opened)
		closes_opened(st);
}

void journal_sys_ftruncate(struct thread *t)
{
	struct opened o;

	if (read_writable(t, t->call.args[0], &o))
		note_cut(o.link.text, &o.st, (off_t)t->call.args[1], true);
}

void journal_sys_fallocate(struct thread *t)
{
	const uint64_t mode = t->call.args[1];
	const off_t at = (off_t)t->call.args[2], n = (off_t)t->call.args[3];
	unsigned how = mode & FALLOC_FL_KEEP_SIZE ? 0 : CUT_EXTENDS;
	struct opened o;

	if (at < 0 || n <= 0 || at >= INT64_MAX / 4 || n >= INT64_MAX / 4 || !read_writable(t, t->call.args[0], &o))
		return;
	if (mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE))
		how |= CUT_PUNCHES;
	if (!(mode & FALLOC_FL_PUNCH_HOLE))
		how |= CUT_ALLOCATES;
	/* A shift cannot be undone, and earlier records do not fit after it. */
	if (mode & (FALLOC_FL_COLLAPSE_RANGE | FALLOC_FL_INSERT_RANGE)) {
		journal_note_gap(GAP_SHIFT);
		expect_flush(t, begin_flush(&o.st, 0, 0, 0));
	} else {
		journal_cut(o.link.text, &o.st, how, at, at + n);
	}
}

/* --- Flushes --- */

struct flush journal_before_fsync(const struct stat *st, bool data_only)
{
	if (S_ISDIR(st->st_mode))
		return begin_flush(st, 0, 0, FLUSH_DIRECTORY);
	if (data_only)
		return begin_flush(st, 0, 0, FLUSH_DATA);
	return begin_flush(st, 0, 0, 0);
}

/* On a host, disk.c completes the call, and the flush counts when its time has passed. */
void journal_sys_fsync(struct thread *t)
{
	struct opened o;

	if (t->call.nr != SYS_sync && !opened_read(t, t->call.args[0], &o))
		return;
	if (disk_syncs_elsewhere(t)) {
		call_return(t, 0);
		return;
	}
	if (t->call.nr == SYS_sync || t->call.nr == SYS_syncfs)
		expect_flush(t, begin_flush(&(struct stat){}, 0, 0, 0));
	else
		expect_flush(t, journal_before_fsync(&o.st, t->call.nr == SYS_fdatasync));
	if (sim.disk)
		return;
	journal_end(t, 0);
	call_return(t, 0);
}

void journal_sys_sync_file_range(struct thread *t)
{
	const off_t at = (off_t)t->call.args[1], n = (off_t)t->call.args[2];
	struct opened o;

	if (at >= 0 && n >= 0 && n <= INT64_MAX - at && opened_read(t, t->call.args[0], &o))
		expect_flush(t, begin_writeback(&o.st, at, n ? at + n : 0, (unsigned)t->call.args[3]));
}

/* A careful program drops the cache before it recovers, to read what a failed flush has left on the disk. */
void journal_sys_fadvise(struct thread *t)
{
	struct opened o;

	if ((int)t->call.args[3] == POSIX_FADV_DONTNEED && opened_read(t, t->call.args[0], &o))
		journal_evict(o.link.text, &o.st);
}

/* --- Writes that the tracer cannot see --- */

void journal_sys_mmap(struct thread *t)
{
	const uint64_t *args = t->call.args;
	struct opened o;

	if (args[3] & MAP_ANONYMOUS || !(args[3] & MAP_SHARED))
		return;
	if (args[2] & PROT_WRITE && read_writable(t, args[4], &o))
		journal_blind(o.link.text, &o.st);
	else if (!(args[2] & PROT_WRITE) && opened_read(t, args[4], &o) && (o.flags & O_ACCMODE) == O_RDWR)
		protectable = true;
}

/* Linux flushes nothing through a mapping of a descriptor that cannot write.  The link has that descriptor's access mode. */
static bool is_from_read_only(const struct thread *t, const struct mapping *m)
{
	char link[80];
	struct stat st;

	snprintf(link, sizeof(link), "/proc/%d/map_files/%lx-%lx", t->tid, m->from, m->to);
	return m->permissions[1] != 'w' && !lstat(link, &st) && !(st.st_mode & S_IWUSR);
}

/* Handles each shared mapping of a file in the call's range: as flushed by `msync`, or as writable if that is nullptr. */
static void note_maps(const struct thread *t, const struct flush *msync)
{
	const uint64_t page = (uint64_t)getpagesize(), first = t->call.args[0];
	const uint64_t end = (first + t->call.args[1] + page - 1) / page * page;
	struct mapping m;
	struct stat st;

	for (uint64_t at = first; at < end && mapping_after(t->tid, at, &m) && m.from < end; at = m.to) {
		if (m.permissions[3] != 's' || is_from_read_only(t, &m))
			continue;
		/* The name is preferred, because overlayfs shows another device here. */
		if (stat(m.name, &st))
			st = (struct stat){ .st_dev = makedev(m.major, m.minor), .st_ino = m.inode };
		if (msync) {
			const off_t from = (off_t)(m.offset + MAX(at, m.from) - m.from);
			const off_t to = (off_t)(m.offset + MIN(end, m.to) - m.from);

			journal_flush(&(struct flush){ st.st_dev, st.st_ino, from, to, msync->began, FLUSH_DATA, false });
		} else if (S_ISREG(st.st_mode)) {
			journal_blind(m.name, &st);
		}
	}
}

void journal_sys_mprotect(struct thread *t)
{
	if (protectable && t->call.args[2] & PROT_WRITE)
		note_maps(t, nullptr);
}

void journal_sys_msync(struct thread *t)
{
	closes_check();
	if (t->call.args[2] & MS_SYNC && t->call.args[1])
		expect(t, &(struct change){ .flush.began = journal_mark() });
}

/* ext4 cannot share blocks between files.  A program such as cp then copies them. */
void journal_sys_ioctl(struct thread *t)
{
	if ((uint32_t)t->call.args[1] == FICLONE || (uint32_t)t->call.args[1] == FICLONERANGE)
		call_return(t, -EOPNOTSUPP);
}

/* In real time, writes to stdout and stderr are not trapped. */
void journal_sys_dup3(struct thread *t)
{
	struct opened o;

	if (sim.realtime && (t->call.args[1] == STDOUT_FILENO || t->call.args[1] == STDERR_FILENO) &&
	    read_writable(t, t->call.args[0], &o))
		journal_blind(o.link.text, &o.st);
}

/* In real time, the kernel would perform the requests of Linux AIO. */
void journal_sys_io_setup(struct thread *t)
{
	if (sim.realtime)
		call_refuse(t, "io_setup", ENOSYS);
}

/* --- Names --- */

static enum record_kind naming_kind(const struct call *c)
{
	if (c->nr == SYS_unlinkat)
		return RECORD_GONE;
	if (c->nr != SYS_renameat2)
		return RECORD_MADE;
	if (c->args[4] & RENAME_EXCHANGE)
		return RECORD_SWAPPED;
	return RECORD_RENAMED;
}

void journal_sys_change_name(struct thread *t)
{
	const struct call c = file_call_normalize(t);
	struct naming n = { naming_kind(&c), .linked = c.nr == SYS_linkat };
	const uint64_t *args = c.args;

	closes_check();
	if (n.linked)
		args += 2;              /* the new name */
	if (!file_place(t, args[0], args[1], &n.from) || n.from.there == (n.kind == RECORD_MADE))
		return;
	n.to = n.from;
	if (c.nr == SYS_renameat2 && !file_place(t, args[2], args[3], &n.to))
		return;
	journal_save(&n);
	expect(t, &(struct change){ .naming = n });
}

/* Handles open and truncate, which follow symbolic links. */
void journal_sys_open(struct thread *t)
{
	const struct call c = file_call_normalize(t);
	const uint64_t flags = c.nr == SYS_truncate ? O_TRUNC : c.args[2];
	struct place p;

	closes_check();
	if (!(flags & (O_CREAT | O_TRUNC)) || !file_place_opened(t, &c, &p))
		return;
	if (flags & O_CREAT && !p.there)
		expect(t, &(struct change){ .naming = { RECORD_MADE, .from = p, .to = p } });
	if (!(flags & O_TRUNC) || (flags & (O_CREAT | O_EXCL)) == (O_CREAT | O_EXCL) || stat(p.path, &p.st) || !S_ISREG(p.st.st_mode))
		return;
	if (c.nr == SYS_truncate)
		note_cut(p.path, &p.st, (off_t)c.args[2], false);
	else
		note_cut(p.path, &p.st, 0, true);
}

void journal_end(struct thread *t, long result)
{
	struct change *c = t->change;

	t->change = nullptr;
	c->naming.tag = metadata_tag();
	if (c->naming.kind)
		journal_named(&c->naming, result >= 0);
	else if (result >= 0 && t->call.nr == SYS_msync)
		note_maps(t, &c->flush);
	else if (result >= 0)
		journal_flush(&c->flush);
	else if (result == -EIO)
		disk_record_failed_flush(&c->flush);
	free(c);
}
