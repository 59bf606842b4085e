/* stall: see stall.h. */
#include "lib/node/space/stall.h"

#include <sys/param.h>

/* The messages after a dropped one may be smaller, but the log advances only with that one. */
void stall_note_entries(struct stall *s, uint64_t last_index, size_t bytes, int64_t peak)
{
	s->dropped_bytes = last_index == s->dropped_index ? MAX(s->dropped_bytes, bytes) : bytes;
	s->dropped_peak = last_index == s->dropped_index ? MAX(s->dropped_peak, peak) : peak;
	s->dropped_index = last_index;
}

void stall_set_dropping(struct stall *s, bool dropping)
{
	s->dropping = dropping;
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
	s->dropped_bytes = 0;
	s->dropped_peak = 0;
}

void stall_note_progress(struct stall *s, uint64_t applied, bool leads)
{
	s->lacks_snapshot &= applied == s->lacks_since && !leads;
	if (!s->lacks_snapshot)
		s->too_large_index = 0;
}
