/*
 * timetable: the time at which each process acts next.
 *
 * Invariant: each process has one entry.  Among equal times, the entry that was set first comes first.
 */
#ifndef NETFAULT_LOCKSTEP_TURN_TIMETABLE_H
#define NETFAULT_LOCKSTEP_TURN_TIMETABLE_H

#include <stddef.h>
#include <stdint.h>

struct timetable_entry {
	uint64_t due_ns, number;
	size_t index, place;            /* of its process; in the heap */
};

struct timetable {
	struct timetable_entry *entry;  /* by process */
	struct timetable_entry **heap;
	size_t count;
	uint64_t changes;
};

/* All entries start at FAULT_NEVER. */
void timetable_init(struct timetable *, size_t count);
void timetable_release(struct timetable *);
/* An entry that is due again immediately moves behind the others that are due now. */
void timetable_set(struct timetable *, size_t index, uint64_t due_ns, uint64_t now_ns);

static inline const struct timetable_entry *timetable_first(const struct timetable *t)
{
	return t->heap[0];
}

#endif
