/*
 * bank: transfer {"from":A,"to":B,"amount":N}, read -> {"A":N,...}.
 *
 * An account that is not listed has the balance 0, and a balance may be negative.  Without --initial the first read
 * defines the balances.  The lower half of a state is a persistent array of balances; the upper half is 1 once they are
 * known.
 */
#include "cmd/lincheck/model/inside.h"
#include "lib/base/json/cursor.h"

#include <string.h>

enum { TRANSFER = 1, READ };
#define KNOWN (UINT64_C(1) << 32)

static const struct named_word words[] = { { "transfer", TRANSFER }, { "read", READ }, {} };

/* An account is a field name in a read and may be a number in a transfer: 1 is "1". */
static uint32_t account(struct named *n, struct wire_text json)
{
	bool string = json.len > 1 && *json.p == '"';

	return texts_number(&n->elements, (struct wire_text){ .p = json.p + string, .len = json.len - 2 * (size_t)string });
}

/* --- Balances --- */

/* A balance is stored modulo 2^62 in a persistent array: as a number, or as the pair of its lower and upper half. */
#define HALF (PAIR - 1)

static uint32_t leaf_of(struct named *n, uint64_t balance)
{
	uint32_t low = balance & HALF, high = balance >> 31 & HALF;

	return high ? pair_of(&n->pairs, low, high) : low;
}

static uint64_t balance_of(const struct named *n, uint32_t leaf)
{
	struct pair pair = leaf < PAIR ? (struct pair){ .a = leaf } : pair_at(&n->pairs, leaf);

	return (uint64_t)pair.b << 31 | pair.a;
}

/* Appends to n->list, for each account, its number and the two halves of its balance; 0, -1, -2. */
static int read_balances(struct named *n, struct wire_text json, uint32_t *from, uint32_t *to)
{
	struct wire_value value;
	struct wire_walk walk;
	struct wire_text name;
	int64_t amount;

	*from = n->listed;
	if (!wire_walk_object(&walk, json))
		return -1;
	while (wire_walk_member(&walk, &name, &value)) {
		uint32_t element = texts_number(&n->elements, name);

		if (!named_amount(value.json, &amount))
			return -1;
		if (!element || !named_note(n, element) || !named_note(n, (uint64_t)amount & HALF) ||
		    !named_note(n, (uint64_t)amount >> 31 & HALF))
			return -2;
	}
	*to = n->listed;
	return 0;
}

static uint64_t array_of(struct named *n, uint32_t from, uint32_t to)
{
	memset(n->leaf, 0, sizeof(*n->leaf) << n->height);
	for (uint32_t i = from; i < to; i += 3)
		n->leaf[n->list[i]] = leaf_of(n, (uint64_t)n->list[i + 2] << 31 | n->list[i + 1]);
	return named_array(n);
}

/* --- Calls --- */

static int read_transfer(struct named *n, const struct history_call *call)
{
	struct action t = { .kind = TRANSFER, .amount = INT64_MIN };
	struct wire_value value;
	struct wire_walk walk;
	struct wire_text name;
	uint32_t what;

	if (!wire_walk_object(&walk, history_text(n->c->history, call->argument)))
		return named_refuse(n, call, "a transfer is not {\"from\":A,\"to\":B,\"amount\":N}");
	while (wire_walk_member(&walk, &name, &value)) {
		uint32_t *side = wire_text_is(name, "from") ? &t.value : wire_text_is(name, "to") ? &t.other : nullptr;

		if (side)
			*side = account(n, value.json);
		if (side && !*side)
			return -2;
		if (wire_text_is(name, "amount") && !named_amount(value.json, &t.amount))
			break;
	}
	if (!t.value || !t.other || t.amount == INT64_MIN)
		return named_refuse(n, call, "a transfer is not {\"from\":A,\"to\":B,\"amount\":N}");
	what = named_action(n, &t);
	if (what == OBJECT_IDLE)
		return -2;
	model_add(n->c, call, what, what);
	return 0;
}

static int read_call(struct named *n, const struct history_call *call, int kind)
{
	return kind == TRANSFER ? read_transfer(n, call) : named_read(n, call, READ);
}

/* A read that may be the first one defines the balances, so it counts as changing the state. */
static void find_first(struct named *n)
{
	uint64_t ended = OBJECT_NEVER;

	for (uint32_t i = 0; i < n->c->ops && !n->c->initial; i++)
		if (n->c->op[i].sees && n->c->op[i].returned < ended)
			ended = n->c->op[i].returned;
	for (uint32_t i = 0; i < n->c->ops && !n->c->initial; i++)
		if (n->c->op[i].called < ended)
			n->c->op[i].sees = false;
}

static int end(struct named *n)
{
	if (named_size_arrays(n, n->elements.count + (uint64_t)1) || named_read_states(n, READ, array_of))
		return -2;
	find_first(n);
	n->c->begins_anew = true;
	return 0;
}

static uint64_t initial_state(struct named *n, uint32_t from, uint32_t to)
{
	return n->c->initial ? array_of(n, from, to) | KNOWN : 0;
}

/* --- Transitions --- */

static uint32_t moved(struct named *n, uint32_t array, uint32_t to, uint64_t amount)
{
	return parray_put(&n->pairs, array, n->height, to,
			  leaf_of(n, balance_of(n, parray_get(&n->pairs, array, n->height, to)) + amount));
}

static uint32_t step(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX])
{
	struct named *n = self;
	const struct action *t = &n->action[what];
	uint32_t array = (uint32_t)state;

	next[0] = t->kind == READ ? t->state | KNOWN : state;
	if (!(state & KNOWN))
		return 1;
	if (t->kind == READ)
		return array == t->state;
	array = moved(n, array, t->value, -(uint64_t)t->amount);
	if (array != PAIRS_FULL)
		array = moved(n, array, t->other, (uint64_t)t->amount);
	return array == PAIRS_FULL ? OBJECT_STUCK : named_next(array | KNOWN, next);
}

/* Transfers commute.  A read that defines the balances does not. */
static bool commute(const void *self, uint32_t what, uint32_t other)
{
	const struct named *n = self;

	return n->action[what].kind == TRANSFER && n->action[other].kind == TRANSFER;
}

static uint32_t missing(const void *self, uint64_t state, uint32_t seen)
{
	const struct named *n = self;
	uint32_t has = (uint32_t)state, wants = n->action[seen].state;
	struct action t = { .kind = TRANSFER };

	if (!(state & KNOWN) || has == wants)
		return OBJECT_IDLE;
	t.value = parray_difference(&n->pairs, has, wants, n->height, false);
	t.other = parray_difference(&n->pairs, has, wants, n->height, true);
	t.amount = (int64_t)(balance_of(n, parray_get(&n->pairs, has, n->height, t.value)) -
			     balance_of(n, parray_get(&n->pairs, wants, n->height, t.value)));
	if (t.amount < 0)
		t = (struct action){ .kind = TRANSFER, .value = t.other, .other = t.value, .amount = -t.amount };
	return named_find_action(n, &t);
}

const struct named_model model_bank = {
	.model = NAMED("bank"), .words = words, .read = read_call, .end = end, .initial = initial_state, .step = step,
	.contents = read_balances, .bad_initial = "a bank's initial value must be {\"ACCOUNT\":BALANCE,...}",
	.bad_read = "the read did not return {\"ACCOUNT\":BALANCE,...}",
	.commute = commute, .missing = missing, .of_pairs = true,
};
