/*
 * space: the free space of the directory's file system, and the reserve.
 *
 * The reserve is a file without content.  When a write of the log finds no room, the reserve shrinks by as much as the
 * write needs.  So the log continues for a while on a disk that another program has filled.
 *
 * On a copy-on-write file system, an overwrite needs new blocks too, so a segment's padding is no room for records.
 */
#include "lib/format/log/inside.h"
#include "lib/base/write.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

static const char reserve_name[] = STORE_RESERVE_NAME;

enum {
	INODES_LEAST = 2,               /* for a segment and a snapshot */
	EXTENT_BYTES = 128 << 10,       /* btrfs frees only whole extents, so the reserve consists of small ones there */
	/*
	 * With copy-on-write, a flush needs room for its padding and again for its records, and a start needs room to
	 * rewrite the last flush.  Half of a complete reserve is set aside for these copies.
	 */
	COPIES_BYTES_MAX = 2 << 20,
	COPIES_PER_DISK = 64,
};

bool space_is_copy_on_write(const struct folder *folder)
{
	struct statfs fs;

	return folder->fd >= 0 && !fstatfs(folder->fd, &fs) && (uint32_t)fs.f_type == BTRFS_SUPER_MAGIC;
}

static uint64_t reserve_size(const struct store *s)
{
	struct stat st;

	return fstatat(s->folder.fd, reserve_name, &st, AT_SYMLINK_NOFOLLOW) || !S_ISREG(st.st_mode) ? 0 : (uint64_t)st.st_size;
}

void store_measure(struct store *s, struct store_space *space)
{
	struct statvfs fs;

	/* Another thread may allocate meanwhile.  In this order its bytes count twice, but never not at all. */
	*space = (struct store_space){ .allocated = atomic_load(&s->allocated) };
	space->deleting = manifest_has_dropped(s) || store_wants_deletion(s);
	if (s->folder.fd < 0 || fstatvfs(s->folder.fd, &fs) || !fs.f_blocks)
		return;
	space->total = (uint64_t)fs.f_blocks * fs.f_frsize;
	if (s->copy_on_write)
		space->allocated -= MIN(COPIES_BYTES_MAX, space->total / COPIES_PER_DISK);
	space->reserve = atomic_load(&s->reserve);
	space->denied = atomic_load(&s->denied);
	if (!fs.f_files || fs.f_favail >= INODES_LEAST)
		space->free = (uint64_t)fs.f_bavail * fs.f_frsize;
}

uint64_t store_memory_bytes(struct store *s)
{
	uint64_t bytes = 0;
	struct stat st;

	pthread_mutex_lock(&s->folder.lock);
	for (size_t i = 0; i < s->folder.files; i++)
		bytes += fstat(s->folder.memory[i].fd, &st) ? 0 : (uint64_t)st.st_size;
	pthread_mutex_unlock(&s->folder.lock);
	return bytes;
}

static bool extend_with_zeros(int fd, uint64_t bytes)
{
	static const char zeros[4096];
	const off_t size = lseek(fd, 0, SEEK_END);

	if (size < 0)
		return false;
	for (uint64_t at = (uint64_t)size; at < bytes; at += sizeof(zeros))
		if (!write_all(fd, zeros, MIN(sizeof(zeros), bytes - at)))
			return false;
	return true;
}

static bool allocate(const struct store *s, int fd, uint64_t bytes)
{
	uint64_t step = s->copy_on_write ? EXTENT_BYTES : bytes;

	for (uint64_t at = 0; at < bytes; at += step) {
		const int error = posix_fallocate(fd, (off_t)at, (off_t)MIN(step, bytes - at));

		/* On a file system without fallocate, such as NFS 3, glibc writes the blocks itself, and musl does not. */
		if (error == EOPNOTSUPP)
			return extend_with_zeros(fd, bytes);
		if (error)
			return false;
	}
	return true;
}

void store_reserve_grow(struct store *s, uint64_t bytes)
{
	struct rlimit limit;
	int fd;

	if (s->folder.fd < 0)
		return;
	if (!getrlimit(RLIMIT_FSIZE, &limit) && limit.rlim_cur < bytes)
		bytes = limit.rlim_cur;
	pthread_mutex_lock(&s->reserve_lock);
	/* The target of a link may be on another volume, or be the user's. */
	if (bytes && is_symbolic_link(s->folder.fd, reserve_name))
		(void)!folder_keep_foreign(&s->folder, reserve_name, "is a symbolic link");
	fd = bytes ? folder_open(&s->folder, reserve_name, O_RDWR | O_CREAT | O_NOFOLLOW) : -1;
	if (!bytes || (fd >= 0 && allocate(s, fd, bytes)))
		atomic_store(&s->denied, false);
	if (fd >= 0)
		close(fd);
	atomic_store(&s->reserve, reserve_size(s));
	pthread_mutex_unlock(&s->reserve_lock);
}

bool store_reserve_release(struct store *s, uint64_t bytes)
{
	uint64_t size, rest;
	bool released;
	int fd, saved = errno;

	if (s->folder.fd < 0)
		return false;
	pthread_mutex_lock(&s->reserve_lock);
	size = reserve_size(s);
	rest = size > bytes ? size - bytes : 0;
	if (s->copy_on_write)
		rest -= rest % EXTENT_BYTES;
	fd = size ? folder_open(&s->folder, reserve_name, O_WRONLY | O_NOFOLLOW) : -1;
	released = fd >= 0 && !ftruncate(fd, (off_t)rest);
	if (fd >= 0)
		close(fd);
	atomic_store(&s->reserve, released ? rest : 0);
	pthread_mutex_unlock(&s->reserve_lock);
	errno = saved;
	return released;
}

bool space_make_room(struct store *s, uint64_t bytes)
{
	int saved = errno;

	if (!folder_is_full(errno))
		return false;
	atomic_store(&s->denied, true);
	if (store_reserve_release(s, bytes))
		return true;
	if (!store_wants_deletion(s))
		return false;
	store_delete_step(s);
	errno = saved;
	return true;
}

void space_update_reserve(struct store *s)
{
	pthread_mutex_lock(&s->reserve_lock);
	atomic_store(&s->reserve, reserve_size(s));
	pthread_mutex_unlock(&s->reserve_lock);
}

void space_update_allocated(struct store *s)
{
	uint64_t ahead = s->file.filled > s->tail.end.offset ? s->file.filled - s->tail.end.offset : 0;

	ahead += s->next.fd >= 0 ? s->next.filled : 0;
	atomic_store(&s->allocated, s->written_bytes + (s->copy_on_write ? 0 : ahead));
}

void store_allow_spare(struct store *s, bool allowed)
{
	atomic_store(&s->no_spare, !allowed);
}
