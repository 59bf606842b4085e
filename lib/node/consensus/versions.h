/*
 * versions: learns which store version each other member understands, and refuses a member whose release is too old.
 *
 * A node states its version in the field `understands` of hello, hello_ok, status and status_ok.  Every release replies to
 *
 *     {"type":"status","msg_id":1,"understands":6}
 *
 * A node sends that query to each member at its start.  It repeats the query when a member returns whose version it does not
 * know.  It forgets a version when the member is reported as down, or falls silent.
 *
 * A member is *refused* while it states a version below NODE_BASE_VERSION, or replies to the query without one.  The node drops
 * the lines of a refused member, and sends it only the query, once per second.  For the protocol, that is a partition.
 *
 * Invariants:
 * - Only a member's own statement refuses it, so a script that plays a peer need not reply to the query.  Data that would stop
 *   an old release waits for the reply, but only for a limited time.  After that, the marks keep the replicas equal (upgrade.c).
 * - Nothing here is stored, and a refusal changes no file.
 */
#ifndef NODE_CONSENSUS_VERSIONS_H
#define NODE_CONSENSUS_VERSIONS_H

#include "lib/node/consensus/consensus.h"
#include "lib/node/keys/mark.h"

struct peer_version {
	char name[WIRE_NAME_BYTES_MAX + 1];
	enum peer_release release;
	bool is_new;                    /* it has neither been asked nor stated a supported version */
	bool has_returned;              /* a line has arrived since its release became unknown */
	bool was_supported;             /* it has stated a supported version since this node started */
	bool may_be_old;                /* it may have started unseen, so a snapshot waits for its statement */
	uint64_t asked_ns;
	uint64_t awaited_ns;            /* when it was first asked after its return, or 0 */
	uint64_t heard_ns;              /* when its last line arrived */
	uint64_t report_ns;             /* the earliest time to log its refusal again */
};

struct versions {
	struct peer_version peer[MEMBERS_MAX];  /* the other members, as of the last check */
	uint32_t peers;
	bool awaits_join;               /* this node knows no members, and the table has the leaders that have contacted it */
	bool has_raising_mark;          /* the log raises an older store, whose members may still run an older release */
	uint64_t check_ns;              /* when the next check is due */
};

/* Call it before the first message. */
void versions_start(struct consensus *);
/* A joiner knows no members.  It asks the sender before it replies, and so usually refuses an old leader before it becomes a voter. */
void versions_meet_leader(struct consensus *, const struct wire_line *);
/* The member may return with another release. */
void versions_peer_down(struct consensus *, const char *name);
/* Call it for each mark that is loaded or logged. */
void versions_note_mark(struct consensus *, const struct mark *);

#endif
