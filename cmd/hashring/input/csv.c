/* csv: see csv.h.  One automaton finds both records and fields, so the two always agree. */
#include "cmd/hashring/input/csv.h"

#include "lib/base/mark.h"

enum state {
	RECORD_START,
	MARK_1, MARK_2,         /* after that many bytes of a byte order mark */
	FIELD_START,
	SPACES,                 /* the field has only spaces and tabs so far */
	UNQUOTED,
	QUOTED,
	CLOSED,                 /* after a quote that closes the field, unless another follows */
	LATE_QUOTE,             /* error: spaces and then a quote */
	TRAILING_TEXT,          /* error: text after the closing quote */
};

static inline enum state step(enum state state, uint8_t byte, char separator)
{
	if (state == QUOTED)
		return byte == '"' ? CLOSED : QUOTED;
	if (byte == (uint8_t)separator)
		return FIELD_START;
	switch (state) {
	case RECORD_START:
	case FIELD_START:
		if (state == RECORD_START && byte == 0xef)
			return MARK_1;
		if (byte == '"')
			return QUOTED;
		return byte == ' ' || byte == '\t' ? SPACES : UNQUOTED;
	case MARK_1:
		return byte == 0xbb ? MARK_2 : UNQUOTED;
	case MARK_2:
		return byte == 0xbf ? FIELD_START : UNQUOTED;
	case SPACES:
		if (byte == '"')
			return LATE_QUOTE;
		return byte == ' ' || byte == '\t' ? SPACES : UNQUOTED;
	case CLOSED:
		return byte == '"' ? QUOTED : TRAILING_TEXT;
	default:
		return state;
	}
}

const uint8_t *csv_record_end(struct csv_scan *scan, const uint8_t *at, const uint8_t *end)
{
	enum state state = scan->state;

	for (; at < end; at++) {
		if (*at == (uint8_t)scan->terminator && state != QUOTED) {
			scan->state = RECORD_START;
			return at;
		}
		state = step(state, *at, scan->separator);
	}
	scan->state = (uint8_t)state;
	return nullptr;
}

const char *csv_field(struct ring_key record, char separator, uint64_t field, uint8_t *text, struct ring_key *key,
		      uint64_t *bad)
{
	size_t end = record.len - (record.len && record.p[record.len - 1] == '\r'), len = 0;
	enum state state = FIELD_START;

	*bad = 1;
	for (size_t i = mark_utf8(record.p, end); i < end; i++) {
		enum state before = state;

		state = step(state, record.p[i], separator);
		if (state == LATE_QUOTE)
			return "has a space before its opening quote; remove the space";
		if (state == TRAILING_TEXT)
			return "has text after its closing quote; inside quotes, write a quote as \"\"";
		if (state == UNQUOTED && record.p[i] == '\r')
			return "has a carriage return outside quotes; lines must end with LF or CR LF";
		if (state == FIELD_START)
			++*bad;
		else if (*bad == field && state != CLOSED && !(state == QUOTED && before == FIELD_START))
			text[len++] = record.p[i];
	}
	*key = (struct ring_key){ *bad >= field ? text : nullptr, len };
	return state == QUOTED ? "has no closing quote" : nullptr;
}
