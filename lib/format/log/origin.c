/* origin: see origin.h. */
#include "lib/format/log/origin.h"
#include "lib/base/err.h"
#include "lib/base/json/scan.h"
#include "lib/base/json/wire.h"
#include "lib/format/log/inside.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Longer lines are entries, which are skipped. */
constexpr size_t LINE_BYTES_MAX = 64 << 10;
/* Lower values mean that the cluster has not agreed on an id. */
constexpr uint64_t LEAST_ID = 2;

/* The ids that are stored in one file.  A number is 0 if the file lacks it. */
struct marks {
	char name[FOLDER_NAME_BYTES_MAX];
	uint64_t label;
	uint64_t cluster_id, restore_id;        /* the last ones */
	uint64_t previous_id;                   /* the cluster id before the last one */
	uint64_t inherited, incarnation;
	bool has_id_record, has_damage;
};

/* --- Reading --- */

static bool is_data_file(const char *name)
{
	return store_segment_number(name) || store_snapshot_index(name, ".snapshot");
}

static void read_segment_record(struct marks *marks, struct wire_walk w)
{
	uint64_t id;

	if (WIRE_TAKE(&w, "{\"cluster_id\":") && wire_take_u64(&w, &id)) {
		if (id != marks->cluster_id && marks->cluster_id >= LEAST_ID)
			marks->previous_id = marks->cluster_id;
		marks->cluster_id = id;
		marks->has_id_record = true;
		if (WIRE_TAKE(&w, ",\"after\":"))
			wire_take_u64(&w, &marks->inherited);
		if (!marks->label && marks->cluster_id >= LEAST_ID)
			marks->label = marks->cluster_id;
	} else if (WIRE_TAKE(&w, "{\"cluster\":")) {
		wire_take_u64(&w, &marks->restore_id);
	} else if (!marks->incarnation && WIRE_TAKE(&w, "{\"incarnation\":")) {
		wire_take_u64(&w, &marks->incarnation);
	}
}

static void read_snapshot_header(struct marks *marks, struct wire_text header)
{
	struct wire_value field[2];
	struct json_scan scan;

	if (json_scan(&scan, header.p, header.len, nullptr, 0, nullptr))
		return;
	wire_body(WIRE_NAMES("cluster_id", "cluster"), header, field);
	wire_u64(&field[0], &marks->cluster_id);
	wire_u64(&field[1], &marks->restore_id);
	marks->label = marks->cluster_id ? marks->cluster_id : marks->restore_id;
}

uint64_t store_snapshot_label(const char *header, size_t len)
{
	struct marks marks = {};

	read_snapshot_header(&marks, (struct wire_text){ header, len });
	return marks.label;
}

/* Reads up to the label, or up to the padding of a `whole` segment.  Other modules report a read error. */
static struct marks read_open_file(int fd, const char *name, bool whole)
{
	bool is_segment = store_segment_number(name);
	struct line_reader lines;
	struct marks marks = {};
	char *line;
	size_t len;

	snprintf(marks.name, sizeof(marks.name), "%s", name);
	line_init(&lines, LINE_BYTES_MAX);
	for (int status; (status = file_next_line(&lines, fd, &line, &len)) > LINE_NONE && len;) {
		bool is_record = status == LINE_WHOLE && record_whole(line, len);

		marks.has_damage |= status == LINE_WHOLE && !is_record;
		if (is_record && is_segment)
			read_segment_record(&marks, (struct wire_walk){ line + RECORD_HEAD_BYTES, line + len });
		else if (is_record)
			read_snapshot_header(&marks, (struct wire_text){ line + RECORD_HEAD_BYTES, len - RECORD_HEAD_BYTES });
		if (!is_segment || (marks.label && !whole))
			break;
	}
	line_release(&lines);
	return marks;
}

static struct marks read_file(struct folder *folder, const char *name, bool whole)
{
	int fd = folder_open(folder, name, O_RDONLY);
	struct marks marks = {};

	if (fd < 0)
		return marks;
	marks = read_open_file(fd, name, whole);
	close(fd);
	return marks;
}

/* The first segments of a restored node can end before the cluster has an id. */
static uint64_t label_or_restore_id(struct marks marks)
{
	return marks.label ? marks.label : marks.restore_id;
}

/* --- Own labels --- */

void origin_init(struct origins *origins)
{
	pthread_mutex_init(&origins->lock, nullptr);
}

void origin_release(struct origins *origins)
{
	pthread_mutex_destroy(&origins->lock);
	free(origins->own);
}

static bool is_own(struct origins *origins, uint64_t label)
{
	bool found = label < LEAST_ID;

	pthread_mutex_lock(&origins->lock);
	for (size_t i = 0; i < origins->count; i++)
		found |= origins->own[i] == label;
	pthread_mutex_unlock(&origins->lock);
	return found;
}

void store_adopt_label(struct store *s, uint64_t label)
{
	struct origins *origins = &s->origins;

	if (is_own(origins, label))
		return;
	pthread_mutex_lock(&origins->lock);
	MUST_RESERVE(origins->own, origins->room, origins->count + 1);
	origins->own[origins->count++] = label;
	pthread_mutex_unlock(&origins->lock);
}

void store_adopt_cluster_id(struct store *s, uint64_t id)
{
	store_adopt_label(s, id);
	if (id >= LEAST_ID)
		s->pending.cluster_id = id;
}

bool origin_adopt_snapshot(struct store *s, const char *name)
{
	uint64_t label = s->folder.fd < 0 ? 0 : read_file(&s->folder, name, false).label;
	bool is_new = !is_own(&s->origins, label);

	store_adopt_label(s, label);
	return is_new;
}

/* --- The start --- */

struct survey {
	struct folder *folder;
	struct marks *file;             /* the segments and snapshots, by name */
	size_t count, room;
	struct marks reference;         /* zeros if no segment has a record of the id */
};

static void add_file(void *ctx, const char *name)
{
	struct survey *survey = ctx;

	if (!is_data_file(name))
		return;
	MUST_RESERVE(survey->file, survey->room, survey->count + 1);
	survey->file[survey->count++] = read_file(survey->folder, name, false);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct marks *)a)->name, ((const struct marks *)b)->name);
}

static int survey_directory(struct survey *survey, struct store_report *report)
{
	size_t newest;

	if (folder_list(survey->folder, add_file, survey))
		return folder_fail(survey->folder, "read", nullptr, report);
	if (survey->count)
		qsort(survey->file, survey->count, sizeof(*survey->file), by_name);
	for (newest = survey->count; newest && !survey->file[newest - 1].has_id_record;)
		newest--;
	if (newest)
		survey->reference = read_file(survey->folder, survey->file[newest - 1].name, true);
	return 0;
}

static int refuse(const struct folder *folder, const char *name, const char *other, struct store_report *report)
{
	folder_say(folder, name, report, " and '%s/%s' belong to different clusters", folder->path, other);
	return STORE_EFOREIGN;
}

/* A restore writes its segments before the directory has an incarnation. */
static bool is_restored_elsewhere(const struct marks *segment, const struct marks *reference)
{
	return !segment->label && segment->inherited && !reference->restore_id && !reference->inherited && !reference->has_damage;
}

static int check_segments(const struct survey *survey, struct store_report *report)
{
	const struct marks *reference = &survey->reference;

	for (size_t i = 0; i < survey->count && reference->has_id_record; i++) {
		const struct marks *file = &survey->file[i];
		uint64_t incarnation;

		if (file->has_id_record && is_restored_elsewhere(file, reference))
			return refuse(survey->folder, file->name, reference->name, report);
		if (!file->has_id_record || !file->label || file->label == reference->label || file->label == reference->cluster_id)
			continue;
		/* The incarnation can follow the label. */
		incarnation = read_file(survey->folder, file->name, true).incarnation;
		if (incarnation && reference->incarnation && incarnation != reference->incarnation)
			return refuse(survey->folder, file->name, reference->name, report);
	}
	return 0;
}

/* The manifest gets a new id after the log, so it may still have the one before. */
static int check_manifest(const struct survey *survey, const struct manifest *manifest, struct store_report *report)
{
	const struct marks *log = &survey->reference;

	if (!manifest->cluster_id || !log->label || manifest->cluster_id == log->cluster_id || manifest->cluster_id == log->previous_id)
		return 0;
	for (size_t i = 0; i < survey->count; i++)
		if (survey->file[i].has_id_record && survey->file[i].label == manifest->cluster_id)
			return 0;
	return refuse(survey->folder, STORE_MANIFEST_NAME, log->name, report);
}

/* Without a manifest, any snapshot may have been listed. */
static bool is_listed(const struct manifest *manifest, uint64_t index)
{
	return !manifest->first || index <= manifest->snapshot || index == manifest->sum.index;
}

/* Damage may hide a record of the reference.  A replay refuses what passes here for that reason alone. */
static bool contradicts_log(const struct marks *log, const struct manifest *manifest, const struct marks *snapshot)
{
	uint64_t index = store_snapshot_index(snapshot->name, ".snapshot");
	bool may_inherit = log->inherited ? index <= log->inherited : log->restore_id || log->has_damage;

	if (snapshot->label == log->cluster_id || snapshot->label == log->restore_id)
		return false;
	return !is_listed(manifest, index) || (log->cluster_id >= LEAST_ID && !may_inherit);
}

static int check_snapshots(const struct survey *survey, const struct manifest *manifest, struct store_report *report)
{
	const struct marks *log = &survey->reference, *first = nullptr;

	for (size_t i = 0; i < survey->count; i++) {
		const struct marks *file = &survey->file[i];

		if (file->has_id_record || !file->label)
			continue;
		if (contradicts_log(log, manifest, file))
			return refuse(survey->folder, file->name, log->has_id_record ? log->name : STORE_MANIFEST_NAME, report);
		/* If the log has lost its id, the snapshots can only be compared with each other. */
		if (log->label || log->restore_id || !file->cluster_id)
			continue;
		if (first && first->cluster_id != file->cluster_id)
			return refuse(survey->folder, file->name, first->name, report);
		first = file;
	}
	return 0;
}

int origin_check_remains(struct folder *folder, const struct manifest *manifest, void (*ignore)(void *ctx, uint64_t index), void *ctx,
			 struct store_report *report)
{
	struct survey survey = { .folder = folder };
	int rc = survey_directory(&survey, report);

	if (!rc)
		rc = check_segments(&survey, report);
	if (!rc)
		rc = check_manifest(&survey, manifest, report);
	for (size_t i = 0; i < survey.count && !rc && survey.reference.label; i++) {
		const struct marks *file = &survey.file[i];

		if (!file->has_id_record && file->label && contradicts_log(&survey.reference, manifest, file))
			ignore(ctx, store_snapshot_index(file->name, ".snapshot"));
	}
	free(survey.file);
	return rc;
}

int origin_check_directory(struct store *s, struct store_report *report)
{
	struct survey survey = { .folder = &s->folder };
	int rc = survey_directory(&survey, report);

	if (!rc)
		rc = check_segments(&survey, report);
	if (!rc)
		rc = check_snapshots(&survey, &s->manifest, report);
	if (!rc)
		rc = check_manifest(&survey, &s->manifest, report);
	/* The replay writes the manifest, once it has made the log durable. */
	if (survey.reference.cluster_id >= LEAST_ID)
		s->manifest.cluster_id = survey.reference.cluster_id;
	for (size_t i = 0; i < survey.count; i++)
		store_adopt_label(s, label_or_restore_id(survey.file[i]));
	store_adopt_label(s, survey.reference.cluster_id);
	store_adopt_label(s, survey.reference.restore_id);
	free(survey.file);
	return rc;
}

/* --- A running store --- */

int origin_check_file(struct store *s, int fd, const char *name, struct store_report *report)
{
	uint64_t label;

	if (s->folder.fd < 0)
		return 0;
	label = label_or_restore_id(read_open_file(fd, name, false));
	(void)lseek(fd, 0, SEEK_SET);
	if (is_own(&s->origins, label))
		return 0;
	folder_say(&s->folder, name, report, " belongs to another cluster");
	return STORE_ECORRUPT;
}

bool store_snapshot_is_foreign(struct store *s, int fd)
{
	return lseek(fd, 0, SEEK_SET) == 0 && origin_check_file(s, fd, "a snapshot", &(struct store_report){});
}

int origin_keep_foreign(struct store *s, const char *name)
{
	if (s->folder.fd < 0 || !is_data_file(name) || is_own(&s->origins, label_or_restore_id(read_file(&s->folder, name, false))))
		return 0;
	while (folder_keep_foreign(&s->folder, name, "belongs to another cluster"))
		if (!space_make_room(s, STORE_BLOCK_BYTES))
			return -1;
	return 1;
}

bool store_take_foreign_report(struct store *s, struct store_report *report)
{
	return folder_take_foreign_report(&s->folder, report);
}
