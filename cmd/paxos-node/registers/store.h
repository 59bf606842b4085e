/*
 * register_store: the acceptor's stable storage for registers.
 *
 *     {"instance":"x","promised":[3,"n2"],"accepted":[2,"n1"],"change":true,"chosen":true,"value":...}
 *     {"synced":1}        the registers were fetched from a quorum for this configuration epoch
 *
 * Snapshots do not include registers, so a register's last record is needed however old it is.  Each rotation therefore
 * rewrites a quarter of a segment of the oldest records.  That lets old segments be deleted, and bounds the log that the
 * registers retain at about four times their size.  A larger record waits until enough rotations have added to the budget.
 * Otherwise rewriting it would fill a segment, and so cause the next rewrite.  It does not wait if the node needs the space.
 *
 * Invariants:
 *   A register's last record has its whole state.  A register that is accepted or chosen has a value.
 *   A `synced` record follows the registers that it covers, so that a torn write cannot leave it without them.
 */
#ifndef NODE_PAXOS_REGISTERS_STORE_H
#define NODE_PAXOS_REGISTERS_STORE_H

#include "cmd/paxos-node/codec/payload.h"
#include "cmd/paxos-node/registers/proposals.h"
#include "cmd/paxos-node/registers/table.h"
#include "cmd/paxos-node/state/recorder.h"

struct register_store {
	struct node *node;
	struct paxos *core;
	struct recorder *recorder;
	struct register_table table;
	size_t segment_bytes;
	size_t rewrite_budget_bytes;
	uint64_t synced_records;        /* the synced epoch is durable once this many records are */
};

void register_store_init(struct register_store *, struct paxos *core, struct recorder *, size_t segment_bytes);
void register_store_release(struct register_store *);

bool register_store_is_record(struct wire_text json);
/* Loads a register's record into the store and the core.  Returns nullptr, or why the record is invalid. */
const char *register_store_load(struct register_store *, struct wire_text json, struct store_pos);

/* Appends the records that a step requires.  A new value comes from a proposal, or from the payload of the step's input. */
void register_store_persist(struct register_store *, const struct paxos_out *, const struct proposals *,
			    const struct paxos_payload *);
void register_store_record_synced(struct register_store *, uint64_t epoch);
/* Call this when a new segment has the voter's records. */
void register_store_rotated(struct register_store *);
/* Rewrites some of the registers whose records are in this segment or an older one.  The next record must be in a later one. */
void register_store_move(struct register_store *, uint32_t segment);

/* Returns true if the registers were fetched for this epoch, and are durable. */
bool register_store_is_synced(const struct register_store *, uint64_t epoch);
struct registers_extent register_store_extent(const struct register_store *);

#endif
