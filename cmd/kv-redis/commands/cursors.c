/* cursors: see cursors.h */
#include "cmd/kv-redis/commands/cursors.h"
#include "lib/base/os/headroom.h"

#include <sodium.h>

enum { SHORT_KEY_BYTES = 512 };         /* such cursors never expire for lack of headroom */

static bool is_more_dispensable(const struct scan_cursor *a, const struct scan_cursor *b)
{
	return a->is_latest == b->is_latest ? a->serial < b->serial : b->is_latest;
}

static void expire_long_cursors(struct cursors *table)
{
	for (struct scan_cursor *slot = table->slots; slot < table->slots + REDIS_CURSORS_MAX; slot++) {
		if (slot->key.len <= SHORT_KEY_BYTES)
			continue;
		buf_release(&slot->key);
		*slot = (struct scan_cursor){};
	}
}

uint64_t cursors_add(struct cursors *table, struct wire_text key)
{
	struct scan_cursor *slot = table->slots;
	uint64_t random;

	if (key.len > SHORT_KEY_BYTES && !headroom_admits(HEADROOM_COMMAND, key.len))
		expire_long_cursors(table);
	for (size_t i = 1; i < REDIS_CURSORS_MAX; i++)
		if (is_more_dispensable(&table->slots[i], slot))
			slot = &table->slots[i];
	buf_release(&slot->key);
	buf_add(&slot->key, key.p, key.len);
	/* The remainder by the table's size is the slot, and the quotient is not 0. */
	randombytes_buf(&random, sizeof(random));
	random = 1 + random % (WIRE_NUMBER_MAX / REDIS_CURSORS_MAX - 1);
	slot->number = random * REDIS_CURSORS_MAX + (uint64_t)(slot - table->slots);
	slot->serial = ++table->created;
	slot->is_latest = true;
	return slot->number;
}

bool cursors_find(struct cursors *table, uint64_t number, struct buf *key)
{
	struct scan_cursor *slot = &table->slots[number % REDIS_CURSORS_MAX];

	if (!number || slot->number != number)
		return false;
	slot->is_latest = false;
	buf_add(key, slot->key.at, slot->key.len);
	return true;
}
