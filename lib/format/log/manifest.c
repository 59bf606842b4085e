/*
 * manifest: a small file that records which segments and which snapshot the directory must contain.
 *
 *     CRC {"first":3,"last":7,"snapshot":100,"owner":CRC of the node's id,"needed":[6,4096],"sum":[100,SUM],"cluster_id":ID}
 *
 * Without it, a missing oldest segment looks like one that was dropped, and an emptied newest segment looks like one
 * that was never written. `first` is durable before older segments are unlinked. `last` and `snapshot` are raised after
 * their files are durable, and `needed` (needed.c) and `sum` (sum.c) with `snapshot`. The record is overwritten in place
 * within one sector, so a crash leaves the old or the new one. The file holds no data: if it is missing, damaged,
 * unreadable or another node's, the next start writes it again.
 */
#include "lib/format/log/inside.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

static const char manifest_name[] = STORE_MANIFEST_NAME;
enum { REMOVALS_PER_STEP = 16 };

/* Earlier releases neither write nor read `needed` and `sum`. */
static struct store_pos parse_needed(struct wire_walk *w)
{
	uint64_t segment, offset;

	if (WIRE_TAKE(w, ",\"needed\":[") && wire_take_u64(w, &segment) && WIRE_TAKE(w, ",") && wire_take_u64(w, &offset) &&
	    WIRE_TAKE(w, "]") && segment < UINT32_MAX && offset < UINT32_MAX)
		return (struct store_pos){ (uint32_t)segment, (uint32_t)offset };
	return (struct store_pos){};
}

static struct snapshot_sum parse_sum(struct wire_walk *w)
{
	struct snapshot_sum sum;

	if (!WIRE_TAKE(w, ",\"sum\":[") || !wire_take_u64(w, &sum.index) || !WIRE_TAKE(w, ",") || !wire_take_u64(w, &sum.value))
		return (struct snapshot_sum){};
	if (!WIRE_TAKE(w, ",") || !wire_take_u64(w, &sum.other))
		sum.other = sum.value;
	(void)WIRE_TAKE(w, "]");
	return sum;
}

/* Returns false if the record is not a manifest, or has another owner. */
static bool parse_manifest(const struct store *s, struct wire_walk w, struct manifest *m)
{
	uint64_t owner;

	if (!WIRE_TAKE(&w, "{\"first\":") || !wire_take_u64(&w, &m->first) || m->first >= UINT32_MAX ||
	    !WIRE_TAKE(&w, ",\"last\":") || !wire_take_u64(&w, &m->last) ||
	    !WIRE_TAKE(&w, ",\"snapshot\":") || !wire_take_u64(&w, &m->snapshot) ||
	    !WIRE_TAKE(&w, ",\"owner\":") || !wire_take_u64(&w, &owner))
		return false;
	m->needed = parse_needed(&w);
	m->sum = parse_sum(&w);
	if (!WIRE_TAKE(&w, ",\"cluster_id\":") || !wire_take_u64(&w, &m->cluster_id))
		m->cluster_id = 0;
	return owner == store_crc32c(s->id_json, strlen(s->id_json));
}

int manifest_read(struct store *s, struct store_report *report)
{
	char line[MANIFEST_BYTES];
	int fd = folder_open(&s->folder, manifest_name, O_RDONLY), rc = 0;
	ssize_t n = fd < 0 ? -1 : pread(fd, line, sizeof(line), 0);
	const char *end = n > 0 ? memchr(line, '\n', (size_t)n) : nullptr;
	struct manifest m;

	s->manifest_is_unreadable = n < 0 && errno != ENOENT && folder_blames_file(errno);
	if (n < 0 && !folder_blames_file(errno))
		rc = folder_fail(&s->folder, "read", manifest_name, report);
	if (fd >= 0)
		close(fd);
	if (end && record_whole(line, (size_t)(end - line)) &&
	    parse_manifest(s, (struct wire_walk){ line + RECORD_HEAD_BYTES, end }, &m))
		s->manifest = m;
	return rc;
}

static void put_sum(struct buf *json, const struct snapshot_sum *sum)
{
	buf_printf(json, ",\"sum\":[%" PRIu64 ",%" PRIu64, sum->index, sum->value);
	if (sum->other != sum->value)
		buf_printf(json, ",%" PRIu64, sum->other);
	buf_putc(json, ']');
}

static void format_manifest(const struct store *s, char line[static MANIFEST_BYTES])
{
	const struct manifest *m = &s->manifest;
	struct buf json = {};

	buf_printf(&json, "{\"first\":%" PRIu64 ",\"last\":%" PRIu64 ",\"snapshot\":%" PRIu64 ",\"owner\":%" PRIu32,
		   m->first, m->last, m->snapshot, store_crc32c(s->id_json, strlen(s->id_json)));
	if (m->needed.segment)
		buf_printf(&json, ",\"needed\":[%" PRIu32 ",%" PRIu32 "]", m->needed.segment, m->needed.offset);
	if (m->sum.index)
		put_sum(&json, &m->sum);
	if (m->cluster_id)
		buf_printf(&json, ",\"cluster_id\":%" PRIu64, m->cluster_id);
	buf_putc(&json, '}');
	memset(line, '\n', MANIFEST_BYTES);
	store_snapshot_line(line, json.at, json.len);
	buf_release(&json);
}

bool manifest_is_current(const struct store *s, const char *bytes, size_t len)
{
	char line[MANIFEST_BYTES];
	size_t record_len;

	format_manifest(s, line);
	record_len = (size_t)((const char *)memchr(line, '\n', sizeof(line)) + 1 - line);
	return len >= record_len && !memcmp(bytes, line, record_len);
}

int manifest_raise(struct store *s, struct manifest to, struct store_report *report)
{
	char line[MANIFEST_BYTES];
	struct manifest *m = &s->manifest;
	int fd, rc;

	if (s->folder.fd < 0)
		return 0;
	fd = file_create(s, manifest_name, O_WRONLY);
	if (fd < 0)
		return folder_fail(&s->folder, "open", manifest_name, report);
	pthread_mutex_lock(&s->manifest_lock);
	m->first = MAX(m->first, to.first);
	m->last = MAX(m->last, to.last);
	m->snapshot = MAX(m->snapshot, to.snapshot);
	if (to.cluster_id)
		m->cluster_id = to.cluster_id;
	if (store_pos_is_before(m->needed, to.needed))
		m->needed = to.needed;
	pthread_mutex_lock(&s->needs_lock);
	if (to.sum.index >= m->sum.index)
		m->sum = to.sum;
	pthread_mutex_unlock(&s->needs_lock);
	format_manifest(s, line);
	rc = file_write_durably(s, fd, manifest_name, line, sizeof(line), 0, report);
	pthread_mutex_unlock(&s->manifest_lock);
	close(fd);
	return rc;
}

bool manifest_may_remove_dropped(const struct store *s)
{
	return manifest_has_dropped(s) && s->deletions.count < REMOVALS_PER_STEP;
}

/* A crash may keep any subset of the unlinks. The next start ignores the segments before `first`, with their gaps. */
int manifest_remove_dropped(struct store *s, struct store_report *report)
{
	uint32_t first = atomic_load(&s->first_kept), number = atomic_load(&s->first_file);
	char name[FOLDER_NAME_BYTES_MAX];

	if (manifest_raise(s, (struct manifest){ .first = first }, report))
		return STORE_ESYSTEM;
	for (int i = 0; i < REMOVALS_PER_STEP && number < first; i++, number++) {
		store_segment_name(name, number);
		if (deletion_remove(s, name) && errno != ENOENT)
			return folder_fail(&s->folder, "remove", name, report);
	}
	atomic_store(&s->first_file, number);
	return 0;
}

int manifest_remove_all_dropped(struct store *s, struct store_report *report)
{
	while (manifest_has_dropped(s)) {
		if (manifest_remove_dropped(s, report))
			return STORE_ESYSTEM;
		while (store_wants_deletion(s))
			store_delete_step(s);
	}
	return 0;
}

int store_check_complete(const struct store *s, struct store_report *report)
{
	/* Segments are dropped only after a snapshot. The second rule needs no manifest. */
	if (s->snapshot_newest < s->manifest.snapshot)
		folder_say(&s->folder, nullptr, report, ": snapshot %" PRIu64 " is missing", s->manifest.snapshot);
	else if (!s->snapshot_newest && s->segment[0].number > 1)
		folder_say(&s->folder, nullptr, report, ": the oldest segment or the snapshot that replaced it is missing");
	else
		return 0;
	return STORE_ECORRUPT;
}
