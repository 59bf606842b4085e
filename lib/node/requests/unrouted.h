/* unrouted: requests that can be neither proposed nor forwarded now.  dispatch.c retries them. */
#ifndef NODE_REQUESTS_UNROUTED_H
#define NODE_REQUESTS_UNROUTED_H

#include "lib/node/requests/wait_class.h"

void unrouted_push(struct requests *, const struct origin *, struct wire_text body);
/* Empties another queue into this one.  Forwarded requests return to their sender, unless this node can propose. */
void unrouted_requeue(struct requests *, struct queue *);
/* True if requests wait, and forwarding is not paused. */
bool unrouted_is_due(const struct requests *);
/* Removes all requests, and returns them as a queue. */
struct queue unrouted_take_all(struct requests *);
/* Takes over that queue again.  Its requests that are not done continue to wait. */
void unrouted_put_back(struct requests *, struct queue *);

/* The leader has returned a request.  Forwarding pauses briefly, or until the leader changes. */
void unrouted_pause(struct requests *);
void unrouted_resume(struct requests *);
bool unrouted_is_paused(const struct requests *);
/* The end of the pause, or UINT64_MAX if there is none. */
uint64_t unrouted_pause_end_ns(const struct requests *);

/* Call for each write that is not proposed immediately, so that later requests of its client do not overtake it. */
void unrouted_note_write(struct requests *, const struct origin *);
/* The deadline of the client's last such write, or 0. */
uint64_t unrouted_last_write_ns(const struct requests *, const struct origin *);
/* True if such a write of this client may still be in the queue. */
bool unrouted_has_write_of(const struct requests *, const struct origin *);

#endif
