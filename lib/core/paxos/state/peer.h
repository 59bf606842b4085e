/*
 * peer: what a server knows about another server.
 *
 * An extension's values for one peer are here too, because they must appear and disappear with that peer.
 */
#ifndef PAXOS_STATE_PEER_H
#define PAXOS_STATE_PEER_H

#include "lib/core/kit/consensus/catch_up.h"
#include "lib/core/kit/consensus/inflight.h"
#include "lib/core/kit/consensus/read_batches.h"
#include "lib/core/paxos/state/name.h"

/* As of the peer's last reply: see identity.h. */
struct paxos_peer_identity {
	uint64_t incarnation;           /* 0: it reports none */
	bool is_unproven;               /* its votes count only in a configuration that names its incarnation */
	bool needs_review;              /* the leader has not compared this incarnation with the configuration */
};

/* How a leader sends accept requests to one peer: see progress.h. */
struct paxos_replication {
	paxos_slot next_slot;
	struct inflight inflight;
	paxos_slot chosen_sent;         /* the leader's chosen_upto in its last message */
	paxos_slot lowest_missing;      /* of the slots that the peer has reported missing; 0: none */
	paxos_slot repaired_slot;       /* was sent again since the last heartbeat; 0: none */
	bool is_paused;                 /* the peer seems to be down, so it gets only heartbeats */
};

/* See rules/fetch.h. */
struct paxos_peer_fetch {
	uint64_t deferred_until_ns;     /* a follower leaves the peer's large requests to the leader until then */
	uint64_t series_until_ns;       /* a request before this time continues the same series */
};

/* See extensions/membership.h. */
struct paxos_peer_membership {
	struct catch_up catch_up;
	uint64_t synced_epoch;          /* it has the registers of this epoch */
	uint64_t applicant;             /* the incarnation that requests readmission; 0: none */
	paxos_slot removed_slot;        /* of the configuration that removed it; 0: it is a member */
	uint32_t heartbeats_since_removal;
};

/* See extensions/roles.h. */
struct paxos_peer_roles {
	bool never_leads;               /* it lacks the proposer role */
	bool abstains;                  /* it lacks the acceptor role */
	uint64_t requested_quorums;     /* as in struct paxos_identity */
};

/* The peer's reply to this server's hello: see extensions/readmission.h. */
struct paxos_hello_reply {
	bool is_received;
	bool is_unsure, needs_readmission;
	bool has_other_quorums;
	bool has_other_size;            /* its quorums differ because it has another number of initial members */
	uint64_t incarnation;
};

/* The peer's own hello, if this server knew no earlier incarnation of it: see extensions/fencing.h. */
struct paxos_hello_request {
	uint64_t incarnation;           /* 0: there was none */
	bool is_in_doubt;               /* two incarnations have sent one, and that of the older may have arrived last */
	uint64_t nonce;                 /* of the open challenge; 0: there is none */
	uint64_t retry_ns;              /* when the challenge may be repeated */
};

/* A pointer to a peer is valid until the configurations change or a peer is dropped. */
struct paxos_peer {
	/* Phase 1, on a candidate */
	paxos_slot prepared_from;       /* the first slot of the last prepare request; 0: none was sent */
	bool has_promised;              /* all parts of its promise have arrived */

	/* Phase 2, on a leader */
	paxos_slot accepted_upto;       /* it has accepted all of the leader's proposals up to here, or knows them as chosen */
	paxos_slot chosen_upto;         /* as it has reported */
	struct paxos_replication replication;
	bool has_replied;
	uint64_t replied_ns;            /* before the first reply: the time of the election */

	paxos_name name;
	uint64_t promise_ns;            /* phase 1: when its promise was last requested, or last advanced */
	bool is_member, is_voter;       /* in the configuration in force, or in a pending one */
	bool is_learner;                /* a member of the latest configuration, but not a voter there */
	struct paxos_peer_identity identity;
	struct paxos_peer_fetch fetch;

	/* Of the extensions */
	uint64_t active_ns;             /* peer_hints.h: when a long message to or from it last advanced */
	struct read_confirmation confirmation;
	struct paxos_peer_membership membership;
	struct paxos_peer_roles roles;
	struct paxos_hello_reply hello_reply;
	struct paxos_hello_request hello_request;
};

#endif
