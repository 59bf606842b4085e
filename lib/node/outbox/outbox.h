/*
 * outbox: buffers every line that the node sends, and holds back a message until the records that it depends on are
 * durable.
 *
 * A follower's "I have stored this entry", or a vote, is a promise that must survive a crash.  The protocol appends the
 * record first, and then sends such a message with `after_flush`.  It does the same when it repeats an acknowledgment,
 * because the original record may not be durable yet.  The outbox puts each line into one of three buffers:
 *
 *     next flush      after_flush, and some record is still pending (see storage.h)
 *         |           outbox_flush_starting moves the lines to the next buffer
 *     running flush   after_flush, nothing is pending, and a flush is running
 *         |           outbox_flush_finished moves the lines to the next buffer
 *     ready           after_flush, and all records are durable; or not after_flush.  Only this buffer is written
 *
 * A reply to a client is ready immediately.  The reply to a write needs no flush of its own, because it is produced only
 * after a quorum has flushed the write (consensus.h, apply.h).
 *
 * Invariants:
 * - An after_flush message becomes ready only when every record that was appended before it is durable.
 * - The lines of one buffer keep their order.  A ready line may overtake a held one.
 * - The buffers hold at most NODE_OUTPUT_BYTES_MAX together.  A message or reply beyond that is dropped and counted,
 *   as if the network had lost it.
 */
#ifndef NODE_OUTBOX_OUTBOX_H
#define NODE_OUTBOX_OUTBOX_H

#include "lib/node/kit/origin.h"
#include "lib/node/storage/storage.h"

struct outbox;

/* The outbox calls each hook synchronously, when a message to a peer is completed. */
struct outbox_hooks {
	/* Appends the fields that every message between nodes can carry, such as the cluster id. */
	void (*put_common_fields)(struct node *, const char *dest, struct buf *message);
	/*
	 * The message is so long that it will delay the heartbeats behind it.  Writes whole lines that warn the peers.
	 * They are sent before the message.
	 */
	void (*announce_long_line)(struct node *, size_t bytes, struct buf *lines);
};

struct outbox *outbox_new(const struct node_env *, const struct outbox_hooks *, const struct storage *);
/* Lines that were not written are lost. */
void outbox_free(struct outbox *);

/* --- Messages to peers --- */

/*
 * Starts a message.  Append the fields of its body to the returned buffer, starting with `"type":`, and then call
 * outbox_end.  `dest` must stay valid until then, and no other line may be started in between.
 */
struct buf *outbox_begin(struct outbox *, const char *dest, bool after_flush);
void outbox_end(struct outbox *);
/* Sends a message whose fields are known in advance, without waiting for a flush. */
void outbox_send(struct outbox *, const char *dest, const char *fields);

/* Call these from the storage hooks of the same names. */
void outbox_flush_starting(struct outbox *);
void outbox_flush_finished(struct outbox *);

/* --- Lines to clients --- */

/*
 * Replies to a request.  `fields` is the body without its braces, starting with `"type":`.  If the request was already
 * sent to an earlier leader, an error that would mean "this did not happen" is replaced with code 0, which means
 * "this may or may not have happened" (an indefinite error).
 */
void outbox_reply(struct outbox *, const struct origin *, struct wire_text fields);
void outbox_reply_error(struct outbox *, const struct origin *, enum wire_code, const char *text);
/* As outbox_begin and outbox_end, for a line to a client.  The second returns its length, or 0 if it was dropped. */
struct buf *outbox_begin_to_client(struct outbox *, struct wire_text client);
size_t outbox_end_to_client(struct outbox *);
/* Adds a complete line, which is exempt from the limit. */
void outbox_add_line(struct outbox *, const struct buf *line);

/* --- Forwarding: the requests of a turn share one message, and so do the replies (see requests/forward.c) --- */

/* A request that this node forwards to the leader. */
struct outbox_forward {
	const char *leader;
	uint64_t epoch;                 /* the leader's Raft term or Paxos round */
	uint64_t process;               /* a random id of this process, which the reply repeats */
	uint64_t number;                /* of the request, unique within that process */
	struct wire_text body;
};

void outbox_forward(struct outbox *, const struct outbox_forward *);
/* Returns a forwarded request to its sender without a reply, because this node cannot propose it. */
void outbox_return_request(struct outbox *, const struct origin *);
/* Call once per turn, with the current epoch.  Makes the collected requests and replies ready. */
void outbox_send_forwards(struct outbox *, uint64_t epoch);

/* --- Writing --- */

/* The ready lines.  The text is valid until the outbox changes. */
struct wire_text outbox_ready(const struct outbox *);
/* Writes the ready lines.  Returns 0 if all were written, or else an errno value.  After EAGAIN the rest stays ready. */
int outbox_write(struct outbox *, int fd);
/* Drops the ready lines. */
void outbox_discard(struct outbox *);

#endif
