/*
 * file: a segment while it is written.
 *
 * Its blocks hold newlines, flushed, before records are written over them: then a flush changes no metadata, and
 * what it did not get to is told from what was damaged later.
 */
#include "lib/format/log/inside.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { BLOCK_BYTES = 4096 };    /* of most file systems */

int file_open(struct store *s, struct file *f, uint32_t segment, struct store_report *report)
{
	struct stat st;

	assert(f->fd < 0);
	store_segment_name(f->name, segment);
	f->segment = segment;
	f->fd = folder_open(&s->folder, f->name, O_RDWR);
	if (f->fd < 0 && errno == ENOENT) {
		f->fd = folder_open(&s->folder, f->name, O_RDWR | O_CREAT | O_EXCL);
		if (f->fd >= 0 && folder_flush_names(&s->folder))
			return folder_fail(&s->folder, "flush", NULL, report);
	}
	if (f->fd < 0 || fstat(f->fd, &st))
		return folder_fail(&s->folder, "open", f->name, report);
	f->filled = (uint64_t)st.st_size;
	return 0;
}

void file_close(struct file *f)
{
	if (f->fd >= 0)
		close(f->fd);
	f->fd = -1;
}

int file_write(int fd, const char *p, size_t n, uint64_t offset)
{
	while (n) {
		ssize_t done = pwrite(fd, p, n, (off_t)offset);

		if (done < 0 && errno == EINTR)
			continue;
		if (done < 0)
			return -1;
		p += done;
		n -= (size_t)done;
		offset += (uint64_t)done;
	}
	return 0;
}

int file_write_newlines(int fd, uint64_t from, uint64_t to)
{
	char block[64 << 10];

	memset(block, '\n', sizeof(block));
	for (; from < to; from += sizeof(block))
		if (file_write(fd, block, to - from < sizeof(block) ? (size_t)(to - from) : sizeof(block), from))
			return -1;
	return 0;
}

int file_next_line(struct line_reader *lines, int fd, char **line, size_t *len)
{
	enum line_status status;
	ssize_t n = 1;

	while ((status = line_next(lines, line, len)) == LINE_NONE && n > 0)
		n = line_read(lines, fd);
	return n < 0 ? -1 : (int)status;
}

/* Returns -1 and errno, and then leaves the file as it was. */
static int extend(struct store *s, const struct file *f, uint64_t target)
{
	int error;

	if (!file_write_newlines(f->fd, f->filled, target))
		return 0;
	error = errno;
	if (folder_is_full(error)) {
		atomic_store(&s->denied, true);
		error = ftruncate(f->fd, (off_t)f->filled) ? errno : error;
	}
	errno = error;
	return -1;
}

int file_fill(struct store *s, struct file *f, uint64_t needed, uint64_t wanted, struct store_report *report)
{
	uint64_t target = wanted > needed ? wanted : needed;
	int rc;

	if (f->filled >= target || s->folder.fd < 0)
		return 0;
	rc = extend(s, f, target);
	if (rc && folder_is_full(errno) && needed <= f->filled)
		return 0;
	if (rc && folder_is_full(errno) && needed < target) {
		target = needed;
		rc = extend(s, f, target);
	}
	while (rc && folder_is_full(errno) && store_reserve_release(s, target - f->filled + BLOCK_BYTES))
		rc = extend(s, f, target);
	if (rc)
		return folder_fail(&s->folder, "write", f->name, report);
	if (folder_flush(&s->folder, f->fd))
		return folder_fail(&s->folder, "flush", f->name, report);
	f->filled = target;
	return 0;
}
