/*
 * set: add V, remove V, read -> a list in any order.
 *
 * Adding a present element or removing an absent one changes nothing.  A remove that fails with code 20 observed that
 * the element was absent.  A state is a persistent array of bit masks, 31 elements to a mask.
 */
#include "cmd/lincheck/model/inside.h"

#include <string.h>

enum { ADD = 1, REMOVE, ABSENT, READ };
enum { BITS = 31 };

static const struct named_word words[] = { { "add", ADD }, { "remove", REMOVE }, { "read", READ }, {} };

static int read_call(struct named *n, const struct history_call *call, int kind)
{
	bool absent = call->outcome == HISTORY_FAIL;
	int rc;

	if (kind == READ)
		return named_read(n, call, READ);
	rc = named_add_element(n, call, absent ? ABSENT : kind, named_value(n, call->argument), kind);
	if (!rc)
		n->c->op[n->c->ops - 1].sees = absent;
	return rc;
}

/* Returns the state with the elements in focus of a part of n->list. */
static uint64_t array_of(struct named *n, uint32_t from, uint32_t to)
{
	memset(n->leaf, 0, sizeof(*n->leaf) << n->height);
	for (uint32_t i = from; i < to; i++)
		if (named_sees(n, n->list[i]))
			n->leaf[n->list[i] / BITS] |= UINT32_C(1) << n->list[i] % BITS;
	return named_array(n);
}

/* An element was added by the end of the first read that saw it.  An uncertain add that no read saw is dropped. */
static int guess(struct named *n)
{
	struct model_case *c = n->c;
	uint32_t *seen, *adds;          /* by element: the first read of it + 1; how often it was added */

	if (!MEMORY_NEW(&c->memory, seen, n->elements.count + 1) ||
	    !MEMORY_NEW(&c->memory, adds, n->elements.count + 1))
		return -2;
	for (uint32_t i = n->initial_from; i < n->initial_to; i++)
		adds[n->list[i]]++;
	for (uint32_t i = 0; i < c->ops; i++) {
		const struct action *t = &n->action[c->op[i].what];

		if (t->kind == ADD)
			adds[t->value]++;
		for (uint32_t at = t->from; at < t->to; at++)
			if (!seen[n->list[at]])
				seen[n->list[at]] = i + 1;
	}
	for (uint32_t i = 0; i < c->ops; i++) {
		struct object_op *op = &c->op[i];
		const struct action *t = &n->action[op->what];
		const struct object_op *read = t->kind == ADD && seen[t->value] ? &c->op[seen[t->value] - 1] : op;

		if (read != op && read->returned > op->called) {
			op->due_from = read->called;
			op->due_to = read->returned;
		} else if (t->kind == READ) {
			op->due_from = op->called;
			op->due_to = op->returned;
		}
		if (!op->maybe || t->kind != ADD)
			continue;
		if (!seen[t->value]) {
			op->what = op->lost = OBJECT_IDLE;
		} else if (adds[t->value] == 1 && read->returned > op->called) {
			op->maybe = false;
			op->inferred = true;
			op->returned = read->returned;
		}
	}
	memory_free(&c->memory, seen);
	memory_free(&c->memory, adds);
	return 0;
}

static int end(struct named *n)
{
	if (named_size_arrays(n, n->elements.count / BITS + 1) || named_read_states(n, READ, array_of) ||
	    named_find_phantoms(n, ADD, READ, true))
		return -2;
	return guess(n);
}

static bool has(const struct named *n, uint32_t array, uint32_t element)
{
	return parray_get(&n->pairs, array, n->height, element / BITS) >> element % BITS & 1;
}

/* True if the state equals the read's result on the elements in focus. */
static bool is_read(const struct named *n, uint32_t state, const struct action *t)
{
	if (t->phantom || !n->focus)
		return !t->phantom && state == t->state;
	for (uint32_t i = 0; i < n->focused; i++)
		if (has(n, state, n->focus[i]) != has(n, t->state, n->focus[i]))
			return false;
	return true;
}

static uint32_t step(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX])
{
	struct named *n = self;
	const struct action *t = &n->action[what];
	uint32_t place = t->value / BITS, bit = UINT32_C(1) << t->value % BITS, leaf;

	next[0] = state;
	if (t->kind == READ)
		return is_read(n, (uint32_t)state, t);
	leaf = parray_get(&n->pairs, (uint32_t)state, n->height, place);
	if (t->kind == ABSENT)
		return !(leaf & bit);
	leaf = t->kind == ADD ? leaf | bit : leaf & ~bit;
	return named_next(parray_put(&n->pairs, (uint32_t)state, n->height, place, leaf), next);
}

static bool commute(const void *self, uint32_t what, uint32_t other)
{
	const struct named *n = self;
	const struct action *a = &n->action[what], *b = &n->action[other];

	return a->value != b->value || a->kind == b->kind;
}

/* Returns the add or remove of the first element in which the state differs from the read's result. */
static uint32_t missing(const void *self, uint64_t state, uint32_t seen)
{
	const struct named *n = self;
	uint32_t has = (uint32_t)state, wants = n->action[seen].state, place, bits;

	if (n->action[seen].kind != READ || has == wants || n->focus)
		return OBJECT_IDLE;
	place = parray_difference(&n->pairs, has, wants, n->height, false);
	wants = parray_get(&n->pairs, wants, n->height, place);
	bits = parray_get(&n->pairs, has, n->height, place) ^ wants;
	return named_find_action(n, &(struct action){ .kind = wants & bits ? ADD : REMOVE,
						    .value = place * BITS + (uint32_t)__builtin_ctz(bits) });
}

static const enum distinct_kind distinct[] = { [ADD] = DISTINCT_PUT, [REMOVE] = DISTINCT_TAKE, [READ] = DISTINCT_READ };

const struct named_model model_set = {
	.model = NAMED("set"), .words = words, .read = read_call, .end = end, .initial = array_of, .step = step,
	.contents = named_list, .bad_initial = "the initial value of a set must be a list", .bad_read = READ_NOT_A_LIST,
	.observes = REMOVE, .commute = commute, .missing = missing, .width = 64,
	.distinct = distinct, .decide = distinct_set, .not_distinct = ABSENT, .of_pairs = true, .of_elements = true,
};
