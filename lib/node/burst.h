/*
 * burst: decides which lines share a turn in lockstep.
 *
 * In real time, the lines that arrive while a node works share its next turn, and their writes become a batch.  In virtual time,
 * work takes no time, so each line would get a turn of its own.  A *busy* node therefore *collects*: it postpones the turn after
 * a write by up to a millisecond, and handles further lines meanwhile.  A node is busy for a second after it has received enough
 * writes for a batch within a millisecond.
 *
 * Invariant: the decisions depend only on the lines and their times.
 */
#ifndef NODE_BURST_H
#define NODE_BURST_H

#include <stddef.h>
#include <stdint.h>

enum { BURST_BYTES_MAX = 64 << 10 };    /* a line that brings the collected lines to this size ends the collection */

/* All zeros is a node that is not busy. */
struct burst {
	uint64_t last_ns;               /* the time of the last line */
	uint64_t window_ns, writes;     /* the start of the current millisecond, and the writes since then */
	uint64_t busy_until_ns;

	bool collects;
	uint64_t wake_ns;               /* while it collects: when the turn is due, or 0 for after the other lines of this time */
	size_t bytes;                   /* of the collected lines */
};

struct burst_line {
	uint64_t at_ns;
	size_t bytes;
	uint64_t writes;                /* a `forward` can have several */
	bool is_tick;
};

/* Takes a line that the node has handled.  Returns true if the turn is postponed. */
bool burst_postpones(struct burst *, const struct burst_line *);

#endif
