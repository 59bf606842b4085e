/*
 * sequence: the code shared by the queue and the stack, in which an element is put and later taken.
 *
 * The n-th put of an element is matched with its n-th take.  That is exact for an element that is put once, and
 * otherwise a hint for the search.  An uncertain put of an element that is never taken is dropped.
 */
#include "cmd/lincheck/model/inside.h"

const enum distinct_kind sequence_distinct[SEQUENCE_KINDS] = {
	[SEQUENCE_PUT] = DISTINCT_PUT, [SEQUENCE_TAKE] = DISTINCT_TAKE, [SEQUENCE_ANY] = DISTINCT_TAKE,
	[SEQUENCE_EMPTY] = DISTINCT_EMPTY,
};

int sequence_read(struct named *n, const struct history_call *call, int kind)
{
	bool known = call->outcome != HISTORY_UNKNOWN;

	if (kind == SEQUENCE_PUT)
		return named_add_element(n, call, SEQUENCE_PUT, named_value(n, call->argument), SEQUENCE_PUT);
	if (call->outcome == HISTORY_OK && call->answer != LIN_MISSING)
		return named_add_element(n, call, SEQUENCE_TAKE, named_value(n, call->answer), SEQUENCE_ANY);
	return named_add_plain(n, call, known ? SEQUENCE_EMPTY : SEQUENCE_ANY, SEQUENCE_ANY, known);
}

struct element {
	uint32_t put, taken;            /* how often */
	uint32_t next;                  /* the take that is next, + 1 */
	uint64_t last;                  /* the last take returns then */
};

/* Takes by element, in the order of their calls: each names the next of its element. */
static void link_takes(struct named *n, struct element *e, uint32_t *next)
{
	for (uint32_t i = n->initial_from; i < n->initial_to; i++)
		e[n->list[i]].put++;
	for (uint32_t i = n->c->ops; i--; ) {
		const struct object_op *op = &n->c->op[i];
		const struct action *t = &n->action[op->what];

		if (t->kind == SEQUENCE_PUT)
			e[t->value].put++;
		if (t->kind != SEQUENCE_TAKE || op->maybe)
			continue;
		next[i] = e[t->value].next;
		e[t->value].next = i + 1;
		e[t->value].taken++;
		e[t->value].last = op->returned > e[t->value].last ? op->returned : e[t->value].last;
	}
	for (uint32_t i = n->initial_from; i < n->initial_to; i++)
		if (e[n->list[i]].next)
			e[n->list[i]].next = next[e[n->list[i]].next - 1];
}

static void guess(struct object_op *op, struct element *e, const struct object_op *take, bool last_first)
{
	op->due_from = take ? take->called : OBJECT_NEVER - 1;
	op->due_to = take ? take->returned : OBJECT_NEVER;
	if (last_first) {
		uint64_t from = op->due_from;

		op->due_from = OBJECT_NEVER - op->due_to;
		op->due_to = OBJECT_NEVER - from;
	}
	if (!op->maybe)
		return;
	if (!e->taken) {
		op->what = op->lost = OBJECT_IDLE;
	} else if (e->taken >= e->put && e->last > op->called) {
		op->maybe = false;
		op->inferred = true;
		op->returned = e->last;
	}
}

int sequence_end(struct named *n, bool last_first)
{
	struct memory *m = &n->c->memory;
	struct element *e;
	uint32_t *next;

	if (!MEMORY_NEW(m, e, n->elements.count + 1) || !MEMORY_NEW(m, next, n->c->ops))
		return -2;
	link_takes(n, e, next);
	for (uint32_t i = 0; i < n->c->ops; i++) {
		struct object_op *op = &n->c->op[i];
		const struct action *t = &n->action[op->what];
		uint32_t with;

		if (t->kind != SEQUENCE_PUT)
			continue;
		with = e[t->value].next;
		if (with)
			e[t->value].next = next[with - 1];
		guess(op, &e[t->value], with ? &n->c->op[with - 1] : nullptr, last_first);
	}
	memory_free(m, e);
	memory_free(m, next);
	return 0;
}
