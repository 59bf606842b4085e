/* remains_survey: divides a damaged log into spans and holes.  See remains.h. */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/format/log/damage.h"
#include "lib/format/log/remains_inside.h"

#include <stdckdint.h>
#include <sys/param.h>

enum { SECTOR_BYTES = 512 };

struct survey {
	struct remains *remains;
	struct window *window;
	const struct remains_visitor *visitor;
	struct remains_hole hole;       /* since the last record; 0 bytes: there is none */
	struct store_pos end;           /* of the last record */
	bool is_closed;                 /* that record is {"next"} */
	bool extends_span;              /* a record at `end` belongs to the last span */

	/* The current flush. */
	uint32_t chain;
	bool has_chain;                 /* no hole follows its first record */
	size_t flush_span;              /* the span and the offset of that record */
	uint32_t flush_offset;

	uint64_t flush;                 /* the highest number of a flush that is not in doubt */
	struct store_pos splice;        /* the records from here on are in doubt; segment 0: none are */
	bool is_stale;                  /* they repeat earlier flushes */
	uint32_t spliced_segment;       /* the last one that has had a splice */

	/* Records that follow an unwritten sector.  They are a torn flush, unless another flush follows. */
	bool may_be_torn;
	size_t spans_before_tear;
	struct store_pos splice_before_tear;
};

/* --- Finding records in a damaged line --- */

/* True where a record can start.  Inside a record, the quote would end a string, and no letter could follow it. */
static bool starts_record(const char *p, size_t len)
{
	if (len < RECORD_HEAD_BYTES + 3 || memcmp(p + RECORD_CRC_BYTES, " {\"", 3) != 0)
		return false;
	return strspn(p, "0123456789abcdef") == RECORD_CRC_BYTES && p[RECORD_HEAD_BYTES + 2] >= 'a' && p[RECORD_HEAD_BYTES + 2] <= 'z';
}

/* Returns the length of the intact record that the text starts with, or 0. */
static size_t record_length(struct wire_text text)
{
	const char *from = text.p + RECORD_HEAD_BYTES, *end = text.p + text.len, *brace;
	struct json_scan scan;
	uint32_t crc = 0;

	if (record_whole(text.p, text.len))
		return text.len;
	if (!starts_record(text.p, text.len))
		return 0;
	for (; (brace = memchr(from, '}', (size_t)(end - from))); from = brace + 1) {
		size_t len = (size_t)(brace + 1 - text.p);
		char digits[RECORD_CRC_BYTES];

		crc = record_crc_extend(crc, from, (size_t)(brace + 1 - from));
		record_hex(digits, crc);
		if (!memcmp(digits, text.p, sizeof(digits)) &&
		    !json_scan(&scan, text.p + RECORD_HEAD_BYTES, len - RECORD_HEAD_BYTES, nullptr, 0, nullptr))
			return len;
	}
	return 0;
}

/* A header belongs at the start of its segment and nothing else does.  The record {"next"} names the following segment. */
static bool is_misplaced(struct wire_text line, struct store_pos pos)
{
	struct wire_walk w = { line.p + RECORD_HEAD_BYTES, line.p + line.len };
	struct own_header header;
	uint64_t next;

	if (own_header_read(&header, w.p, (size_t)(w.end - w.p)))
		return pos.offset || (header.version == STORE_VERSION && header.segment != pos.segment);
	return !pos.offset || (WIRE_TAKE(&w, "{\"next\":") && wire_take_u64(&w, &next) && next != pos.segment + 1);
}

/* Returns the offset of the first byte from this one on that is not among `bytes`, or the size of the file. */
static uint64_t skip(struct window *w, uint64_t offset, const char *bytes, size_t count)
{
	while (offset < w->size) {
		struct wire_text text = remains_bytes_at(w, offset);

		for (size_t i = 0; i < text.len; i++, offset++)
			if (text.p[i] != *bytes && !memchr(bytes, text.p[i], count))
				return offset;
	}
	return w->size;
}

/* Returns the next offset after this damaged text's start at which a record may start. */
static uint64_t next_candidate(struct window *w, uint64_t offset, struct wire_text text)
{
	for (size_t i = 1; i < text.len; i++)
		if (starts_record(text.p + i, text.len - i))
			return offset + i;
	return skip(w, offset + text.len, "\n", sizeof("\n"));
}

/* --- Holes --- */

static void add_loss(struct survey *s, struct store_pos pos, uint64_t bytes)
{
	if (!bytes)
		return;
	if (!s->hole.bytes)
		s->hole.pos = pos;
	if (ckd_add(&s->hole.bytes, s->hole.bytes, bytes))
		s->hole.bytes = REMAINS_UNBOUNDED;
	s->has_chain = false;
}

/* True if the text at this offset is what a crash leaves of a record: nothing or its start, then a sector of newlines. */
static bool is_torn(struct window *w, uint64_t offset)
{
	struct wire_text text = remains_text_at(w, offset);
	uint64_t end = offset + text.len;

	/* A block from the middle of a long record may have replaced the end of the log. */
	if (text.len >= STORE_BLOCK_BYTES || !damage_starts_record(text.p, text.len))
		return false;
	/* A whole record with a wrong checksum can also end with its sector. */
	if (end >= w->size || (text.len && (end % SECTOR_BYTES || text.p[text.len - 1] == '}')))
		return false;
	return skip(w, end, "\n", 1) >= earlier(w->size, end - end % SECTOR_BYTES + SECTOR_BYTES);
}

/* True if a misdirected write may begin or end in these damaged bytes.  Zeros and one wrong byte have other causes. */
static bool may_be_splice(struct window *w, uint64_t from, uint64_t to)
{
	struct wire_text text = remains_text_at(w, from);

	if (roundup(from, SECTOR_BYTES) > to)
		return false;
	if (from + text.len + 1 == to && record_correct(text.p, text.len, nullptr))
		return false;
	while (from < to) {
		text = remains_bytes_at(w, from);
		text.len = (size_t)earlier(text.len, to - from);
		if (memchr(text.p, '\0', text.len))
			return false;
		from += text.len;
	}
	return true;
}

/* Returns a bound on the bytes of records from this offset on, where the segment has no further intact record. */
static uint64_t lost_at_end(struct window *w, uint64_t from)
{
	struct wire_text text = remains_text_at(w, from);
	size_t len = text.len;
	bool is_line = len <= 1 || text.p[len - 1] == '}';

	if (from + len >= w->size || text.p[len] != '\n')
		return REMAINS_UNBOUNDED;
	if (is_torn(w, from))
		return 0;
	if (len > 1 && may_be_splice(w, from, from + len + 1))
		return REMAINS_UNBOUNDED;
	/* One line precedes the padding, or the padding itself is damaged. */
	if (is_line && !remains_text_at(w, from + len + 1).len && (!len || skip(w, from + len, "\n", 1) > from + len + 1))
		return len > 1 ? len + 1 : 0;
	return len || remains_text_at(w, from + 1).len > RECORD_HEAD_BYTES ? REMAINS_UNBOUNDED : 0;
}

/* True if the checksums of the lines from this offset on lead to the chain of the next flush.  Every line is then in its place. */
static bool continues_chain(struct survey *s, uint64_t offset)
{
	uint32_t chain = s->chain, stated;
	struct wire_text line;
	uint64_t flush;

	for (; s->has_chain && (line = remains_text_at(s->window, offset)).len > RECORD_HEAD_BYTES; offset += line.len + 1) {
		if (record_whole(line.p, line.len) && own_flush_read(line.p + RECORD_HEAD_BYTES, line.len - RECORD_HEAD_BYTES, &flush, &stated))
			return stated == chain;
		chain = record_crc_extend(chain, line.p, RECORD_CRC_BYTES);
	}
	return false;
}

/* The bytes from this offset up to a record are damaged. */
static void add_damage(struct survey *s, uint32_t from, struct store_pos record)
{
	uint64_t bytes = record.offset - from;

	if (bytes && may_be_splice(s->window, from, record.offset) && !continues_chain(s, from)) {
		s->splice = record;
		s->is_stale = false;
		bytes = REMAINS_UNBOUNDED;
	}
	add_loss(s, (struct store_pos){ record.segment, from }, bytes);
}

/* Accounts for everything between the last record and a record at this position. */
static void add_gap(struct survey *s, struct store_pos pos)
{
	const struct remains *r = s->remains;

	if (pos.segment == s->end.segment) {
		if (pos.offset > s->end.offset && !s->may_be_torn && is_torn(s->window, s->end.offset)) {
			s->may_be_torn = true;
			s->spans_before_tear = r->spans;
			s->splice_before_tear = s->splice;
		}
		add_damage(s, s->end.offset, pos);
		return;
	}
	s->may_be_torn = false;
	if (!s->end.segment && pos.segment > later(r->first, 1))
		add_loss(s, (struct store_pos){ (uint32_t)later(r->first, 1), 0 }, REMAINS_UNBOUNDED);
	if (s->end.segment && !s->is_closed && !s->hole.bytes)
		add_loss(s, s->end, REMAINS_UNBOUNDED);
	if (s->end.segment && pos.segment > s->end.segment + 1)
		add_loss(s, (struct store_pos){ s->end.segment + 1, 0 }, REMAINS_UNBOUNDED);
	s->splice.segment = 0;
	add_damage(s, 0, pos);
}

/* --- Records --- */

static char *copy_text(struct wire_text text)
{
	char *copy = text.p ? must_calloc(text.len + 1, 1) : nullptr;

	return copy ? memcpy(copy, text.p, text.len) : nullptr;
}

static void keep_header(struct remains_facts *facts, const struct own_header *h)
{
	struct remains_header *first = &facts->header;

	if (!first->kind)
		*first = (struct remains_header){ h->version, copy_text(h->kind), copy_text(h->id), copy_text(h->cluster) };
	else if (h->version != first->version || !wire_text_is(h->kind, first->kind) || (first->id && !wire_text_is(h->id, first->id)))
		facts->has_mixed_headers = true;
}

/* Returns false unless the record starts a flush or a segment. */
static bool read_flush(struct survey *s, struct wire_text json, uint64_t *flush, uint32_t *chain)
{
	struct own_header header;

	if (!own_header_read(&header, json.p, json.len))
		return own_flush_read(json.p, json.len, flush, chain);
	keep_header(&s->remains->facts, &header);
	*flush = header.flush;
	*chain = header.chain;
	return true;
}

/* The numbers of the flushes rise by one.  A splice that falls between two records leaves no other trace. */
static void update_doubt(struct survey *s, struct store_pos pos, uint64_t flush, bool breaks_chain)
{
	bool is_header = !pos.offset;

	if (!is_header && (flush <= s->flush || (breaks_chain && flush != s->flush + 1)))
		s->splice = pos;
	if (s->splice.segment) {
		s->spliced_segment = pos.segment;
		s->is_stale |= flush <= s->flush;
		if (s->is_stale || pos.offset - s->splice.offset < STORE_BLOCK_BYTES)
			return;
	}
	s->is_stale = false;
	s->splice.segment = 0;
	s->flush = flush;
}

/* A line of the current flush was removed, added or replaced, and any line could be the one. */
static void drop_flush(struct survey *s)
{
	struct remains *r = s->remains;
	struct span *span = &r->span[s->flush_span];
	struct store_pos pos = { (uint32_t)span->segment, s->flush_offset };

	r->spans = s->flush_span + 1;
	span->to = s->flush_offset;
	if (span->to == span->from) {
		s->hole = span->before;
		r->spans--;
	}
	add_loss(s, pos, REMAINS_UNBOUNDED);
}

static bool is_at_most(struct store_pos a, struct store_pos b)
{
	return a.segment != b.segment ? a.segment < b.segment : a.offset <= b.offset;
}

static void add_to_span(struct survey *s, struct store_pos pos, size_t len)
{
	struct remains *r = s->remains;

	if (s->hole.bytes || !s->extends_span || pos.segment != s->end.segment) {
		s->hole.is_unneeded = is_at_most(pos, r->needed) || is_at_most(pos, (struct store_pos){ (uint32_t)r->first, 0 });
		MUST_RESERVE(r->span, r->span_room, r->spans + 1);
		r->span[r->spans++] = (struct span){ .segment = pos.segment, .from = pos.offset, .before = s->hole };
		s->hole = (struct remains_hole){};
	}
	s->end = (struct store_pos){ pos.segment, pos.offset + (uint32_t)len + 1 };
	r->span[r->spans - 1].to = s->end.offset;
}

static void add_record(struct survey *s, struct store_pos pos, size_t len)
{
	struct wire_text line, json;
	bool starts_flush;
	uint64_t flush;
	uint32_t chain;

	add_gap(s, pos);
	line = remains_text_at(s->window, pos.offset);
	json = (struct wire_text){ line.p + RECORD_HEAD_BYTES, (size_t)earlier(len, line.len) - RECORD_HEAD_BYTES };
	starts_flush = read_flush(s, json, &flush, &chain);
	if (starts_flush) {
		bool breaks_chain = s->has_chain && chain != s->chain;

		update_doubt(s, pos, flush, breaks_chain);
		if (breaks_chain)
			drop_flush(s);
	}
	add_to_span(s, pos, len);
	if (starts_flush) {
		s->chain = chain;
		s->has_chain = true;
		s->may_be_torn = false;
		s->flush_span = s->remains->spans - 1;
		s->flush_offset = pos.offset;
	}
	s->chain = record_crc_extend(s->chain, line.p, RECORD_CRC_BYTES);
	s->extends_span = line.p[len] == '\n';
	s->is_closed = own_is_next(json.p, json.len) && !s->splice.segment;
	if (!own_is(json.p, json.len))
		s->visitor->record(s->visitor->ctx, json, pos);
}

/* --- Segments --- */

static void survey_segment(struct survey *s, uint32_t segment)
{
	struct window *w = s->window;
	uint64_t offset = 0;

	while (offset < w->size && !(s->is_closed && s->end.segment == segment)) {
		struct store_pos pos = { segment, (uint32_t)offset };
		struct wire_text text = remains_text_at(w, offset);
		size_t len = record_length(text);
		uint64_t next = len ? offset + len + 1 : next_candidate(w, offset, text);

		if (len && !is_misplaced((struct wire_text){ text.p, len }, pos))
			add_record(s, pos, len);
		remains_advance(s->visitor, next - offset);
		offset = next;
	}
	remains_advance(s->visitor, w->size - earlier(offset, w->size));
	if (s->end.segment != segment || s->is_closed)
		return;
	add_loss(s, s->end, lost_at_end(w, s->end.offset));
	/* The end of a long misdirected write looks like a torn record. */
	if (s->spliced_segment == segment && remains_text_at(w, s->end.offset).len)
		add_loss(s, s->end, REMAINS_UNBOUNDED);
}

/* True if the segment after the last record's may have had records.  It has no intact one. */
static bool lacks_segment(struct survey *s)
{
	struct remains *r = s->remains;
	uint32_t next = s->end.segment + 1;
	struct store_report report;

	if (r->last >= next)
		return true;
	if (!s->is_closed && s->end.segment)
		return false;
	/* A segment is filled only after the header of the one before it is durable. */
	if (!remains_open_segment(r, next + 1, &report) && s->window->size)
		return true;
	/* A crash can come between the record {"next"} and the header, or between the header and the manifest. */
	if (!r->facts.has_manifest || remains_open_segment(r, next, &report))
		return r->facts.segments || r->facts.snapshots;
	return s->window->size && lost_at_end(s->window, 0);
}

static void end_survey(struct survey *s)
{
	struct remains *r = s->remains;

	if (lacks_segment(s)) {
		add_loss(s, (struct store_pos){ s->end.segment + 1, 0 }, REMAINS_UNBOUNDED);
	} else if (s->may_be_torn && !s->is_closed && s->hole.bytes != REMAINS_UNBOUNDED) {
		r->spans = s->spans_before_tear;
		s->splice = s->splice_before_tear;
	}
	/* A log that ends before the manifest's position is an older copy. */
	if (s->splice.segment || store_pos_is_before(s->end, r->needed))
		add_loss(s, s->end, REMAINS_UNBOUNDED);
	r->tail = s->hole;
	for (size_t i = 0; i <= r->spans; i++) {
		const struct remains_hole *hole = i < r->spans ? &r->span[i].before : &r->tail;

		if (hole->bytes && !r->facts.holes++)
			r->facts.first_hole = hole->pos;
	}
}

int remains_survey(struct remains *r, const struct remains_visitor *visitor, struct store_report *report)
{
	struct survey s = { .remains = r, .window = &r->window, .visitor = visitor };

	for (size_t i = 0; i < r->facts.segments; i++) {
		if (!remains_open_segment(r, (uint32_t)r->segment[i], report))
			survey_segment(&s, (uint32_t)r->segment[i]);
		else if (report->unreadable)
			r->facts.unopened = *report;
		else
			return STORE_ESYSTEM;
	}
	end_survey(&s);
	return 0;
}
