/*
 * raft: the consensus algorithm of Ongaro and Ousterhout's extended paper, with extensions from Ongaro's dissertation.
 *
 * The core has no I/O, clock or random source.  The program around it is called the shell.  The shell passes each event to
 * raft_step: the time, a message, commands to append, or a completed flush.  It then acts on the output, in this order:
 *
 *   1. persist  the term and the vote, a truncation, and appended entries
 *   2. send     the messages; one with after_persist waits until all that this step and earlier ones persist is durable
 *   3. apply    the entries up to commit_index, and answer the confirmed reads
 *   4. wait     until deadline_ns at the latest, and then step with RAFT_TICK
 *
 * Of each entry the core keeps only the term and an approximate size.  The shell keeps the commands, and finds them by index.
 * Times are nanoseconds of a monotonic clock.
 *
 * Ownership: `in` is the caller's, and is not kept.  Everything that `out` points to is the core's, and is valid until the
 * next step.  The core aborts if memory runs out, because it cannot continue safely without its log.
 *
 * Invariants, asserted:
 * - snapshot_index <= commit_index <= last_index, and first_index <= snapshot_index + 1.
 * - The term never decreases.
 * - A leader that has committed an entry of its term has at most one uncommitted configuration.
 */
#ifndef RAFT_RAFT_H
#define RAFT_RAFT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif
#pragma GCC visibility push(default)

enum {
	RAFT_MEMBERS_MAX = 64,          /* voters and learners together */
	RAFT_NAME_BYTES_MAX = 64,       /* of a server's name, without the NUL */
};
#define RAFT_INDEX_MAX (UINT64_C(1) << 53)

typedef uint64_t raft_index;            /* the first entry has index 1 */
typedef uint64_t raft_term;

struct raft_member {
	char name[RAFT_NAME_BYTES_MAX + 1];
	bool voter;                     /* otherwise a learner, which receives the log but does not count in majorities */
	uint64_t incarnation;           /* identifies its directory; with another one it needs readmission; 0: not recorded */
};

struct raft_config {
	uint32_t count;                 /* 0: a joiner, which knows no cluster yet */
	struct raft_member member[RAFT_MEMBERS_MAX];
};

struct raft_options {
	const char *id;                 /* this server's name, which raft_new copies */
	struct raft_config initial;     /* in force before index 1; empty for a joiner */
	uint64_t election_min_ns, election_max_ns;      /* each timeout is chosen at random from this range */
	uint64_t heartbeat_ns;
	uint64_t window_bytes;          /* of the entries in flight to one follower */
	uint32_t window_messages;
	uint32_t message_bytes;         /* of the entries in one message, approximately; a larger entry is sent alone */
	bool pre_vote, check_quorum;    /* only tests turn these off */
	bool lease_reads;               /* confirm reads by the leader's lease, which trusts the rates of the clocks */
	uint64_t seed;
	uint64_t founding_wait_ns;      /* how long a majority of empty directories waits for the other initial members */
	bool wait_for_all;              /* with founding_wait_ns: such a majority never starts without the others */
};

/* --- Input --- */

enum raft_message_type {
	RAFT_REQUEST_VOTE, RAFT_REQUEST_VOTE_OK, RAFT_APPEND_ENTRIES, RAFT_APPEND_ENTRIES_OK,
	RAFT_INSTALL_SNAPSHOT, RAFT_INSTALL_SNAPSHOT_OK, RAFT_TIMEOUT_NOW,
	RAFT_HELLO, RAFT_HELLO_OK,
};

/* An entry without its command. */
struct raft_entry {
	raft_term term;                 /* ignored in a proposal */
	uint32_t bytes;                 /* of its command */
	const struct raft_config *config;       /* if the command is a configuration; always NULL in a proposal */
};

/* The names are those of Figures 2 and 13.  A field that a type does not have is 0. */
struct raft_message {
	enum raft_message_type type;
	char peer[RAFT_NAME_BYTES_MAX + 1];     /* in: the sender; out: the receiver */
	raft_term term;
	/* request_vote, whose sender is the candidate, and its reply */
	raft_index last_log_index;
	raft_term last_log_term;
	bool pre_vote;                  /* the reply repeats it */
	bool transfer;                  /* the leader has requested this election, so contact with it is no reason to refuse */
	bool vote_granted;
	bool votes;                     /* reply: the vote also counts where a configuration records no incarnation */
	/* append_entries, whose sender is the leader */
	raft_index prev_log_index;
	raft_term prev_log_term;
	raft_index leader_commit;
	uint32_t count;                 /* of the entries after prev_log_index; out: the shell adds their terms and commands */
	const struct raft_entry *entries;       /* in */
	uint64_t round;                 /* 0, or a round that confirms reads; the reply repeats it */
	/* append_entries_ok */
	bool success;
	raft_index match_index;
	raft_index conflict_index;      /* 0: there is no hint */
	raft_term conflict_term;        /* 0: the log is too short */
	/* install_snapshot and its reply */
	raft_index last_included_index;
	raft_term last_included_term;
	uint64_t offset;                /* in bytes; reply: how many the follower has */
	uint32_t data_bytes;            /* of the chunk; out: the shell chooses it */
	bool done;                      /* the chunk is the last; out: the shell sets it */
	/* hello and hello_ok, whose term is ignored */
	uint64_t incarnation;           /* of the sender's directory; append_entries_ok: 0 if none needs to be recorded */
	bool forgot;                    /* the sender has lost its directory; hello: it requests readmission; hello_ok: it is empty */
	uint64_t asked;                 /* hello_ok: the incarnation in the hello */
	bool known;                     /* hello_ok: another directory of that name has taken part */
	/* out */
	bool after_persist;
	/* in */
	bool established;               /* the shell knows that the sender's cluster may have committed commands */
};

/* Each comment starts with the fields of struct raft_in that the kind uses. */
enum raft_in_kind {
	RAFT_TICK,                      /* only the time */
	RAFT_RECV,                      /* message */
	RAFT_PROPOSE,                   /* entries, count: a leader appends them */
	RAFT_READ,                      /* a batch of reads has arrived: see out.read */
	RAFT_PERSISTED,                 /* index: the log up to it is durable, and so is each earlier term and vote.  It must
					   not cover entries that were truncated since. */
	RAFT_JOIN, RAFT_LEAVE,          /* name; leader only */
	RAFT_TRANSFER,                  /* name, or "" for the most up-to-date voter; leader only */
	RAFT_COMPACTED,                 /* snapshot, first_index: the snapshot is durable, and the earlier entries are deleted */
	RAFT_INSTALLED,                 /* snapshot, config: a received snapshot is durable and loaded.  raft_first_index and
					   raft_last_index then show whether the log is retained. */
	RAFT_INSTALL_FAILED,            /* the received bytes are unusable, so the transfer restarts at offset 0 */
	RAFT_PEER_DOWN,                 /* name: a hint of the network that this peer is down */
	/* Optional, for a shell that cuts long messages.  Both count as signs of life while heartbeats are delayed. */
	RAFT_PEER_SENDING,              /* name: part of a message has arrived from it */
	RAFT_PEER_RECEIVING,            /* name: it has acknowledged part of a message with entries or a chunk */

	RAFT_RESIGN,                    /* name, or "": a leader steps down, and nominates it unless another voter is ahead */
};

struct raft_snapshot {
	raft_index index;               /* of the last entry that it includes; 0: there is no snapshot */
	raft_term term;                 /* of that entry */
	uint64_t bytes;                 /* of its file */
};

struct raft_in {
	enum raft_in_kind kind;
	uint64_t now_ns;
	const struct raft_message *message;
	const struct raft_entry *entries;
	uint32_t count;
	raft_index index, first_index;
	struct raft_snapshot snapshot;
	const struct raft_config *config;
	const char *name;
};

/* --- Output --- */

/* The result of a proposal, a read, a change of the members or a transfer. */
enum raft_refusal {
	RAFT_TAKEN,                     /* it is accepted */
	RAFT_NOT_LEADER,
	RAFT_TRANSFERRING,              /* a transfer of the leadership is running */
	RAFT_TOO_EARLY,                 /* a change: no entry of this term is committed yet; a transfer: the target cannot vote yet */
	RAFT_CHANGE_PENDING,            /* a change: the previous one is not committed */
	RAFT_NO_SUCH_MEMBER, RAFT_LAST_VOTER, RAFT_TOO_MANY, RAFT_NO_TARGET,
	RAFT_LOG_FULL,                  /* the log has reached RAFT_INDEX_MAX */
	RAFT_ALREADY,                   /* the requested state already holds, which is a success */
	RAFT_MISSING,                   /* a leave: the remaining voters need out.missing, which does not reply */
};

enum raft_append_kind { RAFT_APPEND_NONE, RAFT_APPEND_INPUT, RAFT_APPEND_NOOP, RAFT_APPEND_CONFIG };

struct raft_out {
	enum raft_refusal refused;
	const char *missing;            /* with RAFT_MISSING */

	/* 1. Persist, in this order. */
	bool hard_state;                /* raft_current_term or raft_voted_for has changed */
	raft_index truncate_from;       /* delete the entries from this index on; 0: none */
	enum raft_append_kind append;   /* INPUT: the input's entries from append_offset on; otherwise one entry of the core */
	raft_index append_first;        /* the index of the first of them */
	uint32_t append_count, append_offset;
	raft_term append_term;          /* of NOOP, CONFIG and proposals; the entries of a message have their own */
	const struct raft_config *append_config;
	bool votes;                     /* raft_votes has been decided */
	const struct raft_member *met;  /* the first directory that this server has seen of that name, or NULL */

	/* Write the chunk of in.message to the file of the received snapshot, at its offset.  Offset 0 starts a new file. */
	bool chunk;                     /* with in.message.done, also load the file, and then step with RAFT_INSTALLED */

	/* 2. Send. */
	const struct raft_message *messages;
	size_t message_count;

	/* 3. Apply. */
	raft_index commit_index;
	uint64_t read;                  /* after RAFT_READ: the number of the batch, from 1 */
	uint64_t reads_confirmed;       /* the batches up to this one may be answered ... */
	raft_index read_index;          /* ... once this entry is applied */
	uint64_t reads_lost;            /* the waiting batches up to this one fail, because the leadership has ended */
	bool config_changed;            /* raft_config_committed has changed */
	bool transfer_failed;           /* the running transfer has failed, so proposals are accepted again */
	const char *lost;               /* a follower that has lost entries that it had acknowledged, or NULL */

	/* 4. Wait. */
	uint64_t deadline_ns;           /* UINT64_MAX: nothing is due */
};

/* --- The core --- */

struct raft;

/*
 * Sets the defaults of raft-node: elections after 150 to 300 ms, heartbeats every 50 ms, pre_vote and check_quorum.  The
 * voters of a new cluster must be the same at each of them, and a joiner has none.  `id` must stay valid until raft_new.
 */
void raft_options_init(struct raft_options *, const char *id, const char *const *voters, uint32_t count);

/* Returns NULL, or why the options are invalid.  raft_new returns NULL for such options. */
const char *raft_options_wrong(const struct raft_options *);
struct raft *raft_new(const struct raft_options *, uint64_t now_ns);
void raft_free(struct raft *);

/*
 * Before the first step, load the durable state in this order: the snapshot with its configuration, the term and the vote
 * ("" for none), and each entry from the first on.  If the log does not continue the snapshot, the first step truncates it.
 *
 * The identity may be loaded at any point of that order: first the directory's incarnation, a random number from 1 to 2^53,
 * then the last output `votes`, if any, and each output `met`.  A server without an incarnation always votes, and no other
 * server notices if it loses its directory.
 */
void raft_load_snapshot(struct raft *, const struct raft_snapshot *, const struct raft_config *);
/* If the log still has entries that the snapshot includes: the index and the term of the entry before the first. */
void raft_load_base(struct raft *, raft_index before_first, raft_term);
void raft_load_state(struct raft *, raft_term, const char *voted_for);
void raft_load_entry(struct raft *, const struct raft_entry *);
/* Deletes the loaded entries from this index on, because later records replace them. */
void raft_load_truncate(struct raft *, raft_index from);
/* After the entries: those up to this index were committed.  Optional; without it, only the snapshot is committed. */
void raft_load_commit(struct raft *, raft_index);
void raft_load_incarnation(struct raft *, uint64_t);
void raft_load_votes(struct raft *, bool);
/* This server has received a message with `established` before. */
void raft_load_established(struct raft *);
void raft_load_met(struct raft *, const char *name, uint64_t incarnation);

/* Call it before any step.  While it is set, a majority of empty directories keeps waiting for the other initial members. */
void raft_postpone_founding(struct raft *, bool);
/* With wait_for_all, a new cluster first listens for members that have joined a former one.  Clear this if there can be none. */
void raft_listen_for_later_members(struct raft *, bool);

/* Returns NULL, or why a loaded record was invalid.  After an error, free the server: a step would abort. */
const char *raft_load_error(const struct raft *);

void raft_step(struct raft *, const struct raft_in *, struct raft_out *);

/* --- Queries --- */

enum raft_role { RAFT_FOLLOWER, RAFT_CANDIDATE, RAFT_LEADER, RAFT_LEARNER };

enum raft_role raft_role(const struct raft *);
raft_term raft_current_term(const struct raft *);
const char *raft_voted_for(const struct raft *);        /* "" for none */
const char *raft_leader(const struct raft *);           /* "" if unknown */
/* True if this server leads, and would confirm a read at that time without any message. */
bool raft_would_read(const struct raft *, uint64_t now_ns);
raft_index raft_commit_index(const struct raft *);
raft_index raft_first_index(const struct raft *);       /* last_index + 1 if the log is empty */
raft_index raft_last_index(const struct raft *);
/* Roughly the bytes of the entries after this index.  UINT64_MAX if some of them are compacted. */
uint64_t raft_bytes_after(const struct raft *, raft_index);
raft_index raft_snapshot_index(const struct raft *);
/* The index must be from first_index - 1 to last_index. */
raft_term raft_term_at(const struct raft *, raft_index);
const struct raft_config *raft_config_latest(const struct raft *);
const struct raft_config *raft_config_committed(const struct raft *);
/* The configuration that is in force at an applied index, for a snapshot of that index. */
const struct raft_config *raft_config_at(const struct raft *, raft_index);
/* True if this directory may vote where a configuration records no incarnation. */
bool raft_votes(const struct raft *);
/* True if this server awaits readmission, because another directory of its name has taken part. */
bool raft_forgot(const struct raft *);
/* The voters that have not vouched for this directory, by position from 0.  NULL after the last. */
const char *raft_unheard(const struct raft *, size_t);
/* The directories that this server has seen, by position from 0.  NULL after the last. */
const struct raft_member *raft_met_at(const struct raft *, size_t);

/* A leader's view of a follower.  raft_progress returns false unless this server leads, and the name is another member's. */
enum raft_progress_state { RAFT_PROBE, RAFT_REPLICATE, RAFT_SNAPSHOT };
struct raft_progress {
	enum raft_progress_state state;
	raft_index match_index, next_index;
	uint32_t inflight;              /* messages */
	uint64_t heard_ns;              /* time of its last reply, or of the election if it has not replied */
};
bool raft_progress(const struct raft *, const char *name, struct raft_progress *);

#pragma GCC visibility pop
#ifdef __cplusplus
}
#endif

#endif
