/*
 * An order as JSON: a line of a plan, or the body of a message to `net`.
 *
 * Each member is taken by a function of its own; which a type may have, and which it needs, says the table behind
 * them.
 */
#include "lib/format/plan/inside.h"
#include "lib/base/err.h"
#include "lib/base/json/cursor.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIME_RIGHT "must be a time up to 8760h, as \"50ms\" or \"1.5s\", or a whole number of nanoseconds"
#define NODE_RIGHT "must be a name, a list of names, \"*\", \"?\" or \"?2\""
#define OFFSET_RIGHT "must be a time up to 8760h, as \"50ms\" or \"-50ms\""
#define DRIFT_RIGHT "must be a number above 0 and up to 1000: at 2 the clock is twice as fast"

enum { UNITLESS_NS_MIN = 1000000 };

static struct wire_text string_piece(const json_t *value)
{
	return (struct wire_text){ json_string_value(value), json_string_length(value) };
}

static int wrong_value(struct plan_error *e, const char *name, const json_t *value, const char *right)
{
	char *json = json_is_string(value) ? NULL : json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
	struct wire_text shown = json ? (struct wire_text){ json, strlen(json) } : string_piece(value);

	if (!shown.p)
		shown = (struct wire_text){ "?", 1 };
	plan_wrong(e, "%s '%.*s': %s", name, SHOWN(shown), right);
	free(json);
	return -1;
}

/* Refuses a word for nodes, with the limit that it exceeds if there is one. */
static int wrong_node(struct plan_error *e, const char *name, const json_t *value, const char *right)
{
	const char *limit = plan_node_limit(string_piece(value));

	return wrong_value(e, name, value, limit ? limit : right);
}

/* --- Members --- */

static bool time_value(const json_t *value, uint64_t *ns)
{
	struct wire_text text = string_piece(value);

	if (json_is_string(value))
		return !plan_duration(text.p, text.len, ns);
	if (!json_is_integer(value) || json_integer_value(value) < 0)
		return false;
	*ns = (uint64_t)json_integer_value(value);
	return *ns <= PLAN_NS_MAX;
}

static int take_at(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	return time_value(value, &o->at_ns) ? 0 : wrong_value(e, name, value, TIME_RIGHT);
}

static int parse_length(uint64_t *ns, const char *name, const json_t *value, struct plan_error *e)
{
	if (!time_value(value, ns))
		return wrong_value(e, name, value, TIME_RIGHT);
	return *ns ? 0 : wrong_value(e, name, value, "must be longer than 0s");
}

static int take_for(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	return parse_length(&o->for_ns, name, value, e);
}

static int take_id(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	if (!json_is_integer(value) || json_integer_value(value) <= 0)
		return wrong_value(e, name, value, "must be a whole number from 1 on");
	o->id = (uint64_t)json_integer_value(value);
	return 0;
}

static int take_one_way(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	o->one_way = json_is_true(value);
	return json_is_boolean(value) ? 0 : wrong_value(e, name, value, "must be true or false");
}

static int take_link(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	if (!json_is_string(value))
		return wrong_value(e, name, value, "must be FROM>TO or A<>B, as \"n1>n2\"");
	if (plan_pattern(string_piece(value), e))
		return -1;
	o->nodes = must_strdup(json_string_value(value));
	return 0;
}

static int take_shape(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	if (!json_is_string(value))
		return wrong_value(e, name, value, "must be halves, majority, minority-third, one, ring or bridge");
	return plan_shape(string_piece(value), &o->shape, e);
}

/* An array of names, parted by commas; `seen` has them all, none twice.  "?" is another one each time. */
static int put_names(struct buf *b, json_t *seen, const char *name, const json_t *list, struct plan_error *e)
{
	json_t *element;
	size_t i;

	if (!json_array_size(list))
		return wrong_value(e, name, list, "the list is empty");
	json_array_foreach(list, i, element) {
		struct wire_text text = string_piece(element);

		if (!json_is_string(element) || !plan_node_right(text))
			return wrong_node(e, name, element, "is not a valid node name");
		if (*text.p != '?' && json_object_get(seen, text.p))
			return wrong_value(e, name, element, "is there twice");
		if (json_object_set(seen, text.p, element))
			return plan_wrong(e, "no memory");
		if (i)
			buf_putc(b, ',');
		buf_add(b, text.p, text.len);
	}
	return 0;
}

/* One list, or with `groups` several, parted by '|'. */
static int take_names(struct fault_order *o, const char *name, const json_t *value, bool groups, struct plan_error *e)
{
	json_t *seen = json_object();
	struct buf b = { 0 };
	int rc = groups ? 0 : put_names(&b, seen, name, value, e);

	for (size_t i = 0; groups && !rc && i < json_array_size(value); i++) {
		const json_t *group = json_array_get(value, i);

		buf_puts(&b, i ? "|" : "");
		rc = json_is_array(group) ? put_names(&b, seen, name, group, e) :
			wrong_value(e, name, group, "must be a list of names");
	}
	json_decref(seen);
	return plan_keep_nodes(o, &b, rc);
}

static int take_node(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	struct wire_text text = string_piece(value);

	if (json_is_array(value))
		return take_names(o, name, value, false, e);
	if (!json_is_string(value) || !plan_node_right(text))
		return wrong_node(e, name, value, NODE_RIGHT);
	o->nodes = must_strdup(text.p);
	return 0;
}

static int take_groups(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	if (!json_array_size(value))
		return wrong_value(e, name, value, "must be lists of names, as [[\"n1\",\"n2\"],[\"n3\"]]");
	return take_names(o, name, value, true, e);
}

static int take_offset(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	json_int_t ns = json_integer_value(value);
	bool right;

	if (json_is_integer(value)) {
		right = ns >= -(json_int_t)PLAN_NS_MAX && ns <= (json_int_t)PLAN_NS_MAX;
		o->offset_ns = ns;
	} else {
		right = json_is_string(value) && plan_offset(string_piece(value), &o->offset_ns);
	}
	return right ? 0 : wrong_value(e, name, value, OFFSET_RIGHT);
}

static int take_drift(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	o->drift = json_number_value(value);
	return o->drift > 0 && o->drift <= PLAN_DRIFT_MAX ? 0 : wrong_value(e, name, value, DRIFT_RIGHT);
}

static bool is_time(const char *setting)
{
	return !strcmp(setting, "delay") || !strcmp(setting, "close") || !strcmp(setting, "reset");
}

/* A number is in the unit that needs no name: a share, nanoseconds, bits a second, bytes. */
static int take_setting(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	struct wire_text text = string_piece(value);
	struct plan_text number = plan_number_text(json_real_value(value));

	if (!json_is_string(value) && !json_is_number(value))
		return wrong_value(e, name, value, "must be a number or a string");
	if (json_is_integer(value))
		snprintf(number.s, sizeof(number.s), "%jd%s", (intmax_t)json_integer_value(value),
			 !json_integer_value(value) ? "" : is_time(name) ? "ns" : !strcmp(name, "rate") ? "bit" : "");
	if (!json_is_string(value))
		text = wire_text_of(number.s);
	return plan_setting(&o->settings, name, strlen(name), text.p, text.len, e);
}

static int parse_disk_word(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	if (!json_is_string(value))
		return wrong_value(e, name, value, !strcmp(name, "only") ? "must be flush" : "must be EIO or ENOSPC");
	return plan_disk_field(&o->disk, wire_text_of(name), string_piece(value), e);
}

static int parse_delay(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	if (o->kind == FAULT_ORDER_LINK)
		return take_setting(o, name, value, e);
	if (o->kind == FAULT_ORDER_STALL)
		return parse_length(&o->stall_ns, name, value, e);
	return time_value(value, &o->disk.delay_ns) ? 0 : wrong_value(e, name, value, TIME_RIGHT);
}

static int parse_offset(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	if (o->kind == FAULT_ORDER_SKEW)
		return take_offset(o, name, value, e);
	if (!json_is_integer(value) || json_integer_value(value) < 0)
		return wrong_value(e, name, value, "must be a whole number of bytes from 0 on, without quotes");
	o->damage.has_offset = true;
	o->damage.offset = (uint64_t)json_integer_value(value);
	return 0;
}

static int parse_string(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	if (!json_is_string(value))
		return wrong_value(e, name, value, "must be a string");
	if (o->kind == FAULT_ORDER_DAMAGE)
		return plan_damage_field(&o->damage, name, string_piece(value), e);
	return plan_trigger_field(o, name, string_piece(value), e);
}

static int parse_nth(struct fault_order *o, const char *name, const json_t *value, struct plan_error *e)
{
	if (json_integer_value(value) <= 0)
		return wrong_value(e, name, value, "must be a whole number from 1 on, without quotes");
	o->trigger.skipped = (uint64_t)json_integer_value(value) - 1;
	return 0;
}

/* --- The table --- */

static const struct member {
	const char *name;
	unsigned of;                    /* the types that have it */
	int (*take)(struct fault_order *, const char *name, const json_t *, struct plan_error *);
} members[] = {
	{ "at", OF_ANY, take_at }, { "id", OF_ANY, take_id },
	{ "link", OF_LINK, take_link }, { "groups", OF_PARTITION, take_groups }, { "shape", OF_PARTITION, take_shape },
	{ "node", OF_NODES, take_node }, { "one_way", OF_PARTITION | OF_ISOLATE, take_one_way },
	{ "offset", OF_SKEW | OF_DAMAGE, parse_offset }, { "drift", OF_SKEW, take_drift },
	{ "loss", OF_LINK, take_setting }, { "delay", OF_LINK | OF_DISK | OF_STALL, parse_delay }, { "duplicate", OF_LINK, take_setting },
	{ "reorder", OF_LINK, take_setting }, { "corrupt", OF_LINK, take_setting }, { "truncate", OF_LINK, take_setting },
	{ "rate", OF_LINK, take_setting }, { "chunk", OF_LINK, take_setting }, { "close", OF_LINK, take_setting },
	{ "reset", OF_LINK, take_setting }, { "limit", OF_LINK, take_setting }, { "share", OF_LINK, take_setting },
	{ "error", OF_DISK, parse_disk_word }, { "only", OF_DISK, parse_disk_word },
	{ "before", OF_TRIGGERED, parse_string }, { "after", OF_TRIGGERED, parse_string },
	{ "during", OF_TRIGGERED & ~OF_STALL, parse_string }, { "host", OF_TRIGGERED & ~OF_STALL, parse_string },
	{ "file", OF_TRIGGERED | OF_DAMAGE, parse_string }, { "nth", OF_TRIGGERED, parse_nth },
	{ "how", OF_DAMAGE, parse_string }, { "for", OF_LASTING, take_for },
};
enum { MEMBERS = sizeof(members) / sizeof(*members) };

static int no_member(struct wire_text name, const struct fault_order *o, struct plan_error *e)
{
	const char *words[MEMBERS + 2] = { "type" };
	size_t n = 1;

	for (size_t i = 0; i < MEMBERS; i++)
		if (members[i].of & 1U << o->kind)
			words[n++] = members[i].name;
	plan_wrong(e, "'%.*s' is not a field of '%s'", SHOWN(name), plan_type_of(o));
	plan_suggest(e, name, words);
	return -1;
}

/* A bare number counts nanoseconds.  The author of one below a millisecond probably meant a larger unit. */
static void check_unit(const char *name, const json_t *value, struct plan_warning *warning)
{
	intmax_t ns = json_integer_value(value);

	if (!is_time(name) && strcmp(name, "at") != 0 && strcmp(name, "for") != 0 && strcmp(name, "offset") != 0)
		return;
	if (!ns || ns >= UNITLESS_NS_MIN || ns <= -UNITLESS_NS_MIN || warning->count++)
		return;
	snprintf(warning->text, sizeof(warning->text), "\"%s\":%jd means %jd nanoseconds: add a unit, as in \"%jdms\" or \"%jds\"",
		 name, ns, ns, ns, ns);
}

/* These names are newer than the other types, whose bodies may use them for something else. */
static bool is_ignored_in_body(const struct member *m, enum fault_kind kind)
{
	if (m->take == parse_string || m->take == parse_nth)
		return kind != FAULT_ORDER_DAMAGE;
	return m->of == OF_DISK && kind != FAULT_ORDER_DISK;
}

/* Unknown members of a body are not ours; those of a plan are errors, or a slip would do something else unseen. */
static int take_member(struct fault_order *o, struct wire_text name, const json_t *value, bool body,
		       struct plan_error *e)
{
	for (size_t i = 0; i < MEMBERS; i++) {
		if (!wire_text_is(name, members[i].name))
			continue;
		if (body && is_ignored_in_body(&members[i], o->kind))
			return 0;
		if (body && members[i].take == take_at)
			return plan_wrong(e, "at is valid only in a plan: a request to 'net' takes effect immediately");
		if (o->kind != FAULT_ORDER_DAMAGE || members[i].take != parse_offset)
			check_unit(members[i].name, value, &e->warning);
		return members[i].of & 1U << o->kind ? members[i].take(o, members[i].name, value, e) :
			no_member(name, o, e);
	}
	return body || wire_text_is(name, "type") ? 0 : no_member(name, o, e);
}

/* --- The whole object --- */

struct parsing {
	struct fault_order *order;
	json_t *object;
	bool body;
	struct plan_error error;        /* the latest */
	struct buf *errors;             /* all, each followed by a NUL */
};

/* Records the latest error if `rc` is not 0.  Returns `rc`. */
static int record(struct parsing *p, int rc)
{
	if (rc)
		buf_add(p->errors, p->error.why, strlen(p->error.why) + 1);
	return rc;
}

static bool has(const struct parsing *p, const char *name)
{
	return json_object_get(p->object, name);
}

/* True if a field is absent, and no error has suggested it as the spelling of an unknown field. */
static bool lacks(const struct parsing *p, const char *name)
{
	char suggestion[32];
	const int len = snprintf(suggestion, sizeof(suggestion), PLAN_SUGGESTION, name);

	return !has(p, name) && !(p->errors->len && memmem(p->errors->at, p->errors->len, suggestion, (size_t)len));
}

static bool lacks_link_setting(const struct parsing *p)
{
	for (size_t i = 0; i < MEMBERS; i++)
		if (members[i].of == OF_LINK && strcmp(members[i].name, "link") != 0 && !lacks(p, members[i].name))
			return false;
	return lacks(p, "delay");
}

/* A field with a wrong value is present, so it causes no second error here. */
static void check_missing(struct parsing *p)
{
	const enum fault_kind kind = p->order->kind;
	const bool is_timed = !p->body && lacks(p, "before") && lacks(p, "during") && lacks(p, "after");
	struct plan_error *e = &p->error;

	if (is_timed && (1U << kind & OF_TRIGGERED & ~OF_STALL) && (has(p, "file") || has(p, "nth") || has(p, "host")))
		record(p, plan_wrong(e, "file, nth and host select a call: add before, during or after"));
	else if (is_timed && lacks(p, "at"))
		record(p, plan_wrong(e, "at is missing: the time since the run began, as \"2s\""));
	if (kind == FAULT_ORDER_LINK && lacks(p, "link"))
		record(p, plan_wrong(e, "link is missing: must be FROM>TO or A<>B, as \"n1>n2\""));
	if (kind == FAULT_ORDER_LINK && lacks_link_setting(p))
		record(p, plan_wrong(e, "a link needs a setting, as loss, delay or rate"));
	if (kind == FAULT_ORDER_PARTITION && lacks(p, "groups") && lacks(p, "shape"))
		record(p, plan_wrong(e, "groups or shape is missing"));
	if ((1U << kind & OF_NODES) && lacks(p, "node"))
		record(p, plan_wrong(e, "node is missing: " NODE_RIGHT));
	if (kind == FAULT_ORDER_SKEW && lacks(p, "offset") && lacks(p, "drift"))
		record(p, plan_wrong(e, "a skew needs offset or drift"));
	if (kind == FAULT_ORDER_DISK && lacks(p, "error") && lacks(p, "delay"))
		record(p, plan_wrong(e, "a disk fault needs error or delay"));
}

/* True for an object such as {"faults":[{"type":...}]}. */
static bool holds_faults(json_t *object)
{
	for (void *field = json_object_iter(object); field; field = json_object_iter_next(object, field))
		if (json_object_get(json_array_get(json_object_iter_value(field), 0), "type"))
			return true;
	return false;
}

static int parse_type(struct parsing *p)
{
	const json_t *type = json_object_get(p->object, "type");

	if (!json_is_object(p->object))
		return plan_wrong(&p->error, "must be a JSON object");
	if (!type && !p->body && holds_faults(p->object))
		return plan_wrong(&p->error, "found an array of faults inside an object, but a plan has one fault per line: "
				  "convert it with jq -c '.[] | arrays[]'");
	if (!type)
		return plan_wrong(&p->error, "type is missing");
	if (!json_is_string(type))
		return wrong_value(&p->error, "type", type, "must be a string");
	return plan_kind(string_piece(type), p->order, &p->error);
}

static void parse_object(struct parsing *p)
{
	struct fault_order *o = p->order;
	const char *name;
	json_t *value;

	/* The type decides which fields are valid, except for `at`. */
	if (record(p, parse_type(p))) {
		if (has(p, "at"))
			record(p, take_at(o, "at", json_object_get(p->object, "at"), &p->error));
		return;
	}
	o->drift = o->kind == FAULT_ORDER_SKEW ? 1 : 0;
	json_object_foreach(p->object, name, value)
		record(p, take_member(o, wire_text_of(name), value, p->body, &p->error));
	check_missing(p);
	if (o->kind == FAULT_ORDER_STALL && !o->trigger.call && !p->body)
		o->trigger.call = FAULT_CALL_ANY;
	if (!p->errors->len)
		record(p, plan_disk_check(&o->disk, &p->error) || plan_trigger_check(o, &p->error) ||
			  plan_damage_check(&o->damage, &p->error));
}

static int parse(struct parsing *p, struct wire_text json)
{
	json_error_t error;

	*p->order = (struct fault_order){ 0 };
	p->errors->len = 0;
	/* jansson recurses, and its own limit needs more than 512 KiB of stack. */
	if (wire_depth(json) > WIRE_DEPTH_MAX) {
		record(p, plan_wrong(&p->error, "JSON is nested more than %d levels deep", WIRE_DEPTH_MAX));
		return -1;
	}
	p->object = json_loadb(json.p, json.len, JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &error);
	if (p->object)
		parse_object(p);
	else if (json_error_code(&error) == json_error_numeric_overflow)
		record(p, plan_wrong(&p->error, "the number that ends at column %d is too large: a whole number must be "
				     "below 2^63, and " LIMIT_TIME, error.column));
	else
		record(p, plan_wrong(&p->error, "invalid JSON: %s", error.text));
	json_decref(p->object);
	if (!p->errors->len)
		return 0;
	fault_order_release(p->order);
	return -1;
}

int plan_parse_line(struct fault_order *o, struct wire_text line, struct plan_warning *warning, struct buf *errors)
{
	struct parsing p = { .order = o, .errors = errors };
	const int rc = parse(&p, line);

	*warning = p.error.warning;
	return rc;
}

int plan_parse(struct fault_order *o, const char *json, size_t len, bool body, struct plan_error *e)
{
	struct buf errors = { 0 };
	struct parsing p = { .order = o, .body = body, .errors = &errors };
	const int rc = parse(&p, (struct wire_text){ json, len });

	e->warning = p.error.warning;
	if (rc)
		plan_wrong(e, "%s", errors.at);
	buf_release(&errors);
	return rc;
}
