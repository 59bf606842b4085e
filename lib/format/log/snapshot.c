/*
 * snapshot: files `0000000000000100.snapshot` of records, the last of which counts the others.
 *
 * A snapshot has another name until all of it is on the disk, so that one with its name is whole.
 */
#include "lib/format/log/inside.h"
#include "lib/base/err.h"
#include "lib/core/kit/digits.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define INDEX_MAX UINT64_C(9999999999999999)

/* Sent to the disk as it is written: a flush of the log does not then wait for a hundred megabytes. */
enum { SEND_BYTES = 1 << 20 };

const char snapshot_crlf[] = "the line ends in CR LF: convert the file back, for instance with dos2unix";

struct store_writer {
	struct store *store;
	struct snapshot_file file;
	uint64_t lines;
};

void snapshot_name(char name[FOLDER_NAME_BYTES_MAX], uint64_t index, const char *ending)
{
	assert(index > 0 && index <= INDEX_MAX);
	snprintf(name, FOLDER_NAME_BYTES_MAX, "%016" PRIu64 "%s", index, ending);
}

uint64_t store_snapshot_index(const char *name, const char *ending)
{
	char same[FOLDER_NAME_BYTES_MAX];
	uint64_t index;

	if (!digits_read(name, NULL, &index) || index == 0 || index > INDEX_MAX)
		return 0;
	snapshot_name(same, index, ending);
	return strcmp(name, same) ? 0 : index;
}

/* --- Writing --- */

int snapshot_file_open(struct store *s, struct snapshot_file *f, uint64_t index, const char *ending,
		       struct store_report *report)
{
	*f = (struct snapshot_file){ .index = index };
	snapshot_name(f->name, index, ending);
	f->fd = folder_open(&s->folder, f->name, O_WRONLY | O_CREAT | O_TRUNC);
	return f->fd < 0 ? folder_fail(&s->folder, "make", f->name, report) : 0;
}

/* On a file system that cannot the flush at the end does all of it. */
static bool cannot_send(int error)
{
	return error == EINVAL || error == ENOSYS || error == ESPIPE;
}

int snapshot_file_write(struct store *s, struct snapshot_file *f, const char *p, size_t n,
			struct store_report *report)
{
	if (file_write(f->fd, p, n, f->bytes))
		return folder_fail(&s->folder, "write", f->name, report);
	f->bytes += n;
	if (s->folder.fd < 0 || f->bytes - f->started < SEND_BYTES)
		return 0;
	if (sync_file_range(f->fd, (off_t)f->started, (off_t)(f->bytes - f->started),
			    SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) && !cannot_send(errno))
		return folder_fail(&s->folder, "flush", f->name, report);
	f->started = f->bytes;
	return 0;
}

void snapshot_file_abandon(struct store *s, struct snapshot_file *f)
{
	if (f->fd < 0)
		return;
	folder_remove(&s->folder, f->name);
	store_close_file(s, f->fd);
	f->fd = -1;
}

int snapshot_file_publish(struct store *s, struct snapshot_file *f, struct store_report *report)
{
	char name[FOLDER_NAME_BYTES_MAX], *part = f->name;
	struct manifest manifest;
	int rc = sum_before_rename(s, f, report), replaced;

	if (rc) {
		snapshot_file_abandon(s, f);
		report->no_room = false;        /* the manifest in memory has changed */
		return rc;
	}
	snapshot_name(name, f->index, ".snapshot");
	/* A file of this name is freed in steps, which must not begin before the rename is durable. */
	replaced = folder_open(&s->folder, name, O_RDONLY);
	s->publications++;
	if (folder_flush(&s->folder, f->fd))
		rc = folder_fail(&s->folder, "flush", part, report);
	else if (origin_keep_foreign(s, name) < 0 || folder_rename(&s->folder, part, name))
		rc = folder_fail(&s->folder, "rename", part, report);
	s->publications++;
	if (rc) {
		store_close_file(s, replaced);
		snapshot_file_abandon(s, f);
		return rc;
	}
	rc = file_flush_names(s, report);
	if (!rc)
		store_close_file(s, replaced);
	else if (replaced >= 0)
		close(replaced);
	close(f->fd);
	f->fd = -1;
	if (!rc && f->index > s->snapshot_newest)
		s->snapshot_newest = f->index;
	manifest = needed_for_snapshot(s, f->index);
	manifest.sum = sum_of_snapshot(f->index, f->sum);
	if (!rc)
		rc = manifest_raise(s, manifest, report);
	report->no_room = false;        /* the file has its name, so it cannot be abandoned */
	return rc;
}

int store_snapshot_create(struct store *s, uint64_t index, struct store_writer **out, struct store_report *report)
{
	struct store_writer *w = must_calloc(1, sizeof(*w));
	int rc;

	w->store = s;
	rc = snapshot_file_open(s, &w->file, index, ".snapshot.part", report);
	if (rc)
		free(w);
	else
		*out = w;
	return rc;
}

int store_snapshot_create_in_memory(struct store *s, uint64_t index, struct store_writer **out,
				    struct store_report *report)
{
	struct snapshot_file file = { .index = index, .name = "(a snapshot in memory)" };

	file.fd = memfd_create("snapshot", MFD_CLOEXEC);
	if (file.fd < 0)
		return folder_fail(&s->folder, "make", file.name, report);
	*out = must_calloc(1, sizeof(**out));
	**out = (struct store_writer){ .store = s, .file = file };
	return 0;
}

int store_writer_write(struct store_writer *w, const char *lines, size_t len, struct store_report *report)
{
	const char *end = lines + len;
	uint64_t count = w->lines, sum = w->file.sum;

	for (const char *p = lines; p < end; count++) {
		if (count)
			sum += sum_hash(p);
		p = memchr(p, '\n', (size_t)(end - p));
		assert(p);
		p++;
	}
	w->lines = count;
	w->file.sum = sum;
	return snapshot_file_write(w->store, &w->file, lines, len, report);
}

static size_t end_record(char out[64], uint64_t lines)
{
	return (size_t)snprintf(out, 64, "{\"end\":true,\"lines\":%" PRIu64 "}", lines);
}

static int write_end(struct store_writer *w, struct store_report *report)
{
	char json[64], line[64 + RECORD_EXTRA_BYTES];
	const char *end = store_snapshot_line(line, json, end_record(json, w->lines));

	return snapshot_file_write(w->store, &w->file, line, (size_t)(end - line), report);
}

int store_writer_detach(struct store_writer *w, struct store_report *report)
{
	int rc = write_end(w, report), fd = w->file.fd;

	if (rc)
		store_close_file(w->store, fd);
	free(w);
	return rc ? rc : fd;
}

int store_writer_finish(struct store_writer *w, uint64_t *bytes, struct store_report *report)
{
	int rc = write_end(w, report);

	*bytes = w->file.bytes;
	if (!rc)
		rc = snapshot_file_publish(w->store, &w->file, report);
	store_writer_abandon(w);
	return rc;
}

void store_writer_abandon(struct store_writer *w)
{
	snapshot_file_abandon(w->store, &w->file);
	free(w);
}

/* --- Reading --- */

const char *snapshot_lines_next(struct snapshot_lines *l, size_t *len)
{
	char expected[64], *line;

	l->byte += l->given;
	l->lines += l->given > 0;
	l->given = 0;
	while (!l->why) {
		enum line_status status = line_next(&l->reader, &line, len);

		if (status == LINE_NONE)
			return NULL;
		if (l->ended)
			l->why = "unexpected data after the last record";
		else if (status == LINE_WHOLE && *len && line[*len - 1] == '\r' && record_whole(line, *len - 1))
			l->why = snapshot_crlf;
		else if (status != LINE_WHOLE || !record_whole(line, *len))
			l->why = "the checksum does not match";
		if (l->why)
			return NULL;
		l->given = *len + 1;
		*len -= RECORD_HEAD_BYTES;
		line += RECORD_HEAD_BYTES;
		if (*len < 7 || memcmp(line, "{\"end\":", 7) != 0) {
			l->sum += l->lines ? sum_hash(line - RECORD_HEAD_BYTES) : 0;
			return line;
		}
		l->ended = end_record(expected, l->lines) == *len && !memcmp(expected, line, *len);
		if (l->ended)
			l->byte += l->given;
		else
			l->why = "the line count does not match";
		l->given = 0;
	}
	return NULL;
}

const char *store_snapshot_misnamed(const char *json, size_t len, uint64_t index)
{
	struct wire_walk w = { json, json + len };
	uint64_t own;

	if (WIRE_TAKE(&w, "{\"backup\":"))
		return "the header belongs to a backup";
	if (WIRE_TAKE(&w, "{\"last_included_index\":") && wire_take_u64(&w, &own) && own != index)
		return "the header belongs to another snapshot";
	return NULL;
}

int store_snapshot_open(struct store *s, uint64_t index, struct store_report *report)
{
	char name[FOLDER_NAME_BYTES_MAX];
	bool is_missing;
	int fd, rc;

	snapshot_name(name, index, ".snapshot");
	fd = folder_open(&s->folder, name, O_RDONLY);
	if (fd >= 0 && origin_check_file(s, fd, name, report)) {
		close(fd);
		return STORE_ECORRUPT;
	}
	if (fd >= 0)
		return fd;
	is_missing = errno == ENOENT;
	rc = folder_fail_input(&s->folder, "open", name, report);
	return is_missing ? STORE_ENONE : rc;
}

int snapshot_lines_end(const struct snapshot_lines *l, const struct store *s, uint64_t index, uint64_t bytes,
		       struct store_report *report)
{
	char name[FOLDER_NAME_BYTES_MAX];

	if (!l->why && l->ended && l->byte == bytes)
		return 0;
	snapshot_name(name, index, ".snapshot");
	folder_say(&s->folder, name, report, ", line %" PRIu64 ", byte %" PRIu64 ": %s", l->lines + 1 + l->ended,
		   l->byte, l->why ? l->why : "the last record is missing");
	return STORE_ECORRUPT;
}

void store_snapshot_leave(struct store *s)
{
	store_close_file(s, s->load.fd);
	line_release(&s->load.lines.reader);
	s->load = (struct snapshot_load){ .fd = -1 };
}

static int begin_load(struct store *s, uint64_t index, struct store_report *report)
{
	struct stat st;
	uint64_t publications = s->publications;
	int fd = store_snapshot_open(s, index, report);

	if (fd < 0)
		return fd;
	s->load = (struct snapshot_load){
		.fd = fd, .index = index, .size = fstat(fd, &st) ? 0 : (uint64_t)st.st_size, .publications = publications,
	};
	line_init(&s->load.lines.reader, STORE_LINE_BYTES_MAX);
	return 0;
}

int store_snapshot_load(struct store *s, uint64_t index, store_line_fn *take, void *ctx, struct store_report *report)
{
	struct snapshot_lines *lines = &s->load.lines;
	char name[FOLDER_NAME_BYTES_MAX];
	const char *why = NULL;
	ssize_t n = 1;
	int rc = s->load.fd < 0 ? begin_load(s, index, report) : 0;

	if (rc)
		return rc;
	assert(s->load.index == index);
	snapshot_name(name, index, ".snapshot");
	while (rc == 0 && !lines->why && n > 0) {
		const char *json;
		size_t len;

		while (rc == 0 && (json = snapshot_lines_next(lines, &len)))
			rc = take(ctx, json, len, &why);
		if (rc == STORE_ECORRUPT)
			lines->why = why ? why : "the record is invalid";
		if (rc == 0 && !lines->why) {
			/* In memory, every reader of the file moves the same offset. */
			n = lseek(s->load.fd, (off_t)s->load.read, SEEK_SET);
			n = n < 0 ? n : line_read(&lines->reader, s->load.fd);
			s->load.read += n > 0 ? (uint64_t)n : 0;
		}
	}
	if (rc > 0)
		return rc;
	if (n < 0)
		rc = folder_fail_input(&s->folder, "read", name, report);
	else if (rc == 0 || rc == STORE_ECORRUPT)
		rc = snapshot_lines_end(lines, s, index, s->load.read, report);
	if (!rc)
		rc = sum_check(s, index, lines->sum, s->load.publications, report);
	if (!rc)
		sum_note_load(s, index, lines->sum);
	store_snapshot_leave(s);
	return rc;
}

ssize_t store_snapshot_chunk(struct store *s, uint64_t index, uint64_t offset, char *out, size_t cap,
			     struct store_report *report)
{
	char name[FOLDER_NAME_BYTES_MAX];
	int fd = store_snapshot_open(s, index, report);
	ssize_t n;

	if (fd < 0)
		return fd;
	n = pread(fd, out, cap, (off_t)offset);
	snapshot_name(name, index, ".snapshot");
	if (n < 0)
		n = folder_fail(&s->folder, "read", name, report);
	store_close_file(s, fd);
	return n;
}

/* --- All of them --- */

int store_snapshot_newest(struct store *s, uint64_t *index, uint64_t *bytes)
{
	uint64_t newest = s->snapshot_newest;
	int64_t size;
	char name[FOLDER_NAME_BYTES_MAX];

	if (!newest)
		return STORE_ENONE;
	snapshot_name(name, newest, ".snapshot");
	size = folder_size(&s->folder, name);
	if (size < 0 && !folder_blames_file(errno))
		return STORE_ESYSTEM;
	*index = newest;
	*bytes = size < 0 ? 0 : (uint64_t)size;         /* store_snapshot_load reports a file that cannot be opened */
	return 0;
}

bool store_snapshot_changed(struct store *s, uint64_t index, uint64_t bytes)
{
	char name[FOLDER_NAME_BYTES_MAX];
	struct stat st;
	bool modified;

	if (s->folder.fd < 0)
		return false;
	snapshot_name(name, index, ".snapshot");
	if (fstatat(s->folder.fd, name, &st, 0) || (uint64_t)st.st_size != bytes)
		return true;
	modified = s->seen_snapshot == index && s->seen_changed_ns != verify_changed_ns(&st);
	s->seen_snapshot = index;
	s->seen_changed_ns = verify_changed_ns(&st);
	return modified;
}

struct dropping {
	struct store *store;
	uint64_t before;
	struct store_report *report;
	int rc;
};

static void drop(void *ctx, const char *name)
{
	struct dropping *d = ctx;
	uint64_t index = store_snapshot_index(name, ".snapshot");

	if (index && index < d->before && deletion_remove(d->store, name))
		d->rc = folder_fail(&d->store->folder, "remove", name, d->report);
}

int store_snapshot_drop_before(struct store *s, uint64_t index, struct store_report *report)
{
	struct dropping d = { .store = s, .before = index, .report = report };

	if (index > s->snapshot_newest)
		s->snapshot_newest = 0;
	if (folder_list(&s->folder, drop, &d))
		return folder_fail(&s->folder, "read", NULL, report);
	return d.rc;
}
