/*
 * log: append V, read -> the whole list.
 *
 * An append may return [POSITION,V].  Positions increase from 0 and may have gaps.  An append without a known position
 * needs one too, and takes the lowest that is free.  The lower half of a state is the pair of the last element and the
 * earlier ones; the upper half is an action that has the last position.
 */
#include "cmd/lincheck/model/inside.h"
#include "lib/base/cli/value.h"

enum { APPEND = 1, READ, PLACED };      /* PLACED: an append that got a place */

static const struct named_word words[] = { { "append", APPEND }, { "read", READ }, {} };

/* [PLACE,V], where V is what was appended. */
static bool has_place(struct named *n, const struct history_call *call, uint32_t element, int64_t *place)
{
	struct wire_value answer = { .kind = WIRE_OTHER, .json = history_text(n->c->history, call->answer) }, part[3];

	return value_elements(answer, part, 3) == 2 && named_amount(part[0].json, place) &&
	       named_element(n, part[1].json) == element;
}

static int read_append(struct named *n, const struct history_call *call)
{
	struct action t = { .kind = APPEND, .value = named_value(n, call->argument) };
	uint32_t lost = named_action(n, &t), what;

	if (call->outcome == HISTORY_OK && call->answer != call->argument && has_place(n, call, t.value, &t.amount))
		t.kind = PLACED;
	if (t.kind == PLACED && t.amount < 0)
		n->amount = INT64_MIN;          /* this log does not start at 0 */
	what = named_action(n, &t);
	if (!t.value || lost == OBJECT_IDLE || what == OBJECT_IDLE)
		return -2;
	model_add(n->c, call, what, lost)->part = t.value;
	return 0;
}

static int read_call(struct named *n, const struct history_call *call, int kind)
{
	return kind == APPEND ? read_append(n, call) : named_read(n, call, READ);
}

/* The order of the elements, as the longest read shows it. */
struct order {
	uint32_t *place;                /* by element: its place there from 1, 0: nobody saw it, ELSEWHERE */
	uint32_t *appends;              /* by element: how often it was appended */
	uint64_t *by;                   /* by place: what was there had happened by then, as something behind it had */
	uint32_t places;
};
#define ELSEWHERE UINT32_MAX            /* in a read that does not agree */

static void find_places(struct named *n, struct order *o, const struct action *longest)
{
	for (uint32_t i = n->initial_from; i < n->initial_to; i++)
		o->appends[n->list[i]]++;
	for (uint32_t i = n->initial_to; i < n->listed; i++)
		o->place[n->list[i]] = ELSEWHERE;
	for (uint32_t i = longest->to; i-- > longest->from; )
		o->place[n->list[i]] = i - longest->from + 1;
	for (uint32_t i = 0; i < n->c->ops; i++)
		if (n->action[n->c->op[i].what].kind != READ)
			o->appends[n->action[n->c->op[i].what].value]++;
}

/* The place of what is appended once. */
static uint32_t place_of(const struct order *o, const struct action *t)
{
	uint32_t place = t->kind == READ ? t->to - t->from : o->place[t->value];

	return place == ELSEWHERE || (t->kind != READ && o->appends[t->value] > 1) ? 0 : place;
}

static void find_ends(struct named *n, struct order *o)
{
	for (uint32_t i = 0; i <= o->places; i++)
		o->by[i] = OBJECT_NEVER;
	for (uint32_t i = 0; i < n->c->ops; i++) {
		const struct object_op *op = &n->c->op[i];
		uint32_t place = place_of(o, &n->action[op->what]);

		if (!op->maybe && op->returned < o->by[place])
			o->by[place] = op->returned;
	}
	for (uint32_t i = o->places; i-- > 1; )
		o->by[i] = o->by[i] < o->by[i + 1] ? o->by[i] : o->by[i + 1];
}

/*
 * An append is due at its place; a read is due after the last element that it saw.  An uncertain append did not happen
 * if no read saw its element.  It did happen if a read saw the element and no other call appended it.
 */
static void guess(struct named *n, const struct order *o)
{
	for (uint32_t i = 0; i < n->c->ops; i++) {
		struct object_op *op = &n->c->op[i];
		const struct action *t = &n->action[op->what];
		uint32_t place = place_of(o, t);

		op->due_from = op->due_to = t->kind == READ ? 2 * (uint64_t)place + 1 : place ? 2 * (uint64_t)place : OBJECT_NEVER;
		if (t->kind == READ || !op->maybe)
			continue;
		if (!o->place[t->value]) {
			op->what = op->lost = OBJECT_IDLE;
		} else if (place && o->by[place] > op->called && o->by[place] != OBJECT_NEVER) {
			op->maybe = false;
			op->inferred = true;
			op->returned = o->by[place];
		}
	}
}

static int find_order(struct named *n)
{
	struct memory scratch = { .parent = &n->c->memory };
	struct action none = { .from = 0 }, *longest = &none;
	struct order o;
	bool fits;

	for (uint32_t i = 0; i < n->actions; i++)
		if (n->action[i].kind == READ && n->action[i].to - n->action[i].from > longest->to - longest->from)
			longest = &n->action[i];
	o.places = longest->to - longest->from;
	fits = MEMORY_NEW(&scratch, o.place, n->elements.count + 1) &&
	       MEMORY_NEW(&scratch, o.appends, n->elements.count + 1) &&
	       MEMORY_NEW(&scratch, o.by, o.places + (size_t)1);
	if (fits) {
		find_places(n, &o, longest);
		find_ends(n, &o);
		guess(n, &o);
	}
	memory_release(&scratch);
	return fits ? 0 : -2;
}

static int end(struct named *n)
{
	if (named_read_states(n, READ, named_chain) || named_find_phantoms(n, APPEND, READ, false))
		return -2;
	return find_order(n);
}

static uint32_t step(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX])
{
	struct named *n = self;
	const struct action *t = &n->action[what];
	uint32_t log = (uint32_t)state, last = state >> 32;
	int64_t lowest = last ? n->action[last - 1].amount + 1 : n->amount;

	next[0] = state;
	if (t->kind == READ)
		return !t->phantom && log == (n->focus ? named_chain(n, t->from, t->to) : t->state);
	if (t->kind == PLACED && t->amount < lowest)
		return 0;
	log = pair_of(&n->pairs, t->value, log);
	last = t->kind == PLACED ? what : named_action(n, &(struct action){ .kind = PLACED, .amount = lowest });
	return last == OBJECT_IDLE ? OBJECT_STUCK : named_next((last + UINT64_C(1)) << 32 | log, next);
}

static const enum distinct_kind distinct[] = { [APPEND] = DISTINCT_PUT, [READ] = DISTINCT_READ };

const struct named_model model_log = {
	.model = NAMED("log"), .words = words, .read = read_call, .end = end, .initial = named_chain, .step = step,
	.contents = named_list, .bad_initial = "the initial value of a log must be a list", .bad_read = READ_NOT_A_LIST,
	.distinct = distinct, .not_distinct = PLACED, .decide = distinct_log, .of_pairs = true, .of_elements = true,
};
