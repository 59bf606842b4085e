/* metadata: see metadata.h */
#include "cmd/simtime/files/metadata.h"
#include "cmd/simtime/files/files.h"
#include "cmd/simtime/time/time.h"
#include "lib/base/clock.h"
#include "lib/format/virtual.h"

#include <fcntl.h>
#include <stdlib.h>

enum { SHM_MAJOR = 60 };                /* Linux gives it to no device */
enum { SOCKET_NUMBER_MIN = 1 << 30 };

static struct inodes *inodes;
static uint64_t began;                  /* real time */

void metadata_open(void)
{
	const char *since = getenv(VIRTUAL_BEGAN_ENV), *table = getenv(INODES_ENV);

	began = since ? strtoull(since, nullptr, 10) : clock_read_ns(CLOCK_REALTIME);
	inodes = inodes_open(table ? (int)strtol(table, nullptr, 10) : -1);
	unsetenv(VIRTUAL_BEGAN_ENV);
	unsetenv(INODES_ENV);
}

void metadata_await_tick(void)
{
	const struct timespec some = { 0, 500000 };
	static int naps;

	for (; naps < 100 && clock_read_ns(CLOCK_REALTIME_COARSE) <= began; naps++)
		nanosleep(&some, nullptr);
}

bool metadata_read(const char *path, int flags, struct statx *x)
{
	return !statx(AT_FDCWD, path, flags | AT_NO_AUTOMOUNT, STATX_BASIC_STATS | STATX_BTIME | STATX_MNT_ID, x);
}

/* --- Known files --- */

/*
 * A file in /sys has a lasting inode number.  Its times only show when the kernel last loaded it into the cache, which
 * may or may not happen during a run.  A file with a birth time is an ordinary one that a container has mounted there.
 */
static bool is_in_sys(const struct statx *x)
{
	return !(x->stx_mask & STATX_BTIME) && !x->stx_dev_major && procfs_is_sys_device(dev_of(x));
}

/* The times of pipes, sockets, anonymous inodes and the files in /proc and /sys are always virtual. */
static bool is_on_no_disk(const struct statx *x)
{
	return S_ISFIFO(x->stx_mode) || S_ISSOCK(x->stx_mode) || !(x->stx_mode & S_IFMT) || procfs_has_device(dev_of(x)) ||
		is_in_sys(x);
}

static bool is_new(const struct statx *x)
{
	if (is_in_sys(x))
		return false;
	if (is_on_no_disk(x))
		return true;
	if (x->stx_mask & STATX_BTIME)
		return metadata_is_recent(x->stx_btime);
	return metadata_is_recent(x->stx_ctime);
}

static uint64_t birth_of(const struct statx *x)
{
	return x->stx_mask & STATX_BTIME ? ns_of(x->stx_btime) : 0;
}

/* sock_diag(7) and ss(8) have only 32 bits for the inode number of a socket. */
static uint64_t next_number(const struct statx *x)
{
	const uint64_t number = inodes_next_number(inodes, procfs_has_device(dev_of(x)));

	if (S_ISSOCK(x->stx_mode))
		return SOCKET_NUMBER_MIN + number % SOCKET_NUMBER_MIN;
	return number;
}

struct inode *metadata_add(const struct statx *x)
{
	const uint64_t now_ns = clock_wall();

	return inodes_add(inodes, &(struct inode){
		.dev = dev_of(x), .ino = x->stx_ino,
		.number = is_new(x) ? next_number(x) : 0,
		.born_ns = now_ns, .accessed_ns = now_ns, .written_ns = now_ns, .changed_ns = now_ns,
		.real_born_ns = birth_of(x), .noted = true,
	});
}

struct inode *metadata_of(const struct statx *x, bool by_name)
{
	struct inode *f = inodes_find(inodes, dev_of(x), x->stx_ino);

	if (!f || (by_name && x->stx_nlink && f->removed) ||
	    (f->number && f->real_born_ns && f->real_born_ns != birth_of(x)))
		return metadata_add(x);
	f->real_born_ns = birth_of(x);
	return f;
}

void metadata_changed(struct inode *f)
{
	f->changed_ns = clock_wall();
	f->noted = true;
}

void metadata_written(struct inode *f)
{
	metadata_changed(f);
	f->written_ns = f->changed_ns;
}

uint64_t metadata_tag(void)
{
	return inodes ? inodes_count(inodes) : 0;
}

uint64_t file_number(const char *path)
{
	struct statx x;

	if (!metadata_read(path, 0, &x))
		return 0;
	return metadata_of(&x, false)->number;
}

uint64_t file_entry_number(const char *path, uint64_t real)
{
	struct statx x;

	if (!metadata_read(path, AT_SYMLINK_NOFOLLOW, &x) || !is_new(&x))
		return real;
	return metadata_of(&x, true)->number;
}

/* --- What programs see --- */

bool metadata_is_recent(struct statx_timestamp real)
{
	return ns_of(real) > began;
}

bool metadata_is_virtual(const struct statx *x)
{
	return is_in_sys(x) || is_new(x) || metadata_is_recent(x->stx_ctime) || metadata_is_recent(x->stx_atime) ||
		(sim.host && S_ISDIR(x->stx_mode));
}

/* Replaces a timestamp that the real clock set during the run. */
static void virtualize_time(const struct statx *x, struct statx_timestamp *at, uint64_t unix_ns)
{
	if (!metadata_is_recent(*at) && !is_on_no_disk(x))
		return;
	at->tv_sec = (int64_t)(unix_ns / SECOND_NS);
	at->tv_nsec = (uint32_t)(unix_ns % SECOND_NS);
}

static bool is_shm_directory(const struct statx *x)
{
	struct statx shm;

	return S_ISDIR(x->stx_mode) && metadata_read("/dev/shm", 0, &shm) && shm.stx_ino == x->stx_ino &&
		dev_of(&shm) == dev_of(x);
}

void metadata_virtualize(struct statx *x, bool by_name)
{
	struct inode *f = metadata_of(x, by_name);
	uint64_t changed = ns_of(x->stx_ctime);

	if (!f->noted && changed != f->real_changed_ns && !is_on_no_disk(x)) {
		f->changed_ns = clock_wall();
		if (ns_of(x->stx_mtime) == changed)
			f->written_ns = clock_wall();
	}
	f->noted = false;
	f->real_changed_ns = changed;
	virtualize_time(x, &x->stx_atime, f->accessed_ns);
	virtualize_time(x, &x->stx_mtime, f->written_ns);
	virtualize_time(x, &x->stx_ctime, f->changed_ns);
	if (x->stx_mask & STATX_BTIME)
		virtualize_time(x, &x->stx_btime, f->born_ns);
	/* A host's disk may be in memory.  MariaDB does not flush a log that is on the device of /dev/shm. */
	if (sim.host && is_shm_directory(x))
		x->stx_dev_major = SHM_MAJOR;
	if (f->number)
		x->stx_ino = f->number;
	if (!sim.host || is_on_no_disk(x))
		return;
	x->stx_blksize = BLOCK_BYTES;
	if (S_ISDIR(x->stx_mode))
		x->stx_size = BLOCK_BYTES;
	x->stx_blocks = (x->stx_size + BLOCK_BYTES - 1) / BLOCK_BYTES * (BLOCK_BYTES / 512);
	if (S_ISLNK(x->stx_mode))
		x->stx_blocks = 0;
}
