/*
 * reports: the room that the nodes report to each other.
 *
 * A node with little room adds two fields to each message that it sends to another node:
 *
 *     {"type":"append_entries_ok",...,"state_room":0,"log_room":3145728}
 *
 * A message without them means plenty of room.  A node whose room is
 * limited by its memory adds `memory_budget`, for the text of refusals.
 *
 * A stalled node adds `snapshot_room`, the size of the largest snapshot that would help it (followers.h).  A leader adds
 * "dispensable":true to its messages to a node with little room, while a quorum without that node has room and commits.
 * Otherwise it adds `backlog`.  Such a node keeps its room for a snapshot, unless it is needed and the backlog fits.
 *
 * A node whose memory is too small for some request reports its room however much that is.  It adds `limits`, because a long
 * request needs many times its length.  So does a stalled node.  struct peer_limits has the fields.  While it has plenty of
 * room otherwise, it repeats the report only a few times per second, and when the epoch or its memory changes.  The leader
 * repeats `dispensable` equally seldom, and in each long message.  The receiver of either keeps the last one for a few such periods.
 *
 * Invariants: a report counts for at most REPORT_TIMEOUTS election timeouts.  A node never reports negative room.
 */
#ifndef NODE_SPACE_REPORTS_H
#define NODE_SPACE_REPORTS_H

#include "lib/node/space/capacity.h"

enum { REPORT_TIMEOUTS = 10 };

/* An absent room is unlimited, and any other absent field is 0. */
struct peer_limits {
	uint64_t budget;
	int64_t write_room;             /* the longest growing write for which the peer has the memory as a leader */
	int64_t peak_room;              /* the largest peak of a write that it can store as a follower */
	int64_t register_room;          /* after it has dropped a message about registers: the longest one that it accepts */
	/* Of a stalled peer: */
	struct load_room load_room;
	uint64_t dropped_bytes;         /* the length of the message that it has dropped, if that is long */
	uint64_t refused_snapshot;      /* the index of a snapshot that exceeds its memory */
};

/* When the fields that most messages leave out were last sent to a peer. */
struct repetition {
	uint64_t due_ns, epoch;
	int64_t below_limit;            /* of this node's memory */
};

struct peer_report {
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct room room;
	uint64_t memory_budget;         /* if memory, and not the disk, limits that room; else 0 */
	int64_t snapshot_room;          /* the largest snapshot that a stalled peer can receive and keep; else 0 */
	struct peer_limits limits;
	bool dispensable;               /* this node leads a quorum that has room without the peer */
	uint64_t backlog;               /* otherwise: the bytes that the peer has to log in order to catch up */
	uint64_t reported_ns;
	uint64_t probe_ns;              /* when a stalled peer is next sent entries */
	struct repetition repetition;
	uint64_t sent_epoch, sent_ns;   /* when it last got entries */
};

struct reports {
	struct space_context ctx;
	const struct capacity *capacity;
	size_t count;
	struct peer_report peer[MEMBERS_MAX];   /* those with little room */
	uint64_t dispensable_epoch;     /* the leader of this epoch has no use for this node; 0: none has stated that */
	uint64_t demand_ns;             /* when the leader last stated that, or the opposite */
	bool is_needed;                 /* the leader needs this node, which has had room for its backlog */
	uint64_t dispensable_until_ns;  /* until then, that holds even if the leader's messages leave it out */
	struct repetition repetition;   /* for a leader without a report */
	uint64_t reports_last_ns;       /* until then, a message without the fields ends no report */
	bool shows_shortage;            /* false if the peers report only because of their limits, and have a quarter of their budgets left */
	uint64_t states_register_room_ns;       /* until this time */
};

/* Adds this node's fields to a message for the peer. */
void reports_put(struct reports *, const char *peer, struct buf *message);
/* This node has dropped a message about registers, and the peers should not repeat it. */
void reports_note_dropped_register(struct reports *);
/* Sets the fields that the messages for `peer[position]` have from now on. */
void reports_advise(struct reports *, size_t position, bool dispensable, uint64_t backlog);
/* Stores the fields of a peer's message.  True if the peer has had plenty of room until now, and no longer has. */
bool reports_receive(struct reports *, struct wire_text peer, const struct wire_value field[SPACE_FIELDS]);
void reports_forget_old(struct reports *);

/* The time between two reports of a node that has plenty of room within its limits. */
uint64_t reports_period_ns(const struct reports *);
/* True if reports_receive must also see the messages without the fields. */
bool reports_end_by_omission(const struct reports *);
/* Unlimited for a peer without a report. */
struct room reports_peer_room(const struct reports *, const char *name);
struct peer_limits reports_peer_limits(const struct reports *, struct wire_text name);
/* Returns nullptr for a peer without a report. */
const struct peer_report *reports_of_peer(const struct reports *, struct wire_text name);
/* False if a message with entries should be left out, because the peer is stalled. */
bool reports_may_send_entries(struct reports *, const char *peer);
/* True if the leader has room without this node, or if this node has no room to catch up with it. */
bool reports_self_is_dispensable(const struct reports *);
/* False if this node has lost a leader that had no use for it, and keeps its room for a snapshot until the next one is known. */
bool reports_may_fetch_entries(const struct reports *);
/* True if the peer, or the leader, has reported little room in a budget that is not larger than this node's. */
bool reports_peer_lacks_memory(const struct reports *, struct wire_text name);
bool reports_leader_lacks_memory(const struct reports *);
/* True if this node has more memory than the peer with these limits. */
bool reports_budget_is_smaller(const struct reports *, struct peer_limits);
/* As memory_for_loading.  A leader with as small a budget holds that state itself, so the room is unlimited then. */
struct load_room reports_load_room(const struct reports *);

#endif
