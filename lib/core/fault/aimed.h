/* aimed: what netfault needs from the fault model to start faults at calls.  This header is not installed. */
#ifndef FAULT_AIMED_H
#define FAULT_AIMED_H

#include "lib/core/fault/fault.h"

enum { FAULT_NEMESIS_CRASHES = FAULT_NEMESIS_CRASH | FAULT_NEMESIS_CRASH_ALL | FAULT_NEMESIS_KILL };

/* True if the order fails only the call of its trigger.  Such a fault is never in force. */
static inline bool fault_is_single_error(const struct fault_order *o)
{
	return o->trigger.call && o->disk.error && !o->for_ns;
}

/* True if the order stalls only the call of its trigger.  Any other stall is lasting: the seed chooses among the matching calls. */
static inline bool fault_is_single_stall(const struct fault_order *o)
{
	return o->kind == FAULT_ORDER_STALL && o->trigger.call != FAULT_CALL_ANY && !o->for_ns;
}

/* With the nemesis `disk`, two seeds in three favour its errors.  The third favours long stalls and aimed crashes. */
static inline bool fault_seed_favours_errors(uint64_t seed)
{
	return seed % 3 != 1;
}

/* Returns the size of the largest minority, but at least 1. */
static inline size_t fault_minority_of(size_t nodes)
{
	return nodes < 3 ? 1 : (nodes - 1) / 2;
}

/* Returns the names of a checked order, with "*" and "?" resolved.  The caller frees them.  nullptr: no memory. */
char *fault_names_drawn(struct fault_net *, const struct fault_order *, struct fault_stream);

/* Returns the kinds of fault that the nemesis uses in this run. */
unsigned fault_nemesis_kinds(const struct fault_net *);
/* Returns how many timed faults of these kinds the seed schedules before `end_ns`, up to `most`. */
uint64_t fault_nemesis_count(const struct fault_net *, unsigned kinds, uint64_t end_ns, uint64_t most);
/* Returns the kinds that may start at a call at this time. */
unsigned fault_nemesis_aimable(const struct fault_net *, uint64_t at_ns);
/* Call at a file call for which some kinds are aimable.  Skips some timed faults of the near future, which aimed ones replace. */
void fault_nemesis_skip(struct fault_net *, uint64_t at_ns);
/*
 * Returns a fault of one of these aimable kinds for a call of this node, without a trigger.  It ends before the next timed
 * fault starts.  Its `nodes` are nullptr if memory runs out.
 */
struct fault_order fault_nemesis_aim(struct fault_net *, uint64_t at_ns, unsigned kinds, size_t node, struct fault_stream);

#endif
