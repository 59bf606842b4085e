/*
 * slot_store: the acceptor's stable storage for the replicated log ("Paxos Made Simple", sections 2.5 and 3).
 *
 *     {"slot":7,"ballot":[2,"n1"],"value":{...}}   an accepted value; the record with the highest ballot counts
 *     {"from":7,"upto":90,"ballot":[3,"n1"]}       the values of these slots are accepted again in this ballot
 *     {"chosen":90}                                the values accepted so far in the slots up to 90 are chosen
 *     {"last":7}                                   the slots up to 7 precede this record; a missing one means damage
 *
 * A new leader re-proposes every value that it found, which may be the whole log.  The second record avoids a copy of those
 * values.  The third is written occasionally, so that a restarted node has little to re-propose.
 *
 * Invariants:
 *   After each step, `last` equals paxos_last_slot.  All later accepted slots are in `gaps`, and last + 1 is not among them.
 *   A slot's records are in the order of their ballots.
 */
#ifndef NODE_PAXOS_LOG_SLOT_STORE_H
#define NODE_PAXOS_LOG_SLOT_STORE_H

#include "cmd/paxos-node/codec/payload.h"
#include "cmd/paxos-node/log/gaps.h"
#include "cmd/paxos-node/state/recorder.h"

struct slot_store {
	struct node *node;
	struct paxos *core;
	struct recorder *recorder;
	paxos_slot last;                /* the last entry of the runtime's log */
	struct gaps gaps;
	paxos_slot recorded_chosen;     /* the slot in the last `chosen` record that this process wrote */
	uint64_t accepted_bytes;        /* the bytes accepted since that record */
	struct buf config_text;         /* the text of a configuration that the core has proposed */
	struct paxos_payload loading;   /* the value that is being loaded */
	paxos_slot loaded_config;       /* the highest slot from which a configuration was loaded */
	paxos_slot loaded_chosen;       /* the highest slot in a loaded `chosen` record */
};

void slot_store_init(struct slot_store *, struct paxos *core, struct recorder *);
void slot_store_release(struct slot_store *);

/* Returns the value of an accepted slot.  The text is valid until the next call to the store. */
struct wire_text slot_store_value(const struct slot_store *, paxos_slot);

/* Returns false if the disk has no room for what this message would log, apart from the new slots that it carries. */
bool slot_store_has_room(const struct slot_store *, const struct paxos_message *);
/* Appends the records for a step's acceptances.  The payload has the values of the step's input. */
void slot_store_persist(struct slot_store *, const struct paxos_out *, const struct paxos_payload *);
/* Call this before the core learns that a received snapshot replaces the slots up to `index`. */
void slot_store_install_snapshot(struct slot_store *, paxos_slot index);
/* Appends the `last` record to a new segment. */
void slot_store_record_last(struct slot_store *);

/* These load the directory into the store and the core.  The snapshot comes first.  `upto` must not exceed `last`. */
void slot_store_load_snapshot(struct slot_store *, const struct paxos_snapshot *, const struct paxos_config *);
void slot_store_load_entry(struct slot_store *, paxos_slot, const struct paxos_ballot *, struct wire_text value, struct store_pos);
void slot_store_load_chosen(struct slot_store *, paxos_slot upto);

/* The next two bypass the protocol, and are only for force_new_cluster. */

/* Turns the first missing slot and all later ones into no-ops.  Call this before the first step. */
void slot_store_force_noops(struct slot_store *, const struct paxos_ballot *);
/* Records a configuration as chosen in this slot.  It has no effect before a restart. */
void slot_store_force_config(struct slot_store *, paxos_slot, const struct paxos_ballot *, const struct paxos_config *);

#endif
