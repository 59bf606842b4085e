/*
 * admit: decides whether a write is proposed, and acts on the verdict.  It keeps the last write that had to wait,
 * and the last refused one.
 *
 * Invariant: a wait lasts at least until the end of its turn, and then until the verdict is no longer SPACE_WAIT.
 */
#ifndef NODE_SPACE_ADMIT_H
#define NODE_SPACE_ADMIT_H

#include "lib/node/space/clients.h"
#include "lib/node/space/demand.h"

struct admit;

struct admit *admit_new(struct capacity *, struct quorum *, struct clients *, struct demand *);
/* See space_admit, space_claim, space_admit_peak and space_admit_oversized. */
enum space_verdict admit_write(struct admit *, struct space_batch, struct space_write);
enum space_verdict admit_claim(struct admit *, struct space_batch, struct wire_text body);
enum space_verdict admit_peak(struct admit *, struct space_batch, struct wire_text body, bool is_write);
enum space_verdict admit_oversized(struct admit *, size_t len);
/* The peak of the last request that one of those two has refused, if only the peers lack the memory for it; else 0. */
int64_t admit_peak_beyond_peers(const struct admit *);
/* Logs that a peer's message without entries was dropped for its length, and shows that in the status. */
void admit_note_dropped(struct admit *, size_t len);
/* Makes the node free disk space for a peer's entries or a register, as it would for a growing write of this length. */
void admit_wait_for_disk(struct admit *, size_t len);
bool admit_is_waiting(const struct admit *);
bool admit_is_waiting_for_disk(const struct admit *);
/* Ends the wait, and repeats the turn, if it is worth asking again. */
void admit_review_wait(struct admit *);
/* The last write that this node itself had no room for.  Its length is 0 if there has been none recently. */
struct space_write admit_recent_refusal(const struct admit *);

#endif
