/* aside: see aside.h. */
#include "lib/format/log/aside.h"
#include "lib/base/err.h"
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
#define MOVED_NAME "damaged"
#define STAMP_NAME "rejoined"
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

bool aside_is_data_file(const char *name)
{
	return store_segment_number(name) || store_snapshot_index(name, ".snapshot") || !strcmp(name, STORE_MANIFEST_NAME);
}

static void visit_name(void *ctx, const char *name)
{
	struct visit *v = ctx;

	if (!v->rc && aside_is_data_file(name))
		v->rc = v->file(v, name);
}

static int visit_files(struct folder *f, int (*file)(struct visit *, const char *), void *ctx, struct store_report *report)
{
	struct visit v = { f, file, ctx, report, 0 };

	return folder_list(f, visit_name, &v) ? folder_fail(f, "read", nullptr, report) : v.rc;
}

/* --- Markers --- */

/* Reads the name of the subdirectory.  Returns false if the file is missing, or is not a whole marker. */
static bool read_marker(int directory, const char *path, char name[static FOLDER_NAME_BYTES_MAX])
{
	char line[MARKER_BYTES];
	int fd = regular_open(directory, path, O_RDONLY);
	ssize_t got = fd < 0 ? -1 : read(fd, line, sizeof(line) - 1);

	if (fd >= 0)
		close(fd);
	if (got < 1 || !record_whole(line, (size_t)got - 1))
		return false;
	line[got] = '\0';
	return sscanf(line + RECORD_HEAD_BYTES, RECORD_BEGIN "%47[a-z0-9.-]", name) == 1 && *name != '.';
}

static bool has_regular_file(const char *path, const char *name)
{
	char file[PATH_MAX + sizeof(MOVING_MARKER)];

	snprintf(file, sizeof(file), "%s/%s", path, name);
	return !access(file, F_OK) && !is_irregular_file(AT_FDCWD, file);
}

bool aside_is_moving(const char *path)
{
	return has_regular_file(path, MOVING_MARKER);
}

bool aside_is_marked(const char *path)
{
	return has_regular_file(path, ASIDE_MARKER) || aside_is_moving(path);
}

int aside_check_markers(const struct folder *f, struct store_report *report)
{
	static const char *const names[] = { ASIDE_MARKER, MOVING_MARKER };

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (is_irregular_file(f->fd, names[i])) {
			folder_say(f, names[i], report, " is not a regular file");
			return STORE_ECORRUPT;
		}
	return 0;
}

/* Writes a file whose record names a subdirectory. */
static int write_marker(struct folder *f, const char *file, const char *name, struct store_report *report)
{
	char json[MARKER_BYTES - RECORD_EXTRA_BYTES], line[MARKER_BYTES];
	int len = snprintf(json, sizeof(json), RECORD_BEGIN "%s\"}", name), rc = 0;
	const char *end = store_snapshot_line(line, json, (size_t)len);
	int fd = folder_open(f, file, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW);

	if (fd < 0 || file_write(fd, line, (size_t)(end - line), 0) || folder_flush(f, fd) || folder_flush_names(f))
		rc = folder_fail(f, "write", file, report);
	if (fd >= 0)
		close(fd);
	return rc;
}

/* Opens the subdirectory without a lock.  Close it with close_subdirectory, also after a failure. */
static bool open_subdirectory(const struct folder *f, const char *name, struct folder *sub)
{
	struct buf path = {};

	buf_printf(&path, "%s/%s%c", f->path, name, '\0');
	*sub = (struct folder){ .path = path.at, .fd = openat(f->fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) };
	return sub->fd >= 0;
}

static void close_subdirectory(struct folder *sub)
{
	if (sub->fd >= 0)
		close(sub->fd);
	buf_release(&sub->renamed);
	free(sub->path);
}

/* --- Locating --- */

struct guess {
	struct folder *folder;
	unsigned number;                /* the highest; 0 for the name without a number */
	unsigned candidates;
};

static int stop_at_file(struct visit *v, const char *name)
{
	(void)v;
	(void)name;
	return 1;
}

static void consider_subdirectory(void *ctx, const char *name)
{
	struct guess *guess = ctx;
	struct store_report ignored;
	struct folder sub;
	unsigned number = 0;
	char rest;

	if (strcmp(name, MOVED_NAME) != 0 && sscanf(name, MOVED_NAME ".%9u%c", &number, &rest) != 1)
		return;
	if (open_subdirectory(guess->folder, name, &sub) && visit_files(&sub, stop_at_file, nullptr, &ignored)) {
		guess->number = number > guess->number ? number : guess->number;
		guess->candidates++;
	}
	close_subdirectory(&sub);
}

/* A marker that was created by hand, or on a full disk, is empty.  An irregular one may have had a record. */
static bool has_content(int directory, const char *path)
{
	struct stat st;

	return !fstatat(directory, path, &st, 0) && (st.st_size > 0 || !S_ISREG(st.st_mode));
}

struct aside_place aside_locate(const char *path)
{
	struct folder f = { .fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) };
	struct aside_place place = { .is_moving = has_content(f.fd, MOVING_MARKER) };
	const char *marker = place.is_moving ? MOVING_MARKER : ASIDE_MARKER;
	struct guess guess = { .folder = &f };

	if (!read_marker(f.fd, marker, place.name)) {
		place.is_guess = has_content(f.fd, marker);
		if (place.is_guess)
			(void)!folder_list(&f, consider_subdirectory, &guess);
		place.is_ambiguous = guess.candidates > 1;
		snprintf(place.name, sizeof(place.name), guess.number ? MOVED_NAME ".%u" : MOVED_NAME, guess.number);
	}
	if (f.fd >= 0)
		close(f.fd);
	return place;
}

/* --- Making room --- */

/* Deleting a symbolic link does not free the blocks of its target. */
static int add_size(struct visit *v, const char *name)
{
	int64_t size = is_symbolic_link(v->folder->fd, name) ? 0 : folder_size(v->folder, name);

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

	if (!strcmp(name, STORE_MANIFEST_NAME) || is_symbolic_link(v->folder->fd, name))
		return 0;
	if (!*least || (order ? order : strcmp(name, least)) < 0)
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
static int make_room(struct folder *f, aside_deleted_fn *deleted, struct store_report *report)
{
	struct aside_files kept;
	uint64_t bytes = 0;
	int rc;

	(void)folder_remove(f, STORE_RESERVE_NAME);
	for (aside_find(f, &kept); lacks_room(f, 0) && *kept.oldest && !aside_delete(f, kept.oldest, report); aside_find(f, &kept))
		deleted(f->path, kept.oldest);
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
		else
			deleted(f->path, name);
	}
	return rc;
}

/* --- Moving --- */

/* An existing subdirectory may be the operator's. */
static int make_subdirectory(struct folder *f, char name[static FOLDER_NAME_BYTES_MAX], struct store_report *report)
{
	snprintf(name, FOLDER_NAME_BYTES_MAX, MOVED_NAME);
	for (unsigned number = 2; mkdirat(f->fd, name, SUBDIRECTORY_MODE); number++) {
		if (errno != EEXIST)
			return folder_fail(f, "make", name, report);
		snprintf(name, FOLDER_NAME_BYTES_MAX, MOVED_NAME ".%u", number);
	}
	return folder_flush_names(f) ? folder_fail(f, "flush", nullptr, report) : 0;
}

/* Step 1.  A node that is restarted on a full disk must not leave another subdirectory each time. */
static int begin_move(struct folder *f, char name[static FOLDER_NAME_BYTES_MAX], struct store_report *report)
{
	char recorded[FOLDER_NAME_BYTES_MAX];

	if (make_subdirectory(f, name, report))
		return STORE_ESYSTEM;
	if (!write_marker(f, MOVING_MARKER, name, report))
		return 0;
	if (!read_marker(f->fd, MOVING_MARKER, recorded))
		(void)unlinkat(f->fd, name, AT_REMOVEDIR);
	return STORE_ESYSTEM;
}

/* A relative link needs another text in the subdirectory.  A crash may leave both links, and the move is then repeated. */
static int move_link(const struct folder *from, const struct folder *to, const char *name)
{
	char target[sizeof("../") + PATH_MAX] = "../", *text = target + strlen(target);

	if (readlinkat(from->fd, name, text, PATH_MAX) < 0)
		return -1;
	if (*text == '/')
		return renameat(from->fd, name, to->fd, name);
	if (is_symbolic_link(to->fd, name) && unlinkat(to->fd, name, 0))
		return -1;
	if (symlinkat(target, to->fd, name) || folder_flush_names(to))
		return -1;
	return unlinkat(from->fd, name, 0);
}

/* Moving a directory needs the permission to write to it, but renaming it in place does not. */
static int move_file(struct visit *v, const char *name)
{
	const struct folder *to = v->ctx;

	if (is_symbolic_link(v->folder->fd, name))
		return move_link(v->folder, to, name) ? folder_fail(v->folder, "move", name, v->report) : 0;
	if (!renameat(v->folder->fd, name, to->fd, name))
		return 0;
	if (is_irregular_file(v->folder->fd, name) && !folder_remove(v->folder, name))
		return 0;
	return folder_fail(v->folder, "move", name, v->report);
}

int aside_move(struct folder *f, aside_deleted_fn *deleted, struct store_report *report)
{
	char name[FOLDER_NAME_BYTES_MAX];
	struct folder sub;
	int rc;

	if (!read_marker(f->fd, MOVING_MARKER, name) && (make_room(f, deleted, report) || begin_move(f, name, report)))
		return STORE_ESYSTEM;
	rc = open_subdirectory(f, name, &sub) ? visit_files(f, move_file, &sub, report) : folder_fail(f, "open", name, report);
	if (!rc && (folder_flush_names(&sub) || folder_flush_names(f)))
		rc = folder_fail(f, "flush", nullptr, report);
	close_subdirectory(&sub);
	if (!rc && (folder_rename(f, MOVING_MARKER, ASIDE_MARKER) || folder_flush_names(f)))
		rc = folder_fail(f, "rename", MOVING_MARKER, report);
	return rc;
}

/* --- Keeping and deleting --- */

static int find_unused_name(struct folder *f, char name[static FOLDER_NAME_BYTES_MAX])
{
	struct stat st;

	snprintf(name, FOLDER_NAME_BYTES_MAX, ASIDE_KEPT);
	for (unsigned number = 2; !fstatat(f->fd, name, &st, AT_SYMLINK_NOFOLLOW); number++)
		snprintf(name, FOLDER_NAME_BYTES_MAX, ASIDE_KEPT ".%u", number);
	return errno == ENOENT ? 0 : -1;
}

/* The marker becomes the stamp, so this step needs no block.  After a crash, the stamp also identifies an unrenamed subdirectory. */
static int keep_subdirectory(struct folder *f, struct folder *sub, const char *name, uint64_t now_s, struct store_report *report)
{
	const struct timespec times[2] = { { .tv_sec = (time_t)now_s }, { .tv_sec = (time_t)now_s } };
	char kept[FOLDER_NAME_BYTES_MAX];

	(void)utimensat(f->fd, ASIDE_MARKER, times, 0);         /* otherwise the time counts from step 1 */
	if (renameat(f->fd, ASIDE_MARKER, sub->fd, STAMP_NAME) || folder_flush_names(sub))
		return folder_fail(f, "move", ASIDE_MARKER, report);
	if (find_unused_name(f, kept) || folder_rename(f, name, kept))
		return folder_fail(f, "rename", name, report);
	/* If this fails, the subdirectory is never deleted. */
	if (strcmp(kept, ASIDE_KEPT) != 0 && !write_marker(sub, STAMP_NAME, kept, report))
		(void)utimensat(sub->fd, STAMP_NAME, times, 0);
	return 0;
}

int aside_finish(struct folder *f, uint64_t now_s, struct store_report *report)
{
	char name[FOLDER_NAME_BYTES_MAX] = "";
	struct folder sub = { .fd = -1 };
	int rc = 0;

	if (read_marker(f->fd, ASIDE_MARKER, name) && open_subdirectory(f, name, &sub))
		rc = keep_subdirectory(f, &sub, name, now_s, report);
	else if (folder_remove(f, ASIDE_MARKER) && errno != ENOENT)
		rc = folder_fail(f, "remove", ASIDE_MARKER, report);
	close_subdirectory(&sub);
	if (!rc && folder_flush_names(f))
		rc = folder_fail(f, "flush", nullptr, report);
	return rc;
}

/* True if the node has given the subdirectory this name.  Sets *since_s as in struct aside_files. */
static bool has_own_name(const struct folder *f, const struct folder *sub, const char *name, int64_t *since_s)
{
	char recorded[FOLDER_NAME_BYTES_MAX];
	struct stat stamp;

	*since_s = ASIDE_UNFINISHED;
	if (read_marker(f->fd, ASIDE_MARKER, recorded) && !strcmp(name, recorded))
		return true;
	if (fstatat(sub->fd, STAMP_NAME, &stamp, AT_SYMLINK_NOFOLLOW) || !S_ISREG(stamp.st_mode))
		return false;
	*since_s = stamp.st_mtime;
	if (!read_marker(sub->fd, STAMP_NAME, recorded))
		*recorded = '\0';
	if (!strcmp(name, ASIDE_KEPT))
		return strstr(recorded, ASIDE_KEPT ".") != recorded;
	return !strcmp(name, recorded);
}

struct search {
	struct folder *folder;
	struct aside_files *found;
};

static void examine_subdirectory(void *ctx, const char *name)
{
	struct search *s = ctx;
	struct aside_files *found = s->found;
	struct store_report ignored;
	struct folder sub;
	uint64_t bytes = 0;
	int64_t since_s;

	if (strstr(name, MOVED_NAME) != name && strstr(name, ASIDE_KEPT) != name)
		return;
	if (open_subdirectory(s->folder, name, &sub) && has_own_name(s->folder, &sub, name, &since_s)) {
		(void)visit_files(&sub, add_size, &bytes, &ignored);
		found->bytes += bytes;
		if ((bytes || since_s != ASIDE_UNFINISHED) && (!*found->oldest || since_s < found->since_s)) {
			snprintf(found->oldest, sizeof(found->oldest), "%s", name);
			found->since_s = since_s;
		}
	}
	close_subdirectory(&sub);
}

void aside_find(struct folder *f, struct aside_files *found)
{
	struct search search = { .folder = f, .found = found };

	*found = (struct aside_files){};
	if (folder_list(f, examine_subdirectory, &search))
		*found = (struct aside_files){};
}

static int delete_file(struct visit *v, const char *name)
{
	return folder_remove(v->folder, name) ? folder_fail(v->folder, "remove", name, v->report) : 0;
}

int aside_delete(struct folder *f, const char *name, struct store_report *report)
{
	struct folder sub;
	int rc = open_subdirectory(f, name, &sub) ? visit_files(&sub, delete_file, nullptr, report) : folder_fail(f, "open", name, report);

	if (!rc && folder_remove(&sub, STAMP_NAME) && errno != ENOENT)
		rc = folder_fail(&sub, "remove", STAMP_NAME, report);
	close_subdirectory(&sub);
	(void)unlinkat(f->fd, name, AT_REMOVEDIR);      /* it stays if the operator has put files there */
	return rc;
}
