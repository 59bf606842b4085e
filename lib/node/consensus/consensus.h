/*
 * consensus: runs Raft or Paxos, and keeps track of the leader, the members and the commit index.
 *
 * The protocol is a pure state machine (a core) behind a driver; protocol.h defines both the events that go in and the
 * calls that come back.  consensus_step passes it one event, such as a message or a proposal.  Before the step returns,
 * the driver has appended its records to storage, then put its messages into the outbox, and then updated
 * `struct consensus_view` (the view).
 *
 * An entry is committed once a quorum of the voters has it on disk.  A voter counts in only one of two ways:
 * - A follower appends the entry, and acknowledges it in a message with `after_flush`.  The outbox holds that message
 *   back until the follower's flush has finished (outbox.h).
 * - The leader appends the entry too, but counts itself only on EVENT_PERSISTED, which the storage hook flush_finished
 *   triggers (storage.h).  It does not wait for that before it sends the entry to the followers.
 * So `commit` never covers an entry before a quorum has flushed it.  The leader need not be part of that quorum.
 * Outside a step, `commit` changes only when a snapshot is loaded, and a snapshot holds only committed entries.
 *
 * This module also protects the protocol from faults outside its model: nodes of another cluster (founding.c, identity.c,
 * restore_id.c), other releases (versions.h, upgrade.c), slow disks (timers.c) and rolled-back disks (lineage.c).
 *
 * Invariants:
 * - Calls of consensus_step do not nest.  Between them, the view describes the current state of the core.
 * - No step lowers `commit`, and no step removes an entry that is applied.
 * - The driver passes a message to the core only if consensus_admits accepts it.  So no entry and no vote of another
 *   cluster gets there.
 */
#ifndef NODE_CONSENSUS_CONSENSUS_H
#define NODE_CONSENSUS_CONSENSUS_H

#include "lib/format/log/remains.h"
#include "lib/node/outbox/outbox.h"

struct consensus;

/* The state that other modules may read.  Its address does not change. */
struct consensus_view {
	const char *leader;             /* "" while unknown */
	uint64_t epoch;                 /* increases with every leader: Raft's term, or the round of a Paxos ballot */
	uint64_t commit;                /* the entries up to this index are committed */
	uint64_t tick_ns;               /* when the protocol wants its next EVENT_TICK */

	bool leads;
	bool transferring;              /* this node leads, and is transferring the leadership */
	bool draining;                  /* it leads, and holds writes back until the target of a transfer has caught up: see drain.h */
	bool throttling;                /* it drains, but admits some writes */
	bool has_slow_peers;            /* see successor.h */
	uint64_t gave_way_ns;           /* when it last started to give up the leadership because of its links, or 0 */
	uint64_t led_epoch;             /* the last epoch in which this process led, or 0 */
	uint64_t inherited;             /* its last index when it won that epoch, which covers all earlier commits */
	uint64_t backlogged_ns;         /* when it last had unread input at a late heartbeat */

	/* The results of consensus_confirm_leadership, whose rounds are numbered in increasing order. */
	uint64_t confirmed_round;       /* the rounds up to this one are confirmed */
	uint64_t read_index;            /* their reads may run once this index is applied */
	uint64_t lost_round;            /* unconfirmed rounds up to this one have failed, and must be repeated */

	uint64_t cluster_id;            /* or IDENTITY_FOUNDING or IDENTITY_NONE: see identity.c */
	uint64_t restore_id;            /* 0 unless the cluster was created from existing data: see restore_id.c */
};

/* This module calls each hook synchronously.  No hook may start a step. */
struct consensus_hooks {
	/* The core has produced these results, which are not in the view yet.  One step can call this more than once. */
	void (*stepped)(struct node *, const struct stepped *);
	void (*cluster_id_changed)(struct node *);
	/* Query: is a completely received snapshot waiting to be loaded?  Such a node is not empty. */
	bool (*snapshot_is_pending)(struct node *);
	/* Query: the number under which clients know the entry at this index. */
	uint64_t (*visible_index)(struct node *, uint64_t index);
	/* Query: see space_log_fits. */
	bool (*log_fits)(struct node *, size_t bytes);
	/* Query: see apply_state_bytes. */
	uint64_t (*state_bytes)(struct node *);
	/* Query: see apply_member_is_outvoted. */
	bool (*is_outvoted)(struct node *, const char *name);
};

struct consensus *consensus_new(const struct node_env *, const struct consensus_hooks *, struct storage *,
				struct outbox *);
void consensus_free(struct consensus *);
const struct consensus_view *consensus_view(const struct consensus *);

/* A new cluster serves no request until it has agreed on its id. */
static inline bool view_is_founding(const struct consensus_view *view)
{
	return view->cluster_id == IDENTITY_FOUNDING;
}

/* True if this node leads, and may propose clients' commands. */
static inline bool view_can_propose(const struct consensus_view *view)
{
	return view->leads && !view_is_founding(view) && !view->transferring;
}

/* True in every phase of a transfer of the leadership. */
static inline bool view_hands_over(const struct consensus_view *view)
{
	return view->transferring || view->draining;
}

/* For the hook `stepped`: true if this node becomes the leader of a new epoch in that step. */
static inline bool view_wins_epoch(const struct consensus_view *view, const struct stepped *step)
{
	return step->leads && (!view->leads || step->epoch != view->epoch);
}

/* True if another node is known to lead, so that requests can be forwarded to it. */
bool consensus_can_forward(const struct consensus *);

/* --- Start-up, in this order --- */

/* Opens the protocol with the cluster's initial members, or with none for a node that will join.  Exits on failure. */
void consensus_open(struct consensus *, const struct members *);
/* Loads the header of the newest snapshot.  Exits if it is invalid. */
void consensus_load_snapshot(struct consensus *, struct wire_text header, uint64_t bytes);
/* Loads one record of the log.  Returns nullptr, or the reason why it is invalid. */
const char *consensus_load_record(struct consensus *, struct wire_text json, struct store_pos);
/* The entries up to this index are loaded, and a loaded record states that they are committed. */
uint64_t consensus_loaded_commit(const struct consensus *);
/* After the last record: returns 0, or STORE_ECORRUPT if an entry is missing. */
int consensus_check_loaded(const struct consensus *, struct store_report *);
void consensus_load_finished(struct consensus *);
/* Makes the first step.  From now on the node takes part in the cluster. */
void consensus_start(struct consensus *);

/* --- Steps --- */

/* Passes one event to the protocol.  The outcome is valid until the next step. */
const struct outcome *consensus_step(struct consensus *, const struct event *);
/* Proposes commands.  Returns the index of the first, which the others follow, or 0 if the protocol refuses them. */
uint64_t consensus_propose(struct consensus *, const struct wire_text *commands, size_t count);
/* Passes a peer's message to the protocol.  The outcome has `unknown` set if the type is not one of the protocol's. */
const struct outcome *consensus_receive(struct consensus *, const struct wire_line *);
/* Handles the messages of this module's own files, such as identity and peer_down.  Returns false for any other type. */
bool consensus_receive_notice(struct consensus *, const struct wire_line *);
/* A fragment or an acknowledgment that advances a long message shows that its sender is alive. */
void consensus_receive_link_news(struct consensus *, const struct wire_line *, const struct link_news *);

/* Asks a quorum to confirm that this node still leads.  Returns the round (see the view), or 0 if that is refused. */
static inline uint64_t consensus_confirm_leadership(struct consensus *consensus)
{
	return consensus_step(consensus, &(struct event){ .kind = EVENT_READ })->number;
}

/* True if the network has reported that every other voter is down. */
bool consensus_has_lost_all_voters(const struct consensus *);

#define CONSENSUS_TARGET_OUTVOTED "the named node cannot lead, because it is outvoted: its state differs from that of a majority"

/* Starts to transfer the leadership to the named node, or for "" to the best one.  An outvoted node never gets it. */
const struct outcome *consensus_try_transfer(struct consensus *, const char *name);
/* The same.  Returns false if it is refused. */
static inline bool consensus_transfer(struct consensus *consensus, const char *name)
{
	return !consensus_try_transfer(consensus, name)->refused;
}

/* The same for a client's request.  Such a transfer throttles the writes if its target lags far behind: see drain.h. */
const struct outcome *consensus_request_transfer(struct consensus *, const char *name);
/* During a transfer: true if a client has requested it. */
bool consensus_transfers_on_request(const struct consensus *);
/* While the view is throttling: true if a write of this size may be proposed. */
bool consensus_throttle_admits(struct consensus *, size_t bytes, bool is_short);

/* As a leader whose links are too slow: the first starts a transfer, or returns false, and the second steps down immediately. */
bool consensus_give_way(struct consensus *, const char *name);
void consensus_resign(struct consensus *);
/* The voter that would succeed this node if it resigned, or "".  The name points into the standing. */
const char *consensus_nominee(const struct consensus *, const struct standing *);
/* True if this node or a peer has recently given way: see successor.h. */
bool consensus_is_slow(const struct consensus *, const char *name);
void consensus_note_slow(struct consensus *, struct wire_text peer, bool is_slow);
/* True if the other voters could elect a leader without this node, and without the excluded ones, which may be nullptr. */
bool consensus_is_replaceable(const struct consensus *, const struct members *excluded);
/* At a leader: true if the member at this position is another voter, and has replied within an election timeout. */
bool consensus_voter_replies(const struct consensus *, const struct standing *, uint32_t position);

/* --- Each turn --- */

/* Continues a transfer whose target is catching up. */
void consensus_watch_transfer(struct consensus *);
/* Notifies the peers while a vote waits for the disk, and transfers the leadership if the disk hangs. */
void consensus_watch_disk(struct consensus *);
/* Transfers the leadership if only this disk delays writes.  They wait for an operation that started then; UINT64_MAX: for none. */
void consensus_watch_held_writes(struct consensus *, uint64_t since_ns);
/* True if one of those two functions has started the running transfer. */
bool consensus_transfers_for_disk(const struct consensus *);
/* Repeats the commit record if the last one is this old, so that the time of the last flush describes the disk as it is now. */
void consensus_flush_if_idle(struct consensus *, uint64_t idle_ns);
/* Call before a leader's tick if unread input may hold replies.  It then waits up to three more timeouts for them. */
void consensus_excuse_silence(struct consensus *);
/* When consensus_watch_disk is due, or UINT64_MAX. */
uint64_t consensus_watch_disk_ns(const struct consensus *);
/* When EVENT_TICK is due.  This is later than the view's tick_ns while a follower postpones an election. */
uint64_t consensus_tick_ns(const struct consensus *);
/* The leader of a cluster without an id proposes one.  `submitted` is the value of apply_submitted. */
void consensus_propose_cluster_id(struct consensus *, uint64_t submitted);

/* --- Reports from other modules --- */

/* The log has a new segment.  Appends the state that the older segments hold. */
void consensus_segment_started(struct consensus *);
/* The entries from this index on were removed from the log. */
void consensus_truncated(struct consensus *, uint64_t from);
/* The state machine has loaded a snapshot.  Sets `commit` to its index, which the protocol raises in its next step. */
void consensus_snapshot_loaded(struct consensus *, uint64_t index);
/* A committed entry is about to be applied, and the cluster has no id yet.  The entry may hold that id. */
void consensus_find_cluster_id(struct consensus *, uint64_t index);

/* --- Members --- */

enum membership { NOT_A_MEMBER, LEARNER, VOTER };

/* These two describe the committed configuration. */
void consensus_members(const struct consensus *, struct members *);
enum membership consensus_membership(const struct consensus *, const char *name);
/* Reports the newest configuration, which may be uncommitted, this node's role, and the progress of its followers. */
void consensus_standing(const struct consensus *, struct standing *);
/* Also sets the two JSON objects of protocol-specific status fields (`own` and `more`), which the caller releases. */
void consensus_status(const struct consensus *, struct standing *);
/* Can this subset of the voters elect a leader?  Both sets have one bit per position in the configuration. */
bool consensus_is_quorum(const struct consensus *, uint64_t subset, uint64_t voters);
/* The same for committing an entry. */
bool consensus_can_commit(const struct consensus *, uint64_t subset, uint64_t voters);
/* At a leader: true if this learner has caught up, but lacks the Paxos role to become a voter. */
bool consensus_stays_learner(const struct consensus *, const char *name);
/* True once a quorum has stored the committed change of this member.  Poll it before confirming a join or leave. */
bool consensus_change_is_stored(struct consensus *, const char *name);

/* --- Snapshots, backups and stale reads --- */

/* Appends the protocol's fields of a snapshot's header, and the cluster id.  False: the configuration at that index is not known here. */
bool consensus_put_snapshot_header(struct consensus *, uint64_t index, struct buf *);
/* The oldest record, entries apart, that the protocol still needs.  Segment 0: it needs none. */
struct store_pos consensus_oldest_record(const struct consensus *);
struct registers_extent consensus_registers(const struct consensus *);
/* Appends some of the registers again whose records are in this segment or an older one. */
void consensus_move_registers(struct consensus *, uint32_t segment);
/* Returns the bytes that one of the protocol's own requests will log. */
struct request_cost consensus_own_request_cost(const struct consensus *, struct wire_text type, struct wire_text body);
/*
 * Appends the records of the state that the protocol keeps outside the entries (Paxos registers), including all that
 * was acknowledged before `before_ns`.  With 0, only this node's copy is used.  False: call again in a later turn.
 */
bool consensus_export_state(struct consensus *, uint64_t before_ns, struct buf *records);
/* Returns error 11.  Its text is nullptr if a state with this applied index is recent enough for stale reads. */
struct wire_failure consensus_stale_refusal(const struct consensus *, uint64_t applied);
/* True if the log had no entries when this process started. */
bool consensus_started_empty(const struct consensus *);

/* --- The cluster's identity --- */

/* Appends the fields cluster_id and cluster to a message. */
void consensus_put_cluster(const struct consensus *, struct buf *message);
/* Appends the runtime's fields of a hello or a hello_ok. */
void consensus_put_greeting(const struct consensus *, struct buf *message);
/* False if the snapshot with this header belongs to another cluster. */
bool consensus_owns_snapshot(const struct consensus *, struct wire_text header);
/* True if the message has exactly this node's cluster id and restore id. */
bool consensus_is_same_cluster(const struct consensus *, const struct wire_line *);
/* False if the sender is empty, or may be about to learn this node's id. */
bool consensus_is_other_cluster(const struct consensus *, const struct wire_line *);
/* True if the message may be handled.  A `blank` node has no entry and no vote, and adopts the cluster of a leader. */
bool consensus_admits(struct consensus *, const struct wire_line *, bool blank, bool from_leader);
/* Makes the directory that of a new cluster, which inherits the entries up to `inherited` from a former one. */
void consensus_found_cluster(struct consensus *, uint64_t restore_id, uint64_t inherited);
/* True for the records that consensus_found_cluster appends.  Sets *restore_id if the record has that id. */
bool consensus_is_founding_record(struct wire_text json, uint64_t *restore_id);
/* In place of consensus_start: commits every loaded entry, with this node as the only member.  False: it already is. */
bool consensus_force_new_cluster(struct consensus *);
/* A restore shifts the indexes that clients see.  Returns that shift while its entry is loaded but not applied, or 0. */
uint64_t consensus_pending_index_offset(const struct consensus *, uint64_t applied);

/* --- What a damaged directory proves, and whether a leader has all of that: see evidence.c --- */

struct evidence;

/* Reads a directory that is not surveyed yet.  Also passes each intact record and snapshot header to `record`.  Exits on failure. */
struct evidence *evidence_read(struct remains *, const struct protocol *, void (*record)(void *, struct wire_text), void *ctx);
void evidence_free(struct evidence *);
/* Returns no valid id if every record of it is lost. */
uint64_t evidence_cluster_id(const struct evidence *);
/* Appends the fields of a `status` request whose reply evidence_check can use. */
void evidence_put_request(const struct evidence *, struct buf *body);
/* At the receiver of that request: appends the fields for its reply. */
void consensus_put_evidence_reply(struct consensus *, struct wire_text src, struct wire_text request, struct buf *reply);
/* Examines the `status_ok` of any peer that is not damaged. */
void evidence_receive_registers(struct evidence *, const struct wire_line *);
/* Examines a leader's `status_ok`.  Returns nullptr if the directory may be given up, or else a sentence about that leader. */
const char *evidence_check(struct evidence *, const struct wire_line *);

/* --- The founding of a new cluster: see founding.h --- */

/* True if this node has a directory without any data of a cluster, so that it could help to found an empty one. */
bool consensus_is_empty(const struct consensus *);
/* Handles the fields that netfault adds to the first init. */
void consensus_receive_init(struct consensus *, const struct wire_line *);
/* Handles netfault's message `siblings`. */
void consensus_receive_siblings(struct consensus *, const struct wire_line *);
/* True while this node must neither propose a cluster id nor give up on a silent initial member. */
bool consensus_postpones_founding(const struct consensus *);
/* When that ends by itself, or UINT64_MAX. */
uint64_t consensus_founding_deadline(const struct consensus *);
/* Call it in each turn.  Logs that another node's data prevents the founding. */
void consensus_watch_founding(struct consensus *);
/* Returns why this node has no cluster, as error 11.  The text is nullptr without a special cause, and valid until the next call. */
struct wire_failure consensus_founding_obstacle(struct consensus *);
/* True if this node is empty, and another one is known to hold data. */
bool consensus_knows_of_data(const struct consensus *);
/* False while this node is empty, and another one holds data or may still turn out to. */
bool consensus_may_create_data(const struct consensus *);
/* True if this node and a peer have no cluster id, and different initial members (initial_members.h). */
bool consensus_has_other_initial_members(const struct consensus *);
/* False if netfault runs all nodes that can reach this one, and all of them are initial members. */
bool consensus_may_have_later_members(const struct consensus *);
/* An outsider was started beside a cluster that it is not a member of.  It is one until it receives entries. */
void consensus_set_outsider(struct consensus *);
bool consensus_is_outsider(const struct consensus *);
bool consensus_was_outsider(const struct consensus *);
/* True if this node has no data, and another node has some or may still report some. */
bool consensus_may_lack_data(const struct consensus *);
/* Returns an array of the outsiders that have recently contacted this node. */
json_t *consensus_outsiders(const struct consensus *);
/* True if this node has ever notified that node that it is not a member. */
bool consensus_has_met_outsider(const struct consensus *, const char *name);

/* --- Rolling upgrades: see versions.h, and upgrade.c for the versions of the store --- */

enum peer_release : uint8_t { RELEASE_UNKNOWN, RELEASE_SUPPORTED, RELEASE_REFUSED };

/* Follows the name of a node whose release is too old. */
#define CONSENSUS_REFUSED_RELEASE "runs a release before 0.6.0: upgrade it and keep its directory"

/* Sends `status` to a peer.  Every release replies. */
void consensus_ask_status(struct consensus *, const char *name);
/* Returns what a line shows about the release of its sender. */
enum peer_release consensus_stated_release(const struct wire_line *);
/* Call it for each line.  Returns false if the line must be dropped, because its sender is a refused member. */
bool consensus_admits_release(struct consensus *, const struct wire_line *);
bool consensus_refuses(struct consensus *, const char *name);
/* Returns an array of the refused members. */
json_t *consensus_refused_members(const struct consensus *);
/* False while this peer's release may be too old to load a snapshot.  The protocol repeats its attempt. */
bool consensus_may_send_snapshot(struct consensus *, const char *name);
/* The same for entries, among which may be a mark that such a release lacks. */
bool consensus_may_send_entries(struct consensus *, const char *name);
/* True if the log has room for the mark of NODE_BASE_VERSION, and a quorum understands it.  Otherwise it would block the log. */
bool consensus_may_log_mark(struct consensus *);
/* Call the first in each turn.  The second returns when it is due, or UINT64_MAX. */
void consensus_watch_versions(struct consensus *);
uint64_t consensus_versions_deadline(const struct consensus *);

/* --- For the protocol's driver, through the node_* functions that protocol.h describes --- */

/* Examines an entry that is loaded at the start. */
void consensus_entry_loaded(struct consensus *, uint64_t index, struct wire_text command);
/* The core has run.  The first is called between its records and its messages, and the second after both. */
void consensus_progressed(struct consensus *, const struct progress *);
void consensus_stepped(struct consensus *, const struct stepped *);
/* The last record is a vote.  Elections are postponed while it waits for a slow disk. */
void consensus_vote_recorded(struct consensus *);
/* A mark is about to be appended.  Makes the releases without its version refuse this directory.  Exits if this is one of them. */
void consensus_record_mark(struct consensus *, struct wire_text entry);

/* --- Also for the driver: the lineage, a history of elections by which nodes detect that their logs differ --- */

/* The last index that this process inherited when it was last elected. */
uint64_t consensus_lineage_start(const struct consensus *);
/* The first adds the lineage to a message.  The second checks it, and returns false if the message must be dropped. */
void consensus_put_lineage(struct consensus *, struct buf *message);
bool consensus_lineage_agrees(struct consensus *, const struct wire_line *, const struct lineage_sender *, bool awaits_snapshot);
/* True unless the committed entry at this index has another command. */
bool consensus_has_command(struct consensus *, uint64_t index, struct wire_text command);
/* The sender's log contradicts this entry.  Logs that, or stops the node if the sender is its leader. */
void consensus_diverged(struct consensus *, const struct lineage_sender *, uint64_t index);

#endif
