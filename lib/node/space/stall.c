/* stall: see stall.h. */
#include "lib/node/space/stall.h"

#include <sys/param.h>

/* The messages after a dropped one may be smaller, but the log advances only with that one.  A new leader may lack it. */
void stall_note_entries(struct stall *s, uint64_t last_index, uint64_t epoch, struct entries_cost cost)
{
	if (last_index != s->dropped_index || epoch != s->dropped_epoch)
		s->dropped = (struct entries_cost){};
	if (cost.len >= s->dropped.len)
		s->dropped.is_judged = cost.is_judged;
	s->dropped.len = MAX(s->dropped.len, cost.len);
	s->dropped.bytes = MAX(s->dropped.bytes, cost.bytes);
	s->dropped.peak = MAX(s->dropped.peak, cost.peak);
	s->dropped_index = last_index;
	s->dropped_epoch = epoch;
}

void stall_set_dropping(struct stall *s, bool lacks_room, bool avoids_peak)
{
	s->dropping = lacks_room || avoids_peak;
	s->avoids_peak = avoids_peak;
}

void stall_set_holding(struct stall *s, bool holds_entry)
{
	s->holds_entry = holds_entry;
}

void stall_forget_entries(struct stall *s)
{
	s->dropped = (struct entries_cost){};
}

void stall_note_too_large(struct stall *s, uint64_t index)
{
	s->too_large_index = index;
}

void stall_note_snapshot(struct stall *s, uint64_t index, bool complete, uint64_t applied)
{
	s->lacks_snapshot = !complete;
	s->lacks_since = applied;
	if (s->too_large_index != index)
		s->too_large_index = 0;
	if (!complete)
		return;
	/* The entries that did not fit may be part of the new state. */
	s->dropped = (struct entries_cost){};
}

void stall_note_progress(struct stall *s, uint64_t applied, bool leads)
{
	s->lacks_snapshot &= applied == s->lacks_since && !leads;
	if (!s->lacks_snapshot)
		s->too_large_index = 0;
}
