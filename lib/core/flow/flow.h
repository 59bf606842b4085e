/*
 * flow: flow control between two nodes.  A sender and a receiver carry long messages in fragments.
 *
 * The network has one queue per direction, so a heartbeat waits for all bytes that were sent before it.  The sender
 * therefore keeps messages in a queue of its own, and limits the bytes in flight to a window: about what the link has
 * been seen to deliver in one round trip (window.h).  Urgent messages, such as heartbeats, bypass this module.
 *
 * Each message belongs to a lane.  A lane keeps its order, and the lanes share the window equally.  Only a message
 * that waits at a closed gate is overtaken, so that a hung disk delays nothing that needs no flush.
 *
 *     a short message   is sent whole, unchanged and once.  The network may lose it.  Between long messages on a link that
 *                       loses or reorders, it is treated as a long one.
 *     a long message    is cut into fragments.  All fragments to one peer are numbered, and form a stream.  The
 *                       receiver acknowledges them, and delivers each message once and in order.
 *     a probe           is a fragment without data.  Its acknowledgment shows that the bytes before it have left the
 *                       network.  Probes follow a burst of short messages, and are repeated while the peer is silent.
 *
 * Invariants:
 * - A delivered message is exactly a message that was queued.  It may be delivered twice if the receiver restarts.
 * - A fragment is sent again only if a later one was acknowledged.  Silence alone repeats no data.
 * - Below FLOW_UNMEASURED_RATE, short messages cause no probe, unless the caller requests one.
 * - No limit is shared between trusted peers, so the data of a slow or dead peer never displaces that of another.
 * - A receiver holds at most `partial_bytes`, and so do all untrusted receivers together.  A message beyond that is lost.
 * - All receivers together also keep to `memory_bytes`.  They report the start of a message for which that is too little.
 *
 * The module has no I/O and no clock, and treats messages as UTF-8 text.  It aborts if memory runs out.
 */
#ifndef FLOW_FLOW_H
#define FLOW_FLOW_H

#include <stddef.h>
#include <stdint.h>

enum {
	FLOW_LANES = 4,
	FLOW_RANGES_MAX = 64,           /* in an acknowledgment */
	FLOW_SPAN_MAX = 8192,           /* fragments from the first unacknowledged one on */
	FLOW_UNMEASURED_RATE = 125000,  /* bytes per second */
	FLOW_START_BYTES = 1024,        /* that are reported of a message without memory */
};

/* The memory of incomplete messages.  `early` is the part of `bytes` that waits for earlier fragments. */
struct flow_usage { size_t bytes, early; };

/* The settings and totals that all senders and receivers of a node share. */
struct flow {
	size_t short_bytes;             /* the longest short message */
	size_t fragment_bytes;          /* the least; at least 4.  A fast link gets fragments of up to 8 times this */
	size_t window_bytes;            /* the window of a link that has not been measured recently */
	size_t message_bytes;           /* the longest message that a receiver accepts */
	size_t partial_bytes;
	/*
	 * The longest message for which there is memory now, or 0 for any.  Concurrent messages may take half as much again, and so
	 * may the fragments that arrive early.  A message of up to a quarter of this length is always accepted.
	 */
	size_t memory_bytes;
	uint64_t retry_ns;              /* at most, between the probes to a silent peer */
	uint64_t reorder_max_ns;        /* a fragment that others have overtaken counts as lost after at most this delay; it also bounds the first probe */
	uint64_t abandon_ns;            /* the messages to a peer that is silent for this long are dropped */
	unsigned paused_lanes;          /* one bit each; the messages that wait in them stay there */
	uint64_t next_id;               /* for streams and receivers.  Start it at a random number above 0 */

	struct flow_usage held;         /* the total of all receivers */
	struct flow_usage untrusted;    /* the total of the receivers that are not trusted */
};

struct flow_fragment {
	uint64_t stream, seq;
	unsigned lane;
	size_t offset, total;           /* the position of `data` in its message, and the length of that message */
	const char *data;               /* whole characters */
	size_t len;                     /* 0: a probe, which has only `stream` and `seq` */
};

struct flow_ack {
	uint64_t stream;
	uint64_t receiver;              /* changes when the receiver has lost its state */
	uint64_t next;                  /* all earlier fragments have arrived */
	size_t ranges;
	struct flow_range { uint64_t first, last; } range[FLOW_RANGES_MAX];    /* later fragments that have arrived */
};

/* --- The sender --- */

/*
 * Describes the content of a message that the caller repeats if necessary: see flow_sender_find.  If the peer restarts
 * after an outage, it may need something else, so the sender drops the messages with a label.
 */
struct flow_label {
	uint64_t subject;               /* such as "the log" or "snapshot 7"; 0: none */
	uint64_t first, end;            /* the message covers the positions from `first` up to, but without, `end` */
};

struct flow_message {
	const char *text;
	size_t len;
	unsigned lane;
	struct flow_label label;
	bool tracked;                   /* cut it even on a fast link, so that it is found until it has arrived */
	bool expires;                   /* until it starts, it is dropped after `abandon_ns`, or for the next one of its subject */
	uint64_t gate;                  /* it waits until flow_sender_open_gate has reached this number */
};

struct flow_output {
	enum {
		FLOW_WHOLE,             /* send fragment.data as it is */
		FLOW_FRAGMENT,
	} kind;
	struct flow_fragment fragment;  /* its data is valid until the next call */
};

struct flow_sender;

struct flow_sender *flow_sender_new(struct flow *);
void flow_sender_free(struct flow_sender *);

/* Returns true if the caller must send the message now, as it is.  Otherwise the sender has queued a copy. */
bool flow_sender_offer(struct flow_sender *, const struct flow_message *, uint64_t now_ns);
/* Returns the next thing to send.  Call it until it returns false, after any input and at the deadline. */
bool flow_sender_next(struct flow_sender *, uint64_t now_ns, struct flow_output *);
/* Valid after flow_sender_next has returned false.  UINT64_MAX: nothing is due. */
uint64_t flow_sender_deadline(const struct flow_sender *);

/* Returns the lanes whose fragments are newly acknowledged, one bit each. */
unsigned flow_sender_ack(struct flow_sender *, const struct flow_ack *, uint64_t now_ns);
/* The peer may have restarted, and would then discard a whole window.  Makes the window as small as that of a new link. */
void flow_sender_slow_start(struct flow_sender *);
/* Sends a probe after the short messages so far, whatever their rate.  The second does so unless a fragment is in flight. */
void flow_sender_measure(struct flow_sender *);
void flow_sender_measure_if_idle(struct flow_sender *);
/* Data has arrived from the peer, so its acknowledgments may wait in a queue. */
void flow_sender_note_reverse_data(struct flow_sender *, uint64_t now_ns);
void flow_sender_open_gate(struct flow_sender *, uint64_t gate);
/* Drops the messages of a lane that are not sent completely, and forgets the labels of the others. */
void flow_sender_cancel(struct flow_sender *, unsigned lane);
/* The same for the messages after the one whose label has this subject and end, or for all if there is none. */
void flow_sender_cancel_after(struct flow_sender *, unsigned lane, uint64_t subject, uint64_t end);
/* Drops only the messages that can expire, have no label and have not started. */
void flow_sender_expire_unlabelled(struct flow_sender *, unsigned lane);

/* A message is in transit while it is queued, or has fragments that are not acknowledged. */
struct flow_transit {
	uint64_t end;                   /* the first position, from the given one on, that is not in transit */
	bool later;                     /* some position after `end` is in transit */
};
struct flow_transit flow_sender_find(const struct flow_sender *, unsigned lane, uint64_t subject, uint64_t position);
/* The memory that the lane's messages use.  The caller limits it. */
size_t flow_sender_bytes(const struct flow_sender *, unsigned lane);
/* True if the lane needs more long messages to keep the link busy for a round trip. */
bool flow_sender_wants_more(const struct flow_sender *, unsigned lane);
/* When a fragment of the lane was last acknowledged, or a message left its queue.  0: never. */
uint64_t flow_sender_progress_ns(const struct flow_sender *, unsigned lane);

struct flow_load {
	uint64_t delivered, rate;       /* of all lanes: the acknowledged bytes, in total and per second recently */
	uint64_t capacity;              /* the rate in the time that messages have waited; 0 if that was less than half */
	bool is_lossy;                  /* it has recently lost or reordered fragments */
	size_t unsent, largest;         /* of one lane: the bytes that wait for the window, and the most of them in one message */
	size_t first;                   /* the whole length of its first waiting message */
};
struct flow_load flow_sender_load(const struct flow_sender *, unsigned lane, uint64_t now_ns);

/* --- The receiver --- */

struct flow_receiver;

struct flow_receiver *flow_receiver_new(struct flow *);
void flow_receiver_free(struct flow_receiver *);
/* A trusted receiver has `partial_bytes` to itself.  A new one is not trusted. */
void flow_receiver_set_trusted(struct flow_receiver *, bool trusted);

/* Returns true if the fragment is new and has data.  Then, or for a probe, call flow_receiver_next. */
bool flow_receiver_add(struct flow_receiver *, const struct flow_fragment *, uint64_t now_ns);

struct flow_delivery {
	enum {
		FLOW_COMPLETE,
		FLOW_TOO_LONG,          /* the message exceeds `message_bytes` */
		FLOW_NO_ROOM,           /* it does not fit into `partial_bytes` */
		FLOW_NO_MEMORY,         /* it does not fit into `memory_bytes`; `text` is its start, and ends with a NUL */
	} kind;
	char *text;                     /* of the first and the last kind; the caller frees it */
	size_t len;
};
/* Returns the next message that is complete or refused.  Call it until it returns false. */
bool flow_receiver_next(struct flow_receiver *, struct flow_delivery *);
/* Returns true, once, if fragments have arrived since the last acknowledgment. */
bool flow_receiver_ack(struct flow_receiver *, struct flow_ack *);
/* Frees the partial messages of a peer that has been silent for longer than its sender would try. */
void flow_receiver_expire(struct flow_receiver *, uint64_t now_ns);

#endif
