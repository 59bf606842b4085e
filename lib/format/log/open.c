/*
 * open: the folder, what is in it and whose it is.
 */
#include "lib/format/log/inside.h"
#include "lib/base/durable.h"
#include "lib/base/err.h"
#include "lib/base/json/text.h"
#include "lib/core/kit/digits.h"
#include "lib/format/log/aside.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

void store_segment_name(char name[FOLDER_NAME_BYTES_MAX], uint32_t number)
{
	snprintf(name, FOLDER_NAME_BYTES_MAX, "%08" PRIu32 ".log", number);
}

uint32_t store_segment_number(const char *name)
{
	char same[FOLDER_NAME_BYTES_MAX];
	uint64_t number;

	if (!digits_read(name, NULL, &number) || number == 0 || number >= UINT32_MAX)
		return 0;
	store_segment_name(same, (uint32_t)number);
	return strcmp(name, same) ? 0 : (uint32_t)number;
}

static void take_name(void *ctx, const char *name)
{
	struct store *s = ctx;
	uint32_t number = store_segment_number(name);
	uint64_t snapshot = store_snapshot_index(name, ".snapshot");

	if (number && (!s->first_file || number < s->first_file))
		s->first_file = number;
	if (number && number >= s->manifest.first)
		store_segment_add(s, number, 0);
	if (snapshot > s->snapshot_newest)
		s->snapshot_newest = snapshot;
}

static int by_number(const void *a, const void *b)
{
	const struct segment *one = a, *two = b;

	return (one->number > two->number) - (one->number < two->number);
}

/* The first line of the oldest needed segment says whose the log is; where it is damaged store_replay tells. */
static int read_owner(struct store *s, struct store_report *report)
{
	char name[FOLDER_NAME_BYTES_MAX], *line;
	struct own_header h;
	size_t len;
	int fd, status, rc = 0;

	store_segment_name(name, s->segment[0].number);
	fd = folder_open(&s->folder, name, O_RDONLY);
	if (fd < 0)
		return folder_fail_input(&s->folder, "open", name, report);
	line_init(&s->lines, STORE_LINE_BYTES_MAX);
	status = file_next_line(&s->lines, fd, &line, &len);
	if (status < 0)
		rc = folder_fail_input(&s->folder, "read", name, report);
	else if (status == LINE_WHOLE && record_whole(line, len) &&
		 own_header_read(&h, line + RECORD_HEAD_BYTES, len - RECORD_HEAD_BYTES)) {
		s->fresh = false;
		rc = own_header_check(s, &h, NULL, report);
		if (!rc && h.cluster.p && !s->cluster) {
			s->cluster = must_calloc(h.cluster.len + 1, 1);
			memcpy(s->cluster, h.cluster.p, h.cluster.len);
		}
	}
	line_release(&s->lines);
	close(fd);
	return rc;
}

/* True if the bytes after the checksum start like those of a manifest, as far as there are any. */
static bool starts_like_manifest(const char *start, ssize_t len)
{
	static const char first[] = "{\"first\":";

	return len > RECORD_HEAD_BYTES && !memcmp(start + RECORD_HEAD_BYTES, first, MIN((size_t)len - RECORD_HEAD_BYTES, strlen(first)));
}

/* A damaged manifest keeps its size or its start.  A reserve has only zeros. */
static bool is_foreign(struct store *s, const char *name)
{
	static const char zeros[MANIFEST_BYTES];
	char start[MANIFEST_BYTES];
	struct stat st;
	ssize_t len;
	int fd;

	if (fstatat(s->folder.fd, name, &st, AT_SYMLINK_NOFOLLOW))
		return false;
	if (!S_ISREG(st.st_mode))
		return true;
	if (!strcmp(name, STORE_MANIFEST_NAME) && st.st_size == MANIFEST_BYTES)
		return false;
	fd = folder_open(&s->folder, name, O_RDONLY);
	if (fd < 0)
		return false;
	len = pread(fd, start, sizeof(start), 0);
	close(fd);
	if (!strcmp(name, STORE_MANIFEST_NAME) && starts_like_manifest(start, len))
		return false;
	return len > 0 && memcmp(start, zeros, (size_t)len) != 0;
}

/* A directory without a log may be the user's, so a file there may have one of the store's names by chance. */
static int check_names(struct store *s, struct store_report *report)
{
	static const char *const names[] = { STORE_MANIFEST_NAME, STORE_RESERVE_NAME };

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (is_foreign(s, names[i])) {
			folder_say(&s->folder, names[i], report, " is not a node's file: move it, or use another directory");
			return STORE_EOTHER;
		}
	return 0;
}

static int look_around(struct store *s, struct store_report *report)
{
	int rc = manifest_read(s, report);

	if (rc)
		return rc;
	if (folder_list(&s->folder, take_name, s))
		return folder_fail(&s->folder, "read", NULL, report);
	if (s->segments)
		qsort(s->segment, s->segments, sizeof(*s->segment), by_number);
	needed_skip_segments(s);
	if (s->segments) {
		rc = read_owner(s, report);
		if (rc)
			return rc;
	}
	if (s->first_file || s->snapshot_newest) {
		rc = origin_check_directory(s, report);
		if (rc)
			return rc;
	}
	if (s->folder.fd >= 0 && aside_check_markers(&s->folder, report))
		return STORE_ECORRUPT;
	if (s->snapshot_newest && !s->segments) {
		folder_say(&s->folder, NULL, report, " has snapshots but no log");
		return STORE_ECORRUPT;
	}
	if (!s->first_file && s->folder.fd >= 0 && check_names(s, report))
		return STORE_EOTHER;
	if (s->snapshot_newest || s->manifest.last)
		s->fresh = false;
	/* Whoever made it may have died before its name was on the disk. */
	if (s->fresh && s->folder.path && durable_name(s->folder.path))
		return folder_fail(&s->folder, "flush the parent directory of", NULL, report);
	return 0;
}

char *store_id_json(const char *text)
{
	size_t len = strlen(text);
	char *json = must_malloc(6 * len + 3);

	json[json_escape(text, len, json)] = '\0';
	return json;
}

int store_open(struct store **out, const struct store_options *o, struct store_report *report)
{
	struct store *s = must_calloc(1, sizeof(*s));
	int rc;

	assert(!o->segment_bytes || o->segment_bytes >= STORE_SEGMENT_BYTES_MIN);
	assert(o->segment_bytes <= STORE_SEGMENT_BYTES_MAX);
	report->text[0] = '\0';
	if (strlen(o->id) + (o->cluster ? strlen(o->cluster) : 0) > STORE_HEADER_BYTES_MAX) {
		snprintf(report->text, sizeof(report->text),
			 "the node name and the member list are too long for the log header");
		free(s);
		return STORE_EFULL;
	}
	rc = folder_init(&s->folder, o->dir, report);
	if (rc) {
		free(s);
		return rc;
	}
	s->kind = must_strdup(o->kind);
	s->id_json = store_id_json(o->id);
	s->cluster = o->cluster && !o->cluster_if_new ? must_strdup(o->cluster) : NULL;
	s->segment_bytes = o->segment_bytes ? o->segment_bytes : STORE_SEGMENT_BYTES;
	s->fresh = true;
	s->copy_on_write = space_is_copy_on_write(&s->folder);
	s->file.fd = s->next.fd = s->received.fd = s->load.fd = -1;
	pthread_mutex_init(&s->manifest_lock, NULL);
	pthread_mutex_init(&s->reserve_lock, NULL);
	pthread_mutex_init(&s->needs_lock, NULL);
	deletion_init(&s->deletions);
	origin_init(&s->origins);
	rc = look_around(s, report);
	if (o->cluster && !s->cluster)
		s->cluster = must_strdup(o->cluster);
	if (rc)
		store_close(s);
	else
		*out = s;
	return rc;
}

struct folder *store_folder(struct store *s)
{
	return &s->folder;
}

bool store_fresh(const struct store *s)
{
	return s->fresh;
}

const char *store_cluster(const struct store *s)
{
	return s->cluster;
}

static void release_batch(struct batch *b)
{
	buf_release(&b->bytes);
	free(b->piece);
}

void store_close(struct store *s)
{
	snapshot_file_abandon(s, &s->received);
	line_release(&s->received_lines.reader);
	store_snapshot_leave(s);
	store_replay_end(s);
	store_scrub_stop(s);
	/* A damaged directory keeps the segments that an earlier process dropped, because salvage may need them. */
	if (!s->failed && s->has_compacted && manifest_remove_all_dropped(s, &(struct store_report){ 0 }))
		s->failed = true;       /* the next start keeps or removes the files */
	deletion_release(s);
	origin_release(&s->origins);
	pthread_mutex_destroy(&s->manifest_lock);
	pthread_mutex_destroy(&s->reserve_lock);
	pthread_mutex_destroy(&s->needs_lock);
	file_close(&s->file);
	file_close(&s->next);
	release_batch(&s->pending);
	release_batch(&s->flushing);
	buf_release(&s->text);
	folder_release(&s->folder);
	free(s->segment);
	free(s->kind);
	free(s->id_json);
	free(s->cluster);
	free(s);
}
