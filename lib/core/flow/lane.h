/* lane: the messages of one lane of a sender, from the time they are queued until they are acknowledged. */
#ifndef FLOW_LANE_H
#define FLOW_LANE_H

#include "lib/core/flow/labels.h"

struct flow_copy {
	struct flow_copy *previous, *next;
	struct flow_labelled item;      /* a cancelled message has no subject */
	uint64_t gate;
	uint64_t end_seq;               /* after its last fragment so far */
	size_t len, sent;
	bool tracked, expires, cancelled;
	char text[];
};

struct flow_list { struct flow_copy *head, *tail; };

/* All zeros is an empty lane. */
struct flow_lane {
	struct flow_list waiting;       /* only the first may be partly sent */
	struct flow_list sent;          /* they wait for the acknowledgment of their fragments */
	struct flow_labels labels;      /* of both lists */
	size_t bytes;                   /* the memory of both lists */
	size_t unsent;                  /* bytes */
	uint64_t served;                /* bytes; the lane with the least goes next */
	uint64_t progress_ns;
};

/*
 * A message that can expire replaces the last one of its subject, unless that one has started.
 * A message whose gate is at most `open_gate` overtakes the messages with a higher gate.
 */
void flow_lane_push(struct flow_lane *, const struct flow_message *, uint64_t open_gate, uint64_t now_ns);
/* Removes the first waiting message, to be sent whole.  The caller frees it. */
struct flow_copy *flow_lane_pop(struct flow_lane *);
/* Cuts at most `most` bytes from the first waiting message, for the fragment with the number `seq`. */
struct flow_fragment flow_lane_cut(struct flow_lane *, size_t most, uint64_t seq);
/* Frees the messages whose fragments all precede `seq`. */
void flow_lane_acknowledge(struct flow_lane *, uint64_t seq);
void flow_lane_cancel(struct flow_lane *);
/* Spares the last message whose label has this subject and end, and all before it. */
void flow_lane_cancel_after(struct flow_lane *, uint64_t subject, uint64_t end);
/* Makes all messages wait again, from their first byte. */
void flow_lane_rewind(struct flow_lane *);
/* The next rewind drops the messages that have a label, and were queued before this time. */
void flow_lane_mark_stale(struct flow_lane *, uint64_t before_ns);
/* Drops messages that can expire from the front of the queue, if they were queued before this time and have not started. */
void flow_lane_expire(struct flow_lane *, uint64_t before_ns);
/* Drops all messages that can expire, have no label and have not started. */
void flow_lane_expire_unlabelled(struct flow_lane *);
void flow_lane_clear(struct flow_lane *);

#endif
