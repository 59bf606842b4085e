/* state: the private fields of consensus.  See consensus.h. */
#ifndef NODE_CONSENSUS_STATE_H
#define NODE_CONSENSUS_STATE_H

#include "lib/node/consensus/commit_record.h"
#include "lib/node/consensus/consensus.h"
#include "lib/node/consensus/drain.h"
#include "lib/node/consensus/founding.h"
#include "lib/node/consensus/identity.h"
#include "lib/node/consensus/initial_members.h"
#include "lib/node/consensus/lineage.h"
#include "lib/node/consensus/successor.h"
#include "lib/node/consensus/timers.h"
#include "lib/node/consensus/upgrade.h"
#include "lib/node/consensus/versions.h"

struct consensus {
	const struct node_env *env;
	const struct consensus_hooks *hooks;
	struct storage *storage;
	struct outbox *outbox;

	const struct protocol *protocol;
	void *driver;                   /* the protocol's state; nullptr before consensus_open */
	bool loaded_promise;            /* the log has a Paxos promise: the node may have taken part without any entry */
	bool started;                   /* consensus_start was called */
	uint64_t started_ns;            /* when */
	bool stepping;                  /* a step is running */
	struct outcome outcome;         /* of the last step */
	struct consensus_view view;

	struct {
		uint64_t term;          /* for which LANE_ENTRIES holds messages */
		char proposer[WIRE_NAME_BYTES_MAX + 1];
		bool has_leader;
		uint64_t leader_epoch;  /* for which LANE_FORWARDS holds messages */
		char leader[WIRE_NAME_BYTES_MAX + 1];
	} lane;

	struct founding founding;
	struct initial_members initial;
	struct members reported_down;   /* the peers that have sent no message since their peer_down */
	struct identity identity;
	struct upgrade upgrade;
	struct versions versions;
	struct timers timers;
	struct successor successor;
	struct drain drain;
	struct lineage lineage;
	struct commit_record commit_record;
};

/* False for a mark or a no-op, which any two logs may have in common. */
static inline bool command_is_data(struct wire_text command)
{
	struct wire_walk w = { command.p, command.p + command.len };

	return *command.p == '{' && !WIRE_TAKE(&w, "{\"type\":\"noop\"");
}

#endif
