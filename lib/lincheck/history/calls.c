/* calls: see calls.h */
#include "lib/lincheck/history/inside.h"

#include <assert.h>
#include <stdlib.h>

void calls_release(struct history *h)
{
	free(h->calls.call);
	free(h->calls.first);
}

/* --- While lines come --- */

static int number_function(struct history *h, const struct wire_value *f, uint8_t *place)
{
	struct calls *c = &h->calls;
	uint32_t number, i = 0;

	if (history_any_number(h, f->json, &number))
		return -2;
	while (i < c->functions && c->f[i] != number)
		i++;
	if (i == CALL_FUNCTIONS_MAX)
		return history_refuse(h, "there are more than %d kinds of operations", CALL_FUNCTIONS_MAX);
	c->f[i] = number;
	c->functions += i == c->functions;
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
	uint64_t code = history_seen(m);
	uint8_t f;
	int rc = number_function(h, &m[M_F], &f);

	if (rc)
		return rc;
	if (f != r->call_f)
		return history_refuse(h, "f is %.40s, but line %ju, where it begins, says %.40s", history_value(h, h->calls.f[f]),
				      (uintmax_t)r->called, history_value(h, h->calls.f[r->call_f]));
	r->fate = ok ? FATE_OK : code == WIRE_NO_KEY ? FATE_NO_KEY : code ? FATE_OTHER_VALUE : FATE_GONE;
	return number_member(h, &m[M_VALUE], &r->from);
}

/* --- The end --- */

static struct history_call call_of(const struct history *h, const struct record *r)
{
	static const uint32_t code[] = { [FATE_NO_KEY] = WIRE_NO_KEY, [FATE_OTHER_VALUE] = WIRE_PRECONDITION };
	struct history_call call = { .f = h->calls.f[r->call_f], .argument = r->value, .process = r->process,
				     .called = r->called, .returned = r->returned ? r->returned : LIN_NEVER };

	switch (r->fate) {
	case FATE_OPEN:
		call.outcome = HISTORY_UNKNOWN;
		break;
	case FATE_OK:
		call.outcome = HISTORY_OK;
		call.answer = r->from;
		break;
	default:
		call.outcome = HISTORY_FAIL;
		call.code = code[r->fate];
	}
	return call;
}

/* After it first[key + 1] is where the key's next call goes; which makes it first[] when all are placed. */
int calls_sort(struct history *h)
{
	struct calls *c = &h->calls;
	uint32_t at = 0;

	c->first = ledger_resize(&h->ledger, NULL, 0, (h->keys.count + 1) * sizeof(*c->first));
	c->call = ledger_resize(&h->ledger, NULL, 0, (h->counts.kept + !h->counts.kept) * sizeof(*c->call));
	if (!c->first || !c->call)
		return -2;
	c->first[0] = 0;
	for (uint32_t key = 0; key < h->keys.count; key++) {
		c->first[key + 1] = at;
		at += h->key[key].kept;
	}
	for (uint32_t i = 0; i < h->records; i++) {
		const struct record *r = history_record(h, i);

		if (r->fate != FATE_GONE)
			c->call[c->first[r->key + 1]++] = call_of(h, r);
	}
	return 0;
}

bool history_has_calls(const struct history *h)
{
	return h->options.objects;
}

bool history_is_nameless(const struct history *h)
{
	return h->options.nameless;
}

const struct history_call *history_calls(const struct history *h, uint32_t key, uint32_t *count)
{
	assert(h->ended && h->options.objects && key < h->keys.count);
	*count = h->calls.first[key + 1] - h->calls.first[key];
	return h->calls.call + h->calls.first[key];
}
