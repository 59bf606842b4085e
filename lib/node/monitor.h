/* monitor: writes the file of --metrics at intervals, from the node's status and the values that only this file has. */
#ifndef NODE_MONITOR_H
#define NODE_MONITOR_H

#include <stdint.h>

struct node;

struct monitor {
	uint64_t due_ns;                /* of the next file; UINT64_MAX: none is written */
	uint64_t elections;
	uint64_t elected_epoch;         /* the last epoch whose leader this process knew, or 0 */
	bool no_room;                   /* the last attempt found the disk full */
};

/* Exits if the file cannot be written, unless the disk is full. */
void monitor_turn(struct node *);
/* For a node that waits to rejoin.  It ignores errors. */
void monitor_damaged_turn(struct node *);

#endif
