/*
 * queue: enqueue V, dequeue -> V, first in, first out; drain -> a list, which dequeues until the queue is empty.
 *
 * A dequeue that returned null, or failed with code 20, found the queue empty.  A state is a persistent array whose
 * first and last nonzero elements are the ends of the queue.
 */
#include "cmd/lincheck/model/inside.h"

enum { DRAIN = SEQUENCE_KINDS };

static const struct named_word words[] = {
	{ "enqueue", SEQUENCE_PUT }, { "dequeue", SEQUENCE_TAKE }, { "drain", DRAIN }, {},
};

static int read_drain(struct named *n, const struct history_call *call)
{
	uint32_t from, to;
	int rc = named_list(n, history_text(n->c->history, call->answer), &from, &to);

	if (rc)
		return rc == -1 ? named_refuse(n, call, "the result of the drain is not a list") : rc;
	rc = named_reserve(n, to - from);
	for (uint32_t i = from; i < to && !rc; i++)
		rc = named_add_element(n, call, SEQUENCE_TAKE, n->list[i], SEQUENCE_ANY);
	return rc ? rc : named_add_plain(n, call, SEQUENCE_EMPTY, SEQUENCE_ANY, true);
}

static int read_call(struct named *n, const struct history_call *call, int kind)
{
	if (kind == DRAIN && call->outcome == HISTORY_UNKNOWN)
		return named_refuse(n, call, "cannot check a drain of unknown outcome: it may have taken any elements");
	return kind == DRAIN ? read_drain(n, call) : sequence_read(n, call, kind);
}

static int end(struct named *n)
{
	uint64_t elements = n->initial_to - n->initial_from;
	int rc = sequence_end(n, false);

	for (uint32_t i = 0; i < n->c->ops; i++)
		elements += n->c->op[i].what != OBJECT_IDLE && n->action[n->c->op[i].what].kind == SEQUENCE_PUT;
	return rc ? rc : named_size_arrays(n, elements + 1);
}

static uint64_t initial_state(struct named *n, uint32_t from, uint32_t to)
{
	uint32_t array = 0, place = 0;

	for (uint32_t i = from; i < to; i++)
		if (named_sees(n, n->list[i]))
			array = parray_put(&n->pairs, array, n->height, place++, n->list[i]);
	return array;
}

static uint32_t step(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX])
{
	struct named *n = self;
	const struct action *t = &n->action[what];
	uint32_t array = (uint32_t)state, place = 0;

	next[0] = state;
	if (t->kind == SEQUENCE_PUT) {
		if (array)
			place = parray_end(&n->pairs, array, n->height, true) + 1;
		return named_next(parray_put(&n->pairs, array, n->height, place, t->value), next);
	}
	if (t->kind == SEQUENCE_EMPTY || !array)
		return !array && t->kind != SEQUENCE_TAKE;
	place = parray_end(&n->pairs, array, n->height, false);
	if (t->kind == SEQUENCE_TAKE && parray_get(&n->pairs, array, n->height, place) != t->value)
		return 0;
	return named_next(parray_put(&n->pairs, array, n->height, place, 0), next);
}

const struct named_model model_queue = {
	.model = NAMED("queue"), .words = words, .read = read_call, .end = end,
	.initial = initial_state, .step = step, .observes = SEQUENCE_TAKE,
	.contents = named_list, .bad_initial = "the initial value of a queue must be a list, with the head first",
	.distinct = sequence_distinct, .decide = distinct_queue, .decide_repeated = repeated_queue,
	.of_pairs = true, .of_elements = true,
};
