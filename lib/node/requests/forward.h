/* forward: the requests that this node has forwarded to the leader.  forward.c describes the messages. */
#ifndef NODE_REQUESTS_FORWARD_H
#define NODE_REQUESTS_FORWARD_H

#include "lib/node/requests/wait_class.h"

void forward_start(struct requests *);
/* Forwards a client's request to the known leader.  A request that a peer has forwarded is returned to that peer. */
void forward_request(struct requests *, const struct origin *, struct wire_text body);
/*
 * Asks the leader for its read index.  Returns the request's number.  The reply goes to read.c.  If `ordered`, the index
 * includes the writes that this node has forwarded so far.
 */
uint64_t forward_read_index(struct requests *, bool ordered);
/* True if the forwarded writes may take long: one of them is large, or they are waiting for a link. */
bool forward_is_slow(const struct requests *);
/* True if a request with this number, or a greater one, was sent. */
bool forward_was_sent(const struct requests *, uint64_t number);
/* True if a `forward_ok` with this `process` field is meant for this process. */
bool forward_is_own_process(const struct requests *, uint64_t process);
/* Relays the leader's reply, which is a JSON object.  With an empty text, the leader has returned the request. */
void forward_complete(struct requests *, uint64_t number, struct wire_text reply, bool sent);
/* The leader reports that the requests in these ranges of numbers make progress.  The ranges ascend. */
void forward_note_pending(struct requests *, struct wire_walk ranges);
/* When the read_index with this number last made progress, or 0. */
uint64_t forward_progress_of_read(const struct requests *, uint64_t number);
/* Call once per turn.  If the leader has changed, requeues the requests that are safe to repeat, and returns true. */
bool forward_follow_leader(struct requests *);

#endif
