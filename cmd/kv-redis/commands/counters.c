/* counters: the commands that add to a string that is a number. */
#include "cmd/kv-redis/commands/collection.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>

/* --- Integers --- */

static void add(struct call *c, int64_t amount)
{
	struct view_entry *e = call_key(c, 1);
	int64_t sum = 0;

	if (!call_require_string(c, e))
		return;
	if (e->value.p && !resp_parse_integer(e->value, &sum)) {
		resp_put_error(c->out, RESP_NOT_INTEGER);
	} else if (ckd_add(&sum, sum, amount)) {
		resp_put_error(c->out, RESP_OVERFLOW);
	} else {
		view_set_integer(c->view, e, sum);
		resp_put_integer(c->out, sum);
	}
}

/* INCR and INCRBY */
void redis_incr(struct call *c)
{
	int64_t amount = 1;

	if (c->argc > 2 && !resp_parse_integer(c->argv[2], &amount))
		resp_put_error(c->out, RESP_NOT_INTEGER);
	else
		add(c, amount);
}

/* DECR and DECRBY */
void redis_decr(struct call *c)
{
	int64_t amount = 1;

	if (c->argc > 2 && !resp_parse_integer(c->argv[2], &amount))
		resp_put_error(c->out, RESP_NOT_INTEGER);
	else if (amount == INT64_MIN)
		resp_put_error(c->out, "ERR decrement would overflow");
	else
		add(c, -amount);
}

/* --- Floating point.  As in Redis, a sum is a long double, and is stored without an exponent. --- */

enum { FLOAT_BYTES = 5 << 10 };

#define NOT_FLOAT "ERR value is not a valid float"
#define NOT_FINITE "ERR increment would produce NaN or Infinity"

static bool parse_float(struct wire_text text, long double *number)
{
	char digits[FLOAT_BYTES], *end;

	if (!text.len || text.len >= sizeof(digits) || isspace((unsigned char)*text.p))
		return false;
	memcpy(digits, text.p, text.len);
	digits[text.len] = '\0';
	errno = 0;
	*number = strtold(digits, &end);
	if (errno == ERANGE && (isinf(*number) || *number == 0))
		return false;
	return end == digits + text.len && !isnan(*number);
}

static struct wire_text format_float(char digits[static FLOAT_BYTES], long double number)
{
	struct wire_text text = { digits, (size_t)snprintf(digits, FLOAT_BYTES, "%.17Lf", number) };

	while (digits[text.len - 1] == '0')
		text.len--;
	text.len -= digits[text.len - 1] == '.';
	return wire_text_is(text, "-0") ? wire_text_of("0") : text;
}

void redis_incrbyfloat(struct call *c)
{
	struct view_entry *e = call_key(c, 1);
	long double value = 0, amount;
	char digits[FLOAT_BYTES];

	if (!call_require_string(c, e))
		return;
	if ((e->value.p && !parse_float(e->value, &value)) || !parse_float(c->argv[2], &amount)) {
		resp_put_error(c->out, NOT_FLOAT);
	} else if (!isfinite(value + amount)) {
		resp_put_error(c->out, NOT_FINITE);
	} else {
		view_update_copy(c->view, e, format_float(digits, value + amount));
		call_put_value(c, e->value);
	}
}

static void add_to_field(struct call *c, struct view_entry *e, long double amount)
{
	struct wire_text text = fields_get(view_fields(e), c->argv[2]);
	char digits[FLOAT_BYTES];
	long double value = 0;

	if (text.p && !parse_float(text, &value)) {
		resp_put_error(c->out, "ERR hash value is not a float");
	} else if (!isfinite(value + amount)) {
		resp_put_error(c->out, NOT_FINITE);
	} else {
		text = format_float(digits, value + amount);
		if (collection_set(c, e, c->argv[2], text))
			call_put_value(c, text);
	}
}

void redis_hincrbyfloat(struct call *c)
{
	struct view_entry *e;
	long double amount;

	if (!parse_float(c->argv[3], &amount))
		resp_put_error(c->out, NOT_FLOAT);
	else if (isinf(amount))
		resp_put_error(c->out, "ERR value is NaN or Infinity");
	else if ((e = collection_read(c, REDIS_HASH)))
		add_to_field(c, e, amount);
}
