/*
 * space: keeps a node alive when its disk or its memory fills up.  It decides which writes, messages and snapshots fit.
 *
 * All modules of this directory use these terms:
 *
 *     room            the bytes that a node can still accept for a purpose, such as its state, its log or a snapshot
 *     margin          the bytes by which one write may exceed the room for the state; the disk and the memory each have one
 *     low             a node that has used up its room for the state, and refuses writes that can grow it
 *     stalled         a follower that has stopped following the log, because entries, a reply or a snapshot did not fit
 *
 *   of the disk:
 *     headroom        the free space beyond what the next snapshot and the moving of old registers need
 *     reserve file    a file that holds back some space, and that shrinks when the disk is otherwise full
 *     floor           the last few kilobytes, which clients' writes never use
 *     exhausted       a node that is short of headroom, and has no way to free more
 *
 *   of the memory:
 *     budget reserve  the part of the budget beyond the state's limit (lib/node/kit/budget.h)
 *     ceiling         the size, within the budget reserve, up to which a follower or an acceptor lets its state grow
 *     peak            the memory that a long request needs while it is handled: its copies, and a transaction's operations
 *     claim           the memory that a leader sets aside for a write's stored reply and timers, until the entry is applied
 *
 * As the headroom shrinks, the node
 *
 *  1. drops the log before its snapshot, and takes the next snapshot early.  Writes wait until that is done (compaction.h);
 *  2. becomes low once it is exhausted;
 *  3. refuses all writes, or as a follower stalls, once the log has used up the reserve file too.
 *
 * The memory budget also limits the room for the state (memory.h).  A leader applies the same rules to the quorum that has the
 * most room (quorum.h).  A follower outside that quorum stalls already when entries would use the room for a snapshot, so that
 * it can return with one (followers.h).  lib/modules has the order of the modules.
 *
 * Invariants:
 * - The log grows only into space that was free at the last measurement, and the floor remains for elections (verdict.h).
 * - Writes wait for a follower for at most one election timeout per snapshot.
 * - This module decides only whether a write is proposed or a message is dropped, never whether an entry is committed.
 */
#ifndef NODE_SPACE_SPACE_H
#define NODE_SPACE_SPACE_H

#include "lib/node/apply/apply.h"
#include "lib/node/space/types.h"

struct space;

struct space *space_new(const struct node_env *, struct storage *, const struct outbox *, struct consensus *, struct apply *);
void space_free(struct space *);
/* Makes the first measurement.  Call it when the directory is loaded. */
void space_start(struct space *);
/* Call once per turn, after the turn's writes were proposed.  Frees space if it is short. */
void space_turn(struct space *);
/* Also sets the limits that follow from the spare memory.  Call it while the directory is being loaded. */
void space_measure_memory(struct space *);
/* Adds the fields of the disk and of the memory to a status. */
void space_put_status(struct space *, json_t *status);

/* --- Writes --- */

/* A quick test.  False if every write of this length is accepted, so that space_admit need not be called. */
bool space_is_scarce(struct space *, struct space_batch, size_t len);
/* A client's id comes from client_id_of.  It is CLIENT_UNNAMED if it is not known. */
struct space_write space_write_of(const struct space *, uint64_t client, size_t len, bool grows);
/* Decides whether the write may be proposed. */
enum space_verdict space_admit(struct space *, struct space_batch, struct space_write);
/* While this is true, call the second function after each applied command. */
bool space_follows_growth(const struct space *);
void space_note_applied(struct space *, uint64_t client);
/* True if a named client has recently added to a store that is nearly full. */
bool space_has_added(const struct space *, uint64_t client);
/* Counts bytes that a client adds without a command, which are those of registers. */
void space_note_growth(struct space *, uint64_t client, int64_t bytes);
/* Call after space_admit has accepted a write.  Claims the memory of its stored reply and of its timers. */
enum space_verdict space_claim(struct space *, struct space_batch, struct wire_text body);
/*
 * Decides whether the memory suffices for the peak of a request of any kind.  A write at a leader also needs that memory on a quorum,
 * and only such a write can get SPACE_WAIT.
 */
enum space_verdict space_admit_peak(struct space *, struct space_batch, struct wire_text body, bool is_write);
/* For a request that was too long to be received.  SPACE_WAIT: the leadership is moving, so that the request can go to another node. */
enum space_verdict space_admit_oversized(struct space *, size_t len);
/* Appends the text of the error after SPACE_REFUSE from either function, and a NUL byte. */
void space_put_request_refusal(const struct space *, struct buf *text);
/* False if the write would not fit even if the state were smaller by `freed` bytes of a snapshot. */
bool space_could_admit(const struct space *, struct space_write, int64_t freed);
/* True from a SPACE_WAIT until it is worth asking again. */
bool space_is_freeing(const struct space *);
/* Appends the text of the error for SPACE_REFUSE, which names the nodes without room, and a NUL byte. */
enum wire_reason space_put_refusal(const struct space *, struct space_write, struct buf *text);
/* True if an internal entry or record of this size fits, such as a lease's expiry.  It may use half of the floor. */
bool space_log_fits(const struct space *, size_t bytes);
/* By how many bytes the log can grow without using the floor. */
int64_t space_log_room(const struct space *);

/* --- Paxos registers --- */

/* True if records of this size fit without the room for the next snapshot. */
bool space_register_fits(struct space *, size_t bytes);
/* The same.  If they do not fit, the node tries to free that much.  `grows`: they make a value larger. */
bool space_admit_register(struct space *, size_t bytes, bool grows);
/* True if a quorum of the acceptors has the memory for a new value of this length. */
bool space_register_fits_quorum(const struct space *, size_t len);
/* False if a message with values of this length should be left out, because the peer has no memory for them. */
bool space_may_send_register(const struct space *, const char *peer, size_t len);
/* True if the memory has room for a register without a value. */
bool space_register_may_be_added(const struct space *);
/* True if this old record may be written again, so that its segment can be dropped. */
bool space_may_move_register(const struct space *, struct store_pos record, size_t bytes);
/* True once after the node has ended a segment in order to move the oldest register. */
bool space_take_register_move(struct space *);

/* --- Peers --- */

/* True if a message of the protocol has to be dropped, because its content cannot be stored. */
bool space_must_drop(struct space *, const struct wire_line *);
/* A message of the protocol was too long to be received. */
void space_note_oversized(struct space *, struct wire_text sender, size_t len, bool has_entries);
/* False if the next entry's reply exceeds the memory.  The node is then stalled until it calls apply_resume. */
bool space_may_apply(struct space *, struct wire_text entry);
bool space_is_stalled(const struct space *);
/* Adds this node's room to a message, unless it has plenty. */
void space_put_room(struct space *, const char *peer, struct buf *message);
/* Stores the SPACE_FIELD_NAMES of a peer's message.  If they are absent, the peer has plenty of room. */
void space_note_room(struct space *, struct wire_text peer, const struct wire_value field[SPACE_FIELDS]);
/* True if a report would end with a message that lacks such fields, so that space_note_room must see that one too. */
bool space_has_reports(const struct space *);
/* False if a message with entries should be left out, because the peer has no room for them. */
bool space_may_send_entries(struct space *, const char *peer);
/* The same for the chunks of the newest snapshot. */
bool space_may_send_snapshot(const struct space *, const char *peer);
/* False if a request for a peer's entries should be left out, because they would use the room for a snapshot. */
bool space_may_fetch_entries(const struct space *);

/* --- Snapshots --- */

/* Is there room for a whole snapshot, and is no retry pending? */
bool space_snapshot_fits(const struct space *);
/* The same, but false while a long flush of the log may need that room temporarily. */
bool space_snapshot_may_start(const struct space *);
/* True if no snapshot is in progress, and none can start before space is added. */
bool space_snapshot_is_blocked(const struct space *);
/* Why it is blocked.  The files of a volatile node count towards its memory. */
enum wire_reason space_snapshot_reason(const struct space *);
/* Call before each write to a snapshot file.  `received` is the size so far of a peer's snapshot.  False: abandon the file. */
bool space_snapshot_may_write(struct space *, uint64_t received, size_t bytes);
/* A snapshot was completed or abandoned with this many bytes.  `estimate` is 0 for a received one. */
void space_snapshot_ended(struct space *, uint64_t estimate, uint64_t bytes, bool complete);
/* The memory that all open backups may hold together. */
uint64_t space_memory_for_backups(const struct space *);

/* --- Shortages --- */

/* A quick test.  False if this node is not low, and no peer has reported little room. */
bool space_has_shortage(const struct space *);
/* True if this node has begun to free disk space, or its disk lacks the room for a peer's snapshot or for this many bytes. */
bool space_lacks_disk(const struct space *, int64_t bytes);
/* True if this leader or its best quorum is low, so that further growth may leave no room for a snapshot. */
bool space_is_low(struct space *);
/*
 * True if only a minority's disks lack the room for this write, so that it will soon fit without any loss of state.  Either
 * the leadership is about to move to a node with room, or the member that completes a quorum with room is only briefly silent.
 */
bool space_lack_is_of_minority(struct space *, struct space_write);
/* True if this node has recently given up the leadership for a write that it lacked the room for, and would have to again. */
bool space_is_unfit_to_lead(const struct space *);
/* The state may grow by this much on a low node before it endangers the next snapshot. */
int64_t space_tolerated_growth(const struct space *);
/* The fewest bytes by which the state must shrink for its snapshot to fit a stalled follower.  0: no follower needs that. */
int64_t space_follower_shortfall(const struct space *);

#endif
