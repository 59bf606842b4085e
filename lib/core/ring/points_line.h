/* points_line: the points of one hash prefix, in one cache line.  See points.c. */
#ifndef RING_POINTS_LINE_H
#define RING_POINTS_LINE_H

#include <stdint.h>

enum { LINE_POINTS = 15 };

/*
 * node[i] owns the keys of this prefix that come after exactly i of its points.  Every node is UNDECIDED if the prefix has
 * more points than the line holds.
 */
#define UNDECIDED UINT16_MAX

struct points_line {
	uint16_t next16[LINE_POINTS + 1];       /* ascending, then UINT16_MAX */
	uint16_t node[LINE_POINTS + 1];
};

#endif
