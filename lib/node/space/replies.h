/*
 * replies: keeps a follower from applying an entry whose reply exceeds its memory.
 *
 * Every node builds the reply to each command, and stores it in the command's session.  A short transaction can read megabytes, so
 * the length of an entry does not show that cost.  The follower stalls before such an entry, and continues from a later snapshot.
 * It does the same before a long entry that it has stored while its budget was larger.
 *
 * Invariant: a leader applies every entry.  So does a follower that the quorum needs, or whose leader has as little memory.
 */
#ifndef NODE_SPACE_REPLIES_H
#define NODE_SPACE_REPLIES_H

#include "lib/node/space/reports.h"

struct replies;

struct replies *replies_new(struct capacity *, const struct reports *);
/* See space_may_apply. */
bool replies_may_apply(struct replies *, struct wire_text entry);
/* Call once per turn.  Ends the stall if the entry fits, is needed, or has been replaced by a snapshot. */
void replies_review(struct replies *);

#endif
