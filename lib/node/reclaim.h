/*
 * reclaim: returns a node's unused memory to the kernel.
 *
 * It starts a round per second, or earlier if memory is short, and does one step per turn.
 */
#ifndef NODE_RECLAIM_H
#define NODE_RECLAIM_H

#include <stdbool.h>
#include <stdint.h>

struct node;

struct reclaim {
	uint64_t due_ns;                /* of the next round */
	bool running;
};

void reclaim_turn(struct node *);
/* Keeps the history and the gaps within the budget between two slices of the log. */
void reclaim_while_loading(struct node *);
/* When an idle node needs a turn, or UINT64_MAX. */
uint64_t reclaim_deadline(const struct node *);

#endif
