/* aside: see aside.h. */
#include "lib/format/log/aside.h"
#include "lib/base/err.h"
#include "lib/base/json/wire.h"
#include "lib/format/log/inside.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define MOVING_MARKER ASIDE_MARKER ".part"
#define RECORD_BEGIN "{\"aside\":\""
enum {
	MARKER_BYTES = 128,
	SUBDIRECTORY_MODE = 0700,
	START_BYTES = 128 << 10,        /* for the subdirectory, the marker, a manifest and the start of a segment */
};

/* A walk over the store's files in one folder. */
struct visit {
	struct folder *folder;
	int (*file)(struct visit *, const char *name);
	void *ctx;
	struct store_report *report;
	int rc;
};

static void visit_name(void *ctx, const char *name)
{
	struct visit *v = ctx;

	if (!v->rc && (store_segment_number(name) || store_snapshot_index(name, ".snapshot") || !strcmp(name, STORE_MANIFEST_NAME)))
		v->rc = v->file(v, name);
}

static int visit_files(struct folder *f, int (*file)(struct visit *, const char *), void *ctx, struct store_report *report)
{
	struct visit v = { f, file, ctx, report, 0 };

	return folder_list(f, visit_name, &v) ? folder_fail(f, "read", NULL, report) : v.rc;
}

/* --- Markers --- */

/* Reads the name of the subdirectory.  Returns false if the file is missing, or is not a whole marker. */
static bool read_marker(int directory, const char *path, char name[static FOLDER_NAME_BYTES_MAX])
{
	char line[MARKER_BYTES];
	int fd = openat(directory, path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	ssize_t got = fd < 0 ? -1 : read(fd, line, sizeof(line) - 1);

	if (fd >= 0)
		close(fd);
	if (got < 1 || !record_whole(line, (size_t)got - 1))
		return false;
	line[got] = '\0';
	return sscanf(line + RECORD_HEAD_BYTES, RECORD_BEGIN "%47[a-z0-9.]", name) == 1 && *name != '.';
}

bool aside_is_marked(const char *path)
{
	char file[PATH_MAX + sizeof(MOVING_MARKER)];

	snprintf(file, sizeof(file), "%s/" ASIDE_MARKER, path);
	if (!access(file, F_OK))
		return true;
	snprintf(file, sizeof(file), "%s/" MOVING_MARKER, path);
	return !access(file, F_OK);
}

static int write_marker(struct folder *f, const char *name, struct store_report *report)
{
	char json[MARKER_BYTES - RECORD_EXTRA_BYTES], line[MARKER_BYTES];
	int len = snprintf(json, sizeof(json), RECORD_BEGIN "%s\"}", name), rc = 0;
	const char *end = store_snapshot_line(line, json, (size_t)len);
	int fd = folder_open(f, MOVING_MARKER, O_WRONLY | O_CREAT | O_TRUNC);

	if (fd < 0 || file_write(fd, line, (size_t)(end - line), 0) || folder_flush(f, fd) || folder_flush_names(f))
		rc = folder_fail(f, "write", MOVING_MARKER, report);
	if (fd >= 0)
		close(fd);
	return rc;
}

/* Opens the subdirectory without a lock.  Close it with close_subdirectory, also after a failure. */
static bool open_subdirectory(const struct folder *f, const char *name, struct folder *sub)
{
	struct buf path = { 0 };

	buf_printf(&path, "%s/%s%c", f->path, name, '\0');
	*sub = (struct folder){ .path = path.at, .fd = openat(f->fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) };
	return sub->fd >= 0;
}

static void close_subdirectory(struct folder *sub)
{
	if (sub->fd >= 0)
		close(sub->fd);
	free(sub->path);
}

/* --- Making room --- */

static int add_size(struct visit *v, const char *name)
{
	int64_t size = folder_size(v->folder, name);

	*(uint64_t *)v->ctx += size > 0 ? (uint64_t)size : 0;
	return 0;
}

static bool lacks_room(const struct folder *f, uint64_t freeable)
{
	struct statvfs fs;

	return !fstatvfs(f->fd, &fs) && fs.f_blocks && (uint64_t)fs.f_bavail * fs.f_frsize + freeable < START_BYTES;
}

/* The peers can replace a snapshot more surely than the end of the log, so snapshots come first, and old files before new ones. */
static int find_least_useful(struct visit *v, const char *name)
{
	char *least = v->ctx;
	int order = !!store_segment_number(name) - !!store_segment_number(least);

	if (strcmp(name, STORE_MANIFEST_NAME) != 0 && (!*least || (order ? order : strcmp(name, least)) < 0))
		snprintf(least, FOLDER_NAME_BYTES_MAX, "%s", name);
	return 0;
}

/* An empty file needs no block.  As a marker, it keeps a start from loading the files that remain. */
static int write_empty_marker(struct folder *f, struct store_report *report)
{
	int fd = folder_open(f, MOVING_MARKER, O_WRONLY | O_CREAT);

	if (fd >= 0)
		close(fd);
	return fd < 0 || folder_flush_names(f) ? folder_fail(f, "write", MOVING_MARKER, report) : 0;
}

/* Deletes no file if even all of them would not free enough. */
static int make_room(struct folder *f, struct store_report *report)
{
	uint64_t bytes = 0;
	int rc;

	(void)folder_remove(f, STORE_RESERVE_NAME);
	if (!lacks_room(f, 0))
		return 0;
	rc = visit_files(f, add_size, &bytes, report);
	if (rc || lacks_room(f, bytes))
		return rc;
	rc = write_empty_marker(f, report);
	while (!rc && lacks_room(f, 0)) {
		char name[FOLDER_NAME_BYTES_MAX] = "";

		rc = visit_files(f, find_least_useful, name, report);
		if (rc || !*name)
			break;
		if (folder_remove(f, name) || folder_flush_names(f))
			rc = folder_fail(f, "remove", name, report);
	}
	return rc;
}

/* --- Moving --- */

/* An existing subdirectory may be the operator's. */
static int make_subdirectory(struct folder *f, char name[static FOLDER_NAME_BYTES_MAX], struct store_report *report)
{
	snprintf(name, FOLDER_NAME_BYTES_MAX, "damaged");
	for (unsigned number = 2; mkdirat(f->fd, name, SUBDIRECTORY_MODE); number++) {
		if (errno != EEXIST)
			return folder_fail(f, "make", name, report);
		snprintf(name, FOLDER_NAME_BYTES_MAX, "damaged.%u", number);
	}
	return folder_flush_names(f) ? folder_fail(f, "flush", NULL, report) : 0;
}

/* Step 1.  A node that is restarted on a full disk must not leave another subdirectory each time. */
static int begin_move(struct folder *f, char name[static FOLDER_NAME_BYTES_MAX], struct store_report *report)
{
	char recorded[FOLDER_NAME_BYTES_MAX];

	if (make_room(f, report) || make_subdirectory(f, name, report))
		return STORE_ESYSTEM;
	if (!write_marker(f, name, report))
		return 0;
	if (!read_marker(f->fd, MOVING_MARKER, recorded))
		(void)unlinkat(f->fd, name, AT_REMOVEDIR);
	return STORE_ESYSTEM;
}

static int move_file(struct visit *v, const char *name)
{
	const struct folder *to = v->ctx;

	return renameat(v->folder->fd, name, to->fd, name) ? folder_fail(v->folder, "move", name, v->report) : 0;
}

int aside_move(struct folder *f, struct store_report *report)
{
	char name[FOLDER_NAME_BYTES_MAX];
	struct folder sub;
	int rc;

	if (!read_marker(f->fd, MOVING_MARKER, name) && begin_move(f, name, report))
		return STORE_ESYSTEM;
	rc = open_subdirectory(f, name, &sub) ? visit_files(f, move_file, &sub, report) : folder_fail(f, "open", name, report);
	if (!rc && (folder_flush_names(&sub) || folder_flush_names(f)))
		rc = folder_fail(f, "flush", NULL, report);
	close_subdirectory(&sub);
	if (!rc && (folder_rename(f, MOVING_MARKER, ASIDE_MARKER) || folder_flush_names(f)))
		rc = folder_fail(f, "rename", MOVING_MARKER, report);
	return rc;
}

int aside_resume(struct folder *f, struct store_report *report)
{
	struct stat st;

	return f->fd < 0 || fstatat(f->fd, MOVING_MARKER, &st, 0) ? 0 : aside_move(f, report);
}

/* --- Deleting --- */

uint64_t aside_bytes(struct folder *f)
{
	char name[FOLDER_NAME_BYTES_MAX];
	struct store_report ignored;
	struct folder sub;
	uint64_t bytes = 0;

	if (!read_marker(f->fd, ASIDE_MARKER, name))
		return 0;
	if (open_subdirectory(f, name, &sub))
		(void)visit_files(&sub, add_size, &bytes, &ignored);
	close_subdirectory(&sub);
	return bytes;
}

static int delete_file(struct visit *v, const char *name)
{
	return folder_remove(v->folder, name) ? folder_fail(v->folder, "remove", name, v->report) : 0;
}

int aside_delete(struct folder *f, bool keeps_marker, struct store_report *report)
{
	char name[FOLDER_NAME_BYTES_MAX];
	struct folder sub;
	int rc = 0;

	if (read_marker(f->fd, ASIDE_MARKER, name)) {
		if (open_subdirectory(f, name, &sub))
			rc = visit_files(&sub, delete_file, NULL, report);
		close_subdirectory(&sub);
		(void)unlinkat(f->fd, name, AT_REMOVEDIR);      /* it stays if the operator has put files there */
	}
	if (rc || keeps_marker)
		return rc;
	if ((folder_remove(f, ASIDE_MARKER) && errno != ENOENT) || folder_flush_names(f))
		return folder_fail(f, "remove", ASIDE_MARKER, report);
	return 0;
}

/* --- Inspecting --- */

struct inspection {
	struct store owner;             /* only its folder, kind and id are set */
	aside_record_fn *record;
	void *ctx;
};

static int inspect_record(struct visit *v, const char *name, const char *json, size_t len)
{
	struct inspection *i = v->ctx;
	struct own_header header;

	if (own_header_read(&header, json, len))
		return own_header_check(&i->owner, &header, name, v->report);
	if (manifest_is_foreign(&i->owner, json, len)) {
		folder_say(v->folder, name, v->report, " belongs to another node");
		return STORE_EOTHER;
	}
	i->record(i->ctx, json, len);
	return 0;
}

/* A read error ends a file. */
static int inspect_file(struct visit *v, const char *name)
{
	bool is_snapshot = store_snapshot_index(name, ".snapshot");
	int fd = folder_open(v->folder, name, O_RDONLY | O_NONBLOCK);
	struct line_reader lines;
	int status, rc = 0;
	char *line;
	size_t len;

	if (fd < 0)
		return 0;
	line_init(&lines, STORE_LINE_BYTES_MAX);
	do {
		status = file_next_line(&lines, fd, &line, &len);
		if (status == LINE_WHOLE && record_whole(line, len))
			rc = inspect_record(v, name, line + RECORD_HEAD_BYTES, len - RECORD_HEAD_BYTES);
	} while (status > LINE_NONE && !rc && !is_snapshot);
	line_release(&lines);
	close(fd);
	return rc;
}

int aside_inspect(struct folder *f, const char *kind, const char *id, aside_record_fn *record, void *ctx, struct store_report *report)
{
	struct inspection *i = must_calloc(1, sizeof(*i));
	int rc;

	i->owner.folder.path = f->path;
	i->owner.kind = must_strdup(kind);
	i->owner.id_json = store_id_json(id);
	i->record = record;
	i->ctx = ctx;
	rc = visit_files(f, inspect_file, i, report);
	free(i->owner.kind);
	free(i->owner.id_json);
	free(i);
	return rc;
}
