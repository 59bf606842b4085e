/*
 * register_proposer: serves the requests on registers.  The core runs the two phases, and this module selects the value.
 *
 *     propose {instance, value}       "Paxos Made Simple", section 2: the first value chosen stays, and is the reply
 *     change {instance, from, to}     CASPaxos: replaces `from` by `to`; null matches a register without a value
 *     change {instance}               reads the register
 *
 * This module never steps the core.  Its functions fill in a struct paxos_in, and the caller runs that step before it makes
 * another call.
 *
 * Invariants:
 *   A reply reveals only a chosen value.  The value adopted in phase 1 may not be chosen yet, so a read or a failed
 *   comparison proposes that value again before it replies.
 *   A request whose value may have been chosen never gets a definite error.  If its outcome is unknown, it gets error 0.
 */
#ifndef NODE_PAXOS_REGISTERS_PROPOSER_H
#define NODE_PAXOS_REGISTERS_PROPOSER_H

#include "cmd/paxos-node/registers/store.h"

struct register_proposer {
	struct node *node;
	struct paxos *core;
	const struct register_store *store;
	uint64_t timeout_ns;
	struct proposals proposals;
	struct phase1_result *prepared; /* a stack of the proposals that have finished phase 1, and need a value */
	size_t prepared_count, prepared_room;
	struct buf reply;
};

void register_proposer_init(struct register_proposer *, const struct register_store *, uint64_t timeout_ns);
void register_proposer_release(struct register_proposer *);

/* Starts a proposal for an EVENT_REQUEST.  Returns false if the request has been refused, and needs no step. */
bool register_proposer_start(struct register_proposer *, const struct event *, struct paxos_in *next);
/* Call this if the core has refused that step. */
void register_proposer_refused(struct register_proposer *, uint64_t number, enum paxos_refusal);

/* Handles one output of a step, after the step's messages are sent.  The payload is that of the step's input. */
void register_proposer_handle(struct register_proposer *, const struct paxos_register_out *, const struct paxos_payload *);
/* Selects the value for one proposal that has finished phase 1, or ends it.  Returns false if there is no such proposal. */
bool register_proposer_continue(struct register_proposer *, struct paxos_in *next);

/* Fails the newest proposal for lack of disk space. */
void register_proposer_shed_newest(struct register_proposer *, struct paxos_in *next);
/* Ends one proposal that has timed out, or returns false.  The search resumes at *cursor, which starts at 0. */
bool register_proposer_expire(struct register_proposer *, size_t *cursor, struct paxos_in *next);

#endif
