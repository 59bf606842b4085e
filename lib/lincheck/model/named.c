/* named: what the models by name share; see inside.h */
#include "lib/lincheck/model/inside.h"
#include "lib/base/json/cursor.h"
#include "lib/base/json/canon.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { SLOTS_LEAST = 256 };

int named_refuse(struct named *n, const struct history_call *call, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(n->c->problem, sizeof(n->c->problem), fmt, args);
	va_end(args);
	n->c->problem_line = !call ? 0 : call->outcome == HISTORY_UNKNOWN ? call->called : call->returned;
	return -1;
}

/* --- JSON --- */

struct wire_text named_text(const struct named *n, uint32_t value)
{
	const char *text = history_value(n->c->history, value);

	return (struct wire_text){ .p = text, .len = strlen(text) };
}

uint32_t named_element(struct named *n, struct wire_text json)
{
	struct buf scratch = { 0 };
	uint32_t number = texts_number(&n->elements, canon(json, &scratch));

	buf_release(&scratch);
	return number;
}

bool named_amount(struct wire_text json, int64_t *amount)
{
	bool minus = json.len && *json.p == '-';
	struct wire_value number = { .kind = WIRE_NUMBER, .json = { .p = json.p + minus, .len = json.len - minus } };
	uint64_t size;

	if (!json.len || !wire_u64(&number, &size))
		return false;
	*amount = minus ? -(int64_t)size : (int64_t)size;
	return true;
}

bool named_note(struct named *n, uint64_t number)
{
	void *grown = ledger_grow(&n->c->ledger, n->list, &n->list_room, n->listed, sizeof(*n->list));

	if (!grown)
		return false;
	n->list = grown;
	n->list[n->listed++] = (uint32_t)number;
	return true;
}

int named_list(struct named *n, struct wire_text json, uint32_t *from, uint32_t *to)
{
	struct wire_value element;
	struct wire_walk walk;

	*from = n->listed;
	if (!wire_walk_init(&walk, json))
		return -1;
	while (wire_walk_next(&walk, &element)) {
		uint32_t number = named_element(n, element.json);

		if (!number || !named_note(n, number))
			return -2;
	}
	*to = n->listed;
	return 0;
}

/* --- Things --- */

static uint32_t *slot_of(const struct named *n, const struct thing *t)
{
	uint64_t hash = ((uint64_t)t->kind << 56 ^ (uint64_t)t->value << 24 ^ t->other) * UINT64_C(0x9e3779b97f4a7c15);
	size_t i;

	hash = (hash ^ hash >> 29 ^ (uint64_t)t->amount) * UINT64_C(0xbf58476d1ce4e5b9);
	for (i = (hash >> 32) & (n->slots - 1); n->slot[i]; i = (i + 1) & (n->slots - 1)) {
		const struct thing *o = &n->thing[n->slot[i] - 1];

		if (o->kind == t->kind && o->value == t->value && o->other == t->other && o->amount == t->amount)
			break;
	}
	return &n->slot[i];
}

static bool enlarge_slots(struct named *n)
{
	size_t slots = n->slots ? 2 * n->slots : SLOTS_LEAST;
	uint32_t *slot = ledger_resize(&n->c->ledger, NULL, 0, slots * sizeof(*slot));

	if (!slot)
		return false;
	ledger_free(&n->c->ledger, n->slot, n->slots * sizeof(*slot));
	memset(slot, 0, slots * sizeof(*slot));
	n->slot = slot;
	n->slots = slots;
	for (uint32_t i = 0; i < n->things; i++)
		*slot_of(n, &n->thing[i]) = i + 1;
	return true;
}

uint32_t named_thing(struct named *n, const struct thing *t)
{
	uint32_t *slot;
	void *grown;

	if (2 * (size_t)n->things >= n->slots && !enlarge_slots(n))
		return OBJECT_IDLE;
	slot = slot_of(n, t);
	if (*slot)
		return *slot - 1;
	grown = ledger_grow(&n->c->ledger, n->thing, &n->thing_room, n->things, sizeof(*n->thing));
	if (!grown)
		return OBJECT_IDLE;
	n->thing = grown;
	n->thing[n->things] = *t;
	*slot = ++n->things;
	return n->things - 1;
}

uint32_t named_find_thing(const struct named *n, const struct thing *t)
{
	return *slot_of(n, t) - 1;
}

int named_read(struct named *n, const struct history_call *call, int kind, uint32_t *what)
{
	struct thing t = { .kind = kind, .value = call->answer };
	uint32_t before = n->things;
	int rc = 0;

	*what = named_thing(n, &t);
	if (*what == OBJECT_IDLE)
		return -2;
	if (n->things > before)
		rc = named_list(n, named_text(n, call->answer), &n->thing[*what].from, &n->thing[*what].to);
	return rc == -1 ? named_refuse(n, call, "what was read is no list") : rc;
}

int named_reserve(struct named *n, uint32_t more)
{
	struct model_case *c = n->c;
	size_t had = c->room + (size_t)1, room = had + more;
	void *op = ledger_resize(&c->ledger, c->op, had * sizeof(*c->op), room * sizeof(*c->op)), *call;

	if (!op)
		return -2;
	c->op = op;
	call = ledger_resize(&c->ledger, c->call, had * sizeof(*c->call), room * sizeof(*c->call));
	if (!call) {
		/* One as long as the other. */
		c->op = ledger_resize(&c->ledger, c->op, room * sizeof(*c->op), had * sizeof(*c->op));
		return -2;
	}
	c->call = call;
	c->room += more;
	return 0;
}

struct object_op *named_add(struct named *n, const struct history_call *call, uint32_t what, uint32_t lost)
{
	struct object_op *op = &n->c->op[n->c->ops];

	*op = (struct object_op){ .what = what, .lost = lost, .part = OBJECT_WHOLE, .maybe = call->outcome == HISTORY_UNKNOWN,
				  .called = call->called, .returned = call->returned, .due_to = OBJECT_NEVER };
	n->c->call[n->c->ops++] = (uint32_t)(call - n->c->calls);
	return op;
}

int named_add_element(struct named *n, const struct history_call *call, int kind, uint32_t element, int lost_kind)
{
	uint32_t what = named_thing(n, &(struct thing){ .kind = kind, .value = element });
	uint32_t lost = named_thing(n, &(struct thing){ .kind = lost_kind, .value = element });

	if (!element || what == OBJECT_IDLE || lost == OBJECT_IDLE)
		return -2;
	named_add(n, call, what, lost)->part = element;
	return 0;
}

int named_add_plain(struct named *n, const struct history_call *call, int kind, int lost_kind, bool sees)
{
	uint32_t what = named_thing(n, &(struct thing){ .kind = kind });
	uint32_t lost = named_thing(n, &(struct thing){ .kind = lost_kind });

	if (what == OBJECT_IDLE || lost == OBJECT_IDLE)
		return -2;
	named_add(n, call, what, lost)->sees = sees;
	return 0;
}

int named_find_phantoms(struct named *n, int put, int read, bool once)
{
	size_t bytes = (n->elements.count + (size_t)1) * sizeof(uint32_t);
	uint32_t *there = ledger_resize(&n->c->ledger, NULL, 0, bytes);         /* 1, or 2 + the thing that had it last */

	if (!there)
		return -2;
	memset(there, 0, bytes);
	for (uint32_t i = n->initial_from; i < n->initial_to; i++)
		there[n->list[i]] = 1;
	for (uint32_t i = 0; i < n->things; i++)
		if (n->thing[i].kind == put)
			there[n->thing[i].value] = 1;
	for (uint32_t i = 0; i < n->things; i++) {
		struct thing *t = &n->thing[i];

		for (uint32_t at = t->from; t->kind == read && at < t->to; at++) {
			uint32_t *had = &there[n->list[at]];

			t->phantom |= !*had || (once && *had == i + 2);
			*had = *had ? i + 2 : 0;
		}
	}
	ledger_free(&n->c->ledger, there, bytes);
	return 0;
}

int named_shelve(struct named *n, uint64_t elements)
{
	while (UINT64_C(1) << n->height < elements)
		n->height++;
	n->leaf = ledger_resize(&n->c->ledger, NULL, 0, sizeof(*n->leaf) << n->height);
	return n->leaf ? 0 : -2;
}

uint32_t named_shelf(struct named *n)
{
	for (size_t leaves = (size_t)1 << n->height; leaves > 1; leaves /= 2)
		for (size_t i = 0; i < leaves / 2; i++)
			n->leaf[i] = pair_of(&n->pairs, n->leaf[2 * i], n->leaf[2 * i + 1]);
	return n->leaf[0];
}

/* --- What lib/core/object asks --- */

static size_t bytes(const void *self)
{
	return ((const struct named *)self)->c->ledger.used;
}

/* What was read stays, and the beginning. */
static void keep(void *self, const uint64_t *states, uint32_t count)
{
	struct named *n = self;
	size_t need = count + (size_t)n->things + 1;
	uint32_t roots = 0;

	if (n->roots_room < need) {
		void *grown = ledger_resize(&n->c->ledger, n->roots, n->roots_room * sizeof(*n->roots), need * sizeof(*n->roots));

		if (!grown)
			return;
		n->roots = grown;
		n->roots_room = need;
	}
	for (uint32_t i = 0; i < count; i++)
		n->roots[roots++] = (uint32_t)states[i];
	for (uint32_t i = 0; i < n->things; i++)
		if (n->thing[i].state)
			n->roots[roots++] = n->thing[i].state;
	n->roots[roots++] = (uint32_t)n->c->object.initial;
	pairs_keep(&n->pairs, n->roots, roots);
}

static void unfocus(struct named *n)
{
	for (uint32_t i = 0; i < n->focused; i++)
		n->in_focus[n->focus[i]] = false;
	ledger_free(&n->c->ledger, n->focus, (n->focused + (size_t)1) * sizeof(*n->focus));
	n->focus = NULL;
	n->focused = 0;
}

static bool focus(void *self, const uint32_t *parts, uint32_t count)
{
	struct named *n = self;

	unfocus(n);
	if (parts) {
		n->focus = ledger_resize(&n->c->ledger, NULL, 0, (count + (size_t)1) * sizeof(*n->focus));
		if (!n->focus)
			return false;
		memcpy(n->focus, parts, count * sizeof(*parts));
		n->focused = count;
		for (uint32_t i = 0; i < count; i++)
			n->in_focus[parts[i]] = true;
	}
	n->c->object.initial = n->model->initial(n);
	return (uint32_t)n->c->object.initial != PAIRS_FULL;
}

/* --- To begin and end with --- */

static const struct named_word *word_of(const struct named_model *m, const char *json)
{
	const struct named_word *w = m->words;

	while (w->f && (strlen(w->f) + 2 != strlen(json) || memcmp(w->f, json + 1, strlen(w->f)) != 0))
		w++;
	return w->f ? w : NULL;
}

static int read_calls(struct named *n)
{
	for (uint32_t i = 0; i < n->c->calls_count; i++) {
		const struct history_call *call = &n->c->calls[i];
		const struct named_word *w = word_of(n->model, history_value(n->c->history, call->f));
		int rc = w ? n->model->read(n, call, w->kind) :
			     named_refuse(n, call, "f is %.40s, which a %s has not", history_value(n->c->history, call->f),
					  n->model->model.name);

		if (rc)
			return rc;
	}
	return 0;
}

static int finish(struct named *n)
{
	struct object_model *o = &n->c->object;
	size_t elements = n->elements.count + (size_t)1;
	int rc = n->model->end ? n->model->end(n) : 0;

	if (rc)
		return rc;
	n->in_focus = ledger_resize(&n->c->ledger, NULL, 0, elements * sizeof(*n->in_focus));
	if (!n->in_focus)
		return -2;
	memset(n->in_focus, 0, elements * sizeof(*n->in_focus));
	*o = (struct object_model){ .self = n, .initial = n->model->initial(n), .step = n->model->step, .bytes = bytes,
				    .commute = n->model->commute, .missing = n->model->missing, .width = n->model->width,
				    .keep = n->model->of_pairs ? keep : NULL, .focus = n->model->of_elements ? focus : NULL };
	return n->model->of_pairs && (uint32_t)o->initial == PAIRS_FULL ? -2 : 0;
}

int named_take(struct model_case *c)
{
	struct named *n = ledger_resize(&c->ledger, NULL, 0, sizeof(*n));
	struct wire_text initial = { .p = c->initial, .len = c->initial ? strlen(c->initial) : 0 };
	int rc;

	if (!n)
		return -2;
	*n = (struct named){ .c = c, .model = (const struct named_model *)(const void *)c->model,
			     .pairs = { .ledger = &c->ledger } };
	c->object.self = n;
	texts_init(&n->elements, &c->ledger);
	rc = n->model->begin(n, initial);
	if (!rc)
		rc = read_calls(n);
	return rc ? rc : finish(n);
}

void named_release(struct model_case *c)
{
	struct named *n = c->object.self;

	if (!n)
		return;
	if (n->in_focus)
		unfocus(n);
	ledger_free(&c->ledger, n->in_focus, (n->elements.count + (size_t)1) * sizeof(*n->in_focus));
	ledger_free(&c->ledger, n->thing, n->thing_room * sizeof(*n->thing));
	ledger_free(&c->ledger, n->slot, n->slots * sizeof(*n->slot));
	ledger_free(&c->ledger, n->list, n->list_room * sizeof(*n->list));
	ledger_free(&c->ledger, n->leaf, sizeof(*n->leaf) << n->height);
	ledger_free(&c->ledger, n->roots, n->roots_room * sizeof(*n->roots));
	pairs_release(&n->pairs);
	texts_release(&n->elements);
	ledger_free(&c->ledger, n, sizeof(*n));
	c->object.self = NULL;
}
