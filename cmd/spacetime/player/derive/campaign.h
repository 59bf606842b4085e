/*
 * campaign: explains why a node starts an election, in Raft and in Multi-Paxos.
 *
 * A trace has no timers.  The explanation is therefore the last event after which the node had to wait for a leader, and the time
 * since then.  It states only what the trace records, and is empty if the trace may lack that event.
 */
#ifndef SPACETIME_PLAYER_CAMPAIGN_H
#define SPACETIME_PLAYER_CAMPAIGN_H

#include "cmd/spacetime/player/derive/epoch.h"

struct replica;

enum campaign_event {
	CAMPAIGN_UNKNOWN,
	CAMPAIGN_STARTED,               /* the process */
	CAMPAIGN_HEARTBEAT,             /* from the peer; entries count as heartbeats */
	CAMPAIGN_LEADER_DOWN,           /* a `peer_down` has named the peer */
	CAMPAIGN_VOTED,                 /* for the peer, or has promised its ballot */
	CAMPAIGN_CANDIDATE,
	CAMPAIGN_LED,
};

/* All zero means that nothing is known. */
struct campaign {
	enum { PROCESS_UNTRACED, PROCESS_RUNNING, PROCESS_DOWN } process;       /* the first: as on another host */
	enum campaign_event event;
	uint64_t at_ns;
	struct epoch epoch;
	const struct replica *peer;
	const char *loss;               /* how a heartbeat of the peer has been lost since, or nullptr */
	const struct replica *predecessor;      /* the sender of the last handover */
};

void campaign_process_started(struct replica *);
void campaign_process_died(struct replica *);
/* These take the fate of any message.  `src` is nullptr unless the sender is a node. */
void campaign_delivered(const struct replica *src, struct replica *dest, const struct fieldset *);
void campaign_corrupted(struct replica *dest);
/* `how` is a constant, such as "in the partition". */
void campaign_lost(const struct replica *src, struct replica *dest, const struct fieldset *, const char *how);
/* Call it for any message between nodes, after campaign_explain. */
void campaign_sent(struct replica *src, const struct replica *dest, const struct fieldset *);

/* Returns the text to append to the caption of the node's request for votes or promises: a space and a sentence, or nothing. */
const char *campaign_explain(const struct replica *, const struct fieldset *request);

#endif
