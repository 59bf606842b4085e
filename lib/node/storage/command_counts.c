/* command_counts: see command_counts.h. */
#include "lib/node/storage/command_counts.h"
#include "lib/base/err.h"
#include "lib/core/kit/lower_bound.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void command_counts_release(struct command_counts *c)
{
	free(c->point);
	*c = (struct command_counts){};
}

/* The number of points up to and including this index. */
static size_t points_upto(const struct command_counts *c, uint64_t index)
{
	if (!c->count || c->point[c->count - 1].index <= index)
		return c->count;
	return LOWER_BOUND(c->point, 0, c->count, index, index + 1);
}

static uint64_t extra_before(const struct command_counts *c, size_t at)
{
	return at ? c->point[at - 1].extra : 0;
}

uint64_t command_counts_total(const struct command_counts *c, uint64_t index)
{
	return index + extra_before(c, points_upto(c, index));
}

void command_counts_set(struct command_counts *c, uint64_t index, uint32_t commands)
{
	size_t at = points_upto(c, index - 1);
	uint64_t replaced;

	assert(commands > 0);
	if (at == c->count || c->point[at].index != index) {
		if (commands == 1)
			return;
		MUST_RESERVE(c->point, c->room, c->count + 1);
		memmove(c->point + at + 1, c->point + at, (c->count++ - at) * sizeof(*c->point));
		c->point[at] = (struct count_point){ index, extra_before(c, at) };
	}
	replaced = c->point[at].extra - extra_before(c, at) + 1;
	for (size_t i = at; i < c->count; i++)
		c->point[i].extra = c->point[i].extra + commands - replaced;
}

void command_counts_truncate(struct command_counts *c, uint64_t from)
{
	c->count = points_upto(c, from - 1);
}

static bool any_in_range(const uint64_t *indexes, size_t count, uint64_t from, uint64_t end)
{
	for (size_t i = 0; i < count; i++)
		if (indexes[i] >= from && indexes[i] < end)
			return true;
	return false;
}

void command_counts_compact(struct command_counts *c, uint64_t first, const uint64_t *kept, size_t kept_count)
{
	size_t count = 0;

	for (size_t i = 0; i < c->count; i++) {
		uint64_t end = i + 1 < c->count ? c->point[i + 1].index : UINT64_MAX;

		if (end >= first || any_in_range(kept, kept_count, c->point[i].index, end))
			c->point[count++] = c->point[i];
	}
	c->count = count;
}
