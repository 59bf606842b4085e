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
	*w = (struct inflight){};
}

struct inflight_message *inflight_add(struct inflight *w, uint64_t last_index, uint64_t bytes)
{
	struct inflight_message *added = inflight_at(w, w->count);

	assert(!inflight_is_full(w));
	assert(w->count == 0 || inflight_at(w, w->count - 1)->last_index < last_index);
	*added = (struct inflight_message){ .last_index = last_index, .bytes = bytes };
	w->count++;
	w->bytes += bytes;
	return added;
}

void inflight_free_upto(struct inflight *w, uint64_t index)
{
	while (w->count > 0 && w->ring[w->oldest].last_index <= index) {
		w->bytes -= w->ring[w->oldest].bytes;
		w->oldest = (w->oldest + 1) % w->count_max;
		w->count--;
	}
}

void inflight_free_newest(struct inflight *w)
{
	assert(w->count > 0);
	w->count--;
	w->bytes -= inflight_at(w, w->count)->bytes;
}

void inflight_clear(struct inflight *w)
{
	w->count = 0;
	w->bytes = 0;
}
