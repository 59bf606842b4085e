/* held_read: see held_read.h */
#include "lib/node/requests/held_read.h"
#include "lib/base/err.h"
#include "lib/node/requests/progress.h"

#include <stdlib.h>

struct held_reads {
	struct queue queue;             /* key: the index times WAIT_CLASS_COUNT, plus the class */
	uint64_t scanned_index;         /* the applied index at the last scan; all requests wait for a later one */
};

void held_read_push(struct requests *r, const struct waiting *w, uint64_t index)
{
	struct origin from = waiting_origin(w);

	queue_push(&r->held_reads->queue, index * WAIT_CLASS_COUNT + w->key, &from, waiting_body(w));
}

void held_read_run(struct requests *r)
{
	struct queue *queue = &r->held_reads->queue;

	if (r->held_reads->scanned_index == apply_index(r->apply))
		return;
	r->held_reads->scanned_index = apply_index(r->apply);
	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w)) {
		struct origin from = waiting_origin(w);
		uint64_t index = w->key / WAIT_CLASS_COUNT;

		if (w->done || index > apply_index(r->apply))
			continue;
		r->class[w->key % WAIT_CLASS_COUNT]->resume(r, &from, waiting_body(w), index);
		w->done = true;
	}
	queue_pop_done(queue);
}

static struct queue *open_class(struct requests *r)
{
	r->held_reads = must_calloc(1, sizeof(*r->held_reads));
	return &r->held_reads->queue;
}

static void close_class(struct requests *r)
{
	free(r->held_reads);
}

static void expire(struct requests *r)
{
	wait_expire(r, &r->held_reads->queue, WIRE_UNAVAILABLE, "timed out waiting for an earlier write of this client");
}

const struct wait_class held_reads_class = {
	.open = open_class, .close = close_class, .limited = true, .expire = expire, .progress = progress_of_entry,
};
