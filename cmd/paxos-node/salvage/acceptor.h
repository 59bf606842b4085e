/*
 * acceptor: what the intact records of one directory show about its slots, for a salvage.
 *
 * A hole may hide acceptances.  Two facts limit them:
 * - Promises only rise, so a hidden ballot is at most the highest one up to the first ballot after the hole.
 * - Leaders propose slots in order.  So a hole hides only slots below the first new slot after it, if the node has proposed that
 *   slot itself.  The same is assumed once the node has recorded that slot's commit, or if it writes no commit records.  The
 *   assumption fails for a slot that overtook its predecessors and whose damaged line is illegible.  Such a slot is missed
 *   only if that happens in each directory that has it, and no commit record covers it.
 *   A single damaged line that names the one slot between its neighbours is that slot's record, also without a commit record.
 *
 * Invariant: the runs are ordered by slot, and do not overlap.
 */
#ifndef NODE_PAXOS_SALVAGE_ACCEPTOR_H
#define NODE_PAXOS_SALVAGE_ACCEPTOR_H

#include "lib/core/paxos/paxos.h"
#include "lib/node/salvage/sources.h"

/* Slots whose values are in consecutive entry records, and about which the same is known.  A null ballot is below all others. */
struct slot_run {
	paxos_slot first, last;
	struct store_pos pos;
	const struct paxos_ballot *ballot;      /* the highest that is known to have these values; nullptr: the values are lost */
	const struct paxos_ballot *again;       /* accepted again in this ballot, perhaps with other values */
	size_t holes;                           /* the number of holes before the record of `ballot` */
	bool is_chosen;                         /* a commit record proves that these values are chosen */
};

struct slot_hole {
	const struct paxos_ballot *bound;       /* nullptr: any ballot */
	paxos_slot next;                        /* the first new slot after it, or 0 */
	paxos_slot reach;                       /* it hides only slots below this one */
	paxos_slot legible;                     /* the slot in its damaged line, or 0 */
	bool is_next_slot;                      /* it is that one line, and the slot follows the highest one before it */
};

struct acceptor {
	const struct source *source;
	struct slot_run *run;
	size_t runs, run_room;
	struct slot_hole *hole;
	size_t holes, hole_room;
	size_t unbounded, unpassed, unclosed;   /* the first hole without `bound`, without `next` and without `reach` */
	struct paxos_ballot **ballot;           /* each distinct ballot */
	size_t ballots, ballot_room;
	const struct paxos_ballot *promised;
	paxos_slot highest, committed;
	bool has_commit_records;
	paxos_slot previous_slot;               /* of the last entry record; 0 after a hole */
	struct store_pos previous_pos;          /* of its run */
};

/* As paxos_ballot_cmp, for ballots that may be nullptr. */
int acceptor_compare(const struct paxos_ballot *, const struct paxos_ballot *);

/* Call these in the order of the log, and then acceptor_end. */
void acceptor_accepted(struct acceptor *, paxos_slot, const struct paxos_ballot *, struct store_pos);
void acceptor_accepted_again(struct acceptor *, paxos_slot from, paxos_slot upto, const struct paxos_ballot *);
void acceptor_promised(struct acceptor *, const struct paxos_ballot *);
void acceptor_committed(struct acceptor *, paxos_slot upto);
void acceptor_hole(struct acceptor *, const struct remains_hole *);
void acceptor_end(struct acceptor *);
void acceptor_release(struct acceptor *);

/* Returns nullptr if no intact record mentions the slot. */
const struct slot_run *acceptor_find(const struct acceptor *, paxos_slot);
/* True if the acceptor cannot have accepted the slot in a ballot above this one. */
bool acceptor_is_witness(const struct acceptor *, paxos_slot, const struct paxos_ballot *);

#endif
