/* service: see service.h */
#include "lib/netfault/maelstrom/service/inside.h"
#include "lib/base/err.h"
#include "lib/base/json/answer.h"
#include "lib/base/json/canon.h"

#include <stdlib.h>
#include <string.h>

static void lin_tso(struct service *s, const struct service_request *r, struct buf *answer)
{
	(void)r;
	buf_printf(answer, "\"type\":\"ts_ok\",\"ts\":%ju", (uintmax_t)s->count++);
}

static void (*const answers[SERVICES])(struct service *, const struct service_request *, struct buf *) = {
	service_lin_kv, service_seq_kv, service_lww_kv, lin_tso,
};

struct service *service_new(const char *name, uint64_t seed)
{
	static const char *const members[] = { "key", "value", "from", "to", "create_if_not_exists", NULL };
	struct service *s = must_calloc(1, sizeof(*s));
	int which = 0;

	while (strcmp(service_name[which], name) != 0)
		which++;
	s->name = service_name[which];
	s->answer = answers[which];
	s->draws = fault_stream(seed, "service", name, strlen(name), "", 0);
	s->names = wire_names_new(members);
	s->keys = json_object();
	return s;
}

void service_free(struct service *s)
{
	json_decref(s->keys);
	wire_names_free(s->names);
	service_free_states(s->states);
	free(s->clock);
	free(s);
}

uint64_t service_draw(struct service *s, uint64_t bound)
{
	return fault_below(s->draws, s->drawn++, bound);
}

/* --- What a request does to its key --- */

static struct wire_text text_of(const json_t *value)
{
	return (struct wire_text){ json_string_value(value), json_string_length(value) };
}

static json_t *changed(struct wire_text value)
{
	json_t *text = json_stringn_nocheck(value.p, value.len);

	if (!text)
		die(EXIT_SYSTEM, "out of memory");
	return text;
}

static void other_value(struct wire_text from, struct wire_text now, struct buf *answer)
{
	struct buf text = { 0 };

	buf_puts(&text, "expected ");
	answer_shown(&text, from);
	buf_puts(&text, ", found ");
	answer_shown(&text, now);
	buf_putc(&text, '\0');
	answer_error(answer, WIRE_PRECONDITION, text.at);
	buf_release(&text);
}

static json_t *cas(const struct service_request *r, const json_t *now, struct buf *answer)
{
	if (!now && !r->create) {
		answer_constant(answer, ANSWER_NO_KEY);
		return NULL;
	}
	if (now && !canon_equal(r->from, text_of(now))) {
		other_value(r->from, text_of(now), answer);
		return NULL;
	}
	answer_constant(answer, ANSWER_CAS_OK);
	return changed(r->to);
}

json_t *service_act(const struct service_request *r, const json_t *now, struct buf *answer)
{
	if (wire_text_is(r->type, "cas"))
		return cas(r, now, answer);
	if (wire_text_is(r->type, "write")) {
		answer_constant(answer, ANSWER_WRITE_OK);
		return changed(r->value);
	}
	if (now) {
		answer_constant(answer, "\"type\":\"read_ok\",\"value\":");
		answer_text(answer, text_of(now));
	} else {
		answer_constant(answer, ANSWER_NO_KEY);
	}
	return NULL;
}

/* --- Requests --- */

/* Returns an error text if a required field is missing, else NULL. */
static const char *missing(const struct service_request *r)
{
	if (!r->key)
		return "'key' is missing";
	if (wire_text_is(r->type, "write") && !r->value.p)
		return "'value' is missing";
	if (wire_text_is(r->type, "cas") && (!r->from.p || !r->to.p))
		return r->from.p ? "'to' is missing" : "'from' is missing";
	return NULL;
}

static void answer(struct service *s, const struct service_request *r, struct buf *out)
{
	bool counts = s->answer == lin_tso, known = wire_text_is(r->type, "read") || wire_text_is(r->type, "write") || wire_text_is(r->type, "cas");
	const char *wrong = counts ? NULL : missing(r);

	if (counts ? !wire_text_is(r->type, "ts") : !known)
		answer_error(out, WIRE_NOT_SUPPORTED, wire_code_text(WIRE_NOT_SUPPORTED));
	else if (wrong)
		answer_error(out, WIRE_MALFORMED, wrong);
	else
		s->answer(s, r, out);
}

void service_answer(struct service *s, const struct wire_line *line, struct buf *lines)
{
	struct wire_value member[5];
	struct service_request r = { .src = line->src, .type = line->type };
	size_t before = lines->len;
	struct buf key = { 0 };

	wire_line_body(s->names, line, member);
	if (member[0].kind != WIRE_ABSENT) {
		canon_add(&key, member[0].json);
		buf_putc(&key, '\0');
		r.key = key.at;
	}
	r.value = member[1].json;
	r.from = member[2].json;
	r.to = member[3].json;
	r.create = wire_true(&member[4]);
	wire_begin(lines, s->name, strlen(s->name), line->src.p, line->src.len);
	answer(s, &r, lines);
	buf_puts(lines, ",\"in_reply_to\":");
	buf_add(lines, line->msg_id.json.p, line->msg_id.json.len);
	wire_end(lines);
	if (line->msg_id.kind == WIRE_ABSENT)
		lines->len = before;    /* no reply is wanted */
	buf_release(&key);
}
