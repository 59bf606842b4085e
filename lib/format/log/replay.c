/*
 * replay: a log is read from its oldest needed record on (needed.c), and made fit to go on.
 *
 * Records stand one behind the other.  The first place where none does is the end of the log, or damage that a
 * crash explains (torn: cut off here), or damage that it does not (corruption: nothing is changed).
 *
 * Invariant: what was handed on is on the disk before store_replay returns.
 */
#include "lib/format/log/damage.h"
#include "lib/format/log/inside.h"
#include "lib/base/err.h"

#include <assert.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

struct replay {
	struct store *s;
	store_record_fn *record;
	void *ctx;
	struct store_report *torn, *report;

	size_t i;                               /* of the segment being read, in the table */
	char name[FOLDER_NAME_BYTES_MAX];
	int fd;                                 /* -1: it is not open */
	uint64_t size;
	struct store_pos at;                    /* the next record */
	uint64_t line;                          /* its number in the file, from 1; 0: unknown, as lines were skipped */
	struct store_pos flush;                 /* the newest record that begins a flush */
	bool begun, closed;                     /* the segment's header, its {"next"} were there */
	const char *why;
};

/* `'n1.raft/00000003.log', line 17, byte 2043: WHAT`: of the place where the next record is. */
static void say(const struct replay *r, struct store_report *report, const char *what)
{
	if (r->line)
		folder_say(&r->s->folder, r->name, report, ", line %" PRIu64 ", byte %" PRIu32 ": %s", r->line, r->at.offset, what);
	else
		folder_say(&r->s->folder, r->name, report, ", byte %" PRIu32 ": %s", r->at.offset, what);
}

static int corrupt(const struct replay *r, const char *why)
{
	say(r, r->report, why);
	return STORE_ECORRUPT;
}

/* --- The records --- */

static int take_header(struct replay *r, const char *json, size_t len)
{
	struct store *s = r->s;
	struct own_header h;
	int rc;

	if (!own_header_read(&h, json, len))
		return corrupt(r, "the segment does not begin with a header");
	rc = own_header_check(s, &h, r->name, r->report);
	if (rc)
		return rc;
	if (h.segment != r->at.segment)
		return corrupt(r, "the header belongs to another segment");
	if (!r->flush.segment) {        /* the first that is there */
		s->flush = h.flush;
		s->chain = h.chain;
	}
	if (h.chain != s->chain || h.flush - s->flush > 1)
		return corrupt(r, "the segment does not continue the one before it");
	s->flush = h.flush;
	r->flush = r->at;
	r->begun = true;
	return 0;
}

/* Flush and next can say one thing alone. */
static int take_own(struct replay *r, const char *json, size_t len)
{
	struct store *s = r->s;

	if (own_is_next(json, len)) {
		own_next(&s->text, r->at.segment + 1);
		r->closed = true;
	} else {
		own_flush(&s->text, ++s->flush, s->chain);
		r->flush = r->at;
	}
	if (len == s->text.len && !memcmp(json, s->text.at, len))
		return 0;
	return corrupt(r, "records before this one were removed or inserted");
}

static int take_record(struct replay *r, const char *json, size_t len)
{
	const char *why = NULL;
	int rc;

	if (!r->begun)
		return take_header(r, json, len);
	if (own_is_flush(json, len) || own_is_next(json, len))
		return take_own(r, json, len);
	if (own_is_header(json, len))
		return corrupt(r, "unexpected header in the middle of a segment");
	rc = r->record(r->ctx, json, len, r->at, &why);
	if (rc == STORE_ECORRUPT)
		return corrupt(r, why ? why : "the record is invalid");
	return rc;
}

/* The header is read.  Continues at the flush record that the manifest names, and adopts its chain. */
static int skip_unneeded(struct replay *r)
{
	struct store *s = r->s;
	struct store_pos needed = s->manifest.needed;
	char *line;
	size_t len;
	int status;

	if (needed.segment != r->at.segment || !needed.offset)
		return 0;
	r->at = r->flush = needed;
	r->line = 0;
	line_release(&s->lines);
	status = lseek(r->fd, needed.offset, SEEK_SET) < 0 ? -1 : file_next_line(&s->lines, r->fd, &line, &len);
	if (status < 0)
		return folder_fail_input(&s->folder, "read", r->name, r->report);
	if (status != LINE_WHOLE || !record_whole(line, len) ||
	    !own_flush_read(line + RECORD_HEAD_BYTES, len - RECORD_HEAD_BYTES, &s->flush, &s->chain))
		return corrupt(r, "the first record that the snapshot needs is damaged or missing");
	s->chain = record_crc_extend(s->chain, line, RECORD_CRC_BYTES);
	r->at.offset += (uint32_t)len + 1;
	return 0;
}

/* Records up to the first place where there is none. */
static int take_records(struct replay *r)
{
	char *line;
	size_t len;

	while (!r->closed) {
		int status = file_next_line(&r->s->lines, r->fd, &line, &len);

		if (status < 0)
			return folder_fail_input(&r->s->folder, "read", r->name, r->report);
		/* A last line may lack its newline. */
		if (status != LINE_WHOLE || r->at.offset + len >= r->size || !record_whole(line, len))
			return 0;
		int rc = take_record(r, line + RECORD_HEAD_BYTES, len - RECORD_HEAD_BYTES);
		if (rc < 0)
			return rc;
		r->s->chain = record_crc_extend(r->s->chain, line, RECORD_CRC_BYTES);
		r->at.offset += (uint32_t)len + 1;
		r->line += r->line > 0;
		if (r->i == 0 && r->line == 2)
			rc = skip_unneeded(r);
		if (rc)
			return rc;
	}
	return 0;
}

/* --- Where the records end --- */

/* True if the file has the header of this segment, or a flush that is newer than the replayed ones.  A read error ends the file. */
static bool continues_log(struct store *s, int fd, uint32_t segment)
{
	struct own_header header;
	uint64_t flush;
	uint32_t chain;
	char *line;
	size_t len;

	line_release(&s->lines);
	for (int status; (status = file_next_line(&s->lines, fd, &line, &len)) > LINE_NONE;) {
		if (status != LINE_WHOLE || !record_whole(line, len))
			continue;
		line += RECORD_HEAD_BYTES;
		len -= RECORD_HEAD_BYTES;
		if (own_header_read(&header, line, len) && header.segment == segment)
			return true;
		if (own_flush_read(line, len, &flush, &chain) && flush > s->flush)
			return true;
	}
	return false;
}

/*
 * Segments from the i-th on: 1 if something was written in one.  If the manifest agrees that the log never reached these files,
 * stray bytes in them are harmless, and so are irregular files.  Records that continue the log still count, because the manifest
 * may be an older copy.
 */
static int any_written(struct replay *r, size_t i)
{
	bool manifest_agrees = r->begun && r->at.segment == r->s->manifest.last;
	char name[FOLDER_NAME_BYTES_MAX];
	struct store *s = r->s;
	int written = 0;

	for (; i < s->segments && written == 0; i++) {
		store_segment_name(name, s->segment[i].number);
		int fd = folder_open(&s->folder, name, O_RDONLY);

		if (fd < 0 && errno == REGULAR_EIRREGULAR && manifest_agrees)
			continue;
		int64_t at = fd < 0 ? -1 : damage_find(fd, 0, INT64_MAX, true);

		if (fd >= 0 && at < INT64_MAX && manifest_agrees)
			written = continues_log(s, fd, s->segment[i].number);
		else
			written = at < 0 ? folder_fail_input(&s->folder, "read", name, r->report) : at < INT64_MAX;
		if (fd >= 0)
			close(fd);
	}
	return written;
}

/* The segment has no header. Do the other files show that it had one? */
static bool had_header(struct replay *r)
{
	char name[FOLDER_NAME_BYTES_MAX];

	/* A segment is filled only after the header of the one before it is durable. */
	store_segment_name(name, r->at.segment + 1);
	return r->at.segment <= r->s->manifest.last || folder_size(&r->s->folder, name) > 0;
}

/*
 * May the file end, or hold zeros, right after its last record? A crash leaves that in a segment being filled
 * for the first time. Releases without a manifest also filled a file exactly to the end of a flush: one that more than
 * doubled the file, or that happened to end where the newlines did.
 */
static bool may_end_bare(const struct replay *r)
{
	uint32_t end = r->at.offset;

	if (!r->begun)
		return true;
	if (r->at.segment <= r->s->manifest.last)
		return false;
	return end % STORE_FILL_FIRST_BYTES == 0 || (end >= STORE_SEGMENT_BYTES_MIN && r->flush.offset <= end / 2);
}

static int judge_end(struct replay *r, size_t i)
{
	static const char *const why[] = {
		[DAMAGE_NONE] = "the segment ends here, but there are records in a later one",
		[DAMAGE_TORN_RECORD] = "the record is damaged, and there are records in a later segment",
		[DAMAGE_TORN_FLUSH] = "records are missing here, but a later segment has records",
		[DAMAGE_MISSING] = "records are missing here",
		[DAMAGE_WRONG] = "the checksum does not match",
		[DAMAGE_ZEROED] = "the file is overwritten with zeros here",
		[DAMAGE_TRUNCATED] = "the file is truncated here",
	};
	int damage = damage_judge(r->fd, r->at.offset, r->size, may_end_bare(r), &r->s->lines), later;

	if (damage < 0)
		return folder_fail_input(&r->s->folder, "read", r->name, r->report);
	later = any_written(r, i + 1);
	if (later < 0)
		return later;
	if (later || damage > DAMAGE_TORN_FLUSH)
		return corrupt(r, why[damage]);
	/* Segments go, and the first one grows, once a header is on the disk: the oldest has one, or is new. */
	if (!r->begun && i == 0 && (r->at.segment > 1 || r->size > STORE_FILL_FIRST_BYTES))
		return corrupt(r, "the header of the oldest segment is lost");
	if (!r->begun && had_header(r))
		return corrupt(r, "the segment has lost its records");
	if (r->at.segment < r->s->manifest.last)
		return corrupt(r, "the log ends here, but it had later segments");
	if (damage == DAMAGE_TORN_RECORD)
		say(r, r->torn, "discarding a torn record, which was never acknowledged");
	if (damage == DAMAGE_TORN_FLUSH)
		say(r, r->torn, "discarding a torn flush, which was never acknowledged");
	return 0;
}

/* --- Segments --- */

static int open_segment(struct replay *r)
{
	struct store *s = r->s;
	struct stat st;

	r->at = (struct store_pos){ .segment = s->segment[r->i].number };
	r->line = 1;
	r->begun = r->closed = false;
	store_segment_name(r->name, r->at.segment);
	r->fd = folder_open(&s->folder, r->name, O_RDONLY);
	if (r->fd < 0 || fstat(r->fd, &st))
		return folder_fail_input(&s->folder, "open", r->name, r->report);
	r->size = (uint64_t)st.st_size;
	if (r->size > UINT32_MAX)
		return corrupt(r, "the file is too large for a segment");
	line_release(&s->lines);
	return 0;
}

static int end_segment(struct replay *r)
{
	r->s->segment[r->i].end = r->at.offset;
	return r->closed ? 0 : judge_end(r, r->i);
}

static void close_segment(struct replay *r)
{
	if (r->fd >= 0)
		close(r->fd);
	r->fd = -1;
}

static int missing(struct replay *r, uint32_t number)
{
	store_segment_name(r->name, number);
	folder_say(&r->s->folder, r->name, r->report, " is missing");
	return STORE_ECORRUPT;
}

static int check_numbers(struct replay *r)
{
	const struct segment *segment = r->s->segment;
	const struct manifest *m = &r->s->manifest;
	uint64_t first = MAX(m->first, m->needed.segment);

	if (!r->s->segments && m->last)
		return missing(r, (uint32_t)m->last);
	/* A snapshot that the manifest lacks may be from an older release, which drops segments without recording it. */
	if (r->s->segments && first && segment[0].number > first && r->s->snapshot_newest <= m->snapshot)
		return missing(r, segment[0].number - 1);
	for (size_t i = 1; i < r->s->segments; i++)
		if (segment[i].number != segment[i - 1].number + 1)
			return missing(r, segment[i - 1].number + 1);
	return 0;
}

/* To the segment where the log ends. */
static int take_segments(struct replay *r)
{
	for (; r->i < r->s->segments; r->i++) {
		int rc = r->fd < 0 ? open_segment(r) : 0;

		if (!rc)
			rc = take_records(r);
		if (rc > 0)
			return rc;
		if (!rc)
			rc = end_segment(r);
		close_segment(r);
		if (rc || !r->closed)
			return rc;
	}
	return r->closed ? missing(r, r->at.segment + 1) : 0;
}

/* --- Fit to go on --- */

static void remove_unfinished_snapshot(void *s, const char *name)
{
	if (store_snapshot_index(name, ".snapshot.part") || store_snapshot_index(name, ".received.part"))
		deletion_remove(s, name);
}

static int settle(struct replay *r, size_t last)
{
	struct store *s = r->s;
	/* Where the segment that the log ends in is not begun, the last flush was in the one before. */
	size_t i = last && !r->begun ? last - 1 : last;
	struct manifest now = { .snapshot = s->snapshot_newest };
	bool is_new = !s->manifest.first;

	if (folder_list(&s->folder, remove_unfinished_snapshot, s))
		return folder_fail(&s->folder, "read", NULL, r->report);
	if (!s->segments)
		store_segment_add(s, 1, 0);
	for (; i < s->segments; i++) {
		struct file f = { .fd = -1 };
		const struct segment *segment = &s->segment[i];
		uint32_t from = r->flush.segment == segment->number ? r->flush.offset : segment->end;
		int rc = settle_segment(s, &f, segment, from, r->report);

		if (!rc && i == last)
			s->file = f;
		else if (!rc && i == last + 1)
			s->next = f;
		else
			file_close(&f);
		if (rc)
			return rc;
	}
	s->segments = last + 1;         /* those after it are blank: the next ones to be written */
	s->begun = r->begun;
	s->appended = s->written_bytes = store_log_bytes(s);
	if (s->manifest.needed.segment == s->segment[0].number)
		s->appended = s->written_bytes -= s->manifest.needed.offset;
	s->tail.end = s->durable_end = (struct store_pos){ s->segment[last].number, s->segment[last].end };
	now.last = s->segment[last].number - !s->begun;
	needed_restore_segments(s);
	space_update_allocated(s);
	now.first = s->segment[0].number;
	s->first_kept = s->segment[0].number;
	if (!s->first_file)
		s->first_file = s->segment[0].number;
	if (s->manifest_is_unreadable)
		(void)folder_remove(&s->folder, STORE_MANIFEST_NAME);
	/* The names are durable before the manifest lists them, and its own name before it is relied on. */
	if (file_flush_names(s, r->report) || manifest_raise(s, now, r->report))
		return STORE_ESYSTEM;
	return is_new ? file_flush_names(s, r->report) : 0;
}

void store_replay_end(struct store *s)
{
	if (s->replay)
		close_segment(s->replay);
	free(s->replay);
	s->replay = NULL;
	line_release(&s->lines);
}

int store_replay(struct store *s, store_record_fn *record, void *ctx, struct store_report *torn,
		 struct store_report *report)
{
	struct replay *r = s->replay;
	int rc = 0;

	assert(!s->replayed);
	torn->text[0] = report->text[0] = '\0';
	if (!r) {
		r = s->replay = must_calloc(1, sizeof(*r));
		r->s = s;
		r->fd = -1;
		r->report = report;
		line_init(&s->lines, STORE_LINE_BYTES_MAX);
		rc = check_numbers(r);
	}
	r->record = record;
	r->ctx = ctx;
	r->torn = torn;
	r->report = report;
	if (!rc)
		rc = take_segments(r);
	if (rc > 0)
		return rc;
	/* Settling changes files, which must not happen in a damaged directory. */
	if (!rc && s->snapshot_newest < s->manifest.snapshot)
		rc = store_check_complete(s, report);
	if (!rc)
		rc = settle(r, r->i);
	s->replayed = !rc;
	store_replay_end(s);
	return rc;
}

unsigned store_read_percent(const struct store *s)
{
	const struct replay *r = s->replay;

	if (s->load.fd >= 0)
		return (unsigned)(100 * s->load.lines.byte / (s->load.size + 1));
	return r ? (unsigned)((100 * r->i + 100 * (uint64_t)r->at.offset / (r->size + 1)) / s->segments) : 0;
}
