/* inflight: see inflight.h. */
#include "lib/core/kit/consensus/inflight.h"

#include <assert.h>
#include <stdlib.h>

void inflight_init(struct inflight *w, uint32_t count_max, uint64_t bytes_max)
{
	assert(count_max > 0);
	*w = (struct inflight){ .ring = calloc(count_max, sizeof(*w->ring)), .count_max = count_max, .bytes_max = bytes_max };
	assert(w->ring);
}

void inflight_release(struct inflight *w)
{
	free(w->ring);
	*w = (struct inflight){ 0 };
}

static struct inflight_message *message_at(const struct inflight *w, uint32_t age)
{
	return &w->ring[((uint64_t)w->oldest + age) % w->count_max];
}

void inflight_add(struct inflight *w, uint64_t last_index, uint64_t bytes)
{
	assert(!inflight_is_full(w));
	assert(w->count == 0 || message_at(w, w->count - 1)->last_index < last_index);
	*message_at(w, w->count) = (struct inflight_message){ last_index, bytes };
	w->count++;
	w->bytes += bytes;
}

void inflight_free_upto(struct inflight *w, uint64_t index)
{
	while (w->count > 0 && w->ring[w->oldest].last_index <= index) {
		w->bytes -= w->ring[w->oldest].bytes;
		w->oldest = (w->oldest + 1) % w->count_max;
		w->count--;
	}
}

void inflight_clear(struct inflight *w)
{
	w->count = 0;
	w->bytes = 0;
}
