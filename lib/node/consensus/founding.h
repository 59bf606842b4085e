/*
 * founding: keeps empty nodes from founding a second cluster beside a node that holds data.
 *
 * Empty nodes that get no reply from the others cannot distinguish a first start from a wrong one.  These messages tell them:
 *
 *     {"type":"cluster_exists"}                   from a peer that is loading its log, or exits at its start (startup/announce.h)
 *     {"type":"cluster_exists","member":false}    from a member of a running cluster, in reply to the hello of a non-member
 *     {"type":"siblings","starting":["n1"],"with_data":["n2"]}    from netfault, about the other nodes that it has started
 *
 * So does any message with a cluster id from a *later member*, a node that is not among the initial members.  Empty nodes listen
 * for one before they found a cluster.  They need not if netfault's init lacks the field `others`, because no such node exists then.
 *
 * Invariants:
 * - While another node is known to hold data, an empty node proposes no cluster id, and so no empty cluster serves a request.
 *   It also gives up on no initial member, so that its directory stays fit to join the existing cluster.
 * - Nodes that are only starting postpone the founding by at most FOUNDING_POSTPONED_NS.
 * - Nothing here delays a node that has data, or the readmission of an empty node.
 */
#ifndef NODE_CONSENSUS_FOUNDING_H
#define NODE_CONSENSUS_FOUNDING_H

#include "lib/node/consensus/consensus.h"

#define FOUNDING_POSTPONED_NS (WIRE_STARTING_S * UINT64_C(1000000000))
#define FOUNDING_WARNING_NS (2 * UINT64_C(1000000000))

struct founding {
	/* At an empty node */
	struct members starting, with_data;     /* as netfault has last reported them */
	struct members announced;               /* the peers that have sent cluster_exists */
	uint64_t postponed_until_ns;            /* 0: this node does not run under netfault */
	bool knows_all_nodes;                   /* there can be no later member */
	uint64_t first_contact_ns;              /* with any peer */
	char later_member[WIRE_NAME_BYTES_MAX + 1];
	uint64_t later_member_until_ns;         /* until then it counts as holding data */
	bool was_outsider;                      /* a member has replied that this node is not one */
	bool logged_data, logged_other_members;
	struct buf text;                        /* the last result of consensus_founding_obstacle */

	/* At a member: the non-members that send hello, and when each last did */
	struct members outsiders;
	uint64_t hello_ns[MEMBERS_MAX];
};

/* Call it for each message of the protocol. */
void founding_note_sender(struct consensus *, const struct wire_line *);
void founding_receive_cluster_exists(struct consensus *, const struct wire_line *);
/* Examines a hello or a hello_ok.  Returns false if it must not reach the protocol. */
bool founding_admits_greeting(struct consensus *, const struct wire_line *);
/* True for a postponed sole initial member.  It votes already, so it must not follow a cluster in which it may have voted. */
bool founding_holds_sole_member(const struct consensus *);

#endif
