/*
 * voter: the node's identity as a voter, and the durable state that belongs to no single slot or register.
 *
 *     {"incarnation":5}                   the random number that distinguishes this directory from the node's earlier ones
 *     {"incarnation":5,"quorums":{}}      the same, with the quorum options that the node first participated with
 *     {"promised":[2,"n1"]}               no lower ballot is accepted; an acceptance also promises its ballot
 *     {"reserved":1000}                   this node may have used ballots up to this round
 *     {"counted":"n2","incarnation":5}    the votes of n2 count only from this incarnation
 *     {"votes":true}                      this directory votes
 *
 * Invariants:
 *   The incarnation is recorded before the first step, and never changes afterwards.
 *   Each new segment repeats these records, so they never keep an old segment from being deleted.
 */
#ifndef NODE_PAXOS_STATE_VOTER_H
#define NODE_PAXOS_STATE_VOTER_H

#include "lib/core/paxos/paxos.h"
#include "cmd/paxos-node/state/recorder.h"

struct voter {
	struct node *node;
	struct paxos *core;
	struct recorder *recorder;
	uint64_t incarnation;
	uint64_t incarnation_records;   /* the incarnation is durable once this many records are */
	bool has_incarnation;           /* the directory has recorded its incarnation */
	bool has_quorums;               /* the directory has recorded its quorums */
	bool may_vote;                  /* the directory has recorded that it votes */
	bool needs_readmission;         /* as the core reported after the last step */
	bool is_acceptor;               /* the node has the acceptor role */
	bool is_founding;               /* the node was started with --founding */
	bool is_joiner;                 /* the node was started without initial members */
};

/* Chooses the incarnation for a new directory. */
uint64_t voter_new_incarnation(const struct node *);

void voter_init(struct voter *, struct paxos *core, struct recorder *, const struct paxos_options *);
void voter_load_incarnation(struct voter *, uint64_t incarnation, const struct wire_value *quorums);
void voter_load_votes(struct voter *);
/* Call this before the first step.  A new directory gets its incarnation. */
void voter_start(struct voter *);

/* Appends the records that a step requires.  They precede the step's slots and registers. */
void voter_persist(struct voter *, const struct paxos_out *);
/* Call this after each step.  Returns true if the node has just learned that it needs re-admission. */
bool voter_update_readmission(struct voter *);

/* A new segment needs both of these.  The second appends all records but the incarnation. */
void voter_record_incarnation(struct voter *);
void voter_record_state(struct voter *);

#endif
