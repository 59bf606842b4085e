/*
 * progress: decides whether a request waits for a slow link, or is stuck.
 *
 * A request times out one --request-timeout after its last progress.  Nothing is recorded while it waits.  Only at its
 * deadline does wait_class.c ask the `progress` function of its class, which compares what the request waits for with
 * the times at which the outbox last moved data.  Those times change only while a link is slow enough to queue data.
 *
 * A follower cannot see the leader's other links.  So the leader reports the forwarded requests that make progress,
 * as ranges of their numbers.  For example:
 *
 *     {"type":"forward_ok","process":91,"answers":[],"pending":[[7,9],[12,12]]}
 *
 * All times are 0 for "never".
 */
#ifndef NODE_REQUESTS_PROGRESS_H
#define NODE_REQUESTS_PROGRESS_H

#include "lib/node/requests/wait_class.h"

/* When entries or a snapshot last moved from this leader to a quorum, or to this follower, while the machine ran. */
uint64_t progress_of_log(struct requests *);
/* The same, as the `progress` function of a class whose requests all wait for the log. */
uint64_t progress_of_entry(struct requests *, const struct waiting *);
/* When the messages of the protocol's own requests last moved to or from a quorum. */
uint64_t progress_of_registers(struct requests *);

/* True if progress at this time shows that a transfer is still running. */
bool progress_is_recent(const struct requests *, uint64_t progress_ns);
/* The number of this client's waiting requests whose progress is recent. */
size_t progress_count(struct requests *, struct wire_text client);

#endif
