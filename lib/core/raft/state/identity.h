/*
 * identity: decides whose votes and acknowledgments count.
 *
 * The paper assumes that stable storage survives.  A server that has lost its directory has forgotten its vote and its
 * acknowledgments, so to Raft it is a new server with the name of an old one.  Each directory therefore has a random
 * incarnation, and a server is a name plus an incarnation.  extensions/readmission.h admits a new incarnation.
 *
 * Invariant: an acknowledgment or a vote counts only if it reports the incarnation that the configuration records for its
 * sender.  Where that is 0, a vote also counts if it has the field `votes`.
 *
 * A configuration records 0 for an initial member, and a stored one may have 0 for every member.  Such a member
 * reports 0 once it knows that it is the first of its name, so it looks like a server without incarnations.
 */
#ifndef RAFT_STATE_IDENTITY_H
#define RAFT_STATE_IDENTITY_H

#include "lib/core/raft/state/config.h"
#include "lib/core/raft/state/name.h"

enum { RAFT_PEERS_MAX = RAFT_MEMBERS_MAX + 8 }; /* includes removed servers that a leader still informs */

/* This server. */
struct raft_identity {
	raft_name name;

	/* Persistent */
	uint64_t incarnation;           /* 0: the shell does not use incarnations */
	bool may_vote;                  /* where a configuration records 0 for it */
	bool needs_readmission;         /* another directory of this name has taken part */
	struct raft_member known[RAFT_PEERS_MAX];       /* the first incarnation that it has seen of each name */
	uint32_t known_count;

	/* Derived from the latest configuration */
	uint64_t configured_incarnation;
	uint64_t reported_incarnation;  /* in its acknowledgments */
	bool is_voter;                  /* and its replies count */
	bool is_unconfirmed;            /* it is listed as a voter but does not count, or has no configuration yet */

	/* extensions/readmission.h */
	uint64_t review_ns;             /* when it next looks at this status; UINT64_MAX: after the next change */
};

/* Another server. */
struct raft_peer_identity {
	uint64_t configured_incarnation;
	uint64_t reported_incarnation;  /* the leader's progress for the peer describes this directory */
	uint64_t alive_until_ns;        /* that directory has just replied, so replies from another one count as late */

	/* extensions/readmission.h */
	uint64_t unadmitted_incarnation;        /* has requested readmission; 0: none has */
	bool has_vouched;               /* the peer knows no other directory with this server's name */
	bool is_emptied;                /* it has replied that it has lost its directory, and has no entry */
};

void raft_identity_init(struct raft_identity *, const char *name);
/* Derives the status from the latest configuration. */
void raft_identity_configure(struct raft_identity *, const struct raft_config *latest, uint64_t now_ns);
/* Call it for each configuration that becomes committed. */
void raft_identity_commit(struct raft_identity *, const struct raft_configs *, struct raft_out *);

/* True if this directory is a voter of that configuration. */
bool raft_identity_votes_in(const struct raft_identity *, const struct raft_config *);
/* The field `votes` of this server's replies to RequestVote. */
bool raft_identity_vote_counts_unrecorded(const struct raft_identity *, const struct raft_config *latest);

/* Returns nullptr if this server has seen no directory of that name. */
const struct raft_member *raft_identity_find_known(const struct raft_identity *, const char *name);
/* Stores an incarnation that is already persistent. */
void raft_identity_load_known(struct raft_identity *, const struct raft_config *latest, const char *name,
			      uint64_t incarnation);
/* Stores and persists the incarnation, unless one of that name is known. */
void raft_identity_add_known(struct raft_identity *, const struct raft_config *latest, const char *name,
			     uint64_t incarnation, struct raft_out *);

static inline bool raft_acknowledgments_count(const struct raft_peer_identity *peer)
{
	return peer->reported_incarnation == peer->configured_incarnation;
}

/* A voter by incarnation has the entry that admitted it, so it votes for no candidate that lacks this entry. */
static inline bool raft_vote_counts(const struct raft_peer_identity *peer, const struct raft_message *vote)
{
	return vote->incarnation == peer->configured_incarnation || (peer->configured_incarnation == 0 && vote->votes);
}

#endif
