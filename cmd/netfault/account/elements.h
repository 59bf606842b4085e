/*
 * elements: finds the acknowledged elements of queues and streams whose loss a checker has to accept.
 *
 * A dequeue of unknown outcome may have removed any element, and "compacted" is a valid result of any poll.
 */
#ifndef NETFAULT_ACCOUNT_ELEMENTS_H
#define NETFAULT_ACCOUNT_ELEMENTS_H

#include "cmd/netfault/account/number.h"

enum element_kind { ELEMENT_NONE, ELEMENT_ENQUEUE, ELEMENT_DEQUEUE, ELEMENT_PUBLISH, ELEMENT_POLL };

/* A step is a line of the history that concerns an element, counted from 1. */
struct element_request {
	enum element_kind kind;
	uint32_t key;                   /* its number */
	uint64_t value;                 /* the hash of an element, or the position of an event or a poll */
	uint64_t step;
};

/* All zero: the history is empty. */
struct elements {
	struct memory memory;
	struct numbering keys, dequeued;
	struct element_key {
		uint64_t empty_step;    /* the invocation of the last dequeue that found nothing; or 0 */
		uint64_t oldest;        /* the positions below it were reported as compacted */
	} *key;
	struct element_request *acknowledged;   /* the step of an enqueue is that of its completion */
	size_t count, key_room, room;
	uint64_t steps, excused_step;   /* the second: the end of the last operator action */
};

struct element_losses {
	uint64_t unreturned;            /* acknowledged before their queue was empty, and never dequeued */
	uint64_t compacted, unexcused;  /* events; those of them that were published after the last operator action */
};

struct element_request elements_invoke(struct elements *, const struct wire_value *f, const struct wire_value *key,
				       const struct wire_value *value);
/* `oldest` is the position that a compacted poll has reported, if any. */
void elements_succeed(struct elements *, const struct element_request *, const struct wire_value *result,
		      const struct wire_value *oldest);
/* Call when an operator action has ended that may have compacted the streams. */
void elements_excuse(struct elements *);
struct element_losses elements_losses(const struct elements *);
void elements_release(struct elements *);

#endif
