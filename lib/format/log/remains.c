/* remains: see remains.h.  This file lists and reads the files, and remains_survey.c finds the spans. */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/core/kit/digits.h"
#include "lib/core/kit/lower_bound.h"
#include "lib/format/log/remains_inside.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

enum { READ_BYTES = 64 << 10, NUMBERS_MAX = 3 };

/* --- The directory --- */

static bool is_denial(int error)
{
	return error == EACCES || error == EPERM;
}

static int fail_open(struct remains *r, const char *name, struct store_report *report)
{
	r->facts.is_denied |= is_denial(errno);
	return folder_fail_input(&r->folder, "open", name, report);
}

/* A node holds both locks of folder.c.  The second one may belong to a node on another machine. */
static bool is_in_use(struct remains *r)
{
	struct flock lock = { .l_type = F_RDLCK, .l_whence = SEEK_SET };
	bool is_locked;
	int fd;

	if (flock(r->folder.fd, LOCK_SH | LOCK_NB) && errno == EWOULDBLOCK)
		return true;
	fd = folder_open(&r->folder, "lock", O_RDONLY);
	if (fd < 0)
		return false;
	is_locked = !fcntl(fd, F_GETLK, &lock) && lock.l_type != F_UNLCK;
	close(fd);
	return is_locked;
}

/* Reads the first numbers of an array, and returns their count. */
static size_t parse_numbers(const struct wire_value *value, uint64_t number[static NUMBERS_MAX])
{
	struct wire_value item;
	struct wire_walk walk;
	size_t count = 0;

	if (value->kind != WIRE_OTHER || !wire_walk_init(&walk, value->json))
		return 0;
	while (count < NUMBERS_MAX && wire_walk_next(&walk, &item) && wire_u64(&item, &number[count]))
		count++;
	return count;
}

/* A node also ignores the manifest of another one.  Without an intact header, the manifest is the only evidence. */
static bool is_owner(struct remains *r, uint64_t owner)
{
	struct store_report report;
	struct own_header header;

	for (size_t i = 0; i < r->facts.segments; i++) {
		struct wire_text line;

		if (remains_open_segment(r, (uint32_t)r->segment[i], &report))
			continue;
		line = remains_text_at(&r->window, 0);
		if (record_whole(line.p, line.len) &&
		    own_header_read(&header, line.p + RECORD_HEAD_BYTES, line.len - RECORD_HEAD_BYTES) && header.id.len)
			return owner == store_crc32c(header.id.p, header.id.len);
	}
	return true;
}

static void read_manifest(struct remains *r)
{
	enum { FIRST, LAST, SNAPSHOT, OWNER, NEEDED, SUM, CLUSTER_ID, FIELDS };
	char line[MANIFEST_BYTES];
	int fd = folder_open(&r->folder, STORE_MANIFEST_NAME, O_RDONLY);
	ssize_t len = fd < 0 ? -1 : pread(fd, line, sizeof(line), 0);
	const char *end = len > 0 ? memchr(line, '\n', (size_t)len) : nullptr;
	struct wire_value field[FIELDS];
	struct wire_text json = { line + RECORD_HEAD_BYTES, 0 };
	uint64_t owner, number[NUMBERS_MAX];
	size_t count;

	if (fd >= 0)
		close(fd);
	if (!end || !record_whole(line, (size_t)(end - line)))
		return;
	json.len = (size_t)(end - json.p);
	wire_body(WIRE_NAMES("first", "last", "snapshot", "owner", "needed", "sum", "cluster_id"), json, field);
	if (!wire_u64(&field[OWNER], &owner) || !is_owner(r, owner))
		return;
	r->facts.has_manifest = true;
	r->facts.owner = (uint32_t)owner;
	wire_u64(&field[FIRST], &r->first);
	wire_u64(&field[LAST], &r->last);
	wire_u64(&field[CLUSTER_ID], &r->cluster_id);
	wire_u64(&field[SNAPSHOT], &r->facts.manifest_snapshot);
	r->facts.newest_snapshot = later(r->facts.newest_snapshot, r->facts.manifest_snapshot);
	if (parse_numbers(&field[NEEDED], number) == 2)
		r->needed = (struct store_pos){ (uint32_t)number[0], (uint32_t)number[1] };
	count = parse_numbers(&field[SUM], number);
	if (count >= 2)
		r->sum = (struct snapshot_sum){ number[0], number[1], number[count - 1] };
}

static void add_file(void *ctx, const char *name)
{
	struct remains *r = ctx;
	struct remains_facts *facts = &r->facts;
	uint64_t index = store_snapshot_index(name, ".snapshot"), number;
	char segment_name[FOLDER_NAME_BYTES_MAX];
	struct stat st = {};

	if (index) {
		MUST_RESERVE(facts->snapshot, r->snapshot_room, facts->snapshots + 1);
		facts->snapshot[facts->snapshots++] = index;
		facts->newest_snapshot = later(facts->newest_snapshot, index);
	}
	if (!digits_read(name, nullptr, &number) || !number || number >= UINT32_MAX)
		return;
	store_segment_name(segment_name, (uint32_t)number);
	if (strcmp(name, segment_name) != 0 || (!fstatat(r->folder.fd, name, &st, 0) && !S_ISREG(st.st_mode)))
		return;
	MUST_RESERVE(r->segment, r->segment_room, facts->segments + 1);
	r->segment[facts->segments++] = number;
	facts->log_bytes += (uint64_t)st.st_size;
}

static int by_number(const void *a, const void *b)
{
	const uint64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static int list_files(struct remains *r, struct store_report *report)
{
	if (r->folder.fd < 0)
		return folder_fail(&r->folder, "open", nullptr, report);
	if (is_in_use(r)) {
		folder_say(&r->folder, nullptr, report, " is in use by a running node");
		return STORE_ELOCKED;
	}
	if (folder_list(&r->folder, add_file, r))
		return folder_fail(&r->folder, "read", nullptr, report);
	if (r->facts.snapshot)
		qsort(r->facts.snapshot, r->facts.snapshots, sizeof(*r->facts.snapshot), by_number);
	if (r->segment)
		qsort(r->segment, r->facts.segments, sizeof(*r->segment), by_number);
	read_manifest(r);
	return 0;
}

int remains_open(struct remains **out, const char *path, struct store_report *report)
{
	struct remains *r = must_calloc(1, sizeof(*r));
	/* folder_init would create the directory and its lock file. */
	int rc = folder_init(&r->folder, nullptr, report);

	r->window.fd = -1;
	r->folder.path = must_strdup(path);
	r->folder.fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (!rc)
		rc = list_files(r, report);
	if (rc)
		remains_close(r);
	else
		*out = r;
	return rc;
}

static void ignore_snapshot(void *ctx, uint64_t index)
{
	struct remains_facts *facts = ctx;
	size_t kept = 0;

	facts->foreign_snapshot = index;
	facts->newest_snapshot = facts->manifest_snapshot;
	for (size_t i = 0; i < facts->snapshots; i++) {
		if (facts->snapshot[i] == index)
			continue;
		facts->newest_snapshot = later(facts->newest_snapshot, facts->snapshot[i]);
		facts->snapshot[kept++] = facts->snapshot[i];
	}
	facts->snapshots = kept;
}

int remains_check_origin(struct remains *r, struct store_report *report)
{
	struct manifest manifest = { .first = r->first, .snapshot = r->facts.manifest_snapshot, .sum = r->sum, .cluster_id = r->cluster_id };

	return origin_check_remains(&r->folder, &manifest, ignore_snapshot, &r->facts, report);
}

void remains_close(struct remains *r)
{
	if (r->window.fd >= 0)
		close(r->window.fd);
	buf_release(&r->window.bytes);
	folder_release(&r->folder);
	free(r->facts.header.kind);
	free(r->facts.header.id);
	free(r->facts.header.cluster);
	free(r->facts.snapshot);
	free(r->segment);
	free(r->span);
	free(r);
}

const struct remains_facts *remains_facts(const struct remains *r)
{
	return &r->facts;
}

int remains_check_owner(const struct remains *r, const char *kind, const char *id, struct store_report *report)
{
	const struct remains_header *header = &r->facts.header;
	char *id_json = store_id_json(id), *kind_json = store_id_json(kind);
	bool is_foreign = r->facts.has_manifest && r->facts.owner != store_crc32c(id_json, strlen(id_json));

	if (header->kind)
		is_foreign = r->facts.has_mixed_headers || !header->id || strcmp(header->id, id_json) != 0 ||
			     strcmp(header->kind, kind_json) != 0;
	free(id_json);
	free(kind_json);
	if (!is_foreign)
		return 0;
	folder_say(&r->folder, nullptr, report, " has files of another node, or of another kind of node");
	return STORE_EOTHER;
}

/* --- The window --- */

int remains_open_segment(struct remains *r, uint32_t segment, struct store_report *report)
{
	struct window *w = &r->window;
	char name[FOLDER_NAME_BYTES_MAX];
	struct stat st;

	if (w->fd >= 0 && w->segment == segment)
		return 0;
	if (w->fd >= 0)
		close(w->fd);
	buf_clear(&w->bytes, STORE_KEEP_BYTES);
	store_segment_name(name, segment);
	w->fd = folder_open(&r->folder, name, O_RDONLY);
	if (w->fd < 0 || fstat(w->fd, &st))
		return fail_open(r, name, report);
	w->segment = segment;
	w->size = earlier((uint64_t)st.st_size, UINT32_MAX);
	w->offset = 0;
	return 0;
}

/* Returns false at the end of the file. */
static bool extend(struct window *w)
{
	uint64_t from = w->offset + w->bytes.len;
	size_t len = from < w->size ? (size_t)earlier(READ_BYTES, w->size - from) : 0;
	size_t block = (size_t)earlier(len, STORE_BLOCK_BYTES - from % STORE_BLOCK_BYTES);
	char *to = buf_room(&w->bytes, len + 1);
	ssize_t got = pread(w->fd, to, len, (off_t)from);

	if (got <= 0)
		got = pread(w->fd, to, block, (off_t)from);
	if (got <= 0) {
		memset(to, 0, block);
		got = (ssize_t)block;
	}
	w->bytes.len += (size_t)got;
	to[got] = '\0';
	return got > 0;
}

struct wire_text remains_bytes_at(struct window *w, uint64_t offset)
{
	bool is_inside = offset >= w->offset && offset < w->offset + w->bytes.len;

	buf_drop(&w->bytes, is_inside ? (size_t)(offset - w->offset) : w->bytes.len);
	w->offset = offset;
	if (!is_inside)
		extend(w);
	return (struct wire_text){ w->bytes.at, w->bytes.len };
}

struct wire_text remains_text_at(struct window *w, uint64_t offset)
{
	size_t len = 0;

	remains_bytes_at(w, offset);
	do
		len = (size_t)(strchrnul(w->bytes.at + len, '\n') - w->bytes.at);
	while (len == w->bytes.len && len <= STORE_LINE_BYTES_MAX && extend(w));
	return (struct wire_text){ w->bytes.at, len };
}

/* --- Records --- */

static int fail_changed(struct remains *r, struct store_report *report)
{
	folder_say(&r->folder, nullptr, report, " changed while it was being read, or its disk is failing");
	return STORE_ESYSTEM;
}

/* Reads the record at the position of remains_next, which may be framing. */
static int read_record(struct remains *r, struct wire_text *json, struct store_report *report)
{
	const struct span *span = &r->span[r->next_span];
	struct wire_text line;

	if (remains_open_segment(r, (uint32_t)span->segment, report))
		return STORE_ESYSTEM;
	line = remains_text_at(&r->window, r->next_offset);
	line.len = (size_t)earlier(line.len, span->to - 1 - r->next_offset);
	if (!record_whole(line.p, line.len))
		return fail_changed(r, report);
	r->next_offset += (uint32_t)line.len + 1;
	*json = (struct wire_text){ line.p + RECORD_HEAD_BYTES, line.len - RECORD_HEAD_BYTES };
	return 0;
}

int remains_seek(struct remains *r, struct store_pos pos, struct store_report *report)
{
	size_t i = LOWER_BOUND(r->span, 0, r->spans, segment, pos.segment);

	while (i < r->spans && r->span[i].to <= pos.offset)
		i++;
	if (i == r->spans || r->span[i].segment != pos.segment)
		return fail_changed(r, report);
	r->next_span = i;
	r->next_offset = pos.offset;
	return 0;
}

int remains_next(struct remains *r, struct wire_text *json, struct store_report *report)
{
	if (r->next_offset == r->span[r->next_span].to) {
		if (r->next_span + 1 == r->spans)
			return fail_changed(r, report);
		r->next_offset = r->span[++r->next_span].from;
	}
	return read_record(r, json, report);
}

static void visit_hole(struct remains *r, struct remains_hole hole, const struct remains_visitor *visitor)
{
	char corrected[STORE_BLOCK_BYTES];
	struct store_report report;

	if (!hole.bytes)
		return;
	if (!remains_open_segment(r, hole.pos.segment, &report)) {
		struct wire_text line = remains_text_at(&r->window, hole.pos.offset);

		if (line.len + 1 == hole.bytes && line.len <= sizeof(corrected) && record_correct(line.p, line.len, corrected))
			hole.corrected = (struct wire_text){ corrected, line.len - RECORD_HEAD_BYTES };
		hole.text = remains_text_at(&r->window, (uint64_t)hole.pos.offset + RECORD_HEAD_BYTES);
	}
	visitor->hole(visitor->ctx, &hole);
}

int remains_visit(struct remains *r, const struct remains_visitor *visitor, struct store_report *report)
{
	for (r->next_span = 0; r->next_span < r->spans; r->next_span++) {
		const struct span *span = &r->span[r->next_span];

		visit_hole(r, span->before, visitor);
		for (r->next_offset = span->from; r->next_offset < span->to;) {
			struct store_pos pos = { (uint32_t)span->segment, r->next_offset };
			struct wire_text json = {};

			if (read_record(r, &json, report))
				return STORE_ESYSTEM;
			if (!own_is(json.p, json.len))
				visitor->record(visitor->ctx, json, pos);
			remains_advance(visitor, json.len + RECORD_EXTRA_BYTES);
		}
	}
	visit_hole(r, r->tail, visitor);
	return 0;
}

/* --- Snapshots --- */

void remains_share_sum(struct remains *one, struct remains *other)
{
	if (!one->facts.has_manifest)
		one->sum = other->sum;
	else if (!other->facts.has_manifest)
		other->sum = one->sum;
}

static int check_sum(struct remains *r, const char *name, struct snapshot_sum found, struct store_report *report)
{
	if (r->sum.index != found.index || r->sum.value == found.value || r->sum.other == found.value)
		return 0;
	folder_say(&r->folder, name, report, ": the records do not match the checksum in the manifest");
	return STORE_ECORRUPT;
}

int remains_read_snapshot(struct remains *r, uint64_t index, store_line_fn *line, void *ctx, struct store_report *report)
{
	struct snapshot_lines lines = {};
	char name[FOLDER_NAME_BYTES_MAX];
	uint64_t bytes = 0;
	ssize_t got = 1;
	int fd;

	snprintf(name, sizeof(name), "%016" PRIu64 ".snapshot", index);
	fd = folder_open(&r->folder, name, O_RDONLY);
	if (fd < 0) {
		fail_open(r, name, report);
		return report->unreadable ? STORE_ECORRUPT : STORE_ESYSTEM;
	}
	line_init(&lines.reader, STORE_LINE_BYTES_MAX);
	while (got > 0 && !lines.why) {
		const char *json;
		size_t len;

		got = line_read(&lines.reader, fd);
		if (got < 0)
			lines.why = "the file cannot be read";
		else
			bytes += (uint64_t)got;
		while ((json = snapshot_lines_next(&lines, &len)))
			if (line(ctx, json, len, &lines.why) && !lines.why)
				lines.why = "the record is invalid";
	}
	line_release(&lines.reader);
	close(fd);
	if (!lines.why && lines.ended && lines.byte == bytes)
		return check_sum(r, name, sum_of_snapshot(index, lines.sum), report);
	folder_say(&r->folder, name, report, ", line %" PRIu64 ": %s", lines.lines + 1 + lines.ended,
		   lines.why ? lines.why : "the last record is missing");
	return STORE_ECORRUPT;
}

/* Returns false if the snapshot has no intact record. */
static bool read_header(int fd, void (*header)(void *ctx, struct wire_text json), void *ctx)
{
	struct line_reader lines;
	bool is_intact = false;
	char *line;
	size_t len;
	int status;

	line_init(&lines, STORE_LINE_BYTES_MAX);
	for (bool is_first = true; !is_intact && (status = file_next_line(&lines, fd, &line, &len)) > LINE_NONE; is_first = false) {
		is_intact = status == LINE_WHOLE && record_whole(line, len);
		if (is_intact && is_first)
			header(ctx, (struct wire_text){ line + RECORD_HEAD_BYTES, len - RECORD_HEAD_BYTES });
	}
	line_release(&lines);
	return is_intact;
}

bool remains_read_headers(struct remains *r, void (*header)(void *ctx, struct wire_text json), void *ctx)
{
	bool has_record = false;

	for (size_t i = 0; i < r->facts.snapshots; i++) {
		char name[FOLDER_NAME_BYTES_MAX];
		int fd;

		snapshot_name(name, r->facts.snapshot[i], ".snapshot");
		fd = folder_open(&r->folder, name, O_RDONLY);
		if (fd < 0) {
			r->facts.is_denied |= is_denial(errno);
			continue;
		}
		has_record |= read_header(fd, header, ctx);
		close(fd);
	}
	return has_record;
}
