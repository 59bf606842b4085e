/*
 * slots: the ballot in which each slot was accepted, and an estimate of the bytes of its value.  The shell has the values.
 *
 * A leader accepts slot after slot in one ballot, so ballots are kept as runs.  A gap is a run of round 0.  Bytes are
 * kept as sparse marks, one every 64 slots or 64 KiB, and interpolated between: 16 bytes for 64 slots.
 *
 *	run     {first 1, ballot [1,n1]} {first 7, ballot [4,n2]} {first 9, none} {first 12, ballot [4,n2]} ...
 *	mark    {slot 1, 0 bytes} {slot 65, 9120 bytes} ...         bytes before slot
 *
 * Invariants: first - 1 <= contiguous_upto <= last; last is accepted or first - 1; runs cover first .. last and neighbours
 * differ; mark[0].slot <= first.
 */
#ifndef PAXOS_STATE_SLOTS_H
#define PAXOS_STATE_SLOTS_H

#include "lib/core/paxos/paxos.h"
#include "lib/core/paxos/state/array.h"

struct paxos_run {
	paxos_slot first;
	struct paxos_ballot ballot;
};

struct paxos_mark {
	paxos_slot slot;
	uint64_t bytes;                 /* of the slots before it, counted from any origin */
};

struct paxos_slots {
	paxos_slot first, last;
	paxos_slot contiguous_upto;     /* there is no gap up to here */
	uint64_t bytes;                 /* as a mark at last + 1 */
	struct paxos_run *run;
	size_t runs, run_room;
	struct paxos_mark *mark;
	size_t mark_first, mark_end, mark_room;
};

void paxos_slots_init(struct paxos_slots *);
void paxos_slots_release(struct paxos_slots *);

/* Stores new values, anywhere from `first` on.  If `values` is nullptr, each has so many bytes. */
void paxos_slots_set(struct paxos_slots *, paxos_slot, uint32_t count, const struct paxos_ballot *,
		     const struct paxos_value *values, uint32_t bytes);
/* Changes only the ballot of existing slots. */
void paxos_slots_set_ballot(struct paxos_slots *, paxos_slot, paxos_slot last, const struct paxos_ballot *);
/* The copy supports only paxos_slots_run. */
void paxos_slots_copy_runs(struct paxos_slots *, const struct paxos_slots *);
/* Removes the slots before `first`. */
void paxos_slots_drop(struct paxos_slots *, paxos_slot first);

/* The ballot of any slot.  Its round is 0 if the slot is empty or compacted. */
const struct paxos_ballot *paxos_slots_ballot(const struct paxos_slots *, paxos_slot);
/* The ballot of a slot in first .. last, and the last slot of its run. */
const struct paxos_ballot *paxos_slots_run(const struct paxos_slots *, paxos_slot, paxos_slot *end);
/* The end of the run of this ballot that continues at the slot, or slot - 1 if the slot has another ballot. */
paxos_slot paxos_slots_upto(const struct paxos_slots *, paxos_slot, const struct paxos_ballot *);
/* The first slot from this one on that is not in a gap.  It may be beyond `last`. */
paxos_slot paxos_slots_next_accepted(const struct paxos_slots *, paxos_slot);

/* An estimate of the bytes in the slots from .. to. */
uint64_t paxos_slots_bytes(const struct paxos_slots *, paxos_slot from, paxos_slot to);
/* The last slot of a message that starts at `from` and has about so many bytes.  It is at least `from`. */
paxos_slot paxos_slots_cut(const struct paxos_slots *, paxos_slot from, uint64_t bytes);

#endif
