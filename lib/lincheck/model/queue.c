/*
 * queue: enqueue V, dequeue -> V, first in, first out; drain -> a list: dequeues one after the other until it was empty.
 *
 * A dequeue that was answered null, or failed with code 20, found the queue empty.  A state is a shelf of elements: the first and
 * the last that are there are its ends.
 */
#include "lib/lincheck/model/inside.h"

enum { ENQUEUE = 1, DEQUEUE, EMPTY, ANY, DRAIN };

static const struct named_word words[] = { { "enqueue", ENQUEUE }, { "dequeue", DEQUEUE }, { "drain", DRAIN }, { 0 } };

static int begin(struct named *n, struct wire_text initial)
{
	int rc = initial.len ? named_list(n, initial, &n->initial_from, &n->initial_to) : 0;

	return rc == -1 ? named_refuse(n, NULL, "a queue begins with a list, the first to leave it first") : rc;
}

static int read_drain(struct named *n, const struct history_call *call)
{
	uint32_t from, to;
	int rc = named_list(n, named_text(n, call->answer), &from, &to);

	if (rc)
		return rc == -1 ? named_refuse(n, call, "what was drained is no list") : rc;
	rc = named_reserve(n, to - from);
	for (uint32_t i = from; i < to && !rc; i++)
		rc = named_add_element(n, call, DEQUEUE, n->list[i], ANY);
	return rc ? rc : named_add_plain(n, call, EMPTY, ANY, true);
}

static int read_call(struct named *n, const struct history_call *call, int kind)
{
	if (kind == ENQUEUE)
		return call->outcome == HISTORY_FAIL ? 0 :
		       named_add_element(n, call, ENQUEUE, named_element(n, named_text(n, call->argument)), ENQUEUE);
	if (kind == DRAIN && call->outcome == HISTORY_UNKNOWN)
		return named_refuse(n, call, "a drain of unknown outcome, which may have taken any number of elements");
	if (kind == DRAIN && call->outcome == HISTORY_OK)
		return read_drain(n, call);
	if (call->outcome == HISTORY_OK && call->answer != LIN_MISSING)
		return named_add_element(n, call, DEQUEUE, named_element(n, named_text(n, call->answer)), ANY);
	return named_add_plain(n, call, call->outcome == HISTORY_UNKNOWN ? ANY : EMPTY, ANY, call->outcome != HISTORY_UNKNOWN);
}

static int end(struct named *n)
{
	uint64_t elements = n->initial_to - n->initial_from;
	int rc = sequence_end(n, ENQUEUE, DEQUEUE, false);

	for (uint32_t i = 0; i < n->c->ops; i++)
		elements += n->c->op[i].what != OBJECT_IDLE && n->thing[n->c->op[i].what].kind == ENQUEUE;
	return rc ? rc : named_shelve(n, elements + 1);
}

static uint64_t initial_state(struct named *n)
{
	uint32_t shelf = 0, place = 0;

	for (uint32_t i = n->initial_from; i < n->initial_to; i++)
		if (named_sees(n, n->list[i]))
			shelf = shelf_put(&n->pairs, shelf, n->height, place++, n->list[i]);
	return shelf;
}

static uint32_t step(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX])
{
	struct named *n = self;
	const struct thing *t = &n->thing[what];
	uint32_t shelf = (uint32_t)state, place = 0;

	next[0] = state;
	if (t->kind == ENQUEUE) {
		if (shelf)
			place = shelf_end(&n->pairs, shelf, n->height, true) + 1;
		return named_next(shelf_put(&n->pairs, shelf, n->height, place, t->value), next);
	}
	if (t->kind == EMPTY || !shelf)
		return !shelf && t->kind != DEQUEUE;
	place = shelf_end(&n->pairs, shelf, n->height, false);
	if (t->kind == DEQUEUE && shelf_get(&n->pairs, shelf, n->height, place) != t->value)
		return 0;
	return named_next(shelf_put(&n->pairs, shelf, n->height, place, 0), next);
}

static const enum distinct_kind distinct[] = {
	[ENQUEUE] = DISTINCT_PUT, [DEQUEUE] = DISTINCT_TAKE, [ANY] = DISTINCT_TAKE, [EMPTY] = DISTINCT_EMPTY,
};

const struct named_model model_queue = {
	.model = NAMED("queue"), .words = words, .begin = begin, .read = read_call, .end = end, .initial = initial_state, .step = step,
	.distinct = distinct, .decide = distinct_queue, .decide_repeated = repeated_queue, .of_pairs = true, .of_elements = true,
};
