/*
 * body: a message's body as a person wants it told.
 *
 * One table has the words of the protocols that are known, in short; every other member is told as it stands.
 * Bodies have been checked by wire_parse, so a member ends where its brackets do.
 */
#include "lib/base/utf8.h"
#include "lib/core/kit/digits.h"
#include "cmd/spacetime/inside.h"

enum { WORD_BYTES = 24, SHORT_BYTES = 14, RESULT_BYTES = 44 };

static uint64_t number(struct wire_text t)
{
	uint64_t n;

	return t.len && digits_read(t.p, t.p + t.len, &n) == t.p + t.len && n / 10 <= WIRE_NUMBER_MAX ? n : 0;
}

static uint64_t count(struct wire_text array)
{
	struct wire_value value;
	struct wire_walk walk;
	uint64_t n = 0;

	if (wire_walk_init(&walk, array))
		while (wire_walk_next(&walk, &value))
			n++;
	return n;
}

/* A string without its quotes, anything else as it stands. */
static struct wire_text bare(struct wire_text t)
{
	if (t.len >= 2 && *t.p == '"')
		return (struct wire_text){ t.p + 1, t.len - 2 };
	return t;
}

/* A string's end that is no part of a character; room counts the NUL. */
static void put(char *out, size_t room, const char *s, size_t len, size_t most)
{
	size_t at = strlen(out), cut = utf8_prefix(s, len, most);
	const char *dots = len > most ? "\xe2\x80\xa6" : "";

	if (at + cut + strlen(dots) + 1 > room)
		return;
	memcpy(out + at, s, cut);
	strcpy(out + at + cut, dots);
}

static void put_text(char *out, size_t room, const char *s)
{
	put(out, room, s, strlen(s), room);
}

static void copy_text(char *out, size_t room, struct wire_text t)
{
	*out = '\0';
	put(out, room, t.p, t.len, room - 4);
}

/* [round, "node"] */
static bool read_ballot(struct wire_text t, uint64_t *round, struct wire_text *node)
{
	struct wire_value first, second;
	struct wire_walk walk;

	if (!wire_walk_init(&walk, t) || !wire_walk_next(&walk, &first) || !wire_walk_next(&walk, &second))
		return false;
	*round = number(first.json);
	*node = bare(second.json);
	return true;
}

/* --- The words of the protocols --- */

enum how { AS_IT_IS, LEFT_OUT, COUNTED, IF_TRUE, YES_NO, BALLOT };      /* YES_NO: the word, or "refused" */

/* The last entry applies to all other fields. */
static const struct word { const char *name, *as; enum how how; } words[] = {
	{ "type", "", LEFT_OUT }, { "leader_id", "", LEFT_OUT }, { "candidate_id", "", LEFT_OUT }, { "data", "", LEFT_OUT },
	{ "cluster_id", "", LEFT_OUT }, { "prev_log_index", "prev=", AS_IT_IS }, { "prev_log_term", "/", AS_IT_IS },
	{ "last_log_index", "last=", AS_IT_IS }, { "last_log_term", "/", AS_IT_IS },
	{ "last_included_index", "upto=", AS_IT_IS }, { "last_included_term", "/", AS_IT_IS },
	{ "conflict_index", "conflict=", AS_IT_IS }, { "conflict_term", "/", AS_IT_IS },
	{ "entries", "entries=", COUNTED }, { "values", "values=", COUNTED }, { "items", "items=", COUNTED },
	{ "leader_commit", "commit=", AS_IT_IS }, { "match_index", "match=", AS_IT_IS },
	{ "vote_granted", "granted", YES_NO }, { "success", "ok", YES_NO },
	{ "pre_vote", "pre-vote", IF_TRUE }, { "stale", "stale", IF_TRUE },
	{ "ballot", "ballot=", BALLOT }, { "promised", "promised=", BALLOT },
	{ "msg_id", "#", AS_IT_IS }, { "in_reply_to", "re", AS_IT_IS }, { NULL, "=", AS_IT_IS },
};

static void put_ballot(char *out, size_t room, const char *name, struct wire_text value)
{
	struct wire_text node = { "", 0 };
	char text[40];
	uint64_t round = 0;
	bool valid = read_ballot(value, &round, &node);

	snprintf(text, sizeof text, valid ? "%s%ju." : "%snone", name, (uintmax_t)round);
	put_text(out, room, text);
	put(out, room, node.p, node.len, WORD_BYTES);
}

static void put_brief(char *out, size_t room, struct wire_text name, struct wire_text json, const struct key_labels *labels)
{
	const struct word *w = words;
	struct wire_text value = bare(json);
	char text[KEY_LABEL_BYTES];

	while (w->name && !wire_text_is(name, w->name))
		w++;
	if (w->how == LEFT_OUT || (w->how == IF_TRUE && !wire_text_is(value, "true")))
		return;
	if (*out && *w->as != '/')
		put_text(out, room, " ");
	if (!w->name)
		put(out, room, name.p, name.len, WORD_BYTES);
	if (w->how == COUNTED) {
		snprintf(text, sizeof text, "%s%ju", w->as, (uintmax_t)count(json));
		put_text(out, room, text);
	} else if (w->how == BALLOT) {
		put_ballot(out, room, w->as, json);
	} else if (wire_text_is(name, "key")) {
		key_labels_write(labels, text, value, strlen(out) > WORD_BYTES ? SHORT_BYTES : WORD_BYTES);
		put_text(out, room, w->as);
		put_text(out, room, text);
	} else {
		put_text(out, room, w->how == YES_NO && !wire_text_is(value, "true") ? "refused" : w->as);
		put(out, room, value.p, w->how == AS_IT_IS ? value.len : 0, WORD_BYTES);
	}
}

/* --- Reading --- */

static void read_member(struct body *b, struct wire_text name, const struct wire_value *field)
{
	struct wire_text value = field->json, node;

	if (wire_text_is(name, "term")) {
		b->term = number(value);
		snprintf(b->reign, sizeof b->reign, "term %ju", (uintmax_t)b->term);
	} else if (wire_text_is(name, "ballot") && read_ballot(value, &b->term, &node)) {
		*b->reign = '\0';
		put_ballot(b->reign, sizeof b->reign, "ballot ", value);
		copy_text(b->holder, sizeof b->holder, node);
	} else if (wire_text_is(name, "leader_id") || wire_text_is(name, "candidate_id")) {
		copy_text(b->holder, sizeof b->holder, bare(value));
	} else if (wire_text_is(name, "entries") || wire_text_is(name, "values")) {
		b->entries = count(value);
		b->has_values = true;
	} else if (wire_text_is(name, "pre_vote") || wire_text_is(name, "pre")) {
		b->pre_vote = wire_text_is(value, "true");
	} else if (wire_text_is(name, "instance")) {
		b->is_register = true;
	} else if (wire_text_is(name, "slot")) {
		b->has_slot = true;
	} else if (wire_text_is(name, "in")) {
		b->repeats_values = true;
	} else if (wire_text_is(name, "success") || wire_text_is(name, "vote_granted")) {
		b->refused = wire_text_is(value, "false");
	} else if (wire_text_is(name, "upto")) {
		b->upto = number(value);
		b->has_upto = true;
	} else if (wire_text_is(name, "prev_log_index")) {
		b->has_prev_log_index = wire_u64(field, &b->prev_log_index);
	} else if (wire_text_is(name, "match_index")) {
		b->has_match_index = wire_u64(field, &b->match_index);
	}
}

static void put_word(char *out, size_t room, const char *before, struct wire_value value, size_t most)
{
	struct wire_text t = bare(value.json);

	if (!value.kind)
		return;
	put_text(out, room, before);
	put(out, room, t.p, t.len, most);
}

static void put_key(struct body *b, struct key_labels *labels, struct wire_text key)
{
	char label[KEY_LABEL_BYTES];

	put_text(b->operation, REQUEST_BYTES, " ");
	b->key.key = key_labels_add(labels, key);
	b->key.from = strlen(b->operation);
	key_labels_write(labels, label, key, SHORT_BYTES);
	put_text(b->operation, REQUEST_BYTES, label);
	b->key.to = strlen(b->operation);
}

size_t body_relabel(char *out, size_t room, const char *text, const struct key_place *place, const struct key_labels *labels)
{
	char label[KEY_LABEL_BYTES];

	if (!place->key.p) {
		snprintf(out, room, "%s", text);
		return place->to;
	}
	key_labels_write(labels, label, place->key, SHORT_BYTES);
	snprintf(out, room, "%.*s%s%s", (int)place->from, text, label, text + place->to);
	return place->from + strlen(label);
}

/* Sets "cas x 1→2", "write x 1" or "read x" for a request, and "error 20", a value or "ok" for a reply. */
static void read_operation(struct body *b, struct key_labels *labels, struct wire_text body)
{
	enum { KEY, FROM, TO, CODE, FIELDS };
	struct wire_value field[FIELDS], values[WIRE_FIELDS_MAX], *value = values;
	size_t len = strlen(b->type);
	bool ok = len > 3 && !strcmp(b->type + len - 3, "_ok");

	wire_body(WIRE_NAMES("key", "from", "to", "code"), body, field);
	/* Each of Maelstrom's workloads has its own name for the value. */
	wire_body(WIRE_NAMES("value", "txn", "message", "messages", "element", "delta", "msg", "msgs", "offset",
			     "offsets", "id", "echo"), body, values);
	while (!value->kind && value < values + WIRE_FIELDS_MAX - 1)
		value++;
	put(b->operation, REQUEST_BYTES, b->type, len, 16);
	if (field[KEY].kind)
		put_key(b, labels, bare(field[KEY].json));
	if (strcmp(b->type, "txn") != 0)        /* its reply repeats the operations */
		put_word(b->operation, REQUEST_BYTES, " ", *value, SHORT_BYTES);
	if (field[FROM].kind && field[TO].kind) {
		put_word(b->operation, REQUEST_BYTES, " ", field[FROM], SHORT_BYTES / 2);
		put_word(b->operation, REQUEST_BYTES, "\xe2\x86\x92", field[TO], SHORT_BYTES / 2);
	}
	if (ok && value->kind)
		put_word(b->result, OPERATION_BYTES, "", *value, value == values ? SHORT_BYTES : RESULT_BYTES);
	else
		put(b->result, OPERATION_BYTES, ok ? "ok" : b->type, ok ? 2 : len, SHORT_BYTES);
	if (!strcmp(b->type, "error"))
		put_word(b->result, OPERATION_BYTES, " ", field[CODE], SHORT_BYTES);
}

void body_read(struct body *b, struct key_labels *labels, struct wire_text message)
{
	struct wire_value value;
	struct wire_text name;
	struct wire_line line;
	struct wire_walk walk;

	*b = (struct body){ .type = "?" };
	/* wire_parse refuses "msg_id":null, which Maelstrom's nodes may send, but finds the body. */
	if (!message.len || (wire_parse(&line, message.p, message.len) && !line.type.len) || !line.body.len)
		return;
	if (line.type.len)
		copy_text(b->type, sizeof b->type, line.type);
	b->has_msg_id = line.msg_id.kind;
	b->msg_id = number(line.msg_id.json);
	b->is_reply = line.in_reply_to.kind && !wire_null(&line.in_reply_to);
	b->in_reply_to = number(line.in_reply_to.json);
	read_operation(b, labels, line.body);
	for (wire_walk_object(&walk, line.body); wire_walk_member(&walk, &name, &value);) {
		read_member(b, name, &value);
		put_brief(b->brief, sizeof b->brief, name, value.json, labels);
	}
	b->pre_vote &= *b->reign != '\0';
}

bool body_is_reply(const struct body *b)
{
	if (b->is_reply || strstr(b->type, "_ok"))
		return true;
	return *b->reign && (!strcmp(b->type, "promise") || !strcmp(b->type, "accepted") || !strcmp(b->type, "nack"));
}

/* --- The whole --- */

void body_pretty(struct buf *out, struct wire_text json)
{
	static const char *const new_line[] = { "\n", "\n  ", "\n    " };        /* by depth */
	struct wire_walk w = { json.p, json.p + json.len };
	const size_t before = out->len;
	unsigned depth = 0;

	while (!wire_walk_ended(&w) && out->len - before < HOVER_BYTES) {
		const char *p = w.p;
		struct wire_value string;
		char c = *p;

		if (!wire_take_string(&w, &string))
			w.p++;

		if (c == '}' || c == ']') {
			depth -= depth > 0;
			if (c == '}' && depth < 2)
				buf_puts(out, new_line[depth]);
		}
		if (c > ' ')
			buf_add(out, p, (size_t)(w.p - p) < HOVER_BYTES ? (size_t)(w.p - p) : HOVER_BYTES);
		if (c == '{' || c == '[')
			depth++;
		if ((c == '{' || c == ',') && depth && depth <= 2)
			buf_puts(out, new_line[depth]);
		else if (c == ':' || c == ',')
			buf_putc(out, ' ');
	}
	if (!wire_walk_ended(&w))
		buf_puts(out, " \xe2\x80\xa6");
}
