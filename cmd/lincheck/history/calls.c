/*
 * calls: operations of objects other than registers, with any f, argument and reply.
 *
 * While lines are read, a call is a record: `call_f` indexes history.call_f, `value` is the argument
 * and `from` the reply.
 */
#include "cmd/lincheck/history/inside.h"
#include "lib/base/json/cursor.h"

#include <assert.h>

/* --- While lines come --- */

static int number_function(struct history *h, const struct wire_value *f, uint8_t *place)
{
	uint32_t number, i = 0;

	if (history_any_number(h, f->json, &number))
		return -2;
	while (i < h->call_fs && h->call_f[i] != number)
		i++;
	if (i == CALL_FUNCTIONS_MAX)
		return history_refuse(h, "f has more than %d different values", CALL_FUNCTIONS_MAX);
	h->call_f[i] = number;
	h->call_fs += i == h->call_fs;
	*place = (uint8_t)i;
	return 0;
}

static int number_member(struct history *h, const struct wire_value *value, uint32_t *number)
{
	*number = LIN_MISSING;
	return value->kind ? history_value_number(h, value->json, number) : 0;
}

int call_begin(struct history *h, struct record *r, const struct wire_value *m)
{
	int rc = number_function(h, &m[M_F], &r->call_f);

	return rc ? rc : number_member(h, &m[M_VALUE], &r->value);
}

int call_end(struct history *h, struct record *r, bool ok, const struct wire_value *m)
{
	struct wire_value result = m[M_VALUE], set;
	struct wire_walk walk;
	struct wire_text tag;
	uint64_t code = history_seen(m);
	uint8_t f;
	int rc = number_function(h, &m[M_F], &f);

	if (rc)
		return rc;
	if (f != r->call_f)
		return history_refuse(h, "f is %s, but the invocation on line %ju has %s",
				      history_excerpt(history_value(h, h->call_f[f])).s, (uintmax_t)r->called,
				      history_excerpt(history_value(h, h->call_f[r->call_f])).s);
	r->fate = ok ? FATE_OK : code == WIRE_NO_KEY ? FATE_NO_KEY : code ? FATE_OTHER_VALUE : FATE_GONE;
	if (!ok && h->options.streams && wire_is(&m[M_F], "publish"))
		r->fate = FATE_OTHER_VALUE;
	/* A built-in model reads a list, which may be an EDN set: {"#set":[...]}. */
	if (!h->options.nameless && (wire_is(&m[M_F], "read") || wire_is(&m[M_F], "drain")) &&
	    wire_walk_object(&walk, result.json) && wire_walk_member(&walk, &tag, &set) && wire_text_is(tag, "#set"))
		result = set;
	return number_member(h, &result, &r->from);
}

/* --- The end --- */

struct history_call call_of_record(const struct history *h, const struct record *r)
{
	static const uint32_t code[] = { [FATE_NO_KEY] = WIRE_NO_KEY, [FATE_OTHER_VALUE] = WIRE_PRECONDITION };
	static const enum history_outcome outcome[] = {
		[FATE_OPEN] = HISTORY_UNKNOWN, [FATE_OK] = HISTORY_OK,
		[FATE_NO_KEY] = HISTORY_FAIL, [FATE_OTHER_VALUE] = HISTORY_FAIL,
	};

	return (struct history_call){
		.f = h->call_f[r->call_f], .argument = r->value, .answer = r->fate == FATE_OK ? r->from : LIN_MISSING,
		.outcome = outcome[r->fate], .code = h->options.streams ? 0 : code[r->fate], .process = r->process,
		.called = r->called, .returned = r->returned ? r->returned : LIN_NEVER,
	};
}

bool history_call_is(const struct history *h, const struct history_call *call, const char *name)
{
	const char *quoted = history_value(h, call->f);
	size_t len = strlen(name);

	return !strncmp(quoted + 1, name, len) && !strcmp(quoted + 1 + len, "\"");
}

bool history_has_calls(const struct history *h)
{
	return h->options.objects;
}

bool history_has_streams(const struct history *h)
{
	return h->options.streams;
}

bool history_is_nameless(const struct history *h)
{
	return h->options.nameless;
}

/* The initial value of an object is a list of elements, so its first bracket does not count. */
bool history_needs_arrays(const struct history *h)
{
	return h->options.nameless || (h->options.initial && strchr(h->options.initial + h->options.objects, '['));
}

const struct history_call *history_calls(const struct history *h, uint32_t key, uint32_t *count)
{
	assert(h->ended && h->options.objects && key < h->keys.count);
	*count = h->first[key + 1] - h->first[key];
	return h->call + h->first[key];
}
