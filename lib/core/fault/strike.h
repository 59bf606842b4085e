/* strike: what nemesis.c and stagger.c share.  A strike is one timed fault of the nemesis. */
#ifndef FAULT_STRIKE_H
#define FAULT_STRIKE_H

#include "lib/core/fault/inside.h"

#define MS UINT64_C(1000000)

/* Draws of a strike. */
enum { GAP, KIND, LENGTH, SHAPE, WAY, SECOND, HOW, HOW_MUCH, DRIFT, TARGETS, STALLS = 1 << 15, REPLACEABLE,
       STAGGERS, LATE_NODES, LATENESS, REST, INTERRUPTS, INTERRUPTION, OF_LINKS = 1 << 16 };

static inline uint64_t smaller(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static inline uint64_t after(uint64_t at_ns, uint64_t gap_ns)
{
	return gap_ns < FAULT_NEVER - at_ns ? at_ns + (gap_ns ? gap_ns : 1) : FAULT_NEVER;
}

bool fault_always_staggers(const struct fault_net *);
/* True if the next strike, of this kind and with these draws, is a staggered crash. */
bool fault_is_staggered(const struct fault_net *, unsigned chosen, struct fault_stream);
/* Starts such a crash, and sets the time of the next strike.  Returns true if that strike interrupts the recovery. */
bool fault_crash_staggered(struct fault_net *, uint64_t at_ns, uint64_t length_ns, struct fault_stream);

#endif
