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
	struct service *s = must_calloc(1, sizeof(*s));
	int which = 0;

	while (strcmp(service_name[which], name) != 0)
		which++;
	s->name = service_name[which];
	s->answer = answers[which];
	s->draws = fault_stream(seed, "service", name, strlen(name), "", 0);
	s->keys = json_object();
	return s;
}

void service_free(struct service *s)
{
	json_decref(s->keys);
	service_free_states(s->states);
	free(s);
}

uint64_t service_draw(struct service *s, uint64_t bound)
{
	return fault_below(s->draws, s->drawn++, bound);
}

/* --- What a request does to its key --- */

struct wire_text service_text(const json_t *value)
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

/* The text is Maelstrom's, because some programs parse the current value out of it. */
static void other_value(struct wire_text from, struct wire_text now, struct buf *answer)
{
	struct buf text = { 0 };

	buf_puts(&text, "current value ");
	answer_shown(&text, now);
	buf_puts(&text, " is not ");
	answer_shown(&text, from);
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
	if (now && !canon_equal(r->from, service_text(now))) {
		other_value(r->from, service_text(now), answer);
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
		answer_text(answer, service_text(now));
	} else {
		answer_constant(answer, ANSWER_NO_KEY);
	}
	return NULL;
}

/* --- Requests --- */

static bool is_supported(const struct service *s, struct wire_text type)
{
	if (s->answer == lin_tso)
		return wire_text_is(type, "ts");
	return wire_text_is(type, "read") || wire_text_is(type, "write") || wire_text_is(type, "cas");
}

/* Maelstrom reads a missing field as null. */
static struct wire_text or_null(struct wire_value value)
{
	return value.kind == WIRE_ABSENT ? (struct wire_text){ "null", 4 } : value.json;
}

void service_answer(struct service *s, const struct wire_line *line, struct buf *lines)
{
	struct wire_value member[5];
	struct service_request r = { .src = line->src, .type = line->type };
	bool supported = is_supported(s, line->type);
	struct buf key = { 0 };

	/* Such a line may be a reply, and an error for it could start an endless exchange. */
	if (!supported && (line->msg_id.kind == WIRE_ABSENT || !wire_text_is(or_null(line->in_reply_to), "null")))
		return;
	wire_line_body(WIRE_NAMES("key", "value", "from", "to", "create_if_not_exists"), line, member);
	canon_add(&key, or_null(member[0]));
	buf_putc(&key, '\0');
	r.key = key.at;
	r.value = or_null(member[1]);
	r.from = or_null(member[2]);
	r.to = or_null(member[3]);
	r.create = !wire_text_is(or_null(member[4]), "null") && !wire_text_is(member[4].json, "false");
	wire_begin(lines, s->name, strlen(s->name), line->src.p, line->src.len);
	if (supported)
		s->answer(s, &r, lines);
	else
		answer_error(lines, WIRE_NOT_SUPPORTED, wire_code_text(WIRE_NOT_SUPPORTED));
	buf_puts(lines, ",\"in_reply_to\":");
	answer_text(lines, or_null(line->msg_id));
	wire_end(lines);
	buf_release(&key);
}
