/*
 * reclaim: returns a node's unused memory to the kernel.
 *
 * It starts a round per second, or earlier if memory is short, and does one step per turn.
 *
 * A large buffer normally has pages of its own, which return when it is freed.  While the node is busy and has memory to spare,
 * malloc keeps such buffers instead, because mapping them again costs more than filling them.
 */
#ifndef NODE_RECLAIM_H
#define NODE_RECLAIM_H

#include <stdint.h>

struct node;

struct reclaim {
	uint64_t due_ns;                /* of the next round */
	bool running;
	bool keeps_buffers, has_kept_buffers;
	uint64_t busy_ns, busy_bytes_in;        /* the start of the period in which the input is counted, and the count at that time */
};

/* Call before the first thread starts. */
void reclaim_set_up_heap(void);
void reclaim_turn(struct node *);
/* Keeps the history and the gaps within the budget between two slices of the log. */
void reclaim_while_loading(struct node *);
/* When an idle node needs a turn, or UINT64_MAX. */
uint64_t reclaim_deadline(const struct node *);

#endif
