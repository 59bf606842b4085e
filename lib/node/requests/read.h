/* read: the read barrier, which makes a request see every write that was committed before it arrived. */
#ifndef NODE_REQUESTS_READ_H
#define NODE_REQUESTS_READ_H

#include "lib/node/requests/wait_class.h"

/* Holds a request until all earlier commits are applied here, and then calls the `resume` function of that class. */
void read_barrier(struct requests *, enum wait_class_number, const struct origin *, struct wire_text body);
/* The same, but it does not also wait for the earlier writes of its sender.  Returns false if it was refused. */
bool read_barrier_unordered(struct requests *, enum wait_class_number, const struct origin *, struct wire_text body);
/* True if a request of this client waits at the barrier. */
bool read_waits_for_client(const struct requests *, struct wire_text client);
/* Handles a read with "stale":true from the applied state.  False: the read has to pass the barrier. */
bool read_stale(struct requests *, const struct origin *, struct wire_text type, struct wire_text body);

/* Call once per turn.  Makes the new requests a batch, and starts to confirm the batches that need it. */
void read_confirm(struct requests *);
/* Offers the leader's reply to a forwarded request, which is empty if it was returned.  True: it was for a read_index. */
bool read_receive_index(struct requests *, uint64_t number, struct wire_text reply);

#endif
