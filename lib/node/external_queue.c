/* external_queue: see external_queue.h */
#include "lib/node/external_queue.h"

#include <assert.h>
#include <stdlib.h>

void external_queue_push(struct external_queue *q, struct waiting w)
{
	assert(q->count <= WAITING_MAX);
	q->waiting[(q->first + q->count++) % (WAITING_MAX + 1)] = w;
}

struct waiting external_queue_pop(struct external_queue *q)
{
	struct waiting w = *external_queue_first(q);

	q->first = (q->first + 1) % (WAITING_MAX + 1);
	q->count--;
	return w;
}

void external_queue_clear(struct external_queue *q)
{
	while (q->count)
		free(external_queue_pop(q).said);
}

const struct waiting *external_queue_first(const struct external_queue *q)
{
	assert(q->count);
	return &q->waiting[q->first];
}

const struct waiting *external_queue_last(const struct external_queue *q)
{
	assert(q->count);
	return &q->waiting[(q->first + q->count - 1) % (WAITING_MAX + 1)];
}

bool external_queue_asks_program(const struct waiting *w)
{
	return w->kind == WAIT_COMMAND || w->kind == WAIT_SNAPSHOT || w->kind == WAIT_RESTORE;
}
