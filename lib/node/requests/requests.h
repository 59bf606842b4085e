/*
 * requests: holds each client's request from its arrival until its reply.
 *
 * The path of a write at the leader:
 *   1. requests_receive adds it to the turn's batch.
 *   2. requests_propose proposes the batch.  The write then waits under the index of its entry.
 *   3. The entry is flushed by a quorum, committed (consensus.h) and applied (apply.h).
 *   4. requests_reply_ready receives the result, and puts the reply into the outbox.
 * No other path produces a successful reply to a write of the state machine.  A follower forwards the write to the
 * leader, and relays the leader's reply.  While no leader is known, the write waits.
 *
 * Paxos registers are not entries.  The protocol answers those requests itself (protocol_request.c), after a quorum of
 * acceptors has flushed the value.  Their acknowledgments wait in the outbox just as those for entries do.
 *
 * A read is not logged.  It waits until a quorum has confirmed the leader, and until all that the leader had committed
 * is applied here (read.c).  Watches, backups, lease renewals and the admin requests (join, leave, transfer and
 * snapshot) have state of their own.  Each kind of request is one file with a private struct: see wait_class.h.
 *
 * Invariants:
 * - A request waits in at most one queue, and gets at most one reply, though an error can end a watch later.
 * - A request that still waits at its deadline gets an error.  That is --request-timeout after its arrival, or twelve
 *   times as long for a join, leave, transfer or backup that has started.  While the data that a request waits for is
 *   crossing a slow link, its timeout starts again (progress.h).
 * - A definite error ("this did not happen") is sent only for a write that no node has proposed, or that all nodes
 *   skip.  Any other write whose result is unknown gets the indefinite error code 0.
 * - A leader proposes each forwarded request at most once, however often the network delivers it.
 * - New requests are refused while NODE_REQUESTS_MAX wait, or while their bytes exceed their share of the memory.  Under
 *   rights, the clients that hold little can use a reserve (kit/ledger.h).  The queues of admin requests and of backups do
 *   not count, and have a limit of their own.  A backup does count while it waits as a read.
 */
#ifndef NODE_REQUESTS_REQUESTS_H
#define NODE_REQUESTS_REQUESTS_H

#include "lib/node/space/space.h"

#define ERROR_TOO_DEEP "the request is nested too deeply: the limit is 100 levels"

struct requests;

struct requests *requests_new(const struct node_env *, struct storage *, struct outbox *, struct consensus *,
			      struct apply *, struct space *);
/* Requests that still wait get no reply: call requests_expire first. */
void requests_free(struct requests *);
/* Call before the first request. */
void requests_start(struct requests *);

/* --- Input --- */

/*
 * Handles a request: replies to it, or queues it.  `line` is the parsed line that it came in, or nullptr.  The body of a
 * write, a forwarded one too, is not copied, and must stay valid until requests_propose has returned.
 */
void requests_receive(struct requests *, const struct origin *, struct wire_text type, struct wire_text body,
		      const struct wire_line *line);
/* The same for a write that is already parsed. */
struct plain_write;
void requests_receive_plain_write(struct requests *, const struct origin *, struct wire_text body, const struct plain_write *);
/* Refuses or returns a request of this length, of which the node could receive only the start. */
void requests_receive_oversized(struct requests *, const struct origin *, size_t len);
/* The same for the first request of a peer's `forward`.  The line has that request without its content. */
void requests_receive_oversized_forward(struct requests *, const struct wire_line *, size_t len);
/* Handles a peer's message with forwarded requests, or with replies to them.  Returns false for any other type. */
bool requests_receive_forward(struct requests *, const struct wire_line *);
/* Handles a peer's reply to `status`, which this node sends to check it.  Returns false for any other message. */
bool requests_receive_status(struct requests *, const struct wire_line *);

/* --- The preferred leader: see preference.h --- */

/* Adds this node's fields to a message for a peer. */
void requests_put_priority(struct requests *, const char *dest, struct buf *message);
/* Call for each line of a peer, before the protocol handles it.  The line's field `priority` may be absent. */
void requests_read_priority(struct requests *, const struct wire_line *, const struct wire_value *priority);
/* True while this node transfers the leadership because of the target's priority. */
bool requests_transfers_for_priority(const struct requests *);

/* --- Slow links: see slow_leader.h --- */

/* As the first two functions above, for the field `links`.  Read it before the priority. */
void requests_put_links(struct requests *, const char *dest, struct buf *message);
void requests_read_links(struct requests *, const struct wire_line *, const struct wire_value *links);

/* --- A turn, in this order --- */

/* Routes the requests that have waited for a leader, proposes the batch of writes, and starts to confirm the reads. */
void requests_propose(struct requests *);
/* After apply_run: runs the reads whose index is applied. */
void requests_run_reads(struct requests *);
/* Advances all other kinds of request. */
void requests_turn(struct requests *);
/* Fails the requests whose deadline is not after the current time.  Only at an exit may a batch be waiting. */
void requests_expire(struct requests *);
/* True if something has happened since requests_turn that needs another turn immediately. */
bool requests_need_turn(const struct requests *);
/* The number and memory of the watches, and their limits. */
struct watch_usage {
	size_t count, count_max, bytes, bytes_max;
	const char *last_canceled;      /* the sender whose watch last ended at a limit, or "" */
};
struct watch_usage requests_watch_usage(const struct requests *);
/* Once the outbox is empty: sends events to the watches that are behind.  True: another turn would send more. */
bool requests_catch_up_watches(struct requests *);

/* When a turn is due at the latest, or UINT64_MAX. */
uint64_t requests_deadline(const struct requests *);
/* The earliest deadline of the requests that the protocol answers itself.  The protocol needs a tick at that time. */
uint64_t requests_protocol_deadline(const struct requests *);
/* The number of requests that count against NODE_REQUESTS_MAX. */
size_t requests_count(const struct requests *);
/* Returns a new object with the fields of `status_ok`. */
json_t *requests_status(struct requests *);

/* --- For the hooks of the same names in consensus.h and apply.h --- */

/* Tracks the changes of leader and configuration that admin requests wait for. */
void requests_stepped(struct requests *, const struct stepped *);
/* Sends the new changes to the watches. */
void requests_state_changed(struct requests *);
bool requests_any_watch(const struct requests *);
/* Replies to the write that waits for this command, if there is one.  The second replies with a definite error. */
void requests_reply_ready(struct requests *, uint64_t index, uint32_t position, struct wire_text fields);
void requests_command_skipped(struct requests *, uint64_t index);
/* Fails the writes up to this index as indefinite, and ends all watches. */
void requests_snapshot_installed(struct requests *, uint64_t index);
/* Starts the backups whose snapshot is ready. */
void requests_serve_backups(struct requests *);
/* Queries about the proposed writes that have no reply yet. */
bool requests_any_write_waits(const struct requests *);
bool requests_write_waits(const struct requests *, uint64_t index);
void requests_write_places(struct requests *, uint64_t index, struct kv_places *);
/* For cluster_id_changed and snapshot_progressed: makes the next requests_turn examine the waiting admin requests. */
void requests_recheck_admin(struct requests *);

/* --- For the protocol's driver, through the node_* functions of protocol.h --- */

/* The entries from this index on were removed, or one entry was replaced.  Another node may still commit them. */
void requests_truncated(struct requests *, uint64_t from);
void requests_entry_replaced(struct requests *, uint64_t index);
/* True if those requests are postponed at their deadlines, so that the protocol must not abandon them. */
bool requests_protocol_progresses(struct requests *);
/* The protocol answers one of its own requests.  A number that no longer waits is ignored. */
void requests_protocol_reply(struct requests *, uint64_t number, struct wire_text fields);
void requests_protocol_error(struct requests *, uint64_t number, struct wire_failure);

/* --- An outvoted node: see handover.h --- */

/* Call it whenever the protocol wants to send a snapshot. */
bool requests_may_send_snapshot(struct requests *);
/* True while the messages of peers must be dropped. */
bool requests_is_withdrawn(const struct requests *);

#endif
