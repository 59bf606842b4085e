/* timers: see timers.h */
#include "lib/node/keys/timers.h"
#include "lib/base/err.h"
#include "lib/base/json/canon.h"
#include "lib/core/kit/heap.h"

#include <stdlib.h>

enum { KEPT_TIMERS = 4096 };

static bool expires_before(const void *context, const void *left, const void *right)
{
	const struct running_timer *a = left, *b = right;

	(void)context;
	if (a->deadline_us != b->deadline_us)
		return a->deadline_us < b->deadline_us;
	return canon_order(record_key(a->record), record_key(b->record)) < 0;
}

static void store_place(const void *item, size_t place)
{
	const struct running_timer *timer = item;

	timer->record->timer_place = (uint32_t)place;
}

static const struct heap_order by_deadline = { sizeof(struct running_timer), expires_before, store_place };

void timers_release(struct key_timers *t)
{
	free(t->pending);
	free(t->running);
}

void timers_set_pending(struct key_timers *t, struct pending_timer timer)
{
	timers_remove(t, timer.record);
	assert(t->pending_count < UINT32_MAX);
	MUST_RESERVE(t->pending, t->pending_room, t->pending_count + 1);
	timer.record->timer = TIMER_PENDING;
	timer.record->timer_place = (uint32_t)t->pending_count;
	t->pending[t->pending_count++] = timer;
}

void timers_set_running(struct key_timers *t, struct running_timer timer)
{
	timers_remove(t, timer.record);
	assert(t->running_count < UINT32_MAX);
	MUST_RESERVE(t->running, t->running_room, t->running_count + 1);
	timer.record->timer = TIMER_RUNNING;
	heap_put(&by_deadline, nullptr, t->running, t->running_count + 1, t->running_count, &timer);
	t->running_count++;
}

/* Halves an array that is mostly empty.  Returns its address. */
static void *shrink(void *array, size_t *room, size_t count, size_t item_bytes)
{
	if (*room <= KEPT_TIMERS || count > *room / 4)
		return array;
	*room /= 2;
	return must_realloc(array, *room * item_bytes);
}

void timers_remove(struct key_timers *t, struct record *r)
{
	if (r->timer == TIMER_PENDING) {
		struct pending_timer *hole = &t->pending[r->timer_place];

		assert(hole->record == r);
		*hole = t->pending[--t->pending_count];
		hole->record->timer_place = r->timer_place;
		t->pending = shrink(t->pending, &t->pending_room, t->pending_count, sizeof(*t->pending));
	} else if (r->timer == TIMER_RUNNING) {
		assert(t->running[r->timer_place].record == r);
		heap_remove(&by_deadline, nullptr, t->running, t->running_count--, r->timer_place);
		t->running = shrink(t->running, &t->running_room, t->running_count, sizeof(*t->running));
	}
	r->timer = TIMER_NONE;
}

void timers_relocate(struct key_timers *t, struct record *r)
{
	assert(r->timer != TIMER_NONE);
	if (r->timer == TIMER_PENDING)
		t->pending[r->timer_place].record = r;
	else
		t->running[r->timer_place].record = r;
}
