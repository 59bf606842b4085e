/*
 * requests: holds each client's request from its arrival until its reply.
 *
 * The path of a write at the leader:
 *   1. requests_receive adds it to the turn's batch.
 *   2. requests_propose proposes the batch.  The write then waits under the index of its entry.
 *   3. The entry is flushed by a quorum, committed (consensus.h) and applied (apply.h).
 *   4. requests_reply_ready receives the result, and puts the reply into the outbox.
 * No other path produces a successful reply to a write.  A follower forwards the write to the leader, and relays the
 * leader's reply.  While no leader is known, the write waits.
 *
 * A read is not logged.  It waits until a quorum has confirmed the leader, and until all that the leader had committed
 * is applied here (read.c).  Watches, backups, lease renewals and membership changes wait in queues of their own.
 * Each kind of waiting request is one file with a private struct: see wait_class.h.
 *
 * Invariants:
 * - A request waits in at most one queue, and gets at most one reply.  If its deadline passes, that reply is an error.
 * - A definite error ("this did not happen") is sent only for a write that no node has proposed, or that all nodes
 *   skip.  Any other write whose result is unknown gets the indefinite error code 0.
 * - A leader proposes each forwarded request at most once, however often the network delivers it.
 * - New requests are refused while NODE_REQUESTS_MAX wait.  Admin and backup requests have a separate limit.
 */
#ifndef NODE_REQUESTS_REQUESTS_H
#define NODE_REQUESTS_REQUESTS_H

#include "lib/node/space/space.h"

struct requests;

struct requests *requests_new(const struct node_env *, struct storage *, struct outbox *, struct consensus *,
			      struct apply *, struct space *);
/* Requests that still wait get no reply: call requests_expire first. */
void requests_free(struct requests *);
/* Call before the first request. */
void requests_start(struct requests *);

/* --- Input --- */

/*
 * Handles a request: replies to it, or queues it.  `line` is the parsed line that it came in, or NULL.  The body of a
 * write is not copied, and must stay valid until requests_propose has returned.
 */
void requests_receive(struct requests *, const struct origin *, struct wire_text type, struct wire_text body,
		      const struct wire_line *line);
/* Handles a peer's `forward` or `forward_ok`, with the same rule for its text.  Returns false for any other type. */
bool requests_receive_forward(struct requests *, const struct wire_line *);
/* Handles a peer's reply to `status`, which this node sends to check it.  Returns false for any other message. */
bool requests_receive_status(struct requests *, const struct wire_line *);

/* --- A turn, in this order --- */

/* Routes the requests that have waited for a leader, proposes the batch of writes, and starts to confirm the reads. */
void requests_propose(struct requests *);
/* After apply_run: runs the reads whose index is applied. */
void requests_run_reads(struct requests *);
/* Advances all other kinds of request. */
void requests_turn(struct requests *);
/* Fails the requests whose deadline is not after the current time. */
void requests_expire(struct requests *);
/* True if something has happened since requests_turn that needs another turn immediately. */
bool requests_need_turn(const struct requests *);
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

void requests_stepped(struct requests *, const struct stepped *);
void requests_state_changed(struct requests *);
void requests_reply_ready(struct requests *, uint64_t index, struct wire_text fields);
void requests_command_skipped(struct requests *, uint64_t index);
void requests_snapshot_installed(struct requests *, uint64_t index);
void requests_serve_backups(struct requests *);
bool requests_any_write_waits(const struct requests *);
bool requests_write_waits(const struct requests *, uint64_t index);
void requests_write_places(struct requests *, uint64_t index, struct kv_places *);
/* For cluster_id_changed and snapshot_progressed: makes the next requests_turn examine the waiting admin requests. */
void requests_recheck_admin(struct requests *);

/* --- For the protocol's driver, through the node_* functions of protocol.h --- */

/* The entries from this index on were removed, or one entry was replaced.  Another node may still commit them. */
void requests_truncated(struct requests *, uint64_t from);
void requests_entry_replaced(struct requests *, uint64_t index);
/* The protocol answers one of its own requests.  A number that no longer waits is ignored. */
void requests_protocol_reply(struct requests *, uint64_t number, struct wire_text fields);
void requests_protocol_error(struct requests *, uint64_t number, enum wire_code, const char *text);

#endif
