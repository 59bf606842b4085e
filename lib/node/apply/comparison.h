/*
 * comparison: detects replicas whose key-value states differ, even if they have applied the same entries.
 *
 * The leader starts a round by logging COMPARISON_ENTRY, which changes no state.  Each node that applies the entry computes
 * the checksum of its state at that index (keys/digest.c).  It adds the result to the field of checksum.h:
 *
 *     "checksum":{"index":95,"base":0,"sum":4611686018427387,"state":{"release":"0.8.0","index":90,"sum":73786976294838}}
 *
 * Only sums of the same index and release are compared.  A mismatch is reported until the two agree in that round or a later
 * one.  It is not repaired, because a bug can make the majority wrong.
 *
 * The walk uses the store's only snapshot iterator.  A node that takes a snapshot skips the round, and a new snapshot or
 * a new round ends the walk.  A round starts every hour, or when a node wants one: on request, or to review a mismatch.
 */
#ifndef NODE_APPLY_COMPARISON_H
#define NODE_APPLY_COMPARISON_H

#include "lib/node/apply/apply.h"

struct checksum_peer;

struct comparison_peer {
	uint64_t index, sum;            /* its last result; index 0: it has none, or runs another release */
	uint64_t busy_until_ns;         /* a new round would end its walk, or has to wait for it */
	uint64_t compared;              /* the last round in which the sums were compared, or 0 */
	uint64_t differs;               /* the first round with a mismatch, or 0 */
};

enum comparison_outcome {
	COMPARISON_UNREQUESTED, COMPARISON_PENDING, COMPARISON_DONE, COMPARISON_FAILED, COMPARISON_ALONE, COMPARISON_UNSUPPORTED,
};

struct comparison {
	uint64_t round;                 /* the index of the last COMPARISON_ENTRY that was applied, or 0 */
	bool is_walking, has_sum;       /* in that round */
	uint64_t sum;
	uint64_t round_ns, slice_ns;    /* when it was applied, and when the next slice is due */
	uint64_t hourly_ns, review_ns;  /* when the next round is due, without and with a mismatch */
	uint64_t active_ns;             /* when a round or a request last made progress */
	uint64_t wanted_after;          /* a follower wants a round after this index; 0: none does */

	enum comparison_outcome outcome;        /* of the last request */
	uint64_t requested_after;
	unsigned rounds_since_request;
};

/* Call after COMPARISON_ENTRY is applied. */
void comparison_start_round(struct apply *);
/* Call before a snapshot begins. */
void comparison_stop_walk(struct apply *);
/* Call before the state machine is reset. */
void comparison_forget_sum(struct apply *);
void comparison_turn(struct apply *);

/* Appends the field `state` to an open object, if there is anything to report. */
void comparison_put_field(const struct apply *, struct buf *);
/* Reads that field, or notes its absence. */
void comparison_read_field(struct apply *, struct checksum_peer *, struct wire_walk);

#endif
