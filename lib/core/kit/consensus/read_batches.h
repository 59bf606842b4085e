/*
 * read_batches: reads that wait until a leader has confirmed that it still leads (Raft dissertation 6.4).
 *
 * The batches are numbered from 1.  The leader confirms them by a round: it puts a new number on its messages, and waits until
 * a quorum has repeated that number.  One round serves all batches that have arrived before it.  Later ones wait for the next.
 *
 *     1 .. settled            confirmed or aborted
 *     settled + 1 .. sealed   wait for the running round
 *     sealed + 1 .. last      wait for the next round
 *
 * Invariant: settled <= sealed <= last.  All zeros is the initial state.
 */
#ifndef KIT_CONSENSUS_READ_BATCHES_H
#define KIT_CONSENSUS_READ_BATCHES_H

#include <stdint.h>

enum { READ_ROUNDS_TIMED = 16 };

struct read_batches {
	uint64_t settled, sealed, last;
	uint64_t sealed_round;          /* this round or a later one confirms the sealed batches */
	uint64_t sealed_index;          /* they may be answered once this index is applied */

	uint64_t round;                 /* the newest; 0: none has started */
	uint64_t started_ns[READ_ROUNDS_TIMED];         /* of the newest rounds, at round % READ_ROUNDS_TIMED */
};

/* The newest round that one peer has repeated.  All zeros: none. */
struct read_confirmation {
	uint64_t round;
	uint64_t started_ns;            /* of that round, or of an earlier one if the reply was very late */
};

/* Returns the number of the new batch. */
static inline uint64_t read_batches_add(struct read_batches *b)
{
	return ++b->last;
}

static inline bool read_batches_are_sealed(const struct read_batches *b)
{
	return b->sealed > b->settled;
}

/* True if batches wait for the next round, and none waits for a running one. */
static inline bool read_batches_can_seal(const struct read_batches *b)
{
	return !read_batches_are_sealed(b) && b->last > b->settled;
}

/* A round may also start without any batch, to renew a lease. */
void read_batches_start_round(struct read_batches *, uint64_t now_ns);
/* Makes all waiting batches depend on the newest round. */
void read_batches_seal(struct read_batches *, uint64_t index);
/* Records a peer's reply.  Returns false if the round has not started, or if the peer has already repeated it. */
bool read_batches_acknowledge(const struct read_batches *, struct read_confirmation *, uint64_t round);

/* Settles the sealed batches, and returns the last of them. */
uint64_t read_batches_confirm(struct read_batches *);
/* Settles all batches.  Returns the last of them, or 0 if none was waiting. */
uint64_t read_batches_abort(struct read_batches *);

#endif
