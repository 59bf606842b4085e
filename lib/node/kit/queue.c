/*
 * queue: requests that wait, one after the other in a buffer: see queue.h.
 */
#include "lib/node/kit/queue.h"
#include "lib/base/err.h"
#include "lib/core/kit/heap.h"

#include <assert.h>
#include <stdlib.h>

static size_t size_of(const struct waiting *w)
{
	size_t bytes = sizeof(*w) + w->src_len + w->msg_id_len + w->body_len;

	return (bytes + 7) & ~(size_t)7;
}

struct straggler {
	uint64_t deadline_ns, position;
};

static bool expires_before(const void *context, const void *a, const void *b)
{
	const struct straggler *left = a, *right = b;

	(void)context;
	if (left->deadline_ns != right->deadline_ns)
		return left->deadline_ns < right->deadline_ns;
	return left->position < right->position;
}

static const struct heap_order by_deadline = { .size = sizeof(struct straggler), .before = expires_before };

static void add_straggler(struct queue *q, struct straggler straggler)
{
	MUST_RESERVE(q->straggler, q->straggler_room, q->stragglers + 1);
	heap_put(&by_deadline, NULL, q->straggler, q->stragglers + 1, q->stragglers, &straggler);
	q->stragglers++;
}

/* The request lies at the end of the buffer. */
__attribute__((noinline))
static void add_to_ledger(struct queue *q, const struct origin *o)
{
	struct waiting *w = (struct waiting *)(void *)(q->bytes.at + q->bytes.len);

	w->account = origin_account(o, q->ledger);
	if (w->account)
		ledger_charge(q->ledger, w->account, size_of(w));
}

void queue_push(struct queue *q, uint64_t key, const struct origin *o, struct wire_text body)
{
	struct waiting w = {
		.key = key, .deadline_ns = o->deadline_ns, .sent = o->sent, .forward = o->forward, .process = o->process,
		.admin = o->admin, .keep = o->keep, .arrival = o->arrival, .postponed_ns = o->postponed_ns,
		.version = o->version, .is_for_any_node = o->is_for_any_node,
		.src_len = (uint16_t)o->src.len, .msg_id_len = (uint32_t)o->msg_id.len, .body_len = (uint32_t)body.len,
	};
	size_t size = size_of(&w);
	char *p = buf_room(&q->bytes, size);

	if (!q->count)
		q->latest_ns = q->stragglers = 0;
	if (o->deadline_ns < q->latest_ns || o->postponed_ns)
		add_straggler(q, (struct straggler){ waiting_due_ns(&w), queue_position(q, NULL) });
	q->latest_ns = later(q->latest_ns, o->deadline_ns);
	memcpy(p, &w, sizeof(w));
	memcpy(p += sizeof(w), o->src.p, o->src.len);
	memcpy(p += o->src.len, o->msg_id.len ? o->msg_id.p : "", o->msg_id.len);
	memcpy(p + o->msg_id.len, body.len ? body.p : "", body.len);
	q->count++;
	if (origin_is_named(o) && q->ledger)
		add_to_ledger(q, o);
	q->bytes.len += size;
}

struct waiting *queue_front(const struct queue *q)
{
	return q->count ? (struct waiting *)(void *)q->bytes.at : NULL;
}

struct waiting *queue_next(const struct queue *q, struct waiting *w)
{
	char *next = (char *)w + size_of(w);

	return next < q->bytes.at + q->bytes.len ? (struct waiting *)(void *)next : NULL;
}

static void remove_from_ledger(struct queue *q, const struct waiting *w)
{
	if (w->account)
		ledger_refund(q->ledger, w->account, size_of(w));
}

void queue_pop(struct queue *q)
{
	size_t size = q->count ? size_of(queue_front(q)) : 0;

	assert(size);
	remove_from_ledger(q, queue_front(q));
	buf_drop(&q->bytes, size);
	q->popped += size;
	q->count--;
}

void queue_pop_done(struct queue *q)
{
	while (q->count && queue_front(q)->done)
		queue_pop(q);
}

/* --- Finding by key --- */

/* A leader refuses requests while tens of thousands of earlier ones wait, so a search may have to skip that many. */
enum { INDEX_STRIDE = 32 };

/* Returns the last indexed request with a smaller key, or else the front. */
static struct waiting *search_start(const struct queue *q, uint64_t key)
{
	size_t low = 0, high = q->indexed;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		const struct waiting *w = queue_at(q, q->index[middle]);

		if (!w || w->key < key)
			low = middle + 1;
		else
			high = middle;
	}
	return low && q->index[low - 1] >= q->popped ? queue_at(q, q->index[low - 1]) : queue_front(q);
}

static void add_to_index(struct queue *q, uint64_t position)
{
	size_t half = q->indexed / 2;

	if (q->indexed && position <= q->index[q->indexed - 1])
		return;
	if (half && q->index[half - 1] < q->popped) {
		q->indexed -= half;
		memmove(q->index, q->index + half, q->indexed * sizeof(*q->index));
	}
	MUST_RESERVE(q->index, q->index_room, q->indexed + 1);
	q->index[q->indexed++] = position;
}

struct waiting *queue_find(struct queue *q, uint64_t key)
{
	struct waiting *w = queue_front(q);

	if (w && w->key < key)
		w = search_start(q, key);
	for (size_t steps = 1; w && (w->key < key || (w->key == key && w->done)); w = queue_next(q, w), steps++)
		if (steps % INDEX_STRIDE == 0 && w->key)
			add_to_index(q, queue_position(q, w));
	return w && w->key == key ? w : NULL;
}

/* --- Removal, deadlines and positions --- */

void queue_release(struct queue *q)
{
	for (struct waiting *w = queue_front(q); w; w = queue_next(q, w))
		remove_from_ledger(q, w);
	buf_release(&q->bytes);
	free(q->straggler);
	free(q->index);
	*q = (struct queue){ .popped = q->popped, .ledger = q->ledger };
}

static struct waiting *first_unexamined(const struct queue *q)
{
	return queue_at(q, later(q->examined, q->popped));
}

uint64_t queue_deadline(const struct queue *q)
{
	const struct waiting *w;

	if (!q->count)
		return UINT64_MAX;
	w = first_unexamined(q);
	return earlier(w ? w->deadline_ns : UINT64_MAX, q->stragglers ? q->straggler[0].deadline_ns : UINT64_MAX);
}

static bool is_due(const struct waiting *w, uint64_t now_ns)
{
	return !w->done && waiting_due_ns(w) <= now_ns;
}

void queue_expire(struct queue *q, uint64_t now_ns, void (*expire)(void *ctx, struct waiting *), void *ctx)
{
	struct waiting *w;

	for (w = first_unexamined(q); w && (w->done || w->deadline_ns <= now_ns); w = queue_next(q, w))
		if (is_due(w, now_ns))
			expire(ctx, w);
	q->examined = queue_position(q, w);
	while (q->stragglers && q->straggler[0].deadline_ns <= now_ns) {
		w = queue_at(q, q->straggler[0].position);
		heap_remove(&by_deadline, NULL, q->straggler, q->stragglers--, 0);
		if (w && is_due(w, now_ns))
			expire(ctx, w);
	}
}

void queue_postpone(struct queue *q, struct waiting *w, uint64_t until_ns)
{
	if (until_ns <= waiting_due_ns(w))
		return;
	w->postponed_ns = until_ns;
	add_straggler(q, (struct straggler){ until_ns, queue_position(q, w) });
}

/* Requests that came in one line keep their order in the queue. */
static int compare_arrivals(const void *left, const void *right)
{
	const struct waiting *a = *(struct waiting *const *)left, *b = *(struct waiting *const *)right;

	if (a->arrival != b->arrival)
		return a->arrival < b->arrival ? -1 : 1;
	return (a > b) - (a < b);
}

struct waiting **queue_by_arrival(const struct queue *q)
{
	struct waiting **all = must_calloc(q->count, sizeof(*all));
	size_t count = 0;

	for (struct waiting *w = queue_front(q); w; w = queue_next(q, w))
		all[count++] = w;
	qsort(all, count, sizeof(*all), compare_arrivals);
	return all;
}

void queue_shrink(struct queue *q, size_t keep)
{
	if (q->count)
		return;
	buf_clear(&q->bytes, keep);
	free(q->straggler);
	free(q->index);
	q->straggler = NULL;
	q->index = NULL;
	q->stragglers = q->straggler_room = q->indexed = q->index_room = 0;
}

uint64_t queue_position(const struct queue *q, const struct waiting *w)
{
	return q->popped + (w ? (size_t)((const char *)w - q->bytes.at) : q->bytes.len);
}

struct waiting *queue_at(const struct queue *q, uint64_t position)
{
	if (position < q->popped || position - q->popped >= q->bytes.len)
		return NULL;
	return (struct waiting *)(void *)(q->bytes.at + (position - q->popped));
}

void queue_truncate(struct queue *q, uint64_t position)
{
	size_t listed = q->stragglers;

	assert(position >= q->popped);
	assert(position <= queue_position(q, NULL));
	for (struct waiting *w = queue_at(q, position); w; w = queue_next(q, w)) {
		remove_from_ledger(q, w);
		q->count--;
	}
	q->bytes.len = position - q->popped;
	q->examined = earlier(q->examined, position);
	while (q->indexed && q->index[q->indexed - 1] >= position)
		q->indexed--;
	/* Later requests will have these positions.  The heap is rebuilt in place. */
	q->stragglers = 0;
	for (size_t i = 0; i < listed; i++)
		if (q->straggler[i].position < position)
			add_straggler(q, q->straggler[i]);
}
