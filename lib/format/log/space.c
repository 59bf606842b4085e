/*
 * space: the free space of the directory's file system, and the reserve.
 *
 * The reserve is a file without content.  When a write of the log finds no room, the reserve shrinks by as much as the
 * write needs.  So the log continues for a while on a disk that another program has filled.
 */
#include "lib/format/log/inside.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

static const char reserve_name[] = "disk-reserve";

enum { INODES_LEAST = 2 };      /* for a segment and a snapshot */

static uint64_t reserve_size(const struct store *s)
{
	struct stat st;

	return fstatat(s->folder.fd, reserve_name, &st, 0) ? 0 : (uint64_t)st.st_size;
}

void store_measure(struct store *s, struct store_space *space)
{
	struct statvfs fs;

	/* Another thread may allocate meanwhile.  In this order its bytes count twice, but never not at all. */
	*space = (struct store_space){ .allocated = atomic_load(&s->allocated), .deleting = manifest_has_dropped(s) };
	if (s->folder.fd < 0 || fstatvfs(s->folder.fd, &fs) || !fs.f_blocks)
		return;
	space->total = (uint64_t)fs.f_blocks * fs.f_frsize;
	space->reserve = atomic_load(&s->reserve);
	space->denied = atomic_load(&s->denied);
	if (!fs.f_files || fs.f_favail >= INODES_LEAST)
		space->free = (uint64_t)fs.f_bavail * fs.f_frsize;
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
	fd = bytes ? folder_open(&s->folder, reserve_name, O_RDWR | O_CREAT | O_NOFOLLOW) : -1;
	if (!bytes || (fd >= 0 && !posix_fallocate(fd, 0, (off_t)bytes)))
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
	fd = size ? folder_open(&s->folder, reserve_name, O_WRONLY | O_NOFOLLOW) : -1;
	released = fd >= 0 && !ftruncate(fd, (off_t)rest);
	if (fd >= 0)
		close(fd);
	atomic_store(&s->reserve, released ? rest : 0);
	pthread_mutex_unlock(&s->reserve_lock);
	errno = saved;
	return released;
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

	atomic_store(&s->allocated, s->written_bytes + ahead + (s->next.fd >= 0 ? s->next.filled : 0));
}

void store_allow_spare(struct store *s, bool allowed)
{
	atomic_store(&s->no_spare, !allowed);
}
