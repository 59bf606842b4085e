/*
 * verify: would a restart still find the log that this process has written?
 *
 * An open descriptor keeps working after its file or directory was deleted, renamed or replaced.  So the names are
 * looked up again.  A file can also be overwritten in place with an older copy, so the newest bytes are read back.
 * Later flushes write behind such a copy's end, so each flush first reads back the bytes before it.
 */
#include "lib/format/log/inside.h"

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
	return errno == ENOENT || errno == ENOTDIR || errno == ESTALE;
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

static int verify_tail(struct store *s, const struct tail *tail, struct store_report *report)
{
	char name[FOLDER_NAME_BYTES_MAX];

	if (tail->end.segment < s->segment[0].number)
		return 0;
	store_segment_name(name, tail->end.segment);
	return has_tail(s, name, tail) ? 0 : changed(s, name, report);
}

/* A full segment may be replaced with an equal copy.  It is read only if its status has changed. */
static int verify_full(struct store *s, struct segment *segment, struct store_report *report)
{
	struct tail tail = { .end = { segment->number, segment->end } };
	char name[FOLDER_NAME_BYTES_MAX];
	struct stat st;
	int64_t changed_ns;

	store_segment_name(name, segment->number);
	if (fstatat(s->folder.fd, name, &st, 0))
		return is_missing() ? changed(s, name, report) : 0;
	changed_ns = verify_changed_ns(&st);
	if (changed_ns == segment->changed_ns && st.st_size >= segment->end)
		return 0;
	segment->changed_ns = changed_ns;
	own_next(&s->text, segment->number + 1);
	tail.len = (size_t)(store_snapshot_line(tail.bytes, s->text.at, s->text.len) - tail.bytes);
	return has_tail(s, name, &tail) ? 0 : changed(s, name, report);
}

static int verify_full_segments(struct store *s, struct store_report *report)
{
	size_t full = s->file.segment - s->segment[0].number;
	int rc = 0;

	for (size_t i = 0; !rc && i < full && i < SEGMENTS_PER_CHECK; i++)
		rc = verify_full(s, &s->segment[s->verify_next++ % full], report);
	return rc;
}

int store_verify(struct store *s, struct store_report *report)
{
	int rc;

	if (s->folder.fd < 0)
		return 0;
	if (access(s->folder.path, F_OK) && is_missing())
		return folder_fail(&s->folder, "find", NULL, report);
	if (!names_file(AT_FDCWD, s->folder.path, s->folder.fd, 0))
		return changed(s, NULL, report);
	if (!names_file(s->folder.fd, s->file.name, s->file.fd, s->file.filled))
		return changed(s, s->file.name, report);
	if (s->next.fd >= 0 && !names_file(s->folder.fd, s->next.name, s->next.fd, s->next.filled))
		return changed(s, s->next.name, report);
	if (*s->overwritten)
		return changed(s, s->overwritten, report);
	rc = verify_tail(s, &s->tail, report);
	space_update_reserve(s);
	return rc ? rc : verify_full_segments(s, report);
}

void verify_before_write(struct store *s)
{
	if (s->folder.fd >= 0 && s->tail.len && !*s->overwritten && !file_has_tail(s->file.fd, &s->tail))
		store_segment_name(s->overwritten, s->file.segment);
}

void verify_remember(struct store *s, const struct piece *piece, const char *bytes)
{
	struct tail *tail = &s->tail;

	tail->end = (struct store_pos){ piece->segment, piece->offset + (uint32_t)piece->len };
	tail->len = piece->len < sizeof(tail->bytes) ? piece->len : sizeof(tail->bytes);
	memcpy(tail->bytes, bytes + piece->len - tail->len, tail->len);
}
