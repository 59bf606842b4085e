/*
 * sequence: what a queue and a stack have in common: an element goes in, and comes out again.
 *
 * The n-th time that an element goes in is taken for the n-th time that it comes out.  That is right where it goes in once, and a
 * guess that helps the search where it does not.  What never comes out again, and may not have gone in, did not.
 */
#include "lib/lincheck/model/inside.h"

#include <string.h>

struct element {
	uint32_t put, taken;            /* how often */
	uint32_t next;                  /* the take that is next, + 1 */
	uint64_t last;                  /* the last take returns then */
};

/* Takes by element, in the order of their calls: each names the next of its element. */
static void link_takes(struct named *n, int put, int take, struct element *e, uint32_t *next)
{
	for (uint32_t i = n->initial_from; i < n->initial_to; i++)
		e[n->list[i]].put++;
	for (uint32_t i = n->c->ops; i--; ) {
		const struct object_op *op = &n->c->op[i];
		const struct thing *t = &n->thing[op->what];

		if (t->kind == put)
			e[t->value].put++;
		if (t->kind != take || op->maybe)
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

int sequence_end(struct named *n, int put, int take, bool last_first)
{
	struct ledger *l = &n->c->ledger;
	size_t elements = (n->elements.count + (size_t)1) * sizeof(struct element), ops = (n->c->ops + (size_t)1) * sizeof(uint32_t);
	struct element *e = ledger_resize(l, NULL, 0, elements);
	uint32_t *next = ledger_resize(l, NULL, 0, ops);

	if (!e || !next)
		return -2;
	memset(e, 0, elements);
	link_takes(n, put, take, e, next);
	for (uint32_t i = 0; i < n->c->ops; i++) {
		struct object_op *op = &n->c->op[i];
		const struct thing *t = &n->thing[op->what];
		uint32_t with;

		if (t->kind != put)
			continue;
		with = e[t->value].next;
		if (with)
			e[t->value].next = next[with - 1];
		guess(op, &e[t->value], with ? &n->c->op[with - 1] : NULL, last_first);
	}
	ledger_free(l, e, elements);
	ledger_free(l, next, ops);
	return 0;
}
