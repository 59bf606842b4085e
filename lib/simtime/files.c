/*
 * files: handles the calls that change files or report their metadata, which metadata.c virtualizes.
 *
 * On a host, every file system appears as the same ext4, so that a seed repeats in another directory.
 */
#include "lib/simtime/disk.h"
#include "lib/simtime/metadata.h"
#include "lib/base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <sys/un.h>

enum { DISK_BLOCKS = 1 << 26, DISK_FILES = 1 << 24 };        /* of a host's disk */
enum { FLAGS_VALID = 0x20 };            /* the kernel's ST_VALID */

static void before_change(struct thread *t)
{
	calls_watch(t);
	metadata_await_tick();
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
	case SYS_utime: case SYS_utimes: return (struct call){ SYS_utimensat, { here, a[0], a[1] } };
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

/* --- Calls that change files.  A call that fails changes no timestamp. --- */

void file_written(struct thread *t, int fd)
{
	struct inode *uncached = NULL, **known = &uncached;
	struct statx x;

	if (descriptor_kind(t, fd) != KIND_UNKNOWN && fd < KINDS_MAX)
		known = &t->process->known[fd].file;
	if (!*known) {
		before_change(t);
		if (!metadata_read(proc_directory(t, fd).text, 0, &x))
			return;
		*known = metadata_of(&x, false);
	}
	metadata_written(*known);
}

static void note_parent(char *path)
{
	struct statx parent;

	if (metadata_read(dirname(path), 0, &parent))
		metadata_written(metadata_of(&parent, true));
}

/* Records the file that the call has created at `path`. */
static void note_created(char *path)
{
	struct statx x;

	if (metadata_read(path, AT_SYMLINK_NOFOLLOW, &x))
		metadata_add(&x);
	note_parent(path);
}

enum effect { CREATES, LINKS_FROM, LINKS_TO, MOVES, REMOVES, TRUNCATES };

/* For each path of a file_call: the argument that holds its directory. */
static const struct { long nr; int dir; enum effect effect; } changes[] = {
	{ SYS_mknodat, 0, CREATES }, { SYS_linkat, 0, LINKS_FROM }, { SYS_linkat, 2, LINKS_TO },
	{ SYS_unlinkat, 0, REMOVES }, { SYS_renameat2, 0, MOVES }, { SYS_renameat2, 2, REMOVES },
	{ SYS_truncate, 0, TRUNCATES },
};

/* A path of a call, and the file that is there before the call. */
struct target { char path[FILE_PATH]; enum effect effect; bool exists; struct statx x; };

static void note_target(struct target *to)
{
	struct inode *f = to->exists ? metadata_of(&to->x, true) : NULL;

	if (to->effect == CREATES) {
		note_created(to->path);
		return;
	}
	if (f)
		(to->effect == TRUNCATES ? metadata_written : metadata_changed)(f);
	if (f && to->effect == REMOVES && (to->x.stx_nlink == 1 || S_ISDIR(to->x.stx_mode)))
		f->removed = true;
	if (to->effect != LINKS_FROM && to->effect != TRUNCATES)
		note_parent(to->path);
}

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
	struct target target[2];
	size_t count = 0;

	before_change(t);
	for (size_t i = 0; i < sizeof(changes) / sizeof(*changes); i++) {
		const uint64_t *a = c.a + changes[i].dir;
		struct target *to = &target[count];
		enum named by;
		bool follows;

		if (changes[i].nr != c.nr || !(by = file_path(t, (int)a[0], a[1], to->path)))
			continue;
		if (hides(t, to->path, -EACCES))
			return;
		to->effect = c.nr == SYS_renameat2 && c.a[4] & RENAME_EXCHANGE ? MOVES : changes[i].effect;
		follows = to->effect == TRUNCATES ||
			(to->effect == LINKS_FROM && (by == BY_DESCRIPTOR || c.a[4] & AT_SYMLINK_FOLLOW));
		to->exists = metadata_read(to->path, follows ? 0 : AT_SYMLINK_NOFOLLOW, &to->x);
		count++;
	}
	if (call_make(t, &t->call))
		return;
	/* A rename between two names of one file does nothing. */
	if (c.nr == SYS_renameat2 && count == 2 && target[1].exists && target[0].x.stx_ino == target[1].x.stx_ino)
		return;
	for (size_t i = 0; i < count; i++)
		note_target(&target[i]);
}

/* Applies one time of utimensat.  `real` is the timestamp that the kernel has stored. */
static void set_time(uint64_t *ns, long nanoseconds, struct statx_timestamp real)
{
	if (nanoseconds != UTIME_OMIT)
		*ns = nanoseconds == UTIME_NOW ? clock_wall() : ns_of(real);
}

static void on_set_times(struct thread *t)
{
	const struct call c = file_call(t);
	const long initial = c.a[2] ? 0 : UTIME_NOW;
	struct timespec times[2] = { { .tv_nsec = initial }, { .tv_nsec = initial } };
	char path[FILE_PATH];
	const enum named by = file_path(t, (int)c.a[0], c.a[1], path);
	struct statx x;
	struct inode *f;

	before_change(t);
	if (by == BY_NOTHING || hides(t, path, -EACCES) || call_make(t, &t->call) ||
	    !metadata_read(path, by == BY_PATH ? (int)c.a[3] & AT_SYMLINK_NOFOLLOW : 0, &x))
		return;
	if (t->call.nr == SYS_utimensat && c.a[2])
		tracee_get(t, c.a[2], times, sizeof(times));
	if (times[0].tv_nsec == UTIME_OMIT && times[1].tv_nsec == UTIME_OMIT)
		return;
	f = metadata_of(&x, by == BY_PATH);
	metadata_changed(f);
	set_time(&f->accessed_ns, times[0].tv_nsec, x.stx_atime);
	set_time(&f->written_ns, times[1].tv_nsec, x.stx_mtime);
}

/* Databases make many of these calls, so they get no second stop for their result. */
static void on_write_at(struct thread *t)
{
	if (descriptor_will_change(t, (int)t->call.a[0]))
		file_written(t, (int)t->call.a[0]);
}

void file_change(struct thread *t, const struct call *as, int fd, long success)
{
	before_change(t);
	if (call_make(t, as) >= success)
		file_written(t, fd);
}

static void on_ftruncate(struct thread *t)
{
	file_change(t, &t->call, (int)t->call.a[0], 0);
}

static void on_pwritev2(struct thread *t)
{
	if (descriptor_kind(t, (int)t->call.a[0]) == KIND_FILE)
		file_change(t, &t->call, (int)t->call.a[0], 1);
}

static void on_copy_range(struct thread *t)
{
	file_change(t, &t->call, (int)t->call.a[2], 1);
}

/* A host gets only the length, because tmpfs would spend much time on filling the blocks with zeros. */
static void on_fallocate(struct thread *t)
{
	const uint64_t *a = t->call.a, end = a[2] + a[3];
	struct opened o;

	if (!sim.host || a[1] & ~(uint64_t)FALLOC_FL_KEEP_SIZE || !a[3] || (a[2] | a[3] | end) > INT64_MAX ||
	    !disk_look(t, a[0], &o) || (o.flags & O_ACCMODE) == O_RDONLY) {
		file_change(t, &t->call, (int)a[0], 0);
	} else if (a[1] || (off_t)end <= o.st.st_size) {
		file_written(t, (int)a[0]);
		call_answer(t, 0);
	} else {
		file_change(t, &(struct call){ SYS_ftruncate, { a[0], end } }, (int)a[0], 0);
	}
}

/* The path may be a symbolic link, whose missing target the call has created. */
static void note_opened(char *path)
{
	char link[2], target[PATH_MAX];

	note_created(kernel_link(link, sizeof(link), path) && realpath(path, target) ? target : path);
}

/* An unnamed file can get the real inode of one that was closed in the same tick of the kernel's clock. */
static void open_unnamed(struct thread *t)
{
	const long fd = call_make(t, &t->call);
	struct statx x;

	if (fd >= 0 && metadata_read(proc_directory(t, (int)fd).text, 0, &x))
		metadata_add(&x);
}

static void on_open(struct thread *t)
{
	const struct call c = file_call(t);
	const uint64_t name = c.a[1], flags = c.a[2];
	const int dir = (int)c.a[0];
	char path[FILE_PATH];
	struct statx x;
	bool exists;

	if (!file_path(t, dir, name, path) || hides(t, path, -ENOENT) || fifo_open(t, path))
		return;
	if (!(flags & OPEN_CHANGES)) {
		proc_call(t, dir, name);
		return;
	}
	before_change(t);
	if (flags & OPEN_UNNAMED) {
		open_unnamed(t);
		return;
	}
	exists = metadata_read(path, 0, &x);
	if ((exists && !(flags & O_TRUNC && S_ISREG(x.stx_mode))) || call_make(t, &t->call) < 0)
		return;
	if (exists)
		metadata_written(metadata_of(&x, true));
	else
		note_opened(path);
}

/* Binding a Unix socket to a path creates a file. */
static void on_bind(struct thread *t)
{
	struct sockaddr_un name = { 0 };
	char path[FILE_PATH];

	if (!tracee_get(t, t->call.a[1], &name, earlier((uint32_t)t->call.a[2], sizeof(name))) ||
	    name.sun_family != AF_UNIX || !name.sun_path[0])
		return;
	snprintf(path, sizeof(path), "%s/%.*s", name.sun_path[0] == '/' ? "" : proc_directory(t, AT_FDCWD).text,
		 (int)sizeof(name.sun_path), name.sun_path);
	before_change(t);
	if (!call_make(t, &t->call))
		note_created(path);
}

/* --- Calls that report metadata --- */

static bool put_stat(const struct thread *t, uint64_t at, const struct statx *x)
{
#define TIME(t) { .tv_sec = (t).tv_sec, .tv_nsec = (t).tv_nsec }
	const struct stat st = {
		.st_dev = dev_of(x), .st_ino = x->stx_ino, .st_mode = x->stx_mode, .st_nlink = x->stx_nlink, .st_uid = x->stx_uid,
		.st_gid = x->stx_gid, .st_rdev = makedev(x->stx_rdev_major, x->stx_rdev_minor), .st_size = (off_t)x->stx_size,
		.st_blksize = (blksize_t)x->stx_blksize, .st_blocks = (blkcnt_t)x->stx_blocks,
		.st_atim = TIME(x->stx_atime), .st_mtim = TIME(x->stx_mtime), .st_ctim = TIME(x->stx_ctime),
	};

	return t->call.nr == SYS_statx ? tracee_store(t, at, x, sizeof(*x)) : tracee_store(t, at, &st, sizeof(st));
}

/* True if the call needs no check by the kernel, given that its path is empty or unreadable. */
static bool is_plain_fstat(const struct thread *t, const struct call *c)
{
	char first;

	return t->call.nr == SYS_fstat ||
		(t->call.nr == SYS_newfstatat && (int)c->a[3] == AT_EMPTY_PATH && tracee_get(t, c->a[1], &first, 1));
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

	if (by == BY_NOTHING || !metadata_read(path, flags & AT_SYMLINK_NOFOLLOW, &x))
		return;
	if (!metadata_is_virtual(&x)) {
		proc_call(t, dir, name);
		return;
	}
	/* The call still runs, so that the kernel checks the program's permissions on the path. */
	if (by == BY_PATH || !is_plain_fstat(t, &c))
		result = proc_call(t, dir, name) ? machine_result(&t->machine) : call_make(t, &t->call);
	if (result)
		return;
	metadata_show(&x, by == BY_PATH);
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

	if (metadata_read(dir.text, 0, &x) && x.stx_nlink && (sim.host || metadata_is_recent(x.stx_mtime) || proc_has(dev_of(&x))))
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
	{ SYS_unlinkat, on_names }, { SYS_renameat2, on_names }, { SYS_utimensat, on_set_times }, { SYS_truncate, on_names },
	{ SYS_ftruncate, on_ftruncate }, { SYS_fallocate, on_fallocate }, { SYS_pwrite64, on_write_at },
	{ SYS_pwritev2, on_pwritev2 }, { SYS_copy_file_range, on_copy_range }, { SYS_pipe2, on_nothing }, { SYS_socket, on_nothing },
	{ SYS_socketpair, on_nothing }, { SYS_renameat, on_names }, { SYS_pwritev, on_write_at },
	{ SYS_creat, on_open }, { SYS_mkdir, on_names }, { SYS_mknod, on_names }, { SYS_symlink, on_names }, { SYS_link, on_names },
	{ SYS_unlink, on_names }, { SYS_rmdir, on_names }, { SYS_rename, on_names }, { SYS_utime, on_set_times },
	{ SYS_utimes, on_set_times }, { SYS_pipe, on_nothing }, { SYS_bind, on_bind },
	{ 0, NULL },
};

const struct handler name_calls[] = {
	{ SYS_newfstatat, on_stat }, { SYS_fstat, on_stat }, { SYS_statx, on_stat }, { SYS_openat, on_open },
	{ SYS_stat, on_stat }, { SYS_lstat, on_stat }, { SYS_open, on_open },
	{ 0, NULL },
};
