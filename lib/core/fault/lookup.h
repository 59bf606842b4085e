/*
 * lookup: finds the faults in force by id, and the link faults by link, without visiting the others.
 *
 * Link faults with the same pattern and the same `set` form a stack.  The newest overrides the others completely, so only the top
 * of each stack is in a bucket.  The bucket follows from the pattern's exact names, so a link has four buckets to search.
 */
#ifndef FAULT_LOOKUP_H
#define FAULT_LOOKUP_H

#include "lib/core/fault/fault.h"
#include "lib/core/kit/memory.h"

struct fault_force;

/* Part of each force. */
struct fault_lookup_entry {
	uint64_t age;                   /* a newer force has a greater one */
	struct fault_force *next_by_id, *next_by_link;  /* in its buckets */
	struct fault_force *older, *newer;              /* in its stack */
};

struct fault_lookup {
	struct fault_force **by_id, **by_link;
	size_t buckets;                 /* a power of 2 */
	uint64_t added;
};

/* Returns false if memory runs out. */
[[nodiscard]]
bool fault_lookup_init(struct fault_lookup *, struct memory *, size_t planned);
/* The force's id, pattern and settings must not change until it is removed. */
void fault_lookup_add(struct fault_lookup *, struct fault_force *);
void fault_lookup_remove(struct fault_lookup *, struct fault_force *);
/* Returns nullptr if no force has the id. */
struct fault_force *fault_lookup_id(const struct fault_lookup *, uint64_t id);

/* Like fault_net_list at time 0 for one link, but may omit the orders that newer ones override. */
void fault_net_list_effective(const struct fault_net *, const char *from, const char *to, struct fault_out *);

#endif
