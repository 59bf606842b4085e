/*
 * verify: would a restart still find the log that this process has written?
 *
 * An open descriptor keeps working after its file or directory was deleted, renamed or replaced.  So the names are
 * looked up again.  A file can also be overwritten in place with an older copy, so the newest bytes are read back.
 * Later flushes write behind such a copy's end, so each flush first reads back the bytes before it.
 */
#include "lib/format/log/inside.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SEGMENTS_PER_CHECK = 1024 };

static int changed(struct store *s, const char *name, struct store_report *report)
{
	folder_say(&s->folder, name, report, " was deleted or replaced while the node was running");
	return STORE_ECORRUPT;
}

/* Other errors, such as a lack of descriptors or a parent that became unsearchable, prove nothing. */
static bool is_missing(void)
{
	return errno == ENOENT || errno == ENOTDIR || errno == ESTALE || errno == REGULAR_EIRREGULAR;
}

static bool names_file(int directory, const char *name, int fd, uint64_t least_bytes)
{
	struct stat named, ours;

	if (fstatat(directory, name, &named, 0) || fstat(fd, &ours))
		return !is_missing();
	return named.st_dev == ours.st_dev && named.st_ino == ours.st_ino && (uint64_t)named.st_size >= least_bytes;
}

static bool file_has_tail(int fd, const struct tail *tail)
{
	char found[sizeof(tail->bytes)];
	ssize_t len = pread(fd, found, tail->len, (off_t)(tail->end.offset - tail->len));

	return len < 0 || ((size_t)len == tail->len && !memcmp(found, tail->bytes, tail->len));
}

static bool has_tail(struct store *s, const char *name, const struct tail *tail)
{
	int fd = folder_open(&s->folder, name, O_RDONLY);
	bool has;

	if (fd < 0)
		return !is_missing();
	has = file_has_tail(fd, tail);
	close(fd);
	return has;
}

static bool is_checked(const struct store *s, uint32_t segment)
{
	return segment >= s->segment[0].number && segment > s->abandoned;
}

/* A full segment may be replaced with an equal copy.  It is read only if its status has changed. */
static bool full_is_intact(struct store *s, struct segment *segment)
{
	struct tail tail = { .end = { segment->number, segment->end } };
	char name[FOLDER_NAME_BYTES_MAX];
	struct stat st;
	int64_t changed_ns;

	store_segment_name(name, segment->number);
	if (fstatat(s->folder.fd, name, &st, 0))
		return !is_missing();
	changed_ns = verify_changed_ns(&st);
	if (changed_ns == segment->changed_ns && st.st_size >= segment->end)
		return true;
	segment->changed_ns = changed_ns;
	own_next(&s->text, segment->number + 1);
	tail.len = (size_t)(store_snapshot_line(tail.bytes, s->text.at, s->text.len) - tail.bytes);
	return has_tail(s, name, &tail);
}

/* Returns a segment that has changed, or 0. */
static uint32_t find_changed_segment(struct store *s)
{
	size_t full = s->file.segment - s->segment[0].number;
	const struct file *f = &s->file;

	if (is_checked(s, f->segment) &&
	    (!names_file(s->folder.fd, f->name, f->fd, f->filled) || (s->tail.len && !has_tail(s, f->name, &s->tail))))
		return f->segment;
	if (is_checked(s, s->overwritten))
		return s->overwritten;
	for (size_t i = 0; i < full && i < SEGMENTS_PER_CHECK; i++) {
		struct segment *segment = &s->segment[s->verify_next++ % full];

		if (!segment->is_unread && is_checked(s, segment->number) && !full_is_intact(s, segment))
			return segment->number;
	}
	return 0;
}

static bool next_is_intact(const struct store *s)
{
	char first = '\n';

	(void)!pread(s->next.fd, &first, 1, 0);
	return !isxdigit((unsigned char)first) && names_file(s->folder.fd, s->next.name, s->next.fd, s->next.filled);
}

/* The prepared segment has no records, so it is simply prepared again. */
static void discard_next(struct store *s)
{
	(void)deletion_remove(s, s->next.name);
	store_close_file(s, s->next.fd);
	s->next.fd = -1;
	space_update_allocated(s);
}

int store_verify_directory(struct store *s, struct store_report *report)
{
	if (s->folder.fd < 0)
		return 0;
	if (access(s->folder.path, F_OK) && is_missing())
		return folder_fail(&s->folder, "find", nullptr, report);
	return names_file(AT_FDCWD, s->folder.path, s->folder.fd, 0) ? 0 : changed(s, nullptr, report);
}

bool store_verify_segments(struct store *s, struct store_damage *damage)
{
	char name[FOLDER_NAME_BYTES_MAX];
	bool is_intact = true;

	*damage = (struct store_damage){};
	if (s->folder.fd < 0)
		return true;
	space_update_reserve(s);
	if (s->next.fd >= 0 && !next_is_intact(s)) {
		is_intact = !changed(s, s->next.name, &damage->report);
		discard_next(s);
	}
	damage->segment = find_changed_segment(s);
	if (!damage->segment)
		return is_intact;
	store_segment_name(name, damage->segment);
	return !changed(s, name, &damage->report);
}

/* A foreign segment that was copied over the current one stays intact.  The flush goes to a new file, which counts as damaged. */
int verify_before_write(struct store *s, struct store_report *report)
{
	uint32_t segment = s->file.segment;

	if (s->folder.fd < 0 || !s->tail.len || file_has_tail(s->file.fd, &s->tail))
		return 0;
	s->overwritten = segment;
	if (origin_keep_foreign(s, s->file.name) <= 0)
		return 0;
	file_close(&s->file);
	return file_open(s, &s->file, segment, true, report);
}

void verify_remember(struct store *s, const struct piece *piece, const char *bytes)
{
	struct tail *tail = &s->tail;

	tail->end = (struct store_pos){ piece->segment, piece->offset + (uint32_t)piece->len };
	tail->len = piece->len < sizeof(tail->bytes) ? piece->len : sizeof(tail->bytes);
	memcpy(tail->bytes, bytes + piece->len - tail->len, tail->len);
}
