/*
 * stream: the fragments that a sender has sent, and that are not yet acknowledged in order.
 *
 * A fragment is lost if one that was sent later is acknowledged, and it is overdue by more than the link has been seen
 * to reorder (RFC 8985).  Only that causes a retransmission.  If nothing is acknowledged, a probe is sent instead.
 *
 * An acknowledgment does not show which transmission of a fragment has arrived.  So a repetition is only *presumed* to have
 * overtaken the fragments before it, and those get more time.
 */
#ifndef FLOW_STREAM_H
#define FLOW_STREAM_H

#include "lib/core/flow/window.h"

/* One fragment.  Its data belongs to a message in the sender's lane. */
struct flow_slot {
	struct flow_fragment fragment;
	size_t bytes;                   /* on the link, with the short messages that were sent since the fragment before */
	size_t earlier_bytes;           /* see struct flow_sample */
	uint64_t first_sent_ns, sent_ns;
	uint64_t first_order, order;    /* they count all transmissions */
	uint64_t presumed_loss_ns;      /* set by the first repetition that may have overtaken it; 0: none has */
	enum { FLOW_IN_FLIGHT, FLOW_LOST, FLOW_ACKED } state;
	bool repeated, unloaded, backlogged;
};

struct flow_stream {
	struct flow_window window;
	uint64_t id, receiver;          /* receiver: 0 before the first acknowledgment */
	uint64_t first, next;           /* the fragments before `first` are acknowledged */
	uint64_t data_end;              /* from this one on, they are bare probes, which follow few whole messages or none */
	struct flow_slot *slot;         /* a ring, indexed by seq */
	size_t room, lost;
	size_t in_flight;               /* bytes, up to the last fragment */
	uint64_t delivered;             /* bytes, as counted in `in_flight` */
	size_t short_bytes;             /* of the whole messages after it */
	uint64_t short_ns;              /* when the first of those was sent */
	uint64_t order, acked_order;    /* of the last transmission, and of the last one that has arrived */
	uint64_t presumed_order;        /* of the last repetition whose fragment has arrived, perhaps as the original */
	uint64_t presumed_wait_ns;      /* after which a fragment that only this repetition has overtaken counts as lost */
	uint64_t reorder_ns;            /* how long an overtaken fragment was overdue; each real loss lowers it */
	uint64_t loss_ns;               /* when an overtaken fragment counts as lost; UINT64_MAX: there is none */
	uint64_t disorder_ns;           /* when a fragment was last overtaken; 0: never */
	uint64_t silent_ns;             /* since when an acknowledgment is awaited */
	uint64_t sent_ns;               /* of the last transmission */
	unsigned probes;                /* since the last acknowledgment */
	uint64_t probed_order;          /* of the last transmission before the latest of them */
	bool expects_duplicate;         /* a probe was repeated, so one duplicate acknowledgment is no sign of a loss */
};

void flow_stream_init(struct flow_stream *, struct flow *);
void flow_stream_release(struct flow_stream *);

static inline size_t flow_stream_span(const struct flow_stream *s)
{
	return (size_t)(s->next - s->first);
}

/* False if the link is empty, apart from bare probes. */
static inline bool flow_stream_carries_data(const struct flow_stream *s)
{
	return s->in_flight && s->first < s->data_end;
}

/* Counts a whole message as in flight, until the fragment after it is acknowledged. */
void flow_stream_send_whole(struct flow_stream *, size_t bytes, uint64_t now_ns);
/* Numbers a new fragment.  `backlogged`: see struct flow_sample. */
void flow_stream_send(struct flow_stream *, struct flow_fragment *, bool backlogged, uint64_t now_ns);
/* Returns the first lost fragment, of which there must be one. */
struct flow_fragment flow_stream_resend(struct flow_stream *, uint64_t now_ns);
/* Returns the lanes whose fragments are newly acknowledged, one bit each. */
unsigned flow_stream_ack(struct flow_stream *, const struct flow_ack *, uint64_t now_ns);
void flow_stream_find_losses(struct flow_stream *, uint64_t now_ns);
bool flow_stream_first_is_lost(const struct flow_stream *);
/* When the silence of the peer calls for a probe.  UINT64_MAX if no fragment is outstanding. */
uint64_t flow_stream_probe_ns(const struct flow_stream *);

#endif
