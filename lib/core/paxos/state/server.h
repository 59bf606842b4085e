/*
 * server: the state of one server of the replicated log.  Section numbers refer to Lamport's "Paxos Made Simple".
 *
 * Section 3: the roles are not separate processes.  One server is a proposer, an acceptor and a learner, for every slot.  An
 * instance is a slot of the log, and a proposal number is a ballot.  The shell is the program around the core.  It has the disk,
 * the network and the text of the values.
 *
 * The rules see only struct paxos_server.  An extension reads it too, and keeps its own state in its own struct.  The exceptions
 * are the values that must follow a peer or travel in a rule's message, and each of those names its owner.
 *
 * Invariants, which step.c asserts after each step:
 * - Neither `promised` nor chosen_upto ever decreases.
 * - snapshot.index <= chosen_upto <= slots.contiguous_upto, and slots.first <= snapshot.index + 1.
 * - A candidate or a leader has promised its own ballot, and no higher one.
 * - A leader's log has no gap, and accepted_upto < next_slot <= slots.last + 1 for each of its peers.
 */
#ifndef PAXOS_STATE_SERVER_H
#define PAXOS_STATE_SERVER_H

#include "lib/core/kit/consensus/election_timer.h"
#include "lib/core/paxos/state/numbers.h"
#include "lib/core/paxos/state/peer.h"
#include "lib/core/paxos/state/slots.h"

/* A candidate runs phase 1, and a leader runs phase 2.  For a pre-candidate, see extensions/pre_prepare.h. */
enum paxos_state { PAXOS_FOLLOWER, PAXOS_PRE_CANDIDATE, PAXOS_CANDIDATE, PAXOS_LEADER };

/* See ballots.h. */
struct paxos_rounds {
	struct paxos_round_range { uint64_t used, reserved; } low, high;        /* `high` starts at PAXOS_VERSION_ROUNDS */
	uint64_t reserved_record;
	uint64_t highest_seen;          /* in any message about the log */
};

/* A queue of the leader's own acceptances that are not on stable storage yet. */
struct paxos_unflushed {
	struct paxos_unflushed_slots { uint64_t record; paxos_slot last; } *item;
	size_t first, end, room;
};

/* Valid while this server leads. */
struct paxos_leadership {
	paxos_slot first_slot;          /* of its proposals; it knew all earlier slots as chosen */
	paxos_slot recovered_upto;      /* the last slot in which phase 1 found a value */
	struct paxos_slots recovered;   /* the ballots in which phase 1 found the values */
	paxos_slot accepted_upto;       /* its own acceptances are on stable storage up to here */
	struct paxos_unflushed unflushed;
	uint64_t elected_ns;
	uint64_t heartbeat_ns;          /* when the next one is due */
	uint64_t confirmation;          /* for heartbeats to voters, or 0; extensions/read.h sets it */
};

/* Slots that are chosen, but whose values this server may lack: see missing.h. */
struct paxos_missing {
	paxos_slot upto;
	paxos_name source;              /* has the values; null: the leader */
	uint64_t request_ns;            /* when to request them; UINT64_MAX: never */
	uint64_t timeout_ns;            /* until the next request is repeated */
	uint32_t polls;                 /* selects the peer for paxos_poll_next_peer */
};

/* The snapshot that this server receives: see rules/snapshot.h. */
struct paxos_incoming_snapshot {
	paxos_name sender;              /* null: there is none */
	paxos_slot index;
	uint64_t offset;                /* the bytes received so far */
	bool is_loading;                /* it is complete, and nothing is learned until the shell has loaded it */
};

/* See config.h. */
struct paxos_config_entry {
	paxos_slot slot;
	struct paxos_config *config;
	int32_t peer_of[PAXOS_MEMBERS_MAX];     /* each member's position among the peers, or PAXOS_SELF */
};
enum { PAXOS_SELF = -1 };

struct paxos_configs {
	struct paxos_config_entry *entry;       /* by slot, starting with the initial one or that of the snapshot */
	size_t count, room;
	size_t in_force;                /* a position; the later entries are pending */
	struct paxos_quorums base;      /* for a configuration that states no quorums */
};

/* This server: see identity.h. */
struct paxos_identity {
	paxos_name name;
	bool is_voter, is_learner;      /* as in struct paxos_peer */

	/* extensions/readmission.h */
	bool is_original;               /* no earlier incarnation of this name has voted */
	uint64_t original_record;
	bool may_have_voted;            /* a peer has reported that an earlier incarnation may have */
	/* extensions/roles.h */
	bool stands_in;                 /* it acts as an acceptor, although it lacks that role */
	uint64_t requested_quorums;     /* a digest of options.quorums; 0: they and those in force are majorities */
	/* registers/epoch.h */
	uint64_t synced_epoch, synced_record;
};

/* The incarnation of each other server that has taken part: see identity.h. */
struct paxos_incarnations {
	struct paxos_incarnation { struct paxos_member member; uint64_t record; } *item;
	size_t count, room;
};

/* The lists of the running step, and the progress of the disk: see output.h. */
struct paxos_output {
	struct { struct paxos_message *item; size_t count, room; } messages;
	struct { struct paxos_acceptance *item; size_t count, room; } acceptances;
	struct { struct paxos_value *item; size_t count, room; } promise_values;
	struct { struct paxos_member *item; size_t count, room; } incarnations;
	uint64_t last_record, durable_record;
};

/*
 * A configuration is a value of the log, so it can change in the middle of any rule.  The rest of that rule must already see
 * the consequences, so config.c reports the change through these two hooks.  There are no others.
 */
struct paxos_hooks {
	struct paxos *instance;
	void (*members_changed)(struct paxos *);
	void (*config_chosen)(struct paxos *, uint64_t previous_epoch);
};

/* An acceptor's wait for a candidate: see rules/long_promise.h. */
struct paxos_candidate_wait {
	struct paxos_ballot ballot;
	uint64_t since_ns;
	uint32_t doublings;             /* of the period, since the last leader */
	bool is_overdue;                /* the first period is over */
};

struct paxos_server {
	/*
	 * The acceptor.  Section 2.2: its whole state is its highest promise and, per slot, its acceptance with the highest
	 * ballot.  Both are on stable storage.
	 */
	struct paxos_slots slots;       /* the ballot of that proposal, for each slot */
	struct paxos_ballot promised;   /* one promise covers all slots */
	uint64_t promise_record;

	/* The proposer */
	enum paxos_state state;
	struct paxos_ballot ballot;     /* its own; on a follower, that of the leader */
	struct paxos_rounds rounds;
	struct paxos_leadership leadership;
	struct paxos_peer *peer;        /* see cluster.h */
	uint32_t peer_count, peer_room;

	/* The learner, section 2.3 */
	paxos_slot chosen_upto;         /* all slots up to here are chosen, and this server has their values */
	struct paxos_missing missing;

	/* The election of a distinguished proposer, section 2.4 */
	paxos_name leader;              /* null: unknown */
	struct election_timer timer;
	uint64_t long_promise_until_ns; /* a promise in several parts is presumed to be in transit until then */
	struct paxos_candidate_wait candidate_wait;
	struct paxos_ballot predecessor;        /* extensions/transfer.h: of the leader that handed over; round 0: none */

	/* The set of servers, at the end of section 3 */
	struct paxos_configs configs;
	struct paxos_identity self;
	struct paxos_incarnations incarnations;
	struct paxos_hooks hooks;

	/* Log compaction */
	struct paxos_snapshot snapshot, previous_snapshot;
	struct paxos_incoming_snapshot incoming;

	/* The running step */
	struct paxos_options options;
	uint64_t now_ns;
	struct paxos_out *out;
	struct paxos_output output;
	struct memory memory;           /* owns the growing arrays, except those of the slots */
};

static inline bool paxos_is_leader(const struct paxos_server *s)
{
	return s->state == PAXOS_LEADER;
}

static inline bool paxos_knows_leader(const struct paxos_server *s)
{
	return !paxos_name_is_null(s->leader);
}

static inline bool paxos_has_promised_above(const struct paxos_server *s, const struct paxos_ballot *ballot)
{
	return paxos_ballot_cmp(&s->promised, ballot) > 0;
}

/* Only then does a leader know all that earlier leaders have chosen. */
static inline bool paxos_has_recovered(const struct paxos_server *s)
{
	return s->chosen_upto >= s->leadership.recovered_upto;
}

/* Usually enough for a request and its reply, and never 0. */
static inline uint64_t paxos_round_trip_ns(const struct paxos_server *s)
{
	return s->options.election_min_ns / 20 + 1;
}

#endif
