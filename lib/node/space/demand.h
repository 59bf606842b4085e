/*
 * demand: limits the memory that requests need beyond their growth of the state, which verdict.h judges by their length.
 *
 * The first node refuses a request whose peak does not fit, even a read or a delete, because its client can split it.  A follower
 * stalls at such an entry, unless the quorum needs it.  A node that accepts a peak first takes back the spare memory that it has lent.
 *
 * Writes wait while the claims exceed their room.  lib/node/requests/reply_drop.c then has time to drop replies.
 *
 * Invariants: no claim is negative.  The claims fit into their room when one is added, unless that one is the first.
 */
#ifndef NODE_SPACE_DEMAND_H
#define NODE_SPACE_DEMAND_H

#include "lib/node/space/reports.h"

struct demand;

struct demand *demand_new(struct capacity *, const struct reports *);

/* False if this node lacks the memory for the request's peak. */
bool demand_request_fits(struct demand *, struct wire_text body);
/* 0 for a message of the usual size. */
int64_t demand_peak_of_message(const struct demand *, struct wire_text body);
/* True if this follower has to drop a message with that peak. */
bool demand_follower_avoids_peak(const struct demand *, int64_t peak);

/* Adds the claim of an accepted write.  SPACE_WAIT: the claim does not fit yet, and `wanted` is set to its size. */
enum space_verdict demand_claim(struct demand *, struct space_batch, struct wire_text body, int64_t *wanted);
bool demand_claim_must_wait(const struct demand *, int64_t bytes);
/* Releases the claims of applied entries.  Call it after the turn's writes were proposed. */
void demand_release_claims(struct demand *);

#endif
