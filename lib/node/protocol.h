/*
 * protocol: how the runtime drives a consensus protocol, and what it does for one.
 *
 * A protocol here is a pure core with a driver (raft/driver.c, paxos/protocol.c).  The runtime hands the driver one event at a
 * time.  The driver makes it an input of the core, has the core step, and hands on what comes out, in the order in which the core
 * gives it: records, then messages, then node_stepped for all else, which is alike for both.
 * The runtime knows entries by index and text, messages by destination, and nothing of terms or ballots.
 *
 * The runtime keeps the order of effects: a message sent "after persist" leaves once every record
 * appended before it is durable; all others leave at the end of the turn.
 *
 * All of it runs in the loop's thread.
 */
#ifndef NODE_PROTOCOL_H
#define NODE_PROTOCOL_H

#include "lib/base/json/wire.h"
#include "lib/format/log/store.h"
#include "lib/node/kit/fatal.h"
#include "lib/node/kit/lane.h"
#include "lib/node/kit/members.h"

#include <jansson.h>

struct node;
struct node_options;
struct salvage_rules;

/* Those up to PEER_DOWN are the inputs of the cores, in the order that both have them in. */
enum event_kind {
	EVENT_TICK,
	EVENT_MESSAGE,                  /* line: between nodes */
	EVENT_PROPOSE,                  /* commands of clients, in order */
	EVENT_READ,                     /* is all that is committed now known here?  stepped.reads_confirmed says it */
	EVENT_PERSISTED,                /* index: all entries appended up to there, and all records before, are durable */
	EVENT_JOIN, EVENT_LEAVE,        /* name */
	EVENT_TRANSFER,                 /* name; "": to whom is best */
	EVENT_COMPACTED,                /* snapshot: ours, durable; entries before `first` are gone */
	EVENT_INSTALLED,                /* snapshot: a received one, durable and loaded, or of no use by now; its first record */
	EVENT_INSTALL_FAILED,
	EVENT_PEER_DOWN,                /* name */
	EVENT_START,                    /* all that the directory has is loaded */
	EVENT_ROTATED,                  /* append the records that a log needs which has no older segments */
	EVENT_REQUEST,                  /* request: see own_requests */
	EVENT_PEER_SENDING,             /* fragment: part of a long message has arrived from this peer */
	EVENT_PEER_RECEIVING,           /* fragment: this peer has acknowledged part of a long message */
	EVENT_RESIGN,                   /* name, or "": a leader steps down, and nominates it unless another voter is ahead */
};

struct event {
	enum event_kind kind;
	union {
		const struct wire_line *line;
		struct { const struct wire_text *text; size_t count; } commands;
		uint64_t index;
		const char *name;
		struct { uint64_t index, first, bytes; struct wire_text header; } snapshot;
		struct { uint64_t number; struct wire_text type, body; } request;
		struct {
			const char *peer;
			unsigned lanes;         /* one bit per lane */
			bool peer_leads;        /* only then may the fragment delay an election */
		} fragment;
	};
};

/* Why a core did not take something, as both number it. */
enum refusal {
	REFUSED_NOT,
	REFUSED_NOT_LEADER, REFUSED_TRANSFERRING, REFUSED_TOO_EARLY, REFUSED_CHANGE_PENDING,
	REFUSED_NO_SUCH_MEMBER, REFUSED_LAST_VOTER, REFUSED_TOO_MANY, REFUSED_NO_TARGET, REFUSED_LOG_FULL,
	REFUSED_ALREADY,                /* it is so already: the answer is yes */
	REFUSED_MISSING, REFUSED_QUORUMS, REFUSED_NO_PROPOSER, REFUSED_LAST_PROPOSER, REFUSALS,
};

/* What the driver answers to an event. */
struct outcome {
	bool unknown;                   /* MESSAGE: its type is none of the protocol's */
	enum refusal refused;
	bool elsewhere;                 /* refused here and now: ask again, where the leader is then */
	const char *why;                /* it did not happen, and will not; or what is wrong with a message */
	uint64_t number;                /* PROPOSE: the index of the first command; READ: the batch; 0: refused */
	char text[WIRE_NAME_BYTES_MAX + 96];    /* of a `why` with a name in it */
};

enum role { IS_FOLLOWER, IS_CANDIDATE, IS_LEADER, IS_LEARNER };

/* For status: `own` and `more` are the protocol's members, behind the role and behind the learners. */
struct standing {
	enum role role;
	uint64_t commit, first, last, last_term, snapshot;
	json_t *own, *more;
	struct members members;         /* the newest configuration */
	uint64_t match[MEMBERS_MAX];    /* of a leader's followers: what each has, plus 1; 0: it is none */
	/* Where `match` is set: the follower has every entry up to `complete`, and last replied at `heard_ns`. */
	uint64_t complete[MEMBERS_MAX], heard_ns[MEMBERS_MAX];
	uint64_t backlog[MEMBERS_MAX];  /* roughly the bytes of the entries after `complete`; UINT64_MAX: it needs a snapshot */
};

/* The records of Paxos registers that are still needed.  All zeros: there is none. */
struct registers_extent {
	uint64_t count;
	uint64_t bytes;
	uint64_t largest_bytes;         /* no record is larger */
	uint64_t memory_bytes;          /* with the copies that a backup makes */
	uint64_t oldest_bytes;
	struct store_pos oldest;
};

struct request_cost {
	size_t bytes;
	bool grows;                     /* it may make the stored data larger */
	int64_t growth;                 /* by about this much */
	bool creates;                   /* even a read adds a register that does not exist */
};

struct protocol {
	const char *name;               /* "raft": the kind of the log and the suffix of its directory */
	const char *term_name;          /* "term" or "ballot" */
	const char *founding_advice;    /* names the option that creates a cluster without all its initial members */
	const char *transfer_type;      /* of the message by which a leader makes its successor start an election */
	const char *record_end;         /* ends a record of the runtime, so that a node that does not know it reads it as one without effect */
	const struct salvage_rules *salvage;
	/*
	 * Types of requests that the protocol answers itself, at whatever node they came to: node_answer or node_refuse with the
	 * request's number, now or later.  The last is NULL.
	 */
	const char *own_requests[3];
	/* NULL, or what such a request will log here if nothing has to be repeated. */
	struct request_cost (*own_request_cost)(void *, struct wire_text type, struct wire_text body);

	/* --- Start: open, load what is on the disk, EVENT_START.  load_* return NULL, or why the record is none of ours. --- */
	/* The first configuration; of no members: a joiner.  NULL and *why: it cannot be. */
	void *(*open)(struct node *, const struct node_options *, const struct members *, const char **why);
	void (*close)(void *);
	const char *(*load_snapshot)(void *, struct wire_text header, uint64_t bytes);
	const char *(*load_record)(void *, struct wire_text json, struct store_pos);
	/* NULL, or after the last record: returns the index of an entry that the log lacks, or 0. */
	uint64_t (*missing_entry)(void *);
	/* After the last record: the loaded entries up to this index are committed. */
	void (*load_commit)(void *, uint64_t index);
	/* The entry that a record holds: its index and command.  False: it holds none. */
	bool (*entry_of)(struct wire_text json, uint64_t *index, struct wire_text *command);

	/* `why` is set where the text is the protocol's own. */
	void (*event)(void *, const struct event *, struct outcome *);

	/*
	 * All is loaded, and nothing else will happen: appends what commits every entry that is here, and makes this node the only member
	 * from then on, node_new_cluster first.  The index of the entry that does; 0: it is the only one already, and nothing is appended.
	 */
	uint64_t (*alone)(void *);

	/* May this node adopt the cluster id of a message?  The driver may send messages to find out. */
	bool (*same_cluster)(void *, bool from_member, bool from_leader);

	/* Asks the leader to re-admit this directory.  A protocol does that by itself once it has a configuration. */
	void (*request_readmission)(void *, const char *leader);
	/* The initial members whose replies an empty directory awaits, by position from 0.  NULL after the last. */
	const char *(*unheard)(void *, size_t position);

	/* --- What is so --- */
	/*
	 * The members of a snapshot's first record: `"last_included_index":7,...`.  False: the configuration at that index is not
	 * known here, as a joiner does not know those from before it came.
	 */
	bool (*snapshot_header)(void *, uint64_t index, struct buf *);
	/* The oldest record, entries apart, that is still needed; segment 0, or NULL: none is. */
	struct store_pos (*keep_from)(void *);
	/* NULL for a protocol without registers. */
	struct registers_extent (*registers)(void *);
	/* Likewise.  Returns the accepted or chosen value of the register with this name, or a NULL text. */
	struct wire_text (*register_value)(void *, const struct wire_value *name);
	/* Likewise.  Appends some of the registers again whose records are in this segment or an older one. */
	void (*move_registers)(void *, uint32_t segment);
	/*
	 * NULL, or: what a backup needs beside the state of the log, as records of a log, each followed by a newline.  With all that was
	 * acknowledged before since - 1 ns; 0: what is here.  False: it is asked for, call again in a later turn.
	 * With `records` NULL, it only reports whether they are complete.
	 */
	bool (*beside)(void *, uint64_t since, struct buf *records);
	/* NULL, or: has a quorum stored the committed change of this member?  False: call again later. */
	bool (*may_retire)(void *, const char *name);
	/* NULL, or at a leader: has this learner caught up, but lacks the role to become a voter? */
	bool (*stays_learner)(void *, const char *name);
	/* NULL for majorities, or: can these members, one bit per position, elect a leader? */
	bool (*can_elect)(void *, uint64_t members);
	/* The same for committing an entry. */
	bool (*can_commit)(void *, uint64_t members);
	/* The committed configuration. */
	void (*members)(void *, struct members *);
	void (*standing)(void *, struct standing *);
};

/* --- For the driver: protocol.c passes these calls to the runtime's modules --- */

/* The position of the core after a step. */
struct progress {
	uint64_t term;                  /* Raft's term, or the promised round */
	const char *proposer;           /* the node of the promised ballot; "" in Raft, where a term has one leader */
	uint64_t commit;
	uint64_t inherited;             /* in the first step as a leader: the last entry of earlier leaders */
	bool leads;
	bool caught_up;                 /* `commit` has reached the commit index of a leader */
	bool alone;                     /* the cluster has one member */
};
/* Call after the records of a step and before its messages. */
void node_progressed(struct node *, const struct progress *);

/* What a step of the core says besides records and messages. */
struct stepped {
	uint64_t commit;                /* entries up to there are committed */
	uint64_t reads_confirmed;       /* batches up to this one may be answered once read_index is applied; 0: none */
	uint64_t read_index;
	uint64_t reads_lost;            /* those up to this one have to be asked again */
	bool config_changed;            /* the committed one */
	bool transfer_failed;
	bool leads;
	const char *leader;             /* "" while unknown; valid as long as the core */
	uint64_t epoch;                 /* grows with every leader: Raft's term, a ballot's round */
	uint64_t deadline_ns;           /* of the next tick; UINT64_MAX: none */
	/* The rest is for state_log.c. */
	enum event_kind cause;
	const char *peer;               /* the sender of the message, or "" */
	uint64_t term;                  /* Raft's term, or the promised round */
	bool is_reply, candidate, config_pending, flexible;     /* flexible: the quorums are not majorities */
};
void node_stepped(struct node *, const struct stepped *);

/*
 * Two seeds.  One serves a whole cluster, whose nodes must not draw the same timeouts.  The other is for the number of a new
 * directory: the clock tells the directories of one node apart, which in lockstep is that of the lines.
 */
uint64_t node_seed(const struct node *);
uint64_t node_directory_seed(const struct node *);

uint64_t node_now(const struct node *);         /* ns */
const char *node_id(const struct node *);

/* Had its directory nothing in it when it was opened? */
bool node_fresh(const struct node *);

/* A record of the protocol's own, as a vote. */
struct store_pos node_record(struct node *, const struct store_part *, size_t parts);
/* One that is a number between two texts. */
void node_record_number(struct node *, const char *begin, uint64_t number, const char *end);

/* The record appended last is a vote, or a promise to a leader: elections wait while a slow disk flushes it. */
void node_vote_recorded(struct node *);

/* True if the disk is hung, or so far behind that the node drops messages. */
bool node_disk_is_stuck(const struct node *);

/* Records appended since the start, entries too; and how many of them are durable. */
uint64_t node_records(const struct node *);
uint64_t node_records_durable(const struct node *);
/* As store_next_position. */
struct store_pos node_next_position(const struct node *);

/* The record of the entry at `index`, the one after the last; part `command` of it is the entry's text. */
void node_append(struct node *, uint64_t index, const struct store_part *, size_t parts, size_t command);

/* As node_append while the log is loaded: the record is there already, at pos, and its index follows the last one. */
void node_loaded(struct node *, uint64_t index, struct wire_text command, struct store_pos);

/*
 * The entry at `index` is the one whose record node_record has put at pos, now or before: the next, or in place of one that is
 * not applied.  A request that waited for one of another text may have happened or may yet.
 */
void node_place(struct node *, uint64_t index, struct wire_text command, struct store_pos);
/* The entry now holds another proposal.  A request that waits for the entry fails as indefinite. */
void node_proposal_replaced(struct node *, uint64_t index);

/* Entries from here on are gone: the requests that wait for them fail as indefinite. */
void node_truncate(struct node *, uint64_t from);

/* The log is empty and goes on after `index`: a snapshot took its place. */
void node_reset(struct node *, uint64_t index);

/*
 * The text of an entry, from memory or the disk; valid until the next call.  It is NULL if the entry is damaged.  The runtime
 * then repairs the log.
 */
struct wire_text node_entry(struct node *, uint64_t index);

/* May the driver append this much for its own purposes?  See space/space.h, also for the next six. */
bool node_log_fits(const struct node *, size_t bytes);
bool node_register_fits(struct node *, size_t bytes);
bool node_admit_register(struct node *, size_t bytes, bool grows);
bool node_register_fits_quorum(const struct node *, size_t len);
bool node_may_send_register(const struct node *, const char *peer, size_t len);
bool node_may_move_register(const struct node *, struct store_pos record, size_t bytes);
bool node_claim_register_move(struct node *);

/*
 * Is the message of a node of this cluster?  Else nothing of it counts.  blank: this node has neither entries nor a vote, and goes
 * over to the cluster of a leader.
 */
bool node_knows(struct node *, const struct wire_line *, bool blank, bool from_leader);

/* These values take the place of a cluster id, and are below all ids: see consensus/identity.c. */
enum {
	IDENTITY_NONE,                  /* the cluster's directories are older than ids, and it has not committed one yet */
	IDENTITY_FOUNDING,              /* the cluster is new and has not agreed on an id */
};

static inline bool identity_is_id(uint64_t id)
{
	return id > IDENTITY_FOUNDING;
}

/* The cluster id of this node, and the one in a message. */
uint64_t node_cluster_id(const struct node *);
/* True while an empty directory must not give up on a silent initial member (consensus/founding.h). */
bool node_postpones_founding(const struct node *);
bool node_may_have_later_members(const struct node *);
/* True while a peer's other list of initial members keeps this node from voting.  The runtime logs that. */
bool node_has_other_initial_members(const struct node *);
/* True if the log had no entries when this process started. */
bool node_started_empty(const struct node *);
/* True if this directory is empty, and another node is known to hold data. */
bool node_knows_of_data(const struct node *);
/* True if this process has logged that it is not a member.  It then needs a join, and no reply of an initial member. */
bool node_was_outsider(const struct node *);

static inline uint64_t node_sender(const struct wire_line *line)
{
	return wire_line_number(WIRE_NAMES("cluster_id"), line);        /* IDENTITY_NONE is 0 */
}

/* Appends the runtime's fields of a hello or a hello_ok: the store version and the initial members. */
void node_put_greeting(const struct node *, struct buf *);
/* See consensus_may_send_snapshot. */
bool node_may_send_snapshot(struct node *, const char *peer);

/* Before the record of a mark: from then on, the releases without its version refuse the directory. */
void node_marked(struct node *, struct wire_text mark);

/* The number of a new cluster, to the log. */
void node_new_cluster(struct node *);

/* A line to another node: append `"type":...` and the members to what is returned, then end it. */
struct buf *node_send(struct node *, const char *dest, bool after_persist);
/* A message with data has a shipment, and waits for room on the link.  With NULL it is urgent. */
void node_send_end(struct node *, const struct shipment *);
/* Ends an urgent message that has only the leader's commit index.  It may wait briefly for entries that replace it. */
void node_send_end_commit_notice(struct node *);
/* As outbox_in_transit and outbox_transfer. */
struct flow_transit node_in_transit(const struct node *, const char *peer, enum lane, uint64_t subject, uint64_t position);
void node_transfer(struct node *, const struct transfer *);
/* Drops the lane's messages after the one whose label has this subject and end, or all if there is none. */
void node_cancel_after(struct node *, const char *peer, enum lane, uint64_t subject, uint64_t end);

/* False if a message with entries should be left out, as if it were lost: the peer may be too old, or has no room. */
bool node_may_send_entries(struct node *, const char *peer);
/* See space_may_fetch_entries. */
bool node_may_fetch_entries(const struct node *);

/* The answer to a request of the protocol's own: `"type":...` and the members.  A number that waits no longer is left alone. */
void node_answer(struct node *, uint64_t number, struct wire_text inside);
void node_refuse(struct node *, uint64_t number, enum wire_code, const char *text);
void node_refuse_busy(struct node *, uint64_t number, const char *text);
/* True while those requests outlast their deadlines, because their messages are crossing a slow link. */
bool node_requests_progress(struct node *);

/* --- Logs that have diverged: see consensus/lineage.c --- */

/* How the receiver treats a message. */
struct lineage_sender {
	const char *name;
	uint64_t term;                  /* of the message */
	bool leads;                     /* only a leader sends this type of message */
	bool followed;                  /* the receiver adopts the message's term, and accepts entries from it */
	bool campaigns;                 /* the message requests a vote or a promise */
	bool serves_catchup;            /* the message has chosen values of Paxos, which the receiver accepts in any ballot */
	uint64_t commit;                /* of a Paxos promise, else 0: values after this index are mere proposals */
};

/* The value of progress.inherited at the last election that this process won. */
uint64_t node_lineage_start(const struct node *);
/* True if a follower that last replied at this time may have followed another leader since. */
bool node_lineage_is_due(const struct node *, uint64_t heard_ns);
/* Appends the field `lineage` to a message, unless the list is empty. */
void node_put_lineage(struct node *, struct buf *);
/* Checks the field `lineage` of a message, if it has one.  False: drop the message. */
bool node_lineage_agrees(struct node *, const struct wire_line *, const struct lineage_sender *);
/* True unless the committed entry at the index, which must be in the log, has another command. */
bool node_has_command(struct node *, uint64_t index, struct wire_text command);
/* Reports that the sender's log contradicts this node's entry at the index.  The caller drops the message. */
void node_diverged(struct node *, const struct lineage_sender *, uint64_t index);
/* Logs that a follower has lost records that it had acknowledged. */
void node_report_lost_entries(const char *follower);

/* --- Snapshots in chunks --- */

/*
 * Ends a message with the snapshot's text from offset on: `,"data":"...","done":true`; empty where there is none such.
 * Returns the offset of the next chunk, or UINT64_MAX if none follows.
 */
uint64_t node_send_chunk(struct node *, struct buf *, uint64_t index, uint64_t offset);
/* A learner that replies is still catching up, however slow its disk is: the log after its snapshot is kept. */
void node_snapshot_heard(struct node *, const char *peer);
/* Takes the bytes of a chunk that came; how many there are. */
uint32_t node_take_chunk(struct node *, const struct wire_value *data);
/* The first chunk begins with the record that names the snapshot.  Empty where that is no JSON, or does not end in the chunk. */
struct wire_text node_chunk_header(const struct node *);
/* Puts the chunk taken last into the snapshot's file; false: it has to begin anew.  done: all came, and INSTALLED or
   INSTALL_FAILED follows. */
bool node_snapshot_receive(struct node *, uint64_t index, uint64_t offset, bool done);

#endif
