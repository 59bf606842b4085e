/*
 * inflight: the window of messages with entries that one follower has not acknowledged (Raft dissertation 10.2.2).
 *
 * A leader sends further messages without waiting for the replies, but a slow follower must not make it queue its whole log.
 *
 * Invariants: the last indexes increase from the oldest message to the newest, and `bytes` is the sum over the messages.
 */
#ifndef KIT_CONSENSUS_INFLIGHT_H
#define KIT_CONSENSUS_INFLIGHT_H

#include <stdint.h>

struct inflight_message {
	uint64_t last_index;
	uint64_t bytes;
	/* For a caller that tracks single messages.  They start as 0, and the window does not read them. */
	uint64_t first_index;
	bool is_acknowledged;
};

struct inflight {
	struct inflight_message *ring;  /* of count_max messages */
	uint32_t oldest;                /* a position in the ring */
	uint32_t count, count_max;
	uint64_t bytes, bytes_max;
};

/* Aborts if memory runs out. */
void inflight_init(struct inflight *, uint32_t count_max, uint64_t bytes_max);
void inflight_release(struct inflight *);

/* The limit of bytes is soft: the last message may exceed it, and an empty window accepts any message. */
static inline bool inflight_is_full(const struct inflight *w)
{
	return w->count == w->count_max || (w->count > 0 && w->bytes >= w->bytes_max);
}

/* Position 0 is the oldest message. */
static inline struct inflight_message *inflight_at(const struct inflight *w, uint32_t position)
{
	return &w->ring[((uint64_t)w->oldest + position) % w->count_max];
}

/* The window must not be full. */
struct inflight_message *inflight_add(struct inflight *, uint64_t last_index, uint64_t bytes);
/* Removes the messages that have no entry after this index. */
void inflight_free_upto(struct inflight *, uint64_t index);
void inflight_free_newest(struct inflight *);
void inflight_clear(struct inflight *);

#endif
