/* See gaps.h. */
#include "cmd/paxos-node/log/gaps.h"
#include "lib/base/err.h"
#include "lib/core/kit/lower_bound.h"

#include <assert.h>
#include <stdlib.h>

void gaps_release(struct gaps *gaps)
{
	for (size_t i = gaps->first; i < gaps->count; i++)
		free(gaps->gap[i].text);
	free(gaps->gap);
	*gaps = (struct gaps){};
}

const struct gap *gaps_find(const struct gaps *gaps, paxos_slot slot)
{
	size_t index = LOWER_BOUND(gaps->gap, gaps->first, gaps->count, slot, slot);

	if (index == gaps->count || gaps->gap[index].slot != slot)
		return nullptr;
	return &gaps->gap[index];
}

struct store_pos gaps_put(struct gaps *gaps, paxos_slot slot, struct wire_text value, struct store_pos pos)
{
	size_t index = LOWER_BOUND(gaps->gap, gaps->first, gaps->count, slot, slot);
	struct store_pos replaced = {};
	char *copy = must_malloc(value.len + 1);

	/* The copy comes first, because the value may be the slot's current text. */
	memcpy(copy, value.p, value.len);
	if (index < gaps->count && gaps->gap[index].slot == slot) {
		replaced = gaps->gap[index].pos;
		free(gaps->gap[index].text);
	} else {
		MUST_RESERVE(gaps->gap, gaps->room, gaps->count + 1);
		memmove(&gaps->gap[index + 1], &gaps->gap[index], (gaps->count - index) * sizeof(*gaps->gap));
		gaps->count++;
	}
	gaps->gap[index] = (struct gap){ .slot = slot, .text = copy, .len = value.len, .pos = pos };
	return replaced;
}

const struct gap *gaps_front(const struct gaps *gaps)
{
	return gaps->count ? &gaps->gap[gaps->first] : nullptr;
}

void gaps_pop(struct gaps *gaps)
{
	assert(gaps->first < gaps->count);
	free(gaps->gap[gaps->first].text);
	gaps->first++;
	if (gaps->first == gaps->count) {
		gaps->first = 0;
		gaps->count = 0;
	}
}

struct store_pos gaps_oldest(const struct gaps *gaps)
{
	struct store_pos oldest = {};

	for (size_t i = gaps->first; i < gaps->count; i++)
		oldest = store_pos_older(oldest, gaps->gap[i].pos);
	return oldest;
}
