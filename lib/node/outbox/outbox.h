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
 * A message with data, such as entries, goes through a lane of its peer's link (lib/core/flow).  It waits there while
 * the link is full, and leaves in fragments if it is long.  All other messages are urgent, and overtake it.
 *
 * Invariants:
 * - An after_flush message becomes ready only when every record that was appended before it is durable.
 * - The lines of one buffer keep their order.  A ready line may overtake a held one.
 * - The buffers hold at most NODE_OUTPUT_BYTES_MAX together, or their share of the budget.  A message or reply beyond that is
 *   dropped and counted, as if the network had lost it.  Each lane of each peer has a similar limit to itself.
 */
#ifndef NODE_OUTBOX_OUTBOX_H
#define NODE_OUTBOX_OUTBOX_H

#include "lib/base/clock.h"
#include "lib/node/kit/lane.h"
#include "lib/node/kit/origin.h"
#include "lib/node/outbox/fragment.h"
#include "lib/node/storage/storage.h"

struct outbox;

/* The outbox calls each hook synchronously. */
struct outbox_hooks {
	/* Appends the fields that every message between nodes can carry, such as the cluster id. */
	void (*put_common_fields)(struct node *, const char *dest, struct buf *message);
	/* The incomplete messages of a member have a limit of their own.  Those of all other senders share one. */
	bool (*is_member)(struct node *, const char *name);
	/* The messages to a refused peer are dropped. */
	bool (*is_refused)(struct node *, const char *name);
};

struct outbox *outbox_new(const struct node_env *, const struct outbox_hooks *, const struct storage *);
/* Lines that were not written are lost. */
void outbox_free(struct outbox *);

/* --- Messages to peers --- */

/*
 * Starts a message.  Append the fields of its body to the returned buffer, starting with `"type":`, and then call
 * outbox_end or outbox_ship.  `dest` must stay valid until then, and no other line may be started in between.
 */
struct buf *outbox_begin(struct outbox *, const char *dest, bool after_flush);
void outbox_end(struct outbox *);
void outbox_ship(struct outbox *, const struct shipment *);
/* Ends a leader's message that has only its commit index.  It may be delayed or replaced: see commit_notice.h. */
void outbox_end_commit_notice(struct outbox *);
/* Sends a message whose fields are known in advance, without waiting for a flush. */
void outbox_send(struct outbox *, const char *dest, const char *fields);

/* Call these from the storage hooks of the same names. */
void outbox_flush_starting(struct outbox *);
void outbox_flush_finished(struct outbox *);

/* --- Links --- */

/* Call at the end of each turn, and at the deadline.  Makes the acknowledgments and the messages ready that are due. */
void outbox_run_links(struct outbox *);
uint64_t outbox_links_deadline(const struct outbox *);
/* True if outbox_run_links has to be called again once the ready lines are written. */
bool outbox_links_have_more(const struct outbox *);
/* At the end of the input: makes the delayed notices ready, and the messages that the windows allow. */
void outbox_finish_links(struct outbox *);

/* Each fragment states whether its sender leads at the time when the fragment leaves. */
void outbox_set_leading(struct outbox *, bool leads);

/* The effect of a line on a link.  Sets of lanes have one bit per lane. */
struct link_news {
	const char *why;                /* not nullptr: the line is malformed */
	unsigned arrived;               /* the lane in which new data has arrived */
	unsigned acknowledged;          /* the lanes in which the peer has acknowledged new data */
	bool leads;                     /* data has arrived, and its sender was the leader when it left */
};
/* Handles a fragment or an acknowledgment.  Returns false for any other message. */
bool outbox_receive(struct outbox *, const struct wire_line *, struct link_news *);
/* Call after outbox_receive, until it returns false.  Returns the lines that the peer's fragments have completed. */
bool outbox_next_delivery(struct outbox *, struct wire_text peer, struct flow_delivery *);
/* Replies, and returns true, if the request asks whether this node understands fragments. */
bool outbox_answer_query(struct outbox *, const struct wire_line *);

/* As flow_sender_find and flow_sender_wants_more. */
struct flow_transit outbox_in_transit(const struct outbox *, const char *peer, enum lane, uint64_t subject,
				      uint64_t position);
bool outbox_wants_more(const struct outbox *, const char *peer, enum lane);
/* Sends the requested piece unless it is in transit, and as many later pieces as the link needs. */
void outbox_transfer(struct outbox *, const struct transfer *);
/* While paused, the forwarded requests that wait for a link stay in their lane. */
void outbox_pause_forwards(struct outbox *, bool is_paused);
/* Drops the unsent messages of a lane.  A null peer means all peers. */
void outbox_cancel(struct outbox *, const char *peer, enum lane);
/* See flow_sender_cancel_after. */
void outbox_cancel_after(struct outbox *, const char *peer, enum lane, uint64_t subject, uint64_t end);
/* For all peers: see flow_sender_expire_unlabelled. */
void outbox_expire_unlabelled(struct outbox *, enum lane);
/* See flow_sender_measure. */
void outbox_measure_link(struct outbox *, const char *peer);
void outbox_measure_idle_links(struct outbox *);
/* The network reports the peer as down. */
void outbox_peer_down(struct outbox *, const char *peer);
/* When the peer last acknowledged fragments of the lane, or a line left the lane's queue.  0: never. */
uint64_t outbox_delivered_ns(const struct outbox *, const char *peer, enum lane);
/* The same for the two lanes that carry entries and snapshots. */
static inline uint64_t outbox_entries_delivered_ns(const struct outbox *outbox, const char *peer)
{
	return later(outbox_delivered_ns(outbox, peer, LANE_ENTRIES), outbox_delivered_ns(outbox, peer, LANE_TRANSFERS));
}

struct flow_load outbox_link_load(const struct outbox *, const char *peer, enum lane);
/* Over all links: the highest rate, and whether the lane holds any message. */
uint64_t outbox_highest_rate(const struct outbox *);
bool outbox_lane_waits(const struct outbox *, enum lane);
/* When a new fragment of the lane last arrived from the peer.  0: never. */
uint64_t outbox_arrived_ns(const struct outbox *, const char *peer, enum lane);

/* --- Lines to clients --- */

/*
 * Replies to a request.  `fields` is the body without its braces, starting with `"type":`.  If the request was already
 * sent to an earlier leader, an error that would mean "this did not happen" is replaced with code 0, which means
 * "this may or may not have happened" (an indefinite error).
 */
void outbox_reply(struct outbox *, const struct origin *, struct wire_text fields);
void outbox_reply_error(struct outbox *, const struct origin *, enum wire_code, const char *text);
/* Error 11 with a reason. */
void outbox_reply_unavailable(struct outbox *, const struct origin *, enum wire_reason, const char *text);
/* Any error.  Unless `field` is nullptr, the reply also has that field with the number. */
void outbox_reply_failure(struct outbox *, const struct origin *, struct wire_failure, const char *field, uint64_t number);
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
	bool needs_version_4;           /* a leader that ignores its new fields must not run it: see requests/forward.c */
};

void outbox_forward(struct outbox *, const struct outbox_forward *);
/* The bytes by which the requests on their way to the leader exceed the limit of their lane. */
uint64_t outbox_forward_excess(const struct outbox *, const char *leader);
/* Returns a forwarded request to its sender without a reply, because this node cannot propose it. */
void outbox_return_request(struct outbox *, const struct origin *);
/* Call once per turn, with the current epoch.  Makes the collected requests and replies ready. */
void outbox_send_forwards(struct outbox *, uint64_t epoch);

/* --- Writing --- */

/* The ready lines.  The text is valid until the outbox changes. */
struct wire_text outbox_ready(const struct outbox *);
/* True if so much is unread that only one more long line fits.  Replies that can wait should do so. */
bool outbox_is_backed_up(const struct outbox *);
/* Writes the ready lines.  Returns 0 if all were written, or else an errno value.  After EAGAIN the rest stays ready. */
int outbox_write(struct outbox *, int fd);
/* Drops the ready lines. */
void outbox_discard(struct outbox *);

#endif
