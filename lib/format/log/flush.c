/*
 * flush: what was appended goes to the disk; room for more is made ahead.
 *
 * A failure ends the log: after fdatasync has failed nobody knows what of it is on the disk, and a second one that
 * succeeds proves nothing (the kernel has marked the pages clean).  Only a lack of room is retried, by writing again.
 */
#include "lib/format/log/inside.h"

#include <assert.h>
#include <sys/param.h>

/* A start judges the end of the log by the rest of its sector.  That padding may be damaged, so the last piece writes it again. */
static int write_piece(struct store *s, const struct piece *p, const char *bytes, struct store_report *report)
{
	/* One newline more: a file that ends with a record, or inside one, was truncated. */
	uint64_t end = (uint64_t)p->offset + p->len + 1, target = 2 * s->file.filled;
	size_t len = p->len;

	assert(s->file.segment == p->segment);
	if (end > s->file.filled) {
		if (target < STORE_FILL_FIRST_BYTES || atomic_load(&s->no_spare))
			target = roundup(end, STORE_FILL_FIRST_BYTES);
		if (target > s->segment_bytes)
			target = s->segment_bytes;
		if (file_fill(s, &s->file, end, target, report))
			return STORE_ESYSTEM;
	}
	if (p == &s->flushing.piece[s->flushing.pieces - 1])
		len = (size_t)(MIN(roundup(end, STORE_SECTOR_BYTES), MAX(s->file.filled, end)) - p->offset);
	return file_write_durably(s, s->file.fd, s->file.name, bytes, len, p->offset, report);
}

/* A segment that ends early returns its unused blocks.  They do no harm if that fails. */
static void close_full(struct store *s)
{
	uint64_t end = (uint64_t)s->tail.end.offset + 1;
	/* On a nearly full disk, the node has counted on all of them. */
	uint64_t waste = atomic_load(&s->no_spare) ? 0 : MIN(STORE_FILL_FIRST_BYTES, s->segment_bytes / 4);

	s->fills_segments = end > MIN(STORE_FILL_FIRST_BYTES, s->segment_bytes) / 2;
	if (s->file.filled > end + waste)
		deletion_trim(s, &s->file, end);
	else
		file_close(&s->file);
}

/* A node that writes next to nothing needs no 8 MiB. */
static bool wants_spare(const struct store *s, uint64_t used)
{
	return s->folder.fd >= 0 && (s->fills_segments || used > STORE_FILL_FIRST_BYTES / 2) &&
		(s->file.filled < s->segment_bytes || s->next.fd < 0 || s->next.filled < s->segment_bytes);
}

int store_flush(struct store *s, struct store_report *report)
{
	const struct piece *p = s->flushing.piece, *end = p + s->flushing.pieces;
	const char *bytes = s->flushing.bytes.at;

	assert(s->flush_under_way && !s->failed);
	s->failed = true;
	for (; p < end; p++) {
		if (verify_before_write(s, report))
			return STORE_ESYSTEM;
		if (p->segment != s->file.segment) {
			close_full(s);
			s->file = s->next;
			s->next.fd = -1;
		}
		/* The next segment's name is on the disk before this one's last record says that it follows. */
		if (p + 1 < end && s->next.fd < 0 && file_open(s, &s->next, p[1].segment, true, report))
			return STORE_ESYSTEM;
		/* A large first segment without a header is damage, so the header is flushed before the file grows. */
		if (p->segment == 1 && !p->offset && p->len >= STORE_FILL_FIRST_BYTES &&
		    write_piece(s, &(struct piece){ 1, 0, STORE_FILL_FIRST_BYTES / 2 }, bytes, report))
			return STORE_ESYSTEM;
		if (write_piece(s, p, bytes, report))
			return STORE_ESYSTEM;
		if (!p->offset && manifest_raise(s, (struct manifest){ .last = p->segment }, report))
			return STORE_ESYSTEM;
		verify_remember(s, p, bytes);
		s->written_bytes += p->len;
		bytes += p->len;
	}
	if (s->flushing.cluster_id && manifest_raise(s, (struct manifest){ .cluster_id = s->flushing.cluster_id }, report))
		return STORE_ESYSTEM;
	space_update_allocated(s);
	atomic_store(&s->wants_spare, wants_spare(s, p[-1].offset + p[-1].len));
	s->failed = false;
	return 0;
}

bool store_wants_spare(const struct store *s)
{
	return (atomic_load(&s->wants_spare) && !atomic_load(&s->no_spare)) || manifest_may_remove_dropped(s);
}

int store_prepare(struct store *s, struct store_report *report)
{
	struct file *f = &s->file;
	uint64_t target;

	assert(!s->failed);
	if (manifest_may_remove_dropped(s)) {
		s->failed = manifest_remove_dropped(s, report) != 0;
		return s->failed ? STORE_ESYSTEM : 0;
	}
	atomic_store(&s->wants_spare, false);
	if (f->filled >= s->segment_bytes) {
		f = &s->next;
		if (f->fd < 0 && file_open(s, f, s->file.segment + 1, false, report)) {
			s->failed = f->fd >= 0 || !report->no_room;
			return s->failed ? STORE_ESYSTEM : 0;
		}
	}
	s->failed = true;
	target = MIN(f->filled + STORE_FILL_STEP_BYTES, s->segment_bytes);
	if (file_fill(s, f, 0, target, report))
		return STORE_ESYSTEM;
	space_update_allocated(s);
	/* Without room, the next attempt follows the next flush. */
	atomic_store(&s->wants_spare, f->filled >= target && (s->next.fd < 0 || s->next.filled < s->segment_bytes));
	s->failed = false;
	return 0;
}
