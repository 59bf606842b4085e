/*
 * stat: the calls that report the metadata of files, file systems and directories.
 *
 * On a host, every file system appears as the same ext4, so that a seed repeats in another directory.
 */
#include "cmd/simtime/files/disk.h"
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/files/metadata.h"
#include "cmd/simtime/files/names.h"
#include "cmd/simtime/files/special.h"

#include <errno.h>
#include <linux/magic.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>

enum { DISK_BLOCKS = 1 << 26, DISK_FILES = 1 << 24 };        /* of a host's disk */
enum { FLAGS_VALID = 0x20 };            /* the kernel's ST_VALID */

static bool write_stat(const struct thread *t, uint64_t at, const struct statx *x)
{
#define TIME(t) { .tv_sec = (t).tv_sec, .tv_nsec = (t).tv_nsec }
	const struct stat st = {
		.st_dev = dev_of(x), .st_ino = x->stx_ino, .st_mode = x->stx_mode, .st_nlink = x->stx_nlink, .st_uid = x->stx_uid,
		.st_gid = x->stx_gid, .st_rdev = makedev(x->stx_rdev_major, x->stx_rdev_minor), .st_size = (off_t)x->stx_size,
		.st_blksize = (blksize_t)x->stx_blksize, .st_blocks = (blkcnt_t)x->stx_blocks,
		.st_atim = TIME(x->stx_atime), .st_mtim = TIME(x->stx_mtime), .st_ctim = TIME(x->stx_ctime),
	};

	if (t->call.nr == SYS_statx)
		return tracee_write(t, at, x, sizeof(*x));
	return tracee_write(t, at, &st, sizeof(st));
}

/* True if the call needs no check by the kernel, given that its path is empty or unreadable. */
static bool is_plain_fstat(const struct thread *t, const struct call *c)
{
	char first;

	return t->call.nr == SYS_fstat ||
		(t->call.nr == SYS_newfstatat && (int)c->args[3] == AT_EMPTY_PATH && tracee_read(t, c->args[1], &first, 1));
}

void sys_stat(struct thread *t)
{
	const struct call c = file_call_normalize(t);
	const uint64_t name = c.args[1];
	const int dir = (int)c.args[0], flags = (int)c.args[3];
	char path[FILE_PATH_BYTES];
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
		result = file_call_execute(t, dir, name);
	if (result)
		return;
	metadata_virtualize(&x, by == BY_PATH);
	call_return(t, write_stat(t, c.args[2], &x) ? 0 : -EFAULT);
}

/* Without a disk fault, half of the file system is free, whatever other processes store. */
void sys_statfs(struct thread *t)
{
	struct statfs s;

	if (call_execute(t, &t->call) || !tracee_read(t, t->call.args[1], &s, sizeof(s)))
		return;
	if (sim.host && (s.f_blocks || s.f_type == TMPFS_MAGIC))        /* not /proc or /sys */
		s = (struct statfs){ .f_type = EXT4_SUPER_MAGIC, .f_bsize = BLOCK_BYTES, .f_frsize = BLOCK_BYTES,
				     .f_blocks = DISK_BLOCKS, .f_files = DISK_FILES, .f_namelen = NAME_MAX,
				     .f_flags = s.f_flags & (FLAGS_VALID | ST_RDONLY) };
	s.f_bfree = s.f_bavail = disk_is_full(t) ? 0 : s.f_blocks / 2;
	s.f_ffree = s.f_files / 2;
	tracee_poke(t, t->call.args[1], &s, sizeof(s));
}

void sys_getdents64(struct thread *t)
{
	const struct procfs_path dir = descriptor_path(t, (int)t->call.args[0]);
	struct statx x;
	bool in_proc;

	if (!metadata_read(dir.text, 0, &x) || !x.stx_nlink)
		return;
	in_proc = procfs_has_device(dev_of(&x));
	if (sim.host || in_proc || metadata_is_recent(x.stx_mtime))
		listing_read(t, dir.text, in_proc);
}
