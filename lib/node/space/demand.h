/*
 * demand: limits the memory that requests need beyond their growth of the state, which verdict.h judges by their length.
 *
 * A node refuses a request whose peak does not fit, even a read or a delete, because its client can split it.  A follower stalls at
 * such an entry.  If the quorum needs it, it stalls only if even the copies of the entry do not fit.  Its leader proposes no write
 * that would stall a quorum in that way (verdict.h).  A node that accepts a peak first takes back the spare memory that it has lent.
 *
 * Writes wait while the claims exceed their room.  lib/node/requests/reply_drop.c then has time to drop replies.
 *
 * Invariants: no claim is negative.  The claims fit into their room when one is added, unless that one is the first.
 */
#ifndef NODE_SPACE_DEMAND_H
#define NODE_SPACE_DEMAND_H

#include "lib/node/space/reports.h"

enum { LONG_REQUEST_BYTES = 64 << 10 };  /* the peak of a shorter request is not judged */

struct demand;

struct demand *demand_new(struct capacity *, const struct reports *);

/* Returns a quick upper bound, unless that exceeds `room`. */
int64_t demand_peak_of_request(struct demand *, struct wire_text body, int64_t room);
/* False if this node lacks the memory to send the request to its leader. */
bool demand_may_forward(struct demand *, size_t len);
/* 0 for a message of the usual size. */
int64_t demand_peak_of_message(const struct demand *, struct wire_text body);
/* True if this follower has to drop the entries for their peak. */
bool demand_follower_avoids_peak(const struct demand *, struct entries_cost);

/* Adds the claim of an accepted write.  SPACE_WAIT: the claim does not fit yet, and `wanted` is set to its size. */
enum space_verdict demand_claim(struct demand *, struct space_batch, struct wire_text body, int64_t *wanted);
bool demand_claim_must_wait(const struct demand *, int64_t bytes);
/* Releases the claims of applied entries.  Call it after the turn's writes were proposed. */
void demand_release_claims(struct demand *);

#endif
