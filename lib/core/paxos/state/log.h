/*
 * log: the changes that the rules can make to the promise and the slots.  Promises and acceptances go to stable storage.
 *
 * Invariants: the promise never decreases, no acceptance is above it, and a slot that is known as chosen is never changed.
 */
#ifndef PAXOS_STATE_LOG_H
#define PAXOS_STATE_LOG_H

#include "lib/core/paxos/state/server.h"

enum { PAXOS_NOOP_BYTES = 16 };         /* an estimate, for flow control */

/* The ballot must not be below the promise. */
void paxos_raise_promise(struct paxos_server *, const struct paxos_ballot *);

/* Each of these accepts a proposal with this ballot in `count` slots.  The values are values[at] and on, of the step's input. */
void paxos_accept_values(struct paxos_server *, const struct paxos_ballot *, paxos_slot first, uint32_t count,
			 const struct paxos_value *values, uint32_t at);
/* The values are those that the slots already have. */
void paxos_accept_again(struct paxos_server *, const struct paxos_ballot *, paxos_slot first, uint32_t count);
void paxos_accept_noops(struct paxos_server *, const struct paxos_ballot *, paxos_slot first, uint32_t count);
/* Accepts a configuration in the slot after the last. */
void paxos_accept_config(struct paxos_server *, const struct paxos_ballot *, const struct paxos_config *);

/*
 * The values that this server has up to this slot are chosen.  Returns false if that changes nothing: they were known as chosen,
 * or the shell is loading a snapshot.  A change may put another configuration in force, and so move the peers.
 */
bool paxos_mark_chosen(struct paxos_server *, paxos_slot upto);

/* On a leader: its acceptances so far will count once this step's record is durable. */
void paxos_own_acceptances_written(struct paxos_server *);
/* On a leader: advances leadership.accepted_upto after a flush. */
void paxos_own_acceptances_flushed(struct paxos_server *);

#endif
