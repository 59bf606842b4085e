/* answer: see answer.h */
#include "cmd/kvload/answer.h"

#include <string.h>

enum { CODE_MAX = 1 << 20 };            /* of an error: beyond it is all the same */

/* A number, or a string of plain characters: what is easily taken as it stands. */
static inline bool take_read(struct wire_walk *w, struct wire_text *json)
{
	const char *start = w->p;
	struct wire_value string;
	uint64_t number;

	if (!wire_take_plain(w, &string) && (!wire_take_u64(w, &number) || w->p == w->end || (*w->p != ',' && *w->p != '}')))
		return false;
	*json = (struct wire_text){ .p = start, .len = (size_t)(w->p - start) };
	return true;
}

static inline bool take_error(struct answer *a, struct wire_walk *w, bool want_read)
{
	uint64_t code;

	if (!WIRE_TAKE(w, ",\"in_reply_to\":") || !wire_take_u64(w, &a->msg_id) || !WIRE_TAKE(w, ",\"code\":") || !wire_take_u64(w, &code))
		return false;
	a->code = code < CODE_MAX ? (int)code : CODE_MAX;
	return !want_read || a->code != WIRE_PRECONDITION;
}

/*
 * {"src":"n1","dest":"PREFIX7","body":{"type":"error","in_reply_to":1,"code":11
 * {"src":"n1","dest":"PREFIX7","body":{"type":"write_ok","in_reply_to":1
 * {"src":"n1","dest":"PREFIX7","body":{"type":"read_ok","value":1,"in_reply_to":1}}
 * and in lockstep `"at":7,` before "src".  What was read may stand behind in_reply_to, where it is not wanted.
 */
static bool at_a_glance(struct answer *a, struct wire_walk w, const char *prefix, size_t prefix_len, bool want_read)
{
	struct wire_value src, type;
	uint64_t number;

	if (!WIRE_TAKE(&w, "{\"src\":") && (!WIRE_TAKE(&w, "{\"at\":") || !wire_take_u64(&w, &number) || !WIRE_TAKE(&w, ",\"src\":")))
		return false;
	if (!wire_take_plain(&w, &src) || !WIRE_TAKE(&w, ",\"dest\":\"") || !wire_take(&w, prefix, prefix_len) || !wire_take_u64(&w, &number) ||
	    number > UINT32_MAX || !WIRE_TAKE(&w, "\",\"body\":{\"type\":"))
		return false;
	a->client = (uint32_t)number;
	if (want_read)
		wire_string(&src, a->src, WIRE_NAME_BYTES_MAX);
	if (WIRE_TAKE(&w, "\"error\""))
		return take_error(a, &w, want_read);
	if (!wire_take_plain(&w, &type) || memcmp(w.p - 4, "_ok\"", 4) != 0)
		return false;
	if (WIRE_TAKE(&w, ",\"value\":") && !take_read(&w, &a->read))
		return false;
	if (!WIRE_TAKE(&w, ",\"in_reply_to\":") || !wire_take_u64(&w, &a->msg_id))
		return false;
	return !want_read || (w.end - w.p == 2 && WIRE_TAKE(&w, "}}"));
}

enum { NAME_CODE, NAME_VALUE, NAME_TXN, NAME_OPERATION, NAME_FOUND, NAME_INDEX, NAME_TOKEN, NAME_WATCH, NAMES };

static void read_error(struct answer *a, const struct wire_value value[NAMES])
{
	uint64_t n;

	/* An error that does not say which leaves all open. */
	a->code = !wire_u64(&value[NAME_CODE], &n) ? WIRE_CRASH : n < CODE_MAX ? (int)n : CODE_MAX;
	a->operation = value[NAME_OPERATION].json;
	a->found = value[NAME_FOUND].json;
}

static bool by_parsing(struct answer *a, const char *text, size_t len, const char *prefix, size_t prefix_len)
{
	struct wire_value value[NAMES];
	struct wire_line line;
	struct wire_walk number;
	uint64_t n = 0;
	bool event;

	if (wire_parse(&line, text, len))
		return false;
	number = (struct wire_walk){ line.dest.p, line.dest.p + line.dest.len };
	if (!wire_take(&number, prefix, prefix_len) || !wire_take_u64(&number, &n) || !wire_walk_ended(&number) ||
	    n > UINT32_MAX)
		return false;
	a->client = (uint32_t)n;
	memcpy(a->src, line.src.p, line.src.len < WIRE_NAME_BYTES_MAX ? line.src.len : WIRE_NAME_BYTES_MAX);
	wire_line_body(WIRE_NAMES("code", "value", "txn", "operation", "found", "index", "token", "watch"), &line,
		       value);
	event = wire_text_is(line.type, "event");
	if (!wire_u64(event ? &value[NAME_WATCH] : &line.in_reply_to, &a->msg_id))
		return false;
	if (wire_text_is(line.type, "read_ok"))
		a->read = value[NAME_VALUE].json;
	else if (wire_text_is(line.type, "txn_ok"))
		a->read = value[NAME_TXN].json;
	else if (wire_text_is(line.type, "error"))
		read_error(a, value);
	if (event || wire_text_is(line.type, "lease_ok")) {
		wire_u64(&value[NAME_INDEX], &a->index);
		/* Who has a lock got it by the entry of the event. */
		wire_u64(&value[event ? NAME_INDEX : NAME_TOKEN], &a->token);
	}
	return true;
}

bool answer_read(struct answer *a, const char *line, size_t len, const char *prefix, size_t prefix_len, bool want_read)
{
	struct wire_walk w = { line, line + len };

	*a = (struct answer){ .code = ANSWER_OK };
	if (at_a_glance(a, w, prefix, prefix_len, want_read))
		return true;
	*a = (struct answer){ .code = ANSWER_OK };
	return by_parsing(a, line, len, prefix, prefix_len);
}

bool answer_time(const char *text, size_t len, uint64_t *at)
{
	struct wire_walk w = { text, text + len };
	struct wire_line line;

	if (WIRE_TAKE(&w, "{\"at\":") && wire_take_u64(&w, at) && w.p < w.end && *w.p == ',')
		return true;
	return !wire_parse(&line, text, len) && wire_u64(&line.at, at);
}

size_t answer_leader(const char *text, size_t len, char leader[static WIRE_NAME_BYTES_MAX + 1])
{
	struct wire_value value;
	struct wire_line line;

	if (wire_parse(&line, text, len))
		return 0;
	wire_line_body(WIRE_NAMES("leader"), &line, &value);
	return wire_string(&value, leader, WIRE_NAME_BYTES_MAX) ? strlen(leader) : 0;
}
