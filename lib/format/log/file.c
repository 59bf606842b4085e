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

int file_create(struct store *s, const char *name, int flags)
{
	int fd;

	do
		fd = folder_open(&s->folder, name, flags | O_CREAT);
	while (fd < 0 && space_make_room(s, STORE_BLOCK_BYTES));
	return fd;
}

int file_flush_names(struct store *s, struct store_report *report)
{
	while (folder_flush_names(&s->folder))
		if (!space_make_room(s, STORE_BLOCK_BYTES))
			return folder_fail(&s->folder, "flush", NULL, report);
	return 0;
}

int file_open(struct store *s, struct file *f, uint32_t segment, bool needed, struct store_report *report)
{
	struct stat st;

	assert(f->fd < 0);
	store_segment_name(f->name, segment);
	f->segment = segment;
	if (s->replayed && origin_keep_foreign(s, f->name) < 0)
		return folder_fail(&s->folder, "rename", f->name, report);
	f->fd = folder_open(&s->folder, f->name, O_RDWR);
	if (f->fd < 0 && (errno == ENOENT || errno == REGULAR_EIRREGULAR)) {
		if (needed)
			f->fd = file_create(s, f->name, O_RDWR | O_EXCL);
		else
			f->fd = folder_open(&s->folder, f->name, O_RDWR | O_CREAT | O_EXCL);
		if (f->fd >= 0 && file_flush_names(s, report))
			return STORE_ESYSTEM;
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

/* A failed flush leaves its pages clean, so each attempt writes all bytes again. */
int file_write_durably(struct store *s, int fd, const char *name, const char *bytes, size_t len, uint64_t offset,
		       struct store_report *report)
{
	const char *failed;

	do {
		if (file_write(fd, bytes, len, offset))
			failed = "write";
		else if (folder_flush(&s->folder, fd))
			failed = "flush";
		else
			return 0;
	} while (space_make_room(s, len + STORE_BLOCK_BYTES));
	return folder_fail(&s->folder, failed, name, report);
}

static int write_newlines(int fd, uint64_t from, uint64_t to)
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

/*
 * Returns NULL, or the name of the action that has failed with errno.  The file is then truncated to its former size:
 * padding that is not on the disk must not stay in the page cache.
 */
static const char *extend(struct store *s, const struct file *f, uint64_t target)
{
	const char *failed;
	int error;

	if (write_newlines(f->fd, f->filled, target))
		failed = "write";
	else if (folder_flush(&s->folder, f->fd))
		failed = "flush";
	else
		return NULL;
	error = errno;
	if (folder_is_full(error))
		atomic_store(&s->denied, true);
	/* If that fails too, the next attempt overwrites the padding, or the next start replaces it. */
	(void)!ftruncate(f->fd, (off_t)f->filled);
	errno = error;
	return failed;
}

int file_fill(struct store *s, struct file *f, uint64_t needed, uint64_t wanted, struct store_report *report)
{
	uint64_t target = wanted > needed ? wanted : needed;
	const char *failed;

	if (f->filled >= target || s->folder.fd < 0)
		return 0;
	failed = extend(s, f, target);
	if (failed && folder_is_full(errno) && needed <= f->filled)
		return 0;
	if (failed && folder_is_full(errno) && needed < target) {
		target = needed;
		failed = extend(s, f, target);
	}
	while (failed && space_make_room(s, target - f->filled + STORE_BLOCK_BYTES))
		failed = extend(s, f, target);
	if (failed)
		return folder_fail(&s->folder, failed, f->name, report);
	f->filled = target;
	return 0;
}
