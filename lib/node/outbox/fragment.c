/*
 * fragment: see fragment.h.
 *
 * The data is a piece of a JSON line, which is full of quotation marks and backslashes.  Escaping them would add up to
 * half of its length.  So each of the two characters changes places with a rare one that needs no escape.
 */
#include "lib/node/outbox/fragment.h"
#include "lib/base/json/text.h"

typedef unsigned char bytes16 [[gnu::vector_size(16)]];

/* Exchanges " with ', and \ with `.  The exchange is its own inverse. */
static bytes16 exchange16(bytes16 v)
{
	bytes16 quotes = (bytes16)((v == '"') | (v == '\'')), slashes = (bytes16)((v == '\\') | (v == '`'));

	return v ^ (quotes & ('"' ^ '\'')) ^ (slashes & ('\\' ^ '`'));
}

static void exchange(char *to, const char *from, size_t len)
{
	bytes16 v = {};
	size_t at = 0;

	for (; len - at >= sizeof(v); at += sizeof(v)) {
		memcpy(&v, from + at, sizeof(v));
		v = exchange16(v);
		memcpy(to + at, &v, sizeof(v));
	}
	memcpy(&v, from + at, len - at);
	v = exchange16(v);
	memcpy(to + at, &v, len - at);
}

static void put_number(struct buf *b, const char *before, uint64_t number)
{
	buf_puts(b, before);
	buf_u64(b, number);
}

void fragment_write(struct buf *b, const struct flow_fragment *f)
{
	size_t escaped_max = 6 * f->len + 2;
	char *string;

	put_number(b, "\"type\":\"fragment\",\"stream\":", f->stream);
	put_number(b, ",\"seq\":", f->seq);
	if (!f->len)
		return;
	put_number(b, ",\"lane\":", f->lane);
	put_number(b, ",\"offset\":", f->offset);
	put_number(b, ",\"bytes\":", f->total);
	buf_puts(b, ",\"data\":");
	string = buf_room(b, escaped_max + f->len);
	exchange(string + escaped_max, f->data, f->len);
	b->len += json_escape(string + escaped_max, f->len, string);
}

void fragment_write_ack(struct buf *b, const struct flow_ack *ack)
{
	put_number(b, "\"type\":\"fragment_ok\",\"stream\":", ack->stream);
	put_number(b, ",\"receiver\":", ack->receiver);
	put_number(b, ",\"next\":", ack->next);
	for (size_t i = 0; i < ack->ranges; i++) {
		put_number(b, i ? "," : ",\"ranges\":[", ack->range[i].first);
		put_number(b, ",", ack->range[i].last);
	}
	if (ack->ranges)
		buf_putc(b, ']');
}

const char *fragment_parse(const struct wire_line *line, struct flow_fragment *f, struct buf *data)
{
	enum { STREAM, SEQ, LANE, OFFSET, BYTES, DATA, FIELDS };
	struct wire_value field[FIELDS];
	uint64_t lane, offset, total;
	char *text;

	*f = (struct flow_fragment){};
	wire_line_body(WIRE_NAMES("stream", "seq", "lane", "offset", "bytes", "data"), line, field);
	if (!wire_u64(&field[STREAM], &f->stream) || !f->stream || !wire_u64(&field[SEQ], &f->seq))
		return "a fragment needs the integers 'stream', above 0, and 'seq'";
	if (field[DATA].kind == WIRE_ABSENT)
		return nullptr;
	if (field[DATA].kind != WIRE_STRING || !wire_u64(&field[LANE], &lane) || lane >= FLOW_LANES ||
	    !wire_u64(&field[OFFSET], &offset) || !wire_u64(&field[BYTES], &total) || total != (size_t)total)
		return "a fragment's 'data' must be a string, with the integers 'lane', below 4, 'offset' and 'bytes'";
	text = buf_room(data, field[DATA].json.len);
	f->len = wire_decode(&field[DATA], text);
	if (offset + f->len > total)
		return "the fragment ends after the 'bytes' of its message";
	exchange(text, text, f->len);
	f->data = text;
	f->lane = (unsigned)lane;
	f->offset = (size_t)offset;
	f->total = (size_t)total;
	return nullptr;
}

static bool parse_ranges(const struct wire_value *list, struct flow_ack *ack)
{
	struct wire_value first, last;
	struct wire_walk walk;

	if (list->kind != WIRE_OTHER || !wire_walk_init(&walk, list->json))
		return false;
	while (ack->ranges < FLOW_RANGES_MAX && wire_walk_next(&walk, &first)) {
		struct flow_range *range = &ack->range[ack->ranges++];

		if (!wire_walk_next(&walk, &last) || !wire_u64(&first, &range->first) || !wire_u64(&last, &range->last))
			return false;
	}
	return true;
}

const char *fragment_parse_ack(const struct wire_line *line, struct flow_ack *ack)
{
	enum { STREAM, RECEIVER, NEXT, RANGES, FIELDS };
	struct wire_value field[FIELDS];

	ack->ranges = 0;
	wire_line_body(WIRE_NAMES("stream", "receiver", "next", "ranges"), line, field);
	if (!wire_u64(&field[STREAM], &ack->stream) || !wire_u64(&field[RECEIVER], &ack->receiver) || !ack->receiver ||
	    !wire_u64(&field[NEXT], &ack->next))
		return "fragment_ok needs the integers 'stream', 'receiver', above 0, and 'next'";
	if (field[RANGES].kind != WIRE_ABSENT && !parse_ranges(&field[RANGES], ack))
		return "'ranges' must be an array with an even number of integers";
	return nullptr;
}

void fragment_write_leads(struct buf *b, bool leads)
{
	buf_puts(b, leads ? ",\"leads\":true" : ",\"leads\":false");
}

bool fragment_parse_leads(const struct wire_line *line)
{
	struct wire_value field;

	wire_line_body(WIRE_NAMES("leads"), line, &field);
	return wire_true(&field);
}
