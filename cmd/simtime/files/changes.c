/* changes: the calls that create, change or remove files.  A call that fails changes no timestamp. */
#include "cmd/simtime/files/changes.h"
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/files/metadata.h"
#include "cmd/simtime/files/names.h"
#include "cmd/simtime/files/opened.h"
#include "cmd/simtime/files/overlap.h"
#include "cmd/simtime/files/special.h"
#include "cmd/simtime/time/time.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/un.h>

static void before_change(struct thread *t)
{
	seccomp_trap_lookups(t);
	metadata_await_tick();
}

void file_written(struct thread *t, int fd)
{
	struct fd_info *info;
	struct statx x;

	if (descriptor_kind(t, fd) == KIND_UNKNOWN)
		return;
	info = descriptor_info(t, fd);
	if (!info->file) {
		before_change(t);
		if (!metadata_read(descriptor_path(t, fd).text, 0, &x))
			return;
		info->file = metadata_of(&x, false);
	}
	metadata_written(info->file);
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
		metadata_add(&x)->creator = hosts.own;
	note_parent(path);
}

enum effect { CREATES, LINKS_FROM, LINKS_TO, MOVES, REMOVES, TRUNCATES };

/* For each path of a normalized call: the argument that holds its directory. */
static const struct { long nr; int dir; enum effect effect; } changes[] = {
	{ SYS_mknodat, 0, CREATES }, { SYS_linkat, 0, LINKS_FROM }, { SYS_linkat, 2, LINKS_TO },
	{ SYS_unlinkat, 0, REMOVES }, { SYS_renameat2, 0, MOVES }, { SYS_renameat2, 2, REMOVES },
	{ SYS_truncate, 0, TRUNCATES },
};

/* A path of a call, and the file that is there before the call. */
struct target { char path[FILE_PATH_BYTES]; enum effect effect; bool exists; struct statx x; };

static void note_target(struct target *to)
{
	struct inode *f = to->exists ? metadata_of(&to->x, true) : nullptr;

	if (to->effect == CREATES) {
		note_created(to->path);
		return;
	}
	if (f && to->effect == TRUNCATES)
		metadata_written(f);
	else if (f)
		metadata_changed(f);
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
	call_return(t, error);
	return true;
}

void sys_change_name(struct thread *t)
{
	const struct call c = file_call_normalize(t);
	struct target target[2];
	size_t count = 0;

	before_change(t);
	for (size_t i = 0; i < sizeof(changes) / sizeof(*changes); i++) {
		const uint64_t *args = c.args + changes[i].dir;
		struct target *to = &target[count];
		enum named by;
		bool follows;

		if (changes[i].nr != c.nr)
			continue;
		by = file_path(t, (int)args[0], args[1], to->path);
		if (by == BY_NOTHING)
			continue;
		if (hides(t, to->path, -EACCES))
			return;
		to->effect = changes[i].effect;
		if (c.nr == SYS_renameat2 && c.args[4] & RENAME_EXCHANGE)
			to->effect = MOVES;
		follows = to->effect == TRUNCATES ||
			(to->effect == LINKS_FROM && (by == BY_DESCRIPTOR || c.args[4] & AT_SYMLINK_FOLLOW));
		to->exists = metadata_read(to->path, follows ? 0 : AT_SYMLINK_NOFOLLOW, &to->x);
		count++;
	}
	if (call_execute(t, &t->call))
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
	if (nanoseconds == UTIME_NOW)
		*ns = clock_wall();
	else if (nanoseconds != UTIME_OMIT)
		*ns = ns_of(real);
}

void sys_utimensat(struct thread *t)
{
	const struct call c = file_call_normalize(t);
	const long initial = c.args[2] ? 0 : UTIME_NOW;
	struct timespec times[2] = { { .tv_nsec = initial }, { .tv_nsec = initial } };
	char path[FILE_PATH_BYTES];
	const enum named by = file_path(t, (int)c.args[0], c.args[1], path);
	struct statx x;
	struct inode *f;
	int flags = 0;

	before_change(t);
	if (by == BY_NOTHING || hides(t, path, -EACCES) || call_execute(t, &t->call))
		return;
	if (by == BY_PATH)
		flags = (int)c.args[3] & AT_SYMLINK_NOFOLLOW;
	if (!metadata_read(path, flags, &x))
		return;
	if (t->call.nr == SYS_utimensat && c.args[2])
		tracee_read(t, c.args[2], times, sizeof(times));
	if (times[0].tv_nsec == UTIME_OMIT && times[1].tv_nsec == UTIME_OMIT)
		return;
	f = metadata_of(&x, by == BY_PATH);
	metadata_changed(f);
	set_time(&f->accessed_ns, times[0].tv_nsec, x.stx_atime);
	set_time(&f->written_ns, times[1].tv_nsec, x.stx_mtime);
}

/* Databases make many of these calls, so they usually get no second stop for their result. */
void sys_pwrite(struct thread *t)
{
	if (!descriptor_will_change(t, (int)t->call.args[0]))
		return;
	file_written(t, (int)t->call.args[0]);
	overlap_finish_write(t);
}

void file_change(struct thread *t, const struct call *as, int fd, long success)
{
	before_change(t);
	if (call_execute(t, as) >= success)
		file_written(t, fd);
}

void sys_ftruncate(struct thread *t)
{
	file_change(t, &t->call, (int)t->call.args[0], 0);
}

void sys_pwritev2(struct thread *t)
{
	if (descriptor_kind(t, (int)t->call.args[0]) == KIND_FILE)
		file_change(t, &t->call, (int)t->call.args[0], 1);
}

void sys_copy_file_range(struct thread *t)
{
	file_change(t, &t->call, (int)t->call.args[2], 1);
}

/* A host gets only the length, because tmpfs would spend much time on filling the blocks with zeros. */
void sys_fallocate(struct thread *t)
{
	const uint64_t *args = t->call.args, end = args[2] + args[3];
	struct opened o;

	if (!sim.disk || args[1] & ~(uint64_t)FALLOC_FL_KEEP_SIZE || !args[3] || (args[2] | args[3] | end) > INT64_MAX ||
	    !opened_read(t, args[0], &o) || (o.flags & O_ACCMODE) == O_RDONLY) {
		file_change(t, &t->call, (int)args[0], 0);
	} else if (args[1] || (off_t)end <= o.st.st_size) {
		file_written(t, (int)args[0]);
		call_return(t, 0);
	} else {
		file_change(t, &(struct call){ SYS_ftruncate, { args[0], end } }, (int)args[0], 0);
	}
}

/* The path may be a symbolic link, whose missing target the call has created. */
static void note_opened(char *path)
{
	char link[2], target[PATH_MAX];

	if (procfs_readlink(link, sizeof(link), path) && realpath(path, target))
		note_created(target);
	else
		note_created(path);
}

/* An unnamed file can get the real inode of one that was closed in the same tick of the kernel's clock. */
static void open_unnamed(struct thread *t)
{
	const long fd = call_execute(t, &t->call);
	struct statx x;

	if (fd >= 0 && metadata_read(descriptor_path(t, (int)fd).text, 0, &x))
		metadata_add(&x)->creator = hosts.own;
}

void sys_open(struct thread *t)
{
	const struct call c = file_call_normalize(t);
	const uint64_t name = c.args[1], flags = c.args[2];
	const int dir = (int)c.args[0];
	char path[FILE_PATH_BYTES];
	struct statx x;
	bool exists;

	if (!file_path(t, dir, name, path) || hides(t, path, -ENOENT) || libuuid_open(t, path, (int)flags) || fifo_open(t, path))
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
	if ((exists && !(flags & O_TRUNC && S_ISREG(x.stx_mode))) || call_execute(t, &t->call) < 0)
		return;
	if (exists)
		metadata_written(metadata_of(&x, true));
	else
		note_opened(path);
}

/* Binding a Unix socket to a path creates a file. */
void sys_bind(struct thread *t)
{
	struct sockaddr_un name = {};
	struct procfs_path directory = { "" };
	char path[FILE_PATH_BYTES];

	if (!tracee_read(t, t->call.args[1], &name, MIN((uint32_t)t->call.args[2], sizeof(name))) ||
	    name.sun_family != AF_UNIX || !name.sun_path[0])
		return;
	if (name.sun_path[0] != '/')
		directory = descriptor_path(t, AT_FDCWD);
	snprintf(path, sizeof(path), "%s/%.*s", directory.text, (int)sizeof(name.sun_path), name.sun_path);
	before_change(t);
	if (!call_execute(t, &t->call))
		note_created(path);
}
