/* lane: how a message with data waits for its turn on the link to a peer.  lib/core/flow has the rules. */
#ifndef NODE_KIT_LANE_H
#define NODE_KIT_LANE_H

#include "lib/core/flow/flow.h"

/* The numbers appear in fragments.  The lanes from LANE_FORWARDS on carry the traffic of clients. */
enum lane {
	LANE_ENTRIES,                   /* messages that only the current term needs: entries, promises, Raft's snapshots */
	LANE_TRANSFERS,                 /* state that a Paxos node has requested */
	LANE_FORWARDS,                  /* forwarded requests */
	LANE_OTHER,                     /* replies to those requests, and registers */
	LANES,
};
static_assert((int)LANES == (int)FLOW_LANES, "lib/core/flow has as many lanes");

/* The bytes that a link of this many bytes per second delivers in that time, up to a number that cannot overflow in sums. */
static inline uint64_t link_bytes_in(uint64_t rate, uint64_t ns)
{
	double bytes = (double)rate * (double)ns / 1e9;

	return bytes < 0x1p53 ? (uint64_t)bytes : UINT64_C(1) << 53;
}

struct shipment {
	enum lane lane;
	struct flow_label label;
	bool tracked;                   /* a timer repeats the message or its request: see struct flow_message */
	bool expires;                   /* a quorum may finish without this peer: see struct flow_message */
	bool has_commit;                /* it has the leader's commit index, and so replaces a delayed commit notice */
};

/* A request for the piece of a transfer that starts at `position`. */
struct transfer {
	const char *peer;
	enum lane lane;
	uint64_t subject, position, end;        /* no piece starts at `end` or later */
	/* Sends the piece at a position, tracked, and with a label of this subject. */
	void (*send)(void *context, uint64_t position);
	void *context;
};

#endif
