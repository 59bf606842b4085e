/* The volume of the node's directory. It is large, but the conductor orders how much of it the node's files may use. */
#include "tests/node/search/virtual/virtual.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

WRAP(fstatfs);
WRAP(fstatvfs);
WRAP(posix_fallocate);

static const uint64_t LARGE_BYTES = UINT64_C(1) << 40;

static int directory = -1;

void volume_set_directory(int fd)
{
	directory = fd;
}

static uint64_t free_bytes(void)
{
	uint64_t used;

	if (!order.usable_bytes || directory < 0)
		return LARGE_BYTES;
	used = volume_used_bytes(directory, ".");
	return used < order.usable_bytes ? (order.usable_bytes - used) / VOLUME_BLOCK_BYTES * VOLUME_BLOCK_BYTES : 0;
}

size_t volume_fit(int fd, size_t len, off_t offset)
{
	uint64_t start = (uint64_t)offset, limit;
	struct stat st;

	if (!order.usable_bytes || fstat(fd, &st) || start + len <= (uint64_t)st.st_size)
		return len;
	limit = volume_round_up((uint64_t)st.st_size) + free_bytes();
	if (start + len <= limit)
		return len;
	return start < limit ? limit - start : 0;
}

/* A run must not depend on the type of the real file system. */
int wrap_fstatfs(int fd, struct statfs *st)
{
	(void)fd;
	*st = (struct statfs){};
	return 0;
}

int wrap_fstatvfs(int fd, struct statvfs *st)
{
	(void)fd;
	*st = (struct statvfs){
		.f_bsize = VOLUME_BLOCK_BYTES, .f_frsize = VOLUME_BLOCK_BYTES,
		.f_blocks = LARGE_BYTES / VOLUME_BLOCK_BYTES,
		.f_files = LARGE_BYTES, .f_ffree = LARGE_BYTES, .f_favail = LARGE_BYTES,
	};
	st->f_bfree = st->f_bavail = free_bytes() / VOLUME_BLOCK_BYTES;
	return 0;
}

/* The file stays sparse, which is much faster. As on ext4, a call that fails keeps the blocks that it got. */
int wrap_posix_fallocate(int fd, off_t offset, off_t len)
{
	off_t fits = (off_t)volume_fit(fd, (size_t)len, offset);
	struct stat st;

	if (fstat(fd, &st) || (fits && offset + fits > st.st_size && ftruncate(fd, offset + fits)))
		return errno;
	return fits < len ? ENOSPC : 0;
}
