/* strings: the commands on strings. */
#include "lib/base/clock.h"
#include "cmd/kv-redis/commands/expiry.h"

static bool has_value(struct wire_text value, struct wire_text expected)
{
	return value.p && wire_text_equal(value, expected);
}

/* --- Reading --- */

void redis_get(struct call *c)
{
	struct view_entry *e = call_key(c, 1);

	if (call_require_string(c, e))
		call_put_value(c, e->value);
}

void redis_mget(struct call *c)
{
	resp_put_array(c->out, c->argc - 1);
	for (size_t i = 1; i < c->argc; i++) {
		struct view_entry *e = call_key(c, i);
		struct wire_text value = call_value(c, e);

		call_put_value(c, e->type == REDIS_STRING ? value : VIEW_DELETED);
	}
}

void redis_strlen(struct call *c)
{
	struct view_entry *e = call_key(c, 1);

	if (call_require_string(c, e))
		resp_put_integer(c->out, (int64_t)e->value.len);
}

/* A negative position counts from the end. */
static uint64_t position_in(struct wire_text value, int64_t position)
{
	if (position < 0)
		position += (int64_t)value.len;
	return position < 0 ? 0 : (uint64_t)position;
}

void redis_getrange(struct call *c)
{
	struct view_entry *e = call_key(c, 1);
	uint64_t start, end;
	int64_t first, last;

	if (!resp_parse_integer(c->argv[2], &first) || !resp_parse_integer(c->argv[3], &last)) {
		resp_put_error(c->out, RESP_NOT_INTEGER);
		return;
	}
	if (!call_require_string(c, e))
		return;
	start = position_in(e->value, first);
	end = earlier(position_in(e->value, last) + 1, e->value.len);
	if (start >= end || (first < 0 && first > last))
		resp_put_string(c->out, "");
	else
		call_put_value(c, (struct wire_text){ e->value.p + start, end - start });
}

/* --- SET --- */

struct set_options {
	enum set_condition { SET_ALWAYS, SET_NX, SET_XX, SET_IFEQ } condition;
	struct wire_text expected;      /* of IFEQ */
	bool get, keep_ttl;
	struct expiry_time time;
};

static bool parse_set_options(const struct call *c, struct set_options *o)
{
	for (size_t i = 3; i < c->argc; i++) {
		enum set_condition earlier = o->condition;

		if (resp_is_word(c->argv[i], "get")) {
			o->get = true;
		} else if (resp_is_word(c->argv[i], "nx")) {
			o->condition = SET_NX;
		} else if (resp_is_word(c->argv[i], "xx")) {
			o->condition = SET_XX;
		} else if (resp_is_word(c->argv[i], "ifeq") && i + 1 < c->argc && earlier != SET_IFEQ) {
			o->condition = SET_IFEQ;
			o->expected = c->argv[++i];
		} else if (resp_is_word(c->argv[i], "keepttl")) {
			o->keep_ttl = true;
		} else if (!expiry_parse_option(c, &i, &o->time)) {
			return false;
		}
		if (earlier != SET_ALWAYS && earlier != o->condition)
			return false;
	}
	return !(o->keep_ttl && o->time.unit);
}

/* Returns true if the condition held. */
static bool set_if(struct call *c, const struct set_options *o)
{
	struct view_entry *e = call_key(c, 1);
	bool holds = true;

	if (o->condition == SET_IFEQ)
		holds = has_value(call_value(c, e), o->expected);
	else if (o->condition != SET_ALWAYS)
		holds = call_exists(c, e) == (o->condition == SET_XX);
	if (o->get)
		call_put_value(c, call_value(c, e));
	if (!holds)
		return false;
	if (o->keep_ttl && call_exists(c, e))
		view_update(c->view, e, c->argv[2]);
	else
		view_set(c->view, e, c->argv[2]);
	expiry_apply(c, e, &o->time);
	return true;
}

void redis_set(struct call *c)
{
	struct set_options o = { .condition = SET_ALWAYS };

	if (!parse_set_options(c, &o)) {
		resp_put_error(c->out, RESP_SYNTAX_ERROR);
		return;
	}
	if (!expiry_resolve(c, &o.time))
		return;
	if ((o.get || o.condition == SET_IFEQ) && !call_require_string(c, call_key(c, 1)))
		return;
	if (o.get)
		set_if(c, &o);
	else if (set_if(c, &o))
		resp_put_status(c->out, "OK");
	else
		resp_put_null(c->out, c->state->protocol);
}

static void set_with_time(struct call *c, enum expiry_unit unit)
{
	struct expiry_time time = { .unit = unit, .argument = c->argv[2] };
	struct view_entry *e;

	if (!expiry_resolve(c, &time))
		return;
	e = call_key(c, 1);
	view_set(c->view, e, c->argv[3]);
	expiry_apply(c, e, &time);
	resp_put_status(c->out, "OK");
}

void redis_setex(struct call *c)
{
	set_with_time(c, EXPIRY_EX);
}

void redis_psetex(struct call *c)
{
	set_with_time(c, EXPIRY_PX);
}

void redis_setnx(struct call *c)
{
	resp_put_integer(c->out, set_if(c, &(struct set_options){ .condition = SET_NX }));
}

void redis_getset(struct call *c)
{
	if (call_require_string(c, call_key(c, 1)))
		set_if(c, &(struct set_options){ .get = true });
}

/* --- MSET --- */

static void set_pairs(struct call *c)
{
	for (size_t i = 1; i < c->argc; i += 2)
		view_set(c->view, call_key(c, i), c->argv[i + 1]);
}

void redis_mset(struct call *c)
{
	if (!call_require_pairs(c, 1))
		return;
	set_pairs(c);
	resp_put_status(c->out, "OK");
}

void redis_msetnx(struct call *c)
{
	bool all_missing = true;

	if (!call_require_pairs(c, 1))
		return;
	for (size_t i = 1; i < c->argc; i += 2)
		all_missing &= !call_exists(c, call_key(c, i));
	if (all_missing)
		set_pairs(c);
	resp_put_integer(c->out, all_missing);
}

/* --- Deleting --- */

void redis_getdel(struct call *c)
{
	struct view_entry *e = call_key(c, 1);

	if (!call_require_string(c, e))
		return;
	call_put_value(c, e->value);
	if (e->value.p)
		view_set(c->view, e, VIEW_DELETED);
}

void redis_delifeq(struct call *c)
{
	struct view_entry *e = call_key(c, 1);
	bool is_equal;

	if (!call_require_string(c, e))
		return;
	is_equal = has_value(e->value, c->argv[2]);
	if (is_equal)
		view_set(c->view, e, VIEW_DELETED);
	resp_put_integer(c->out, is_equal);
}

/* --- Updating --- */

void redis_append(struct call *c)
{
	struct view_entry *e = call_key(c, 1);
	size_t len;

	if (!call_require_string(c, e))
		return;
	len = e->value.len + c->argv[2].len;
	if (len > REDIS_VALUE_BYTES_MAX) {
		call_refuse(c, "string exceeds maximum allowed size (%d MiB)", REDIS_VALUE_BYTES_MAX >> 20);
		return;
	}
	view_append(c->view, e, c->argv[2]);
	resp_put_integer(c->out, (int64_t)len);
}
