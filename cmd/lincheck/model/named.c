/* named: the code shared by the built-in models; see inside.h */
#include "cmd/lincheck/model/inside.h"
#include "lib/base/json/cursor.h"
#include "lib/base/json/canon.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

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

uint32_t named_element(struct named *n, struct wire_text json)
{
	struct buf scratch = {};
	uint32_t number = texts_number(&n->elements, canon(json, &scratch));

	buf_release(&scratch);
	return number;
}

bool named_amount(struct wire_text json, int64_t *amount)
{
	return json.len && wire_i64(&(struct wire_value){ .kind = WIRE_NUMBER, .json = json }, amount);
}

bool named_note(struct named *n, uint64_t number)
{
	if (!MEMORY_RESERVE(&n->c->memory, n->list, n->list_room, n->listed + (size_t)1))
		return false;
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

/* --- Actions --- */

static uint64_t hash_of(const struct action *t)
{
	uint64_t hash = splitmix_mix((uint64_t)t->kind << 56 ^ (uint64_t)t->value << 24 ^ t->other);

	return splitmix_mix(hash ^ (uint64_t)t->amount);
}

uint32_t named_find_action(const struct named *n, const struct action *t)
{
	uint32_t id;

	for (struct index_probe p = index_probe(&n->action_index, hash_of(t)); index_next(&p, &id); ) {
		const struct action *o = &n->action[id];

		if (o->kind == t->kind && o->value == t->value && o->other == t->other && o->amount == t->amount)
			return id;
	}
	return OBJECT_IDLE;
}

uint32_t named_action(struct named *n, const struct action *t)
{
	uint32_t id = named_find_action(n, t);

	if (id != OBJECT_IDLE)
		return id;
	if (!MEMORY_RESERVE(&n->c->memory, n->action, n->action_room, n->actions + 1) ||
	    !index_add(&n->action_index, &n->c->memory, hash_of(t), n->actions))
		return OBJECT_IDLE;
	n->action[n->actions] = *t;
	return n->actions++;
}

int named_read(struct named *n, const struct history_call *call, int kind)
{
	uint32_t before = n->actions, what;
	int rc = 0;

	if (call->outcome != HISTORY_OK)
		return 0;
	what = named_action(n, &(struct action){ .kind = kind, .value = call->answer });
	if (what == OBJECT_IDLE)
		return -2;
	if (n->actions > before)
		rc = n->model->contents(n, history_text(n->c->history, call->answer), &n->action[what].from,
					&n->action[what].to);
	if (!rc)
		model_add(n->c, call, what, OBJECT_IDLE)->sees = true;
	return rc == -1 ? named_refuse(n, call, "%s", n->model->bad_read) : rc;
}

int named_read_states(struct named *n, int kind, uint64_t (*state_of)(struct named *, uint32_t from, uint32_t to))
{
	for (uint32_t i = 0; i < n->actions; i++) {
		struct action *t = &n->action[i];

		if (t->kind == kind)
			t->state = (uint32_t)state_of(n, t->from, t->to);
		if (t->state == PAIRS_FULL)
			return -2;
	}
	return 0;
}

uint64_t named_chain(struct named *n, uint32_t from, uint32_t to)
{
	uint32_t chain = 0;

	for (uint32_t i = from; i < to; i++)
		if (named_sees(n, n->list[i]))
			chain = pair_of(&n->pairs, n->list[i], chain);
	return chain;
}

int named_reserve(struct named *n, uint32_t more)
{
	struct model_case *c = n->c;
	size_t room = (size_t)c->room + more;
	void *op = memory_resize(&c->memory, c->op, room, sizeof(*c->op));
	void *call = memory_resize(&c->memory, c->call, room, sizeof(*c->call));

	c->op = op ? op : c->op;
	c->call = call ? call : c->call;
	if (!op || !call)
		return -2;
	c->room += more;
	return 0;
}

int named_add_element(struct named *n, const struct history_call *call, int kind, uint32_t element, int lost_kind)
{
	uint32_t what = named_action(n, &(struct action){ .kind = kind, .value = element });
	uint32_t lost = named_action(n, &(struct action){ .kind = lost_kind, .value = element });

	if (!element || what == OBJECT_IDLE || lost == OBJECT_IDLE)
		return -2;
	model_add(n->c, call, what, lost)->part = element;
	return 0;
}

int named_add_plain(struct named *n, const struct history_call *call, int kind, int lost_kind, bool sees)
{
	uint32_t what = named_action(n, &(struct action){ .kind = kind });
	uint32_t lost = named_action(n, &(struct action){ .kind = lost_kind });

	if (what == OBJECT_IDLE || lost == OBJECT_IDLE)
		return -2;
	model_add(n->c, call, what, lost)->sees = sees;
	return 0;
}

int named_find_phantoms(struct named *n, int put, int read, bool once)
{
	uint32_t *there;                /* by element: 1, or 2 + the action that had it last */

	if (!MEMORY_NEW(&n->c->memory, there, n->elements.count + 1))
		return -2;
	for (uint32_t i = n->initial_from; i < n->initial_to; i++)
		there[n->list[i]] = 1;
	for (uint32_t i = 0; i < n->actions; i++)
		if (n->action[i].kind == put)
			there[n->action[i].value] = 1;
	for (uint32_t i = 0; i < n->actions; i++) {
		struct action *t = &n->action[i];

		for (uint32_t at = t->from; t->kind == read && at < t->to; at++) {
			uint32_t *had = &there[n->list[at]];

			t->phantom |= !*had || (once && *had == i + 2);
			*had = *had ? i + 2 : 0;
		}
	}
	memory_free(&n->c->memory, there);
	return 0;
}

int named_size_arrays(struct named *n, uint64_t elements)
{
	while (UINT64_C(1) << n->height < elements)
		n->height++;
	return MEMORY_NEW(&n->c->memory, n->leaf, (size_t)1 << n->height) ? 0 : -2;
}

uint32_t named_array(struct named *n)
{
	for (size_t leaves = (size_t)1 << n->height; leaves > 1; leaves /= 2)
		for (size_t i = 0; i < leaves / 2; i++)
			n->leaf[i] = pair_of(&n->pairs, n->leaf[2 * i], n->leaf[2 * i + 1]);
	return n->leaf[0];
}

/* --- Callbacks of cmd/lincheck/core/object --- */

static size_t bytes(const void *self)
{
	return ((const struct named *)self)->c->memory.used;
}

/* Frees all pairs except those of the given states, of the reads, and of the initial state. */
static void keep(void *self, const uint64_t *states, uint32_t count)
{
	struct named *n = self;
	uint32_t roots = 0;

	if (!MEMORY_RESERVE(&n->c->memory, n->roots, n->roots_room, count + (size_t)n->actions + 1))
		return;
	for (uint32_t i = 0; i < count; i++)
		n->roots[roots++] = (uint32_t)states[i];
	for (uint32_t i = 0; i < n->actions; i++)
		if (n->action[i].state)
			n->roots[roots++] = n->action[i].state;
	n->roots[roots++] = (uint32_t)n->c->object.initial;
	pairs_keep(&n->pairs, n->roots, roots);
}

static bool focus(void *self, const uint32_t *parts, uint32_t count)
{
	struct named *n = self;

	while (n->focused)
		n->in_focus[n->focus[--n->focused]] = false;
	memory_free(&n->c->memory, n->focus);
	n->focus = nullptr;
	if (parts) {
		if (!MEMORY_NEW(&n->c->memory, n->focus, count))
			return false;
		memcpy(n->focus, parts, count * sizeof(*parts));
		n->focused = count;
		for (uint32_t i = 0; i < count; i++)
			n->in_focus[parts[i]] = true;
	}
	n->c->object.initial = n->model->initial(n, n->initial_from, n->initial_to);
	return (uint32_t)n->c->object.initial != PAIRS_FULL;
}

/* --- Building a case --- */

static const struct named_word *word_of(const struct named *n, const struct history_call *call)
{
	const struct named_word *w = n->model->words;

	while (w->f && !history_call_is(n->c->history, call, w->f))
		w++;
	return w->f ? w : nullptr;
}

static int begin_with_contents(struct named *n, struct wire_text initial)
{
	int rc = initial.len ? n->model->contents(n, initial, &n->initial_from, &n->initial_to) : 0;

	return rc == -1 ? named_refuse(n, nullptr, "%s", n->model->bad_initial) : rc;
}

static int read_calls(struct named *n)
{
	for (uint32_t i = 0; i < n->c->calls_count; i++) {
		const struct history_call *call = &n->c->calls[i];
		const struct named_word *w = word_of(n, call);
		int rc = 0;

		if (!w)
			return named_refuse(n, call, "the %s model has no operation %s", n->model->model.name,
					    history_excerpt(history_value(n->c->history, call->f)).s);
		if (call->outcome != HISTORY_FAIL || (call->code == WIRE_NO_KEY && w->kind == n->model->observes))
			rc = n->model->read(n, call, w->kind);
		if (rc)
			return rc;
	}
	return 0;
}

static int finish(struct named *n)
{
	struct object_model *o = &n->c->object;
	int rc = n->model->end ? n->model->end(n) : 0;

	if (rc)
		return rc;
	if (!MEMORY_NEW(&n->c->memory, n->in_focus, n->elements.count + 1))
		return -2;
	*o = (struct object_model){ .self = n, .initial = (uint64_t)n->amount, .step = n->model->step, .bytes = bytes,
				    .commute = n->model->commute, .missing = n->model->missing, .width = n->model->width,
				    .keep = n->model->of_pairs ? keep : nullptr, .focus = n->model->of_elements ? focus : nullptr };
	if (n->model->initial)
		o->initial = n->model->initial(n, n->initial_from, n->initial_to);
	return n->model->of_pairs && (uint32_t)o->initial == PAIRS_FULL ? -2 : 0;
}

int named_take(struct model_case *c)
{
	struct named *n = memory_array(&c->memory, 1, sizeof(*n));
	struct wire_text initial = { .p = c->initial, .len = c->initial ? strlen(c->initial) : 0 };
	int rc;

	if (!n)
		return -2;
	*n = (struct named){ .c = c, .model = (const struct named_model *)(const void *)c->model,
			     .pairs = { .memory = &c->memory } };
	c->object.self = n;
	texts_init(&n->elements, &c->memory);
	rc = n->model->begin ? n->model->begin(n, initial) : begin_with_contents(n, initial);
	if (!rc)
		rc = read_calls(n);
	return rc ? rc : finish(n);
}
