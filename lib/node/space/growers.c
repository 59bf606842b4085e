/* growers: see growers.h. */
#include "lib/node/space/growers.h"

#include <stddef.h>
#include <sys/param.h>

/* Returns GROWERS_MAX if the client has no entry. */
static size_t position_of(const struct growers *all, uint64_t client)
{
	size_t i = 0;

	while (i < GROWERS_MAX && (all->at[i].client != client || !all->at[i].bytes))
		i++;
	return i;
}

/* Returns nullptr if `is_used` is set and the table is empty. */
static struct grower *smallest(struct growers *all, bool is_used)
{
	struct grower *least = nullptr;

	for (struct grower *g = all->at; g < all->at + GROWERS_MAX; g++)
		if ((g->bytes || !is_used) && (!least || g->bytes < least->bytes))
			least = g;
	return least;
}

static int64_t sum(const struct growers *all)
{
	int64_t bytes = 0;

	for (size_t i = 0; i < GROWERS_MAX; i++)
		bytes += all->at[i].bytes;
	return bytes;
}

static void shrink(struct growers *all, struct grower *own, int64_t bytes)
{
	for (struct grower *g = own ? own : smallest(all, true); g && bytes; g = smallest(all, true)) {
		int64_t part = MIN(g->bytes, bytes);

		g->bytes -= part;
		bytes -= part;
	}
}

void growers_add(struct growers *all, uint64_t client, int64_t bytes, int64_t window)
{
	size_t position = position_of(all, client);
	struct grower *own = position < GROWERS_MAX ? &all->at[position] : nullptr;

	if (bytes <= 0) {
		shrink(all, own, -bytes);
		return;
	}
	if (own)
		own->bytes += bytes;
	else
		*smallest(all, false) = (struct grower){ client, bytes };
	while (sum(all) > 2 * window)
		for (size_t i = 0; i < GROWERS_MAX; i++)
			all->at[i].bytes /= 2;
}

int64_t growers_bytes(const struct growers *all, uint64_t client)
{
	size_t position = position_of(all, client);

	return position < GROWERS_MAX ? all->at[position].bytes : 0;
}
