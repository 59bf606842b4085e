/*
 * journal: records the program's file changes for --lose-unsynced, in the journal of lib/format/unsynced.  Writes,
 * truncations and flushes are recorded before the call, and directory changes after it.
 *
 * A flush is recorded but not executed.  Only the process crashes, and the kernel's cache survives that.
 */
#include "lib/simtime/inside.h"
#include "lib/base/err.h"
#include "lib/format/unsynced/journal.h"
#include "lib/format/unsynced/unsynced.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

enum {
	PIECES_MAX = 1024,
	SPLICE_BYTES_MAX = 1 << 20,             /* the most that a pipe holds */
};

/* A directory change whose call has not finished yet. */
struct change {
	enum { MADE, GONE, RENAMED } kind;
	struct place place, to;
	uint64_t saved;
};

void journal_begin(void)
{
	const char *directory = getenv(UNSYNCED_ENV);

	if (!directory)
		return;
	journal_open(directory);
	unsetenv(UNSYNCED_ENV);
	sim.journal = true;
	sim.follows = sim.control < 0;
}

/* --- Descriptors --- */

static bool stat_file(const struct thread *t, uint64_t fd, struct stat *st)
{
	return !stat(KERNEL_PATH("/proc/%d/fd/%d", t->tid, (int)fd), st);
}

/* Opens the descriptor's file for the tracer to read.  Returns -1 unless it is a regular file with a name. */
static int open_file(const struct thread *t, uint64_t fd, struct stat *st)
{
	if (!stat_file(t, fd, st) || !S_ISREG(st->st_mode) || !st->st_nlink)
		return -1;
	return open(KERNEL_PATH("/proc/%d/fd/%d", t->tid, (int)fd), O_RDONLY | O_CLOEXEC);
}

/* Returns the descriptor's open flags, and stores its offset in *at. */
static int flags_of(const struct thread *t, uint64_t fd, off_t *at)
{
	char text[256];

	kernel_text(text, sizeof(text), KERNEL_PATH("/proc/%d/fdinfo/%d", t->tid, (int)fd));
	*at = (off_t)kernel_number(text, "pos:", 10);
	return (int)kernel_number(text, "flags:", 8);
}

/* --- Writes --- */

/* at -1: the descriptor's offset.  A synchronous write makes itself and the file's earlier writes durable. */
static void note_write(const struct thread *t, uint64_t fd, int64_t at, size_t n, bool flushes)
{
	struct stat st;
	off_t stands = 0;
	int own, flags;

	if (!sim.follows && descriptor_kind(t, (int)fd) != KIND_FILE)
		return;
	own = open_file(t, fd, &st);
	if (own < 0)
		return;
	flags = flags_of(t, fd, &stands);
	if (flags & O_APPEND)
		at = st.st_size;
	else if (at < 0)
		at = stands;
	if (flushes || flags & O_DSYNC)
		journal_flush(&st);
	else
		journal_write(own, &st, at, n);
	close(own);
}

static void on_write(struct thread *t)
{
	const uint64_t *a = t->call.a;
	bool positioned = t->call.nr == SYS_pwrite64;

	note_write(t, a[0], positioned ? (int64_t)a[3] : -1, a[2], false);
}

static void on_writev(struct thread *t)
{
	const uint64_t *a = t->call.a;
	struct iovec piece[PIECES_MAX];
	size_t n = 0, count = a[2] < PIECES_MAX ? a[2] : PIECES_MAX;

	if (!tracee_get(t, a[1], piece, count * sizeof(*piece)))
		return;
	for (size_t i = 0; i < count; i++)
		n += piece[i].iov_len;
	note_write(t, a[0], t->call.nr == SYS_writev ? -1 : (int64_t)a[3], n,
		   t->call.nr == SYS_pwritev2 && a[5] & (RWF_DSYNC | RWF_SYNC));
}

/* A copy between descriptors writes no more than the source holds. */
static void on_copy(struct thread *t)
{
	const uint64_t *a = t->call.a;
	uint64_t in = t->call.nr == SYS_sendfile ? a[1] : a[0], out = t->call.nr == SYS_sendfile ? a[0] : a[2];
	uint64_t n = t->call.nr == SYS_sendfile ? a[3] : a[4], most = SPLICE_BYTES_MAX;
	int64_t at = -1;
	struct stat st;

	if (t->call.nr != SYS_sendfile && a[3])
		tracee_get(t, a[3], &at, sizeof(at));
	if (stat_file(t, in, &st) && S_ISREG(st.st_mode))
		most = (uint64_t)st.st_size;
	note_write(t, out, at, n < most ? n : most, false);
}

/* --- Lengths --- */

static void on_ftruncate(struct thread *t)
{
	struct stat st;
	int own = open_file(t, t->call.a[0], &st);

	if (own < 0)
		return;
	journal_cut(own, &st, (off_t)t->call.a[1]);
	close(own);
}

/* The modes that shift the file's contents are rarely used, and are not undone. */
static void on_fallocate(struct thread *t)
{
	uint64_t mode = t->call.a[1];
	off_t at = (off_t)t->call.a[2], end = at + (off_t)t->call.a[3];
	struct stat st;
	int own = open_file(t, t->call.a[0], &st);

	if (own < 0)
		return;
	if (mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE))
		journal_write(own, &st, at, (size_t)(end - at));
	else if (!mode && end > st.st_size)
		journal_cut(own, &st, end);
	close(own);
}

/* Records a truncation by path, following symbolic links. */
static void cut_path(const char *path, off_t size)
{
	struct stat st;
	int own = !stat(path, &st) && S_ISREG(st.st_mode) ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	if (own < 0)
		return;
	journal_cut(own, &st, size);
	close(own);
}

/* --- Flushes --- */

static void on_fsync(struct thread *t)
{
	struct stat st;

	if (!stat_file(t, t->call.a[0], &st) || !(S_ISREG(st.st_mode) || S_ISDIR(st.st_mode)))
		return;
	journal_flush(&st);
	call_answer(t, 0);
}

static void on_sync(struct thread *t)
{
	struct stat st;

	if (t->call.nr == SYS_syncfs && !stat_file(t, t->call.a[0], &st))
		return;
	journal_flush_all();
	call_answer(t, 0);
}

/* --- Writes that the tracer cannot see --- */

static void note_blind(const struct thread *t, uint64_t fd)
{
	struct stat st;
	int own = open_file(t, fd, &st);

	if (own < 0)
		return;
	journal_blind(own, &st);
	close(own);
}

static void on_mmap(struct thread *t)
{
	if ((int)t->call.a[4] >= 0 && t->call.a[3] & MAP_SHARED && t->call.a[2] & PROT_WRITE)
		note_blind(t, t->call.a[4]);
}

/* Records a flush of each file that is mapped in the range. */
static void on_msync(struct thread *t)
{
	uint64_t first = t->call.a[0], end = first + t->call.a[1], from, to;
	char path[PATH_MAX + 128];
	struct stat st;
	int name;
	FILE *maps = t->call.a[2] & MS_SYNC ? fopen(KERNEL_PATH("/proc/%d/maps", t->tid), "re") : NULL;

	while (maps && fgets(path, sizeof(path), maps)) {
		path[strcspn(path, "\n")] = '\0';
		if (sscanf(path, "%" SCNx64 "-%" SCNx64 " %*s %*s %*s %*s %n", &from, &to, &name) == 2 && from < end && to > first &&
		    path[name] == '/' && !stat(path + name, &st))
			journal_flush(&st);
	}
	if (maps)
		fclose(maps);
}

/* In real time, writes to stdout and stderr are not trapped. */
static void on_dup(struct thread *t)
{
	if (sim.follows && (t->call.a[1] == STDOUT_FILENO || t->call.a[1] == STDERR_FILENO))
		note_blind(t, t->call.a[0]);
}

/* --- Names --- */

/* Converts a legacy call to its *at form. */
static struct call with_directories(const struct call *c)
{
#ifdef __x86_64__
	const uint64_t *a = c->a, here = (uint64_t)AT_FDCWD;

	switch (c->nr) {
	case SYS_open: return (struct call){ SYS_openat, { here, a[0], a[1] } };
	case SYS_creat: return (struct call){ SYS_openat, { here, a[0], O_WRONLY | O_CREAT | O_TRUNC } };
	case SYS_mkdir: return (struct call){ SYS_mkdirat, { here, a[0] } };
	case SYS_mknod: return (struct call){ SYS_mknodat, { here, a[0] } };
	case SYS_symlink: return (struct call){ SYS_symlinkat, { a[0], here, a[1] } };
	case SYS_link: return (struct call){ SYS_linkat, { here, a[0], here, a[1] } };
	case SYS_unlink: case SYS_rmdir: return (struct call){ SYS_unlinkat, { here, a[0] } };
	case SYS_rename: return (struct call){ SYS_renameat2, { here, a[0], here, a[1] } };
	default: break;
	}
#endif
	return *c;
}

static bool place_of(const struct thread *t, uint64_t dir, uint64_t at, struct place *p)
{
	char path[PATH_MAX], base[PATH_MAX];
	struct kernel_path link;

	if (!tracee_get_text(t, at, path, sizeof(path)))
		return false;
	link = *path == '/' ? kernel_path("/proc/%d/root", t->tid) : proc_directory(t, (int)dir);
	return kernel_link(base, sizeof(base), link.text) && journal_place(p, base[1] ? base : "", path);
}

static void expect(struct thread *t, int kind, const struct place *p, const struct place *to, uint64_t saved)
{
	t->change = must_calloc(1, sizeof(*t->change));
	t->change->kind = kind;
	t->change->place = *p;
	if (to)
		t->change->to = *to;
	t->change->saved = saved;
}

static void on_open(struct thread *t)
{
	const struct call c = with_directories(&t->call);
	uint64_t flags = c.a[2];
	struct place p;

	if (c.nr == SYS_openat2 && !tracee_get(t, c.a[2], &flags, sizeof(flags)))
		return;
	if (!(flags & (O_CREAT | O_TRUNC)) || !place_of(t, c.a[0], c.a[1], &p))
		return;
	if (!p.there && flags & O_CREAT)
		expect(t, MADE, &p, NULL, 0);
	else if (flags & O_TRUNC && (flags & (O_CREAT | O_EXCL)) != (O_CREAT | O_EXCL))
		cut_path(p.path, 0);
}

static void on_truncate(struct thread *t)
{
	struct place p;

	if (place_of(t, (uint64_t)AT_FDCWD, t->call.a[0], &p))
		cut_path(p.path, (off_t)t->call.a[1]);
}

static void on_make(struct thread *t)
{
	const struct call c = with_directories(&t->call);
	int dir = c.nr == SYS_linkat ? 2 : c.nr == SYS_symlinkat ? 1 : 0;
	struct place p;

	if (place_of(t, c.a[dir], c.a[dir + 1], &p) && !p.there)
		expect(t, MADE, &p, NULL, 0);
}

static void on_unlink(struct thread *t)
{
	const struct call c = with_directories(&t->call);
	struct place p;

	if (place_of(t, c.a[0], c.a[1], &p) && p.there)
		expect(t, GONE, &p, NULL, journal_save(&p));
}

static void on_rename(struct thread *t)
{
	const struct call c = with_directories(&t->call);
	bool exchanges = c.nr == SYS_renameat2 && c.a[4] & RENAME_EXCHANGE;
	struct place from, to;

	if (!exchanges && place_of(t, c.a[0], c.a[1], &from) && from.there && place_of(t, c.a[2], c.a[3], &to))
		expect(t, RENAMED, &from, &to, journal_save(&to));
}

void journal_end(struct thread *t, long result)
{
	struct change *c = t->change;

	t->change = NULL;
	if (result < 0)
		journal_unsave(c->saved);
	else if (c->kind == MADE)
		journal_made(&c->place);
	else if (c->kind == GONE)
		journal_gone(&c->place, c->saved);
	else
		journal_renamed(&c->place, &c->to, c->saved);
	free(c);
}

/* Asynchronous I/O would bypass the journal, so it is refused.  Programs then fall back to ordinary calls. */
const struct handler journal_calls[] = {
	{ SYS_write, on_write }, { SYS_pwrite64, on_write }, { SYS_writev, on_writev }, { SYS_pwritev, on_writev },
	{ SYS_pwritev2, on_writev }, { SYS_copy_file_range, on_copy }, { SYS_sendfile, on_copy }, { SYS_splice, on_copy },
	{ SYS_ftruncate, on_ftruncate }, { SYS_truncate, on_truncate }, { SYS_fallocate, on_fallocate }, { SYS_fsync, on_fsync },
	{ SYS_fdatasync, on_fsync }, { SYS_sync, on_sync }, { SYS_syncfs, on_sync }, { SYS_mmap, on_mmap }, { SYS_msync, on_msync },
	{ SYS_dup3, on_dup }, { SYS_io_setup, call_missing }, { SYS_io_uring_setup, call_missing },
	{ SYS_openat, on_open }, { SYS_openat2, on_open }, { SYS_mkdirat, on_make }, { SYS_mknodat, on_make },
	{ SYS_linkat, on_make },
	{ SYS_symlinkat, on_make }, { SYS_unlinkat, on_unlink }, { SYS_renameat, on_rename }, { SYS_renameat2, on_rename },
#ifdef __x86_64__
	{ SYS_open, on_open }, { SYS_creat, on_open }, { SYS_mkdir, on_make }, { SYS_mknod, on_make }, { SYS_link, on_make },
	{ SYS_symlink, on_make }, { SYS_unlink, on_unlink }, { SYS_rmdir, on_unlink }, { SYS_rename, on_rename }, { SYS_dup2, on_dup },
#endif
	{ 0, NULL },
};
