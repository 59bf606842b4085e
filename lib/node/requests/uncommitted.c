/* uncommitted: see uncommitted.h. */
#include "lib/node/requests/uncommitted.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

#include <stdlib.h>
#include <string.h>

enum { PART_BYTES = 4096 };

struct uncommitted_part {
	uint64_t last_index;
	struct uncommitted_size size;
};

void uncommitted_add(struct uncommitted *u, uint64_t first_index, const struct wire_text *entry, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		uint64_t bytes = entry[i].len + ENVELOPE_BYTES;
		struct uncommitted_part *part;

		if (!u->count || u->part[u->count - 1].size.bytes >= PART_BYTES) {
			MUST_RESERVE(u->part, u->room, u->count + 1);
			u->part[u->count++] = (struct uncommitted_part){};
		}
		part = &u->part[u->count - 1];
		part->last_index = first_index + i;
		part->size.bytes += bytes;
		part->size.largest += bytes > PART_BYTES ? bytes / batch_count(entry[i]) : bytes;
	}
}

void uncommitted_drop(struct uncommitted *u, uint64_t commit)
{
	while (u->first < u->count && u->part[u->first].last_index <= commit)
		u->first++;
	if (!u->first || u->first < u->count / 2)
		return;
	u->count -= u->first;
	memmove(u->part, u->part + u->first, u->count * sizeof(*u->part));
	u->first = 0;
}

struct uncommitted_size uncommitted_size(struct uncommitted *u, uint64_t commit)
{
	struct uncommitted_size size = {};

	uncommitted_drop(u, commit);
	for (size_t i = u->first; i < u->count; i++) {
		size.bytes += u->part[i].size.bytes;
		size.largest = later(size.largest, u->part[i].size.largest);
	}
	return size;
}

void uncommitted_release(struct uncommitted *u)
{
	free(u->part);
	*u = (struct uncommitted){};
}
