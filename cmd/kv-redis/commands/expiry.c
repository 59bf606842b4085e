/* expiry: see expiry.h */
#include "cmd/kv-redis/commands/expiry.h"
#include "lib/base/clock.h"
#include "lib/base/json/wire.h"

#include <stdckdint.h>

enum { MS_PER_SECOND = 1000, US_PER_MS = 1000 };

#define INVALID_TIME "invalid expire time in '%s' command"

/* --- Time arguments --- */

bool expiry_parse_option(const struct call *c, size_t *position, struct expiry_time *time)
{
	static const char *const names[] = {
		[EXPIRY_EX] = "ex", [EXPIRY_PX] = "px", [EXPIRY_EXAT] = "exat", [EXPIRY_PXAT] = "pxat",
	};

	for (enum expiry_unit unit = EXPIRY_EX; unit <= EXPIRY_PXAT; unit++) {
		if (!resp_is_word(c->argv[*position], names[unit]))
			continue;
		if (*position + 1 == c->argc || (time->unit && time->unit != unit))
			return false;
		time->unit = unit;
		time->argument = c->argv[++*position];
		return true;
	}
	return false;
}

static bool convert(struct call *c, struct expiry_time *time, bool must_be_positive)
{
	bool is_seconds = time->unit == EXPIRY_EX || time->unit == EXPIRY_EXAT;
	bool is_unix_time = time->unit == EXPIRY_EXAT || time->unit == EXPIRY_PXAT;
	int64_t ms;

	if (!resp_parse_integer(time->argument, &ms)) {
		resp_put_error(c->out, RESP_NOT_INTEGER);
		return false;
	}
	if ((must_be_positive && ms <= 0) || (is_seconds && ckd_mul(&ms, ms, MS_PER_SECOND))) {
		resp_put_error(c->out, "ERR " INVALID_TIME, c->command->name);
		return false;
	}
	if (is_unix_time && ms > 0)
		ms -= (int64_t)(realtime_us() / US_PER_MS);
	if (ms > (int64_t)WIRE_TTL_MS_MAX) {
		/* Redis too refuses a duration whose end overflows. */
		if (!is_unix_time && ms > INT64_MAX - (int64_t)(realtime_us() / US_PER_MS))
			resp_put_error(c->out, "ERR " INVALID_TIME, c->command->name);
		else
			call_refuse(c, INVALID_TIME ": the limit is 100 years from now", c->command->name);
		return false;
	}
	time->ttl_ms = ms;
	return true;
}

bool expiry_resolve(struct call *c, struct expiry_time *time)
{
	return !time->unit || convert(c, time, true);
}

void expiry_apply(struct call *c, struct view_entry *e, const struct expiry_time *time)
{
	if (!time->unit)
		return;
	if (time->ttl_ms > 0)
		view_set_ttl(c->view, e, (uint64_t)time->ttl_ms);
	else
		view_set(c->view, e, VIEW_DELETED);
}

/* --- EXPIRE --- */

struct conditions { bool nx, xx, gt, lt; };

static bool parse_conditions(struct call *c, struct conditions *o)
{
	for (size_t i = 3; i < c->argc; i++) {
		if (resp_is_word(c->argv[i], "nx")) {
			o->nx = true;
		} else if (resp_is_word(c->argv[i], "xx")) {
			o->xx = true;
		} else if (resp_is_word(c->argv[i], "gt")) {
			o->gt = true;
		} else if (resp_is_word(c->argv[i], "lt")) {
			o->lt = true;
		} else {
			resp_put_error(c->out, "ERR Unsupported option %.*s", resp_excerpt(c->argv[i]), c->argv[i].p);
			return false;
		}
	}
	if (o->nx && (o->xx || o->gt || o->lt))
		resp_put_error(c->out, "ERR NX and XX, GT or LT options at the same time are not compatible");
	else if (o->gt && o->lt)
		resp_put_error(c->out, "ERR GT and LT options at the same time are not compatible");
	else
		return true;
	return false;
}

/* For GT and LT, a key without a timer lives forever. */
static bool conditions_hold(const struct conditions *o, int64_t remaining_ms, int64_t new_ms)
{
	if (!remaining_ms)
		return !o->xx && !o->gt;
	if (o->gt)
		return new_ms > remaining_ms;
	if (o->lt)
		return new_ms < remaining_ms;
	return !o->nx;
}

static void expire(struct call *c, enum expiry_unit unit)
{
	struct expiry_time time = { .unit = unit, .argument = c->argv[2] };
	struct conditions conditions = {};
	struct view_entry *e;
	bool holds;

	if (!parse_conditions(c, &conditions) || !convert(c, &time, false))
		return;
	e = call_key(c, 1);
	holds = call_exists(c, e) && conditions_hold(&conditions, (int64_t)e->ttl_ms, time.ttl_ms);
	if (holds)
		expiry_apply(c, e, &time);
	resp_put_integer(c->out, holds);
}

void redis_expire(struct call *c)
{
	expire(c, EXPIRY_EX);
}

void redis_pexpire(struct call *c)
{
	expire(c, EXPIRY_PX);
}

void redis_expireat(struct call *c)
{
	expire(c, EXPIRY_EXAT);
}

void redis_pexpireat(struct call *c)
{
	expire(c, EXPIRY_PXAT);
}

/* --- TTL, PERSIST and GETEX --- */

static void put_expiry(struct call *c, uint64_t now_ms, int64_t unit_ms)
{
	enum { NO_KEY = -2, NO_TIMER = -1 };
	struct view_entry *e = call_key(c, 1);

	if (!call_exists(c, e))
		resp_put_integer(c->out, NO_KEY);
	else if (!e->ttl_ms)
		resp_put_integer(c->out, NO_TIMER);
	else
		resp_put_integer(c->out, ((int64_t)(now_ms + e->ttl_ms) + unit_ms / 2) / unit_ms);
}

void redis_ttl(struct call *c)
{
	put_expiry(c, 0, MS_PER_SECOND);
}

void redis_pttl(struct call *c)
{
	put_expiry(c, 0, 1);
}

void redis_expiretime(struct call *c)
{
	put_expiry(c, realtime_us() / US_PER_MS, MS_PER_SECOND);
}

void redis_pexpiretime(struct call *c)
{
	put_expiry(c, realtime_us() / US_PER_MS, 1);
}

/* Returns true if the key had a timer. */
static bool remove_timer(struct call *c, struct view_entry *e)
{
	if (!call_exists(c, e) || !e->ttl_ms)
		return false;
	view_set_ttl(c->view, e, 0);
	return true;
}

void redis_persist(struct call *c)
{
	resp_put_integer(c->out, remove_timer(c, call_key(c, 1)));
}

static bool parse_getex_options(const struct call *c, struct expiry_time *time, bool *persist)
{
	for (size_t i = 2; i < c->argc; i++) {
		if (resp_is_word(c->argv[i], "persist"))
			*persist = true;
		else if (!expiry_parse_option(c, &i, time))
			return false;
	}
	return !(*persist && time->unit);
}

void redis_getex(struct call *c)
{
	struct expiry_time time = {};
	struct view_entry *e;
	struct wire_text value;
	bool persist = false;

	if (!parse_getex_options(c, &time, &persist)) {
		resp_put_error(c->out, RESP_SYNTAX_ERROR);
		return;
	}
	e = call_key(c, 1);
	if (!call_require_string(c, e))
		return;
	value = e->value;
	if (value.p && !expiry_resolve(c, &time))
		return;
	call_put_value(c, value);
	if (persist)
		remove_timer(c, e);
	else if (value.p)
		expiry_apply(c, e, &time);
}
