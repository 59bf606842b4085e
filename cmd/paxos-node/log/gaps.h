/*
 * gaps: the values of slots that were accepted while an earlier slot is missing.
 *
 * Paxos accepts slots in any order, but the runtime's log is contiguous.  So such a value waits here, although its record is
 * already written.  Usually there are none, or a few from a message that has overtaken another.
 *
 * Invariant: gap[first] to gap[count - 1] have increasing slots, and own their texts.  If there are none, count is 0.
 */
#ifndef NODE_PAXOS_LOG_GAPS_H
#define NODE_PAXOS_LOG_GAPS_H

#include "lib/base/json/wire.h"
#include "lib/core/paxos/paxos.h"
#include "lib/format/log/store.h"

struct gap {
	paxos_slot slot;
	char *text;
	size_t len;
	struct store_pos pos;           /* the position of its record */
};

/* A zeroed list is empty. */
struct gaps {
	struct gap *gap;
	size_t first, count, room;
};

void gaps_release(struct gaps *);
/* Copies the value into the slot.  Returns the position of the record that it replaces, or segment 0. */
struct store_pos gaps_put(struct gaps *, paxos_slot, struct wire_text value, struct store_pos);
/* Returns nullptr if the slot has no value here. */
const struct gap *gaps_find(const struct gaps *, paxos_slot);
/* Returns the lowest slot, or nullptr.  gaps_pop removes that slot. */
const struct gap *gaps_front(const struct gaps *);
void gaps_pop(struct gaps *);
/* Returns the position of the oldest record, or segment 0. */
struct store_pos gaps_oldest(const struct gaps *);

#endif
