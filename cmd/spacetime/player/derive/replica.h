/*
 * replica: what the messages prove about one node's role and log.  Each change is published to the scene.
 *
 * Only a message that the node sends proves a cell.  A message that it receives, or a crash, can only make cells unproven.
 * The exception is the committed prefix, which is the same on all nodes, however they obtained it.
 *
 * Invariant: a cell up to `commit` is proven if its column's committed entry is known.
 */
#ifndef SPACETIME_PLAYER_REPLICA_H
#define SPACETIME_PLAYER_REPLICA_H

#include "cmd/spacetime/player/derive/campaign.h"
#include "cmd/spacetime/player/derive/ledger.h"

enum role { ROLE_UNKNOWN, ROLE_FOLLOWER, ROLE_PRE_CANDIDATE, ROLE_CANDIDATE, ROLE_LEADER };

struct replica {
	struct scene *scene;
	const char *name;
	int process;                    /* or SCENE_HIDDEN */
	struct ledger *ledger;          /* nullptr until the node's first message of Raft or Paxos */
	uint32_t member;                /* in the ledger */
	uint64_t incarnation;           /* identifies the data directory */
	enum role role;
	struct epoch epoch;             /* the current term, or the promised ballot */
	struct epoch led;               /* the last epoch in which it was the leader */
	struct campaign campaign;
	uint64_t commit;
	uint64_t last_index;            /* no later cell has an entry */
	const struct replica *voted_for;        /* Raft: in this term; nullptr if unknown */
	uint64_t announced_commit;      /* Raft: by the leader of announced_term */
	uint64_t announced_term;
	bool is_not_acceptor;           /* Paxos */
	uint64_t voting_generation;     /* Paxos: the `epoch` field of its last vote on a register, which counts changes of the voters */
};

/* Gives both nodes the same ledger.  Returns false if they belong to different clusters. */
bool replica_connect(struct replica *, struct replica *);

/* Returns true if that is a change. */
bool replica_set_role(struct replica *, enum role, struct epoch);
/* Makes the node the leader.  Returns true, and adds a caption, unless it has led in this epoch before. */
bool replica_lead(struct replica *, struct epoch);
void replica_crash(struct replica *);
/* The node has another data directory. */
void replica_wipe(struct replica *);

/* The remaining functions need a ledger. */

struct cell replica_cell(struct replica *, struct column *);
void replica_set_cell(struct replica *, struct column *, struct cell);
/* Proves that the node holds the entry. */
void replica_prove(struct replica *, struct entry *, bool is_durable);
/* Makes the uncommitted cells in this range unproven. */
void replica_doubt(struct replica *, uint64_t first, uint64_t last);
/* The log ends before this index. */
void replica_truncate(struct replica *, uint64_t first);
/* Returns true if the commit point has advanced. */
bool replica_commit(struct replica *, uint64_t index);

/* These two update the cells of all nodes. */
void replicas_learn_command(struct ledger *, struct entry *, struct command);
void replicas_learn_committed(struct ledger *, struct entry *);

/* Returns the summary of the node's command at this index, for a caption. */
const char *replica_summary(struct replica *, uint64_t index);

#endif
