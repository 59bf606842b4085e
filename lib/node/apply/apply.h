/*
 * apply: runs the committed entries through the state machine, and takes, sends and installs its snapshots.
 *
 * The state machine is the key-value store (keys/) or a user's program (external/), behind machine.h.  An entry is
 * submitted when it is passed to the machine, and applied when the machine has replied.  The store replies immediately,
 * and a program replies later, in order.
 *
 * The hook reply_ready is the only source of a command's result, and so of its acknowledgment to a client.  It is called
 * only for applied entries.  Only committed entries are submitted, and those are durable on a quorum (consensus.h).
 *
 * A snapshot is a file with the machine's state at one index.  It replaces the log up to that index.
 *
 * Invariants, once the node has started:
 * - snapshot index <= applied <= submitted <= commit.
 * - Entries are applied in the order of the log, without gaps.  `applied` jumps only when the machine is reset to a
 *   snapshot: forwards to one that a peer has sent, or backwards to skip a command on which a program hangs or crashes
 *   (poison_command.c).  The commands that such a program has not answered no longer count as submitted.
 * - A command whose result was reported is never skipped.
 * - A snapshot file gets its final name only after all records that preceded it in the log are durable.
 */
#ifndef NODE_APPLY_APPLY_H
#define NODE_APPLY_APPLY_H

#include "lib/node/consensus/consensus.h"
#include "lib/node/kit/snapshot_text.h"
#include "lib/node/machine.h"

struct apply;

/* This module calls each hook synchronously. */
struct apply_hooks {
	/* A machine that replies immediately has just run a command, which may have changed keys. */
	void (*state_changed)(struct node *);
	/*
	 * A command is applied, and can no longer be skipped.  `position` is its place in a batch, and 0 for any other entry.
	 * `fields` is the body of its reply, without the braces.
	 */
	void (*reply_ready)(struct node *, uint64_t index, uint32_t position, struct wire_text fields);
	/* The command at this index is skipped, and takes effect on no node. */
	void (*command_skipped)(struct node *, uint64_t index);
	/* A peer's snapshot has replaced the entries up to this index.  Their results are not known here. */
	void (*snapshot_installed)(struct node *, uint64_t index);
	/* A snapshot was completed, checked or abandoned, so apply_snapshot_is_ready may have changed. */
	void (*snapshot_progressed)(struct node *);
	/* Ends each apply_snapshot_turn.  Only this hook may call apply_open_snapshot. */
	void (*serve_backups)(struct node *);

	/* True if there is a write or a watch.  Otherwise a batch calls neither state_changed nor reply_ready. */
	bool (*any_client_waits)(struct node *);
	/* Queries about the clients' writes that this node has proposed and not answered yet. */
	bool (*any_write_waits)(struct node *);
	bool (*write_waits)(struct node *, uint64_t index);
	/* The offsets of key and value that were saved when that write was parsed, or zeros.  The indexes increase. */
	void (*write_places)(struct node *, uint64_t index, struct kv_places *);

	/* Called only while the counters have `limits_replies`.  False: no entry is applied until apply_resume. */
	bool (*may_apply)(struct node *, struct wire_text entry);
	/* Disk space for snapshots: see the space_snapshot_* functions of the same names in space/space.h. */
	bool (*snapshot_fits)(struct node *);
	bool (*snapshot_may_write)(struct node *, uint64_t received, size_t bytes);
	void (*snapshot_ended)(struct node *, uint64_t estimate, uint64_t bytes, bool complete);
};

struct apply *apply_new(const struct node_env *, const struct apply_hooks *, struct storage *, struct consensus *);
/* Closes the state machine.  No worker may be running: see snapshot_status.busy. */
void apply_free(struct apply *);

/* --- Start-up, in this order --- */

/* Takes ownership of an open state machine, and finds the newest snapshot.  Call it after consensus_open. */
void apply_open(struct apply *, const struct machine *, void *state);
/*
 * Loads about *budget bytes of that snapshot, and subtracts them from *budget.  Returns 0 once the snapshot is
 * loaded, or if there is none, 1 before that, or an error of the store.
 */
int apply_load_snapshot(struct apply *, uint64_t *budget, struct store_report *);
/* Call it after each record of the log.  It applies the entries that are known to be committed, and limits the cache. */
void apply_record_loaded(struct apply *);
/* A later record has replaced or removed this entry. */
void apply_entry_unloaded(struct apply *, uint64_t index);
void apply_load_finished(struct apply *);

/* --- Applying --- */

/* Submits committed entries, but only so many that the turn stays short enough for heartbeats. */
void apply_run(struct apply *);
/* Ends the pause that the hook may_apply has started. */
void apply_resume(struct apply *);
/* True if another apply_run would make progress. */
bool apply_is_behind(const struct apply *);
/* True if nothing is left to submit, no reply of the machine is outstanding, and no snapshot is in progress. */
bool apply_is_idle(const struct apply *);
/* True while entries wait for a snapshot, a digest or a round of shrinking to free memory. */
bool apply_is_congested(const struct apply *);
/* True while the program fails to answer a command, and the cluster has not decided to skip it. */
bool apply_is_stuck(const struct apply *);

/* The last applied entry, and the last submitted one. */
uint64_t apply_index(const struct apply *);
uint64_t apply_submitted(const struct apply *);
/* The number under which clients know an entry, or the last command of a batch.  Restores and batches raise it. */
uint64_t apply_visible_index(const struct apply *, uint64_t index);

/* --- Queries to the state machine: see machine.h --- */

/* Classifies a request.  With the parsed `line` that it came in, which may be nullptr, this may also fill in *places. */
struct kv_class apply_classify(const struct apply *, struct wire_text type, struct wire_text body,
				  const struct wire_line *line, struct kv_places *places, const char **error);
/* Runs a read on the applied state, and appends the fields of its reply. */
void apply_read(const struct apply *, struct wire_text body, struct buf *fields);
/* The key-value store, for watches and lease timers.  nullptr if the machine is a program. */
struct kv *apply_keys(const struct apply *);
/* True once the commands of this version may be proposed, and always for a machine without versions. */
bool cluster_has_version(const struct apply *, uint32_t version);
/* Adds the machine's fields to a status. */
void apply_put_status(const struct apply *, json_t *status);

/* --- Snapshots --- */

struct snapshot_status {
	uint64_t index, bytes;          /* of the newest snapshot; 0: there is none */
	struct longest_lines longest;   /* of that snapshot, if this process has taken it and they are long; else 0 */
	uint64_t offered_index;         /* of the last snapshot that a peer has begun to send, or 0 */
	struct longest_lines offered_longest;   /* in its chunks so far */
	bool unsupported;               /* the machine has declared that it gives no snapshots */
	bool taking;                    /* a snapshot of this node's state is in progress */
	bool taking_to_disk;            /* and it is written to the disk, not to memory */
	uint64_t estimate, written;     /* with taking_to_disk: its expected size, and its size so far; else 0 */
	bool receiving;                 /* a peer's snapshot has arrived completely, and is not loaded yet */
	bool checking;                  /* a snapshot file is being read back to verify it */
	bool busy;                      /* a worker thread writes, installs, deletes or scrubs a file */
	uint64_t progress_ns;           /* when the snapshot that is being taken began or last grew, or 0 */
};

struct snapshot_status apply_snapshot_status(const struct apply *);
/* The estimated size of a snapshot of the applied state. */
uint64_t apply_state_bytes(const struct apply *);
/* Call in each turn.  Starts a snapshot if one is due, and advances the one that is being taken or received. */
void apply_snapshot_turn(struct apply *);
/* Requests an intact snapshot that includes all applied entries.  Poll apply_snapshot_is_ready for the result. */
void apply_request_snapshot(struct apply *);
/* True if the newest snapshot includes this index, and is neither damaged nor being checked. */
bool apply_snapshot_is_ready(const struct apply *, uint64_t index);
/*
 * Opens a snapshot that includes *index, and sets *index to that snapshot's.  If the disk has none, one is taken in
 * memory, and this returns false until it is complete.  The caller closes *fd, which is negative if the file is
 * unreadable or the index is 0.
 */
bool apply_open_snapshot(struct apply *, uint64_t *index, int *fd);
/* Starts to check the newest snapshot if its file has changed.  A damaged one is written again from memory. */
void apply_verify_snapshot(struct apply *);
/* To free space: drops the log up to this index, but not beyond the newest snapshot.  True: more could be dropped. */
bool apply_trim_log(struct apply *, uint64_t upto);
/* To free space: ends the current segment, and takes the next snapshot early.  False: none can be taken now. */
bool apply_hurry_snapshot(struct apply *);

/* --- Repairs from memory: see rewrite.h --- */

void apply_damage_found(struct apply *, const struct store_damage *);
/* Returns the description of damage that is not repaired yet, or nullptr. */
const char *apply_pending_repair(const struct apply *);

/* --- Checksums of the applied entries, which replicas compare: see checksum.h --- */

/* Call it when the cluster id has changed.  An empty node may have received the sums of another cluster. */
void apply_forget_peers(struct apply *);
/* Adds this node's checksum to a message, if it is due for that peer, and the list of outvoted.h. */
void apply_put_checksum(struct apply *, const char *dest, struct buf *message);
/* Compares the `checksum` field of a peer's message with this node's checksum. */
void apply_compare_checksum(struct apply *, struct wire_text peer, const struct wire_value *field);
/* Returns a new object with the members that differ from this node, each with an index. */
json_t *apply_checksum_differences(const struct apply *);

/* --- Checksums of the state, which replicas compare in rounds: see comparison.h --- */

#define COMPARISON_ENTRY "{\"type\":\"noop\",\"compare\":true}"

/* For a leader: true if it should propose that entry. */
bool apply_comparison_is_due(struct apply *);
/* When the next slice of the state is due to be hashed, or UINT64_MAX. */
uint64_t apply_comparison_deadline(const struct apply *);
void apply_request_comparison(struct apply *);
/* The status field `comparison`, or nullptr if none was requested. */
const char *apply_comparison_outcome(const struct apply *);

/* --- Members that differ from an agreeing majority: see outvoted.h --- */

/* Reads the `outvoted` field of a peer's message. */
void apply_read_outvoted(struct apply *, struct wire_text peer, const struct wire_value *field);
/* The first is about this node. */
bool apply_is_outvoted(const struct apply *);
bool apply_member_is_outvoted(const struct apply *, const char *name);

/* --- For the state machine and the protocol's driver, through the node_* functions of machine.h and protocol.h --- */

/* The machine has replied to the oldest submitted entry. */
void apply_machine_replied(struct apply *, uint64_t index, struct wire_text fields);
/* The machine has made progress outside a turn.  Requests a turn. */
void apply_machine_ready(struct apply *);
/* The program has not replied in time.  Returns false if the command can no longer be skipped. */
bool apply_machine_hangs(struct apply *, uint64_t index);
/* The program has crashed, or printed an invalid line. */
enum machine_verdict apply_machine_failed(struct apply *, uint64_t index);

/* Sending a snapshot: ends a message with the chunk at this offset.  Returns the next offset, or UINT64_MAX. */
uint64_t apply_put_chunk(struct apply *, struct buf *message, uint64_t index, uint64_t offset);
/* If this peer is a learner that is still catching up, keeps the log after its snapshot for longer. */
void apply_learner_replied(struct apply *, const char *peer);
/* Receiving a snapshot: decodes a chunk, and returns its length.  The next two functions refer to that chunk. */
uint32_t apply_decode_chunk(struct apply *, const struct wire_value *data);
/* The snapshot's header if the chunk starts with it, or else an empty text. */
struct wire_text apply_chunk_header(const struct apply *);
/* Writes the chunk to the file.  After the last one, a later turn installs it.  False: the transfer must restart. */
bool apply_store_chunk(struct apply *, uint64_t index, uint64_t offset, bool done);

#endif
