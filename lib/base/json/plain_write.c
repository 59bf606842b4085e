/* plain_write: see plain_write.h. */
#include "lib/base/json/plain_write.h"
#include "lib/base/json/block.h"
#include "lib/base/json/wire.h"

struct matcher {
	struct wire_walk walk;
	const char *start;              /* of the whole text, so that its end can be read in blocks */
};

#define MATCH(m, text) WIRE_TAKE(&(m)->walk, text)

/* Matches the rest of a string whose opening quote is consumed.  The result and the limit include both quotes. */
static bool match_string(struct matcher *m, struct wire_text *string, size_t bytes_max)
{
	string->p = m->walk.p - 1;
	m->walk.p = plain_end(m->walk.p, m->start, m->walk.end);
	string->len = (size_t)(m->walk.p - string->p) + 1;
	return string->len <= bytes_max && MATCH(m, "\"");
}

static bool match_integer(struct matcher *m, struct wire_text *digits, uint64_t least)
{
	uint64_t number;

	digits->p = m->walk.p;
	if (!wire_take_u64(&m->walk, &number))
		return false;
	digits->len = (size_t)(m->walk.p - digits->p);
	return number >= least;
}

static bool match_optional_session(struct matcher *m, struct plain_write *write)
{
	if (write->session.len || !MATCH(m, ",\"session\":\""))
		return true;
	if (!match_string(m, &write->session, WIRE_NAME_BYTES_MAX + 2) || write->session.len == 2)
		return false;
	if (!MATCH(m, ",\"seq\":") || !match_integer(m, &write->seq, 1))
		return false;
	return !MATCH(m, ",\"stamp\":") || match_integer(m, &write->stamp, 1);
}

static bool match_before_value(struct matcher *m, struct wire_text *msg_id, struct plain_write *write)
{
	*msg_id = write->session = write->seq = write->stamp = (struct wire_text){};
	if (!MATCH(m, "{\"type\":\"write\"") || (MATCH(m, ",\"msg_id\":") && !match_integer(m, msg_id, 0)))
		return false;
	return match_optional_session(m, write) && MATCH(m, ",\"key\":\"") && match_string(m, &write->key, WIRE_KEY_BYTES_MAX) &&
	       MATCH(m, ",\"value\":");
}

/* With all calls inlined, each literal is compared as a few words, and the matcher stays in registers. */
[[gnu::flatten]]
bool plain_write_parse(struct wire_text body, struct plain_write *write)
{
	struct matcher m = { { body.p, body.p + body.len }, body.p };
	struct wire_text msg_id;
	struct wire_value value;

	if (!match_before_value(&m, &msg_id, write) || !wire_take_value(&m.walk, &value))
		return false;
	write->value = value.json;
	return match_optional_session(&m, write) && MATCH(&m, "}");
}

/* --- Lines --- */

static bool match_name(struct matcher *m, struct wire_text *name)
{
	if (!match_string(m, name, WIRE_NAME_BYTES_MAX + 2))
		return false;
	*name = (struct wire_text){ name->p + 1, name->len - 2 };
	return name->len > 0;
}

static bool match_plain_value(struct matcher *m, struct wire_text *value)
{
	if (MATCH(m, "\""))
		return match_string(m, value, WIRE_VALUE_BYTES_MAX);
	return match_integer(m, value, 0);
}

[[gnu::flatten]]
bool plain_write_parse_line(struct wire_text text, struct plain_write_line *line)
{
	struct matcher m = { { text.p, text.p + text.len }, text.p };

	if (!MATCH(&m, "{\"src\":\"") || !match_name(&m, &line->src) || !MATCH(&m, ",\"dest\":\"") || !match_name(&m, &line->dest) ||
	    !MATCH(&m, ",\"body\":"))
		return false;
	line->body = (struct wire_text){ m.walk.p, (size_t)(m.walk.end - m.walk.p) - 1 };
	if (!match_before_value(&m, &line->msg_id, &line->write) || !line->msg_id.len)
		return false;
	return match_plain_value(&m, &line->write.value) && match_optional_session(&m, &line->write) && MATCH(&m, "}}") &&
	       wire_walk_ended(&m.walk);
}

[[gnu::flatten]]
bool plain_write_match(struct wire_walk *walk, struct plain_write *write)
{
	struct matcher m = { *walk, walk->p };
	struct wire_text msg_id;

	if (walk->end - walk->p > PLAIN_WRITE_BYTES_MAX)
		m.walk.end = walk->p + PLAIN_WRITE_BYTES_MAX;
	if (!match_before_value(&m, &msg_id, write) || !match_plain_value(&m, &write->value) || !match_optional_session(&m, write) ||
	    !MATCH(&m, "}"))
		return false;
	walk->p = m.walk.p;
	return true;
}
