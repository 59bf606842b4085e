/* slow_disk: elections, leadership and memory while a flush is slow or never ends. */
#ifndef NODE_SLOW_DISK_H
#define NODE_SLOW_DISK_H

#include "lib/node/protocol.h"

struct slow_disk {
	uint64_t began_ns;              /* of the flush or preparation in progress */
	uint64_t took_ns;               /* duration of the previous flush */
	uint64_t vote_records;          /* the last vote is durable once this many records are */
	char candidate[WIRE_NAME_BYTES_MAX + 1];        /* the sender that caused the vote; may be a non-member */
	uint64_t notice_ns, hand_over_ns;       /* when the next notice and the next transfer are due */
	uint64_t warned_of_ns;          /* began_ns of the hung flush that was logged */
};

void slow_disk_turn(struct node *);
uint64_t slow_disk_deadline(const struct node *);
/* A vote is being flushed, here or at a peer: postpones the next election. */
void slow_disk_wait(struct node *);
/* backlog: so much waits for the disk that writes are held back. overrun: protocol messages are dropped too. */
bool slow_disk_backlog(const struct node *);
bool slow_disk_overrun(const struct node *);
/* The disk is hung or overrun: this node must not start an election. */
bool slow_disk_stuck(const struct node *);

#endif
