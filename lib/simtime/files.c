/*
 * files: virtualizes the file metadata that differs from run to run: timestamps, inode numbers and free space.
 *
 * A timestamp set since the run began is shown as the virtual time of the call that changed the file.  A file created
 * since then has a virtual inode number.  Other metadata is left as it is.  A change without a trapped call (through
 * mapped memory, or by another node) gets the time at which the program first observes it.
 */
#include "lib/simtime/linux.h"
#include "lib/base/err.h"
#include "lib/format/virtual.h"
#include "lib/base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>
#include <time.h>

/* Virtual inode numbers are above those of any file system with 32-bit inodes. */
#define NUMBER_MIN (UINT64_C(1) << 40)

struct file {
	uint64_t dev, ino;
	uint64_t number;                /* the virtual inode number; 0: show the kernel's */
	uint64_t born_ns, written_ns, changed_ns;
	uint64_t seen;                  /* its real ctime at the last stat */
	bool noted;                     /* it has changed since, at a known virtual time */
	bool gone;                      /* its last link is removed, so the kernel may reuse the inode */
};

static void *files;                     /* a tsearch tree */
static uint64_t began;                  /* real time */
static bool ticked;
static struct { struct file *file; int pid, fd; } written;      /* the last file written, while fd stays open */
static struct { char path[FILE_PATH]; uint64_t at_ns; } made;   /* what the last call creates; absent until it ends */

void files_open(void)
{
	const char *since = getenv(VIRTUAL_BEGAN_ENV);

	ticked = false;
	began = since ? strtoull(since, NULL, 10) : clock_read_ns(CLOCK_REALTIME);
	unsetenv(VIRTUAL_BEGAN_ENV);
}

/* Before a file changes, the kernel's coarse file clock (a tick every few milliseconds) must be past `began`. */
static void before_change(struct thread *t)
{
	const struct timespec some = { 0, 500000 };

	calls_watch(t);
	for (int i = 0; i < 100 && !ticked && clock_read_ns(CLOCK_REALTIME_COARSE) <= began; i++)
		nanosleep(&some, NULL);
	ticked = true;
}

/* These calls are common between writes, and close no descriptor. */
static bool keeps_descriptors(long nr)
{
	return nr == SYS_write || nr == SYS_pwrite64 || nr == SYS_read || nr == SYS_clock_gettime || nr == SYS_futex ||
		nr == SYS_epoll_pwait || nr == SYS_sendto || nr == SYS_recvfrom;
}

/* --- Names --- */

enum named file_path(const struct thread *t, int dir, uint64_t at, char path[FILE_PATH])
{
	char text[FILE_PATH - 64];

	if (!at || !tracee_get_text(t, at, text, sizeof(text)))
		text[0] = '\0';
	proc_real(t, dir, text, sizeof(text));
	if (text[0] == '/')
		snprintf(path, FILE_PATH, "%s", text);
	else
		snprintf(path, FILE_PATH, "%s%s%s", proc_directory(t, dir).text, *text ? "/" : "", text);
	return *text ? BY_PATH : dir == AT_FDCWD ? BY_NOTHING : BY_DESCRIPTOR;
}

static bool look_at(const char *path, int flags, struct statx *x)
{
	return !statx(AT_FDCWD, path, flags | AT_NO_AUTOMOUNT, STATX_BASIC_STATS | STATX_BTIME | STATX_MNT_ID, x);
}

/* --- Known files --- */

static uint64_t ns_of(struct statx_timestamp t)
{
	return t.tv_sec < 0 ? 0 : (uint64_t)t.tv_sec * SECOND_NS + t.tv_nsec;
}

static uint64_t dev_of(const struct statx *x)
{
	return makedev(x->stx_dev_major, x->stx_dev_minor);
}

/* Pipes, sockets, anonymous inodes and files in /proc always count as created by the run. */
static bool is_on_no_disk(const struct statx *x)
{
	return S_ISFIFO(x->stx_mode) || S_ISSOCK(x->stx_mode) || !(x->stx_mode & S_IFMT) || proc_has(dev_of(x));
}

static bool is_new(const struct statx *x)
{
	return is_on_no_disk(x) || ns_of(x->stx_mask & STATX_BTIME ? x->stx_btime : x->stx_ctime) > began;
}

static int compare(const void *left, const void *right)
{
	const struct file *a = left, *b = right;

	return a->ino != b->ino ? (a->ino > b->ino) - (a->ino < b->ino) : (a->dev > b->dev) - (a->dev < b->dev);
}

static struct file *find(uint64_t dev, uint64_t ino)
{
	const struct file key = { .dev = dev, .ino = ino };
	struct file *const *at = tfind(&key, &files, compare);

	return at ? *at : NULL;
}

static struct file *file_of(const struct statx *x, bool by_name)
{
	struct file *f = find(dev_of(x), x->stx_ino);
	static uint64_t numbers = NUMBER_MIN;

	if (f && !(f->gone && by_name))
		return f;
	if (!f) {
		f = must_calloc(1, sizeof(*f));
		f->dev = dev_of(x);
		f->ino = x->stx_ino;
		tsearch(f, &files, compare);
	}
	f->number = is_new(x) ? ++numbers : 0;
	f->born_ns = f->written_ns = f->changed_ns = sim.now_ns;
	f->noted = true;
	f->gone = false;
	return f;
}

static void note(struct file *f, uint64_t at_ns)
{
	f->written_ns = f->changed_ns = at_ns;
	f->noted = true;
}

uint64_t file_number(const char *path)
{
	struct statx x;

	return look_at(path, 0, &x) ? file_of(&x, false)->number : 0;
}

/* The previous call has finished, so the file that it created exists. */
void files_settle(const struct thread *t)
{
	struct statx x;

	terminal_settle(t);
	if (!keeps_descriptors(t->call.nr))
		written.file = NULL;

	if (!*made.path)
		return;
	if (look_at(made.path, AT_SYMLINK_NOFOLLOW, &x)) {
		struct file *f = file_of(&x, true);

		f->born_ns = made.at_ns;
		note(f, made.at_ns);
	}
	made.path[0] = '\0';
}

/* --- Calls that change files --- */

void file_written(struct thread *t, int fd)
{
	char path[FILE_PATH];
	struct statx x;

	if (!written.file || written.pid != t->process->pid || written.fd != fd) {
		before_change(t);
		file_path(t, fd, 0, path);
		if (!look_at(path, 0, &x))
			return;
		written.file = file_of(&x, false);
		written.pid = t->process->pid;
		written.fd = fd;
	}
	note(written.file, sim.now_ns);
}

static void note_parent(char *path)
{
	char *end = path + strlen(path);
	struct statx x;

	while (end > path && end[-1] == '/')
		end--;
	while (end > path && end[-1] != '/')
		end--;
	*end = '\0';
	if (look_at(path, 0, &x))
		note(file_of(&x, true), sim.now_ns);
}

enum effect { MAKES, REMOVES, MOVES, WRITES };

/* Returns the file if the call is to remove its last link, or NULL. */
static struct file *change(char *path, enum effect effect)
{
	struct statx x;
	bool there = look_at(path, effect == WRITES ? 0 : AT_SYMLINK_NOFOLLOW, &x);
	struct file *f = there && effect != MAKES ? file_of(&x, true) : NULL;

	if (there == (effect == MAKES))
		return NULL;
	if (f) {
		note(f, sim.now_ns);
	} else {
		memcpy(made.path, path, sizeof(made.path));
		made.at_ns = sim.now_ns;
	}
	if (effect != WRITES)
		note_parent(path);
	return effect == REMOVES && (x.stx_nlink == 1 || S_ISDIR(x.stx_mode)) ? f : NULL;
}

/* The arguments that hold each call's directory (-1: the working directory) and path. */
static const struct change { long nr; int dir, path; enum effect effect; } changes[] = {
	{ SYS_mkdirat, 0, 1, MAKES }, { SYS_mknodat, 0, 1, MAKES }, { SYS_symlinkat, 1, 2, MAKES },
	{ SYS_linkat, 0, 1, MOVES }, { SYS_linkat, 2, 3, MAKES }, { SYS_unlinkat, 0, 1, REMOVES },
	{ SYS_renameat2, 0, 1, MOVES }, { SYS_renameat2, 2, 3, REMOVES }, { SYS_utimensat, 0, 1, WRITES },
	{ SYS_truncate, -1, 0, WRITES }, { SYS_renameat, 0, 1, MOVES }, { SYS_renameat, 2, 3, REMOVES },
	{ SYS_mkdir, -1, 0, MAKES }, { SYS_mknod, -1, 0, MAKES }, { SYS_symlink, -1, 1, MAKES }, { SYS_link, -1, 0, MOVES },
	{ SYS_link, -1, 1, MAKES }, { SYS_unlink, -1, 0, REMOVES }, { SYS_rmdir, -1, 0, REMOVES }, { SYS_rename, -1, 0, MOVES },
	{ SYS_rename, -1, 1, REMOVES }, { SYS_utime, -1, 0, WRITES }, { SYS_utimes, -1, 0, WRITES },
};

/* A JVM reads the files that earlier JVMs left there.  It also works without them. */
static bool hides(struct thread *t, const char *path, long error)
{
	static const char java[] = "/tmp/hsperfdata_";

	if (strncmp(path, java, strlen(java)) != 0)
		return false;
	call_answer(t, error);
	return true;
}

static void on_names(struct thread *t)
{
	char path[FILE_PATH];
	struct file *removed = NULL;

	before_change(t);
	for (size_t i = 0; i < sizeof(changes) / sizeof(*changes); i++) {
		const struct change *n = &changes[i];

		if (n->nr == t->call.nr &&
		    file_path(t, n->dir < 0 ? AT_FDCWD : (int)t->call.a[n->dir], t->call.a[n->path], path) &&
		    !hides(t, path, -EACCES))
			removed = change(path, n->effect);
	}
	if (removed && !t->written)
		removed->gone = !call_make(t, &t->call);
}

static void on_written(struct thread *t)
{
	file_written(t, (int)t->call.a[t->call.nr == SYS_copy_file_range ? 2 : 0]);
}

static void on_open(struct thread *t)
{
	bool at = t->call.nr == SYS_openat || t->call.nr == SYS_openat2;
	uint64_t name = t->call.a[at], flags = t->call.a[at + 1];
	int dir = at ? (int)t->call.a[0] : AT_FDCWD;
	char path[FILE_PATH];

	if (t->call.nr == SYS_openat2)
		tracee_get(t, t->call.a[2], &flags, sizeof(flags));
	if (t->call.nr == SYS_creat)
		flags = O_CREAT | O_TRUNC;
	if (!file_path(t, dir, name, path) || hides(t, path, -ENOENT) || fifo_open(t, path))
		return;
	if (!(flags & (O_CREAT | O_TRUNC))) {
		proc_call(t, dir, name);
		return;
	}
	before_change(t);
	if (flags & O_TRUNC)
		change(path, WRITES);
	if (flags & O_CREAT)
		change(path, MAKES);
}

/* --- Calls that report metadata --- */

/* The arguments that hold each call's directory or descriptor, path, flags and result buffer; -1: none. */
static const struct form { long nr; int dir, path, flags, answer; } forms[] = {
	{ SYS_newfstatat, 0, 1, 3, 2 }, { SYS_statx, 0, 1, 2, 4 }, { SYS_fstat, 0, -1, -1, 1 },
	{ SYS_stat, -1, 0, -1, 1 }, { SYS_lstat, -1, 0, -1, 1 },
};

/* Replaces a timestamp that the real clock set during the run. */
static void show_time(const struct statx *x, struct statx_timestamp *at, uint64_t ns)
{
	const uint64_t unix_ns = sim.start_unix_ns + ns;

	if (ns_of(*at) > began || is_on_no_disk(x))
		*at = (struct statx_timestamp){ .tv_sec = (int64_t)(unix_ns / SECOND_NS), .tv_nsec = (uint32_t)(unix_ns % SECOND_NS) };
}

static void show(struct statx *x, bool by_name)
{
	struct file *f = file_of(x, by_name);
	uint64_t changed = ns_of(x->stx_ctime);

	if (!f->noted && changed != f->seen && !is_on_no_disk(x)) {
		f->changed_ns = sim.now_ns;
		if (ns_of(x->stx_mtime) == changed)
			f->written_ns = sim.now_ns;
	}
	f->noted = false;
	f->seen = changed;
	show_time(x, &x->stx_atime, f->written_ns);
	show_time(x, &x->stx_mtime, f->written_ns);
	show_time(x, &x->stx_ctime, f->changed_ns);
	if (x->stx_mask & STATX_BTIME)
		show_time(x, &x->stx_btime, f->born_ns);
	if (f->number)
		x->stx_ino = f->number;
}

static bool put_stat(const struct thread *t, uint64_t at, const struct statx *x)
{
#define TIME(t) { .tv_sec = (t).tv_sec, .tv_nsec = (t).tv_nsec }
	const struct stat st = {
		.st_dev = dev_of(x), .st_ino = x->stx_ino, .st_mode = x->stx_mode, .st_nlink = x->stx_nlink, .st_uid = x->stx_uid,
		.st_gid = x->stx_gid, .st_rdev = makedev(x->stx_rdev_major, x->stx_rdev_minor), .st_size = (off_t)x->stx_size,
		.st_blksize = (blksize_t)x->stx_blksize, .st_blocks = (blkcnt_t)x->stx_blocks,
		.st_atim = TIME(x->stx_atime), .st_mtim = TIME(x->stx_mtime), .st_ctim = TIME(x->stx_ctime),
	};

	return t->call.nr == SYS_statx ? tracee_put(t, at, x, sizeof(*x)) : tracee_put(t, at, &st, sizeof(st));
}

static void on_stat(struct thread *t)
{
	const struct form *f = forms;
	char path[FILE_PATH];
	struct statx x;
	uint64_t name;
	enum named by;
	long result = 0;
	int dir, flags;

	while (f->nr != t->call.nr)
		f++;
	name = f->path < 0 ? 0 : t->call.a[f->path];
	dir = f->dir < 0 ? AT_FDCWD : (int)t->call.a[f->dir];
	flags = f->flags >= 0 ? (int)t->call.a[f->flags] : f->nr == SYS_lstat ? AT_SYMLINK_NOFOLLOW : AT_EMPTY_PATH;
	by = file_path(t, dir, name, path);
	if (by == BY_NOTHING || !look_at(path, flags & AT_SYMLINK_NOFOLLOW, &x))
		return;
	if (!is_new(&x) && ns_of(x.stx_ctime) <= began && ns_of(x.stx_atime) <= began) {
		proc_call(t, dir, name);
		return;
	}
	/* The call still runs, so that the kernel checks the program's permissions on the path. */
	if (by == BY_PATH || !(flags & AT_EMPTY_PATH))
		result = proc_call(t, dir, name) ? machine_result(&t->machine) : call_make(t, &t->call);
	if (result)
		return;
	show(&x, by == BY_PATH);
	call_answer(t, put_stat(t, t->call.a[f->answer], &x) ? 0 : -EFAULT);
}

/* Half of the file system is always free, whatever other processes store. */
static void on_statfs(struct thread *t)
{
	struct statfs s;

	if (call_make(t, &t->call) || !tracee_get(t, t->call.a[1], &s, sizeof(s)))
		return;
	s.f_bfree = s.f_bavail = s.f_blocks / 2;
	s.f_ffree = s.f_files / 2;
	tracee_put(t, t->call.a[1], &s, sizeof(s));
}

/* Directory entries contain inode numbers too. */
static void on_getdents(struct thread *t)
{
	char path[FILE_PATH], list[1 << 16];
	struct statx x;
	long bytes;

	file_path(t, (int)t->call.a[0], 0, path);
	if (!look_at(path, 0, &x) || (ns_of(x.stx_mtime) <= began && !proc_has(dev_of(&x))) || proc_list(t, path))
		return;
	bytes = call_make(t, &t->call);
	if (bytes <= 0 || bytes > (long)sizeof(list) || !tracee_get(t, t->call.a[1], list, (size_t)bytes))
		return;
	for (long at = 0; at < bytes; ) {
		uint64_t ino;
		uint16_t next;
		const struct file *f;

		memcpy(&ino, list + at, sizeof(ino));
		memcpy(&next, list + at + 16, sizeof(next));
		f = find(dev_of(&x), ino);
		if (f && f->number)
			memcpy(list + at, &f->number, sizeof(ino));
		at += next;
	}
	tracee_put(t, t->call.a[1], list, (size_t)bytes);
}

/* These calls allocate a descriptor number.  They are trapped only so that files_settle sees them. */
static void on_nothing(struct thread *t)
{
	(void)t;
}

const struct handler file_calls[] = {
	{ SYS_statfs, on_statfs }, { SYS_fstatfs, on_statfs }, { SYS_getdents64, on_getdents }, { SYS_openat2, on_open },
	{ SYS_mkdirat, on_names }, { SYS_mknodat, on_names }, { SYS_symlinkat, on_names }, { SYS_linkat, on_names },
	{ SYS_unlinkat, on_names }, { SYS_renameat2, on_names }, { SYS_utimensat, on_names }, { SYS_truncate, on_names },
	{ SYS_ftruncate, on_written }, { SYS_fallocate, on_written }, { SYS_pwrite64, on_written }, { SYS_pwritev, on_written },
	{ SYS_pwritev2, on_written }, { SYS_copy_file_range, on_written }, { SYS_pipe2, on_nothing }, { SYS_socket, on_nothing },
	{ SYS_socketpair, on_nothing }, { SYS_renameat, on_names },
	{ SYS_creat, on_open }, { SYS_mkdir, on_names }, { SYS_mknod, on_names }, { SYS_symlink, on_names }, { SYS_link, on_names },
	{ SYS_unlink, on_names }, { SYS_rmdir, on_names }, { SYS_rename, on_names }, { SYS_utime, on_names },
	{ SYS_utimes, on_names }, { SYS_pipe, on_nothing },
	{ 0, NULL },
};

const struct handler name_calls[] = {
	{ SYS_newfstatat, on_stat }, { SYS_fstat, on_stat }, { SYS_statx, on_stat }, { SYS_openat, on_open },
	{ SYS_stat, on_stat }, { SYS_lstat, on_stat }, { SYS_open, on_open },
	{ 0, NULL },
};
