/*
 * stack: push V, pop -> V, last in, first out.
 *
 * A pop that was answered null, or failed with code 20, found the stack empty.  A state is the pair of its top and the rest.
 */
#include "lib/lincheck/model/inside.h"

enum { PUSH = 1, POP, EMPTY, ANY };

static const struct named_word words[] = { { "push", PUSH }, { "pop", POP }, { 0 } };

static int begin(struct named *n, struct wire_text initial)
{
	int rc = initial.len ? named_list(n, initial, &n->initial_from, &n->initial_to) : 0;

	return rc == -1 ? named_refuse(n, NULL, "a stack begins with a list, the top last") : rc;
}

static int read_call(struct named *n, const struct history_call *call, int kind)
{
	if (kind == PUSH)
		return call->outcome == HISTORY_FAIL ? 0 :
		       named_add_element(n, call, PUSH, named_element(n, named_text(n, call->argument)), PUSH);
	if (call->outcome == HISTORY_OK && call->answer != LIN_MISSING)
		return named_add_element(n, call, POP, named_element(n, named_text(n, call->answer)), ANY);
	return named_add_plain(n, call, call->outcome == HISTORY_UNKNOWN ? ANY : EMPTY, ANY, call->outcome != HISTORY_UNKNOWN);
}

static int end(struct named *n)
{
	return sequence_end(n, PUSH, POP, true);
}

static uint64_t initial_state(struct named *n)
{
	uint32_t stack = 0;

	for (uint32_t i = n->initial_from; i < n->initial_to; i++)
		if (named_sees(n, n->list[i]))
			stack = pair_of(&n->pairs, n->list[i], stack);
	return stack;
}

static uint32_t step(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX])
{
	struct named *n = self;
	const struct thing *t = &n->thing[what];
	struct pair stack = pair_at(&n->pairs, (uint32_t)state);

	next[0] = state;
	if (t->kind == PUSH)
		return named_next(pair_of(&n->pairs, t->value, (uint32_t)state), next);
	if (t->kind == EMPTY || !state)
		return !state && t->kind != POP;
	next[0] = stack.b;
	return t->kind == ANY || stack.a == t->value;
}

static const enum distinct_kind distinct[] = {
	[PUSH] = DISTINCT_PUT, [POP] = DISTINCT_TAKE, [ANY] = DISTINCT_TAKE, [EMPTY] = DISTINCT_EMPTY,
};

const struct named_model model_stack = {
	.model = NAMED("stack"), .words = words, .begin = begin, .read = read_call, .end = end, .initial = initial_state, .step = step,
	.distinct = distinct, .decide = distinct_stack, .decide_repeated = repeated_stack, .of_pairs = true, .of_elements = true,
};
