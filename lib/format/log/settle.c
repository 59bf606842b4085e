/*
 * settle: makes the end of the log durable at a start.
 *
 * The previous process may have died during a flush, or because one failed.  Linux marks the pages of a failed flush as
 * clean: they read as written until they leave the cache, and no later flush saves them.  So reading proves nothing
 * about what was written last: the records of the last flush, the padding, and the erasure of a torn flush.  The records
 * and the nearest padding are written again.  The other padding is truncated, and later filled like new.
 */
#include "lib/base/err.h"
#include "lib/format/log/inside.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

static bool are_whole_records(const char *p, size_t len)
{
	for (const char *end = p + len, *newline; p < end; p = newline + 1) {
		newline = memchr(p, '\n', (size_t)(end - p));
		if (!newline || !record_whole(p, (size_t)(newline - p)))
			return false;
	}
	return true;
}

/* The pages may have left the cache since the replay, which has passed their records on. */
static int read_records(struct store *s, const struct file *f, char *out, size_t len, uint32_t from,
			struct store_report *report)
{
	size_t got = 0;
	ssize_t n = 1;

	while (got < len && (n = pread(f->fd, out + got, len - got, (off_t)(from + got))) > 0)
		got += (size_t)n;
	if (n < 0)
		return folder_fail(&s->folder, "read", f->name, report);
	if (got == len && are_whole_records(out, len))
		return 0;
	folder_say(&s->folder, f->name, report, " lost its last flush while it was being read: start the node again");
	report->no_room = false;
	return STORE_ESYSTEM;
}

/* Writes the records from `from` to `end` again, and newlines from there to `keep`. */
static int rewrite(struct store *s, const struct file *f, uint32_t from, uint32_t end, uint64_t keep,
		   struct store_report *report)
{
	size_t len = (size_t)(keep - from);
	char *bytes = memset(must_malloc(len), '\n', len);
	int rc = read_records(s, f, bytes, end - from, from, report);

	if (!rc)
		rc = file_write_durably(s, f->fd, f->name, bytes, len, from, report);
	free(bytes);
	return rc;
}

static int truncate_durably(struct store *s, struct file *f, uint64_t size, struct store_report *report)
{
	while (ftruncate(f->fd, (off_t)size) || folder_flush(&s->folder, f->fd))
		if (!space_make_room(s, STORE_BLOCK_BYTES))
			return folder_fail(&s->folder, "truncate", f->name, report);
	f->filled = size;
	return 0;
}

int settle_segment(struct store *s, struct file *f, const struct segment *segment, uint32_t from,
		   struct store_report *report)
{
	uint64_t needed = (uint64_t)segment->end + 1, keep = roundup(needed, STORE_FILL_FIRST_BYTES);

	if (file_open(s, f, segment->number, true, report))
		return STORE_ESYSTEM;
	/* A torn record is erased before the truncation, because a file that ends within a record counts as damaged. */
	if (rewrite(s, f, from, segment->end, MAX(MIN(keep, f->filled), segment->end), report))
		return STORE_ESYSTEM;
	if (f->filled > keep && truncate_durably(s, f, keep, report))
		return STORE_ESYSTEM;
	return segment->end ? file_fill(s, f, needed, 0, report) : 0;
}
