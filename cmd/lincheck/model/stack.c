/*
 * stack: push V, pop -> V, last in, first out.
 *
 * A pop that was answered null, or failed with code 20, found the stack empty.  A state is the pair of its top and the rest.
 */
#include "cmd/lincheck/model/inside.h"

static const struct named_word words[] = { { "push", SEQUENCE_PUT }, { "pop", SEQUENCE_TAKE }, {} };

static int end(struct named *n)
{
	return sequence_end(n, true);
}

static uint32_t step(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX])
{
	struct named *n = self;
	const struct action *t = &n->action[what];
	struct pair stack = pair_at(&n->pairs, (uint32_t)state);

	next[0] = state;
	if (t->kind == SEQUENCE_PUT)
		return named_next(pair_of(&n->pairs, t->value, (uint32_t)state), next);
	if (t->kind == SEQUENCE_EMPTY || !state)
		return !state && t->kind != SEQUENCE_TAKE;
	next[0] = stack.b;
	return t->kind == SEQUENCE_ANY || stack.a == t->value;
}

const struct named_model model_stack = {
	.model = NAMED("stack"), .words = words, .read = sequence_read, .end = end,
	.initial = named_chain, .step = step, .observes = SEQUENCE_TAKE,
	.contents = named_list, .bad_initial = "the initial value of a stack must be a list, with the top last",
	.distinct = sequence_distinct, .decide = distinct_stack, .decide_repeated = repeated_stack,
	.of_pairs = true, .of_elements = true,
};
