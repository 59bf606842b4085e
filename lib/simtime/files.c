/*
 * files: virtualizes the file metadata that differs from run to run: timestamps, inode numbers and free space.
 *
 * A timestamp set since the run began is shown as the virtual time of the call that changed the file.  A file created
 * since then has a virtual inode number.  Other metadata is left as it is.  A change without a trapped call (through
 * mapped memory, or by another node) gets the time at which the program first observes it.
 *
 * On a host, every file system appears as the same ext4, so that a seed repeats in another directory.
 */
#include "lib/simtime/disk.h"
#include "lib/base/err.h"
#include "lib/format/virtual.h"
#include "lib/base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <linux/magic.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <time.h>

/* Virtual inode numbers are above those of any file system with 32-bit inodes. */
#define NUMBER_MIN (UINT64_C(1) << 40)
enum { BLOCK_BYTES = 4096, DISK_BLOCKS = 1 << 26, DISK_FILES = 1 << 24 };        /* of a host's disk */
enum { SHM_MAJOR = 60 };                /* Linux gives it to no device */
enum { FLAGS_VALID = 0x20 };            /* the kernel's ST_VALID */

struct file {
	uint64_t dev, ino;              /* the key in `files` */
	uint64_t number;                /* the virtual inode number; 0: show the kernel's */
	uint64_t born_ns, written_ns, changed_ns;
	uint64_t seen;                  /* its real ctime at the last stat */
	bool noted;                     /* it has changed since, at a known virtual time */
	bool gone;                      /* its last link is removed, so the kernel may reuse the inode */
};

static void *files;                     /* a tsearch tree */
static uint64_t began;                  /* real time */
static struct { char path[FILE_PATH]; uint64_t at_ns; } made;   /* what the last call creates; absent until it ends */

void files_open(void)
{
	const char *since = getenv(VIRTUAL_BEGAN_ENV);

	began = since ? strtoull(since, NULL, 10) : clock_read_ns(CLOCK_REALTIME);
	unsetenv(VIRTUAL_BEGAN_ENV);
}

/* Before a file changes, the kernel's coarse file clock (a tick every few milliseconds) must be past `began`. */
static void before_change(struct thread *t)
{
	const struct timespec some = { 0, 500000 };
	static int naps;

	calls_watch(t);
	for (; naps < 100 && clock_read_ns(CLOCK_REALTIME_COARSE) <= began; naps++)
		nanosleep(&some, NULL);
}

/* --- Names --- */

struct call file_call(const struct thread *t)
{
	const uint64_t *a = t->call.a, here = (uint64_t)AT_FDCWD;
	uint64_t flags = 0;

	switch (t->call.nr) {
	case SYS_open: return (struct call){ SYS_openat, { here, a[0], a[1] } };
	case SYS_creat: return (struct call){ SYS_openat, { here, a[0], O_WRONLY | O_CREAT | O_TRUNC } };
	case SYS_openat2:
		tracee_get(t, a[2], &flags, sizeof(flags));
		return (struct call){ SYS_openat, { a[0], a[1], flags } };
	case SYS_stat: return (struct call){ SYS_newfstatat, { here, a[0], a[1] } };
	case SYS_lstat: return (struct call){ SYS_newfstatat, { here, a[0], a[1], AT_SYMLINK_NOFOLLOW } };
	case SYS_fstat: return (struct call){ SYS_newfstatat, { a[0], 0, a[1], AT_EMPTY_PATH } };
	case SYS_statx: return (struct call){ SYS_newfstatat, { a[0], a[1], a[4], a[2] } };
	case SYS_mkdir: case SYS_mknod: return (struct call){ SYS_mknodat, { here, a[0] } };
	case SYS_mkdirat: return (struct call){ SYS_mknodat, { a[0], a[1] } };
	case SYS_symlink: return (struct call){ SYS_mknodat, { here, a[1] } };
	case SYS_symlinkat: return (struct call){ SYS_mknodat, { a[1], a[2] } };
	case SYS_link: return (struct call){ SYS_linkat, { here, a[0], here, a[1] } };
	case SYS_unlink: case SYS_rmdir: return (struct call){ SYS_unlinkat, { here, a[0] } };
	case SYS_rename: return (struct call){ SYS_renameat2, { here, a[0], here, a[1] } };
	case SYS_renameat: return (struct call){ SYS_renameat2, { a[0], a[1], a[2], a[3] } };
	case SYS_utime: case SYS_utimes: return (struct call){ SYS_utimensat, { here, a[0] } };
	case SYS_truncate: return (struct call){ SYS_truncate, { here, a[0], a[1] } };
	default: return t->call;
	}
}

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
	return memcmp(left, right, offsetof(struct file, number));
}

static struct file *file_of(const struct statx *x, bool by_name)
{
	const struct file key = { .dev = dev_of(x), .ino = x->stx_ino };
	struct file *const *at = tfind(&key, &files, compare), *f = at ? *at : NULL;
	/* The kernel may renumber a file in /proc at any time, which must not shift the numbers of other files. */
	static uint64_t numbers[2] = { NUMBER_MIN, NUMBER_MIN };

	if (f && !(f->gone && by_name))
		return f;
	if (!f) {
		f = must_malloc(sizeof(*f));
		*f = key;
		tsearch(f, &files, compare);
	}
	f->number = is_new(x) ? ++numbers[proc_has(key.dev)] : 0;
	f->born_ns = f->written_ns = f->changed_ns = clock_wall();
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

uint64_t file_entry_number(const char *path, uint64_t real)
{
	struct statx x;

	return look_at(path, AT_SYMLINK_NOFOLLOW, &x) && is_new(&x) ? file_of(&x, true)->number : real;
}

/* The previous call has finished, so the file that it created exists. */
void files_settle(const struct thread *t)
{
	struct statx x;

	terminal_settle(t);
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
	struct file *uncached = NULL, **known = &uncached;
	struct statx x;

	if (descriptor_kind(t, fd) != KIND_UNKNOWN && fd < KINDS_MAX)
		known = &t->process->known[fd].file;
	if (!*known) {
		before_change(t);
		if (!look_at(proc_directory(t, fd).text, 0, &x))
			return;
		*known = file_of(&x, false);
	}
	note(*known, clock_wall());
}

enum effect { MAKES, REMOVES, MOVES, WRITES };

/* Returns the file if the call is to remove its last link, or NULL. */
static struct file *change(char *path, enum effect effect)
{
	struct statx x, parent;
	bool there = look_at(path, effect == WRITES ? 0 : AT_SYMLINK_NOFOLLOW, &x);
	struct file *f = there && effect != MAKES ? file_of(&x, true) : NULL;

	if (there == (effect == MAKES))
		return NULL;
	if (f) {
		note(f, clock_wall());
	} else {
		memcpy(made.path, path, sizeof(made.path));
		made.at_ns = clock_wall();
	}
	if (effect != WRITES && look_at(dirname(path), 0, &parent))
		note(file_of(&parent, true), clock_wall());
	return effect == REMOVES && (x.stx_nlink == 1 || S_ISDIR(x.stx_mode)) ? f : NULL;
}

/* For each path of a file_call: the argument that holds its directory. */
static const struct { long nr; int dir; enum effect effect; } changes[] = {
	{ SYS_mknodat, 0, MAKES }, { SYS_linkat, 0, MOVES }, { SYS_linkat, 2, MAKES }, { SYS_unlinkat, 0, REMOVES },
	{ SYS_renameat2, 0, MOVES }, { SYS_renameat2, 2, REMOVES }, { SYS_utimensat, 0, WRITES },
	{ SYS_truncate, 0, WRITES },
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
	const struct call c = file_call(t);
	char path[FILE_PATH];
	struct file *removed = NULL;

	before_change(t);
	for (size_t i = 0; i < sizeof(changes) / sizeof(*changes); i++) {
		const uint64_t *a = c.a + changes[i].dir;

		if (changes[i].nr == c.nr && file_path(t, (int)a[0], a[1], path) && !hides(t, path, -EACCES))
			removed = change(path, changes[i].effect);
	}
	if (removed && !t->written)
		removed->gone = !call_make(t, &t->call);
}

static void on_written(struct thread *t)
{
	file_written(t, (int)t->call.a[t->call.nr == SYS_copy_file_range ? 2 : 0]);
}

/* A host gets only the length, because tmpfs would spend much time on filling the blocks with zeros. */
static void on_fallocate(struct thread *t)
{
	const uint64_t *a = t->call.a, end = a[2] + a[3];
	struct opened o;

	file_written(t, (int)a[0]);
	if (!sim.host || a[1] & ~(uint64_t)FALLOC_FL_KEEP_SIZE || !a[3] || (a[2] | a[3] | end) > INT64_MAX ||
	    !disk_look(t, a[0], &o) || (o.flags & O_ACCMODE) == O_RDONLY)
		return;
	if (a[1] || (off_t)end <= o.st.st_size)
		call_answer(t, 0);
	else
		call_make(t, &(struct call){ SYS_ftruncate, { a[0], end } });
}

static void on_open(struct thread *t)
{
	const struct call c = file_call(t);
	const uint64_t name = c.a[1], flags = c.a[2];
	const int dir = (int)c.a[0];
	char path[FILE_PATH];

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

/* Replaces a timestamp that the real clock set during the run. */
static void show_time(const struct statx *x, struct statx_timestamp *at, uint64_t ns)
{
	const uint64_t unix_ns = ns;

	if (ns_of(*at) > began || is_on_no_disk(x))
		*at = (struct statx_timestamp){ .tv_sec = (int64_t)(unix_ns / SECOND_NS), .tv_nsec = (uint32_t)(unix_ns % SECOND_NS) };
}

static bool is_shm_directory(const struct statx *x)
{
	struct statx shm;

	return S_ISDIR(x->stx_mode) && look_at("/dev/shm", 0, &shm) && shm.stx_ino == x->stx_ino &&
		dev_of(&shm) == dev_of(x);
}

static void show(struct statx *x, bool by_name)
{
	struct file *f = file_of(x, by_name);
	uint64_t changed = ns_of(x->stx_ctime);

	if (!f->noted && changed != f->seen && !is_on_no_disk(x)) {
		f->changed_ns = clock_wall();
		if (ns_of(x->stx_mtime) == changed)
			f->written_ns = clock_wall();
	}
	f->noted = false;
	f->seen = changed;
	show_time(x, &x->stx_atime, f->written_ns);
	show_time(x, &x->stx_mtime, f->written_ns);
	show_time(x, &x->stx_ctime, f->changed_ns);
	if (x->stx_mask & STATX_BTIME)
		show_time(x, &x->stx_btime, f->born_ns);
	/* A host's disk may be in memory.  MariaDB does not flush a log that is on the device of /dev/shm. */
	if (sim.host && is_shm_directory(x))
		x->stx_dev_major = SHM_MAJOR;
	if (f->number)
		x->stx_ino = f->number;
	if (!sim.host || is_on_no_disk(x))
		return;
	x->stx_blksize = BLOCK_BYTES;
	x->stx_size = S_ISDIR(x->stx_mode) ? BLOCK_BYTES : x->stx_size;
	x->stx_blocks = S_ISLNK(x->stx_mode) ? 0 : (x->stx_size + BLOCK_BYTES - 1) / BLOCK_BYTES * (BLOCK_BYTES / 512);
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
	const struct call c = file_call(t);
	const uint64_t name = c.a[1];
	const int dir = (int)c.a[0], flags = (int)c.a[3];
	char path[FILE_PATH];
	const enum named by = file_path(t, dir, name, path);
	struct statx x;
	long result = 0;

	if (by == BY_NOTHING || !look_at(path, flags & AT_SYMLINK_NOFOLLOW, &x))
		return;
	if (!is_new(&x) && ns_of(x.stx_ctime) <= began && ns_of(x.stx_atime) <= began &&
	    !(sim.host && S_ISDIR(x.stx_mode))) {
		proc_call(t, dir, name);
		return;
	}
	/* The call still runs, so that the kernel checks the program's permissions on the path. */
	if (by == BY_PATH || !(flags & AT_EMPTY_PATH))
		result = proc_call(t, dir, name) ? machine_result(&t->machine) : call_make(t, &t->call);
	if (result)
		return;
	show(&x, by == BY_PATH);
	call_answer(t, put_stat(t, c.a[2], &x) ? 0 : -EFAULT);
}

/* Half of the file system is always free, whatever other processes store. */
static void on_statfs(struct thread *t)
{
	struct statfs s;

	if (call_make(t, &t->call) || !tracee_get(t, t->call.a[1], &s, sizeof(s)))
		return;
	if (sim.host && (s.f_blocks || s.f_type == TMPFS_MAGIC))        /* not /proc or /sys */
		s = (struct statfs){ .f_type = EXT4_SUPER_MAGIC, .f_bsize = BLOCK_BYTES, .f_frsize = BLOCK_BYTES,
				     .f_blocks = DISK_BLOCKS, .f_files = DISK_FILES, .f_namelen = NAME_MAX,
				     .f_flags = s.f_flags & (FLAGS_VALID | ST_RDONLY) };
	s.f_bfree = s.f_bavail = s.f_blocks / 2;
	s.f_ffree = s.f_files / 2;
	tracee_put(t, t->call.a[1], &s, sizeof(s));
}

static void on_getdents(struct thread *t)
{
	const struct kernel_path dir = proc_directory(t, (int)t->call.a[0]);
	struct statx x;

	if (look_at(dir.text, 0, &x) && x.stx_nlink && (sim.host || ns_of(x.stx_mtime) > began || proc_has(dev_of(&x))))
		listing_read(t, dir.text, proc_has(dev_of(&x)));
}

/* These calls are trapped only because lookups must be watched after them (calls.c). */
static void on_nothing(struct thread *t)
{
	(void)t;
}

const struct handler file_calls[] = {
	{ SYS_statfs, on_statfs }, { SYS_fstatfs, on_statfs }, { SYS_getdents64, on_getdents }, { SYS_openat2, on_open },
	{ SYS_mkdirat, on_names }, { SYS_mknodat, on_names }, { SYS_symlinkat, on_names }, { SYS_linkat, on_names },
	{ SYS_unlinkat, on_names }, { SYS_renameat2, on_names }, { SYS_utimensat, on_names }, { SYS_truncate, on_names },
	{ SYS_ftruncate, on_written }, { SYS_fallocate, on_fallocate }, { SYS_pwrite64, on_written },
	{ SYS_pwritev2, on_written }, { SYS_copy_file_range, on_written }, { SYS_pipe2, on_nothing }, { SYS_socket, on_nothing },
	{ SYS_socketpair, on_nothing }, { SYS_renameat, on_names }, { SYS_pwritev, on_written },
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
