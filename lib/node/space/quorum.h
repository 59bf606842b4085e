/*
 * quorum: the room of the quorum that has the most, according to the peers' reports.
 *
 * A leader without the room for a write transfers its leadership if a quorum of the others has that room.  It also decides which
 * of the peers with little room are dispensable.
 *
 * Invariant: the result is advice.  It decides whether a leader refuses a write, and never whether an entry is committed.
 */
#ifndef NODE_SPACE_QUORUM_H
#define NODE_SPACE_QUORUM_H

#include "lib/node/space/reports.h"

struct quorum;

struct quorum *quorum_new(const struct capacity *, struct reports *);
/* Call once per turn, before quorum_update. */
void quorum_note_commit(struct quorum *);
void quorum_update(struct quorum *);
/* The same, unless the last update is fresh and no peer is short of room. */
void quorum_update_if_due(struct quorum *);
/* The room at the last update, without regard to this node's own. */
struct room quorum_room(const struct quorum *);
/* The same for the peak of a write.  Only the peers with a smaller budget limit it, because this node judges the peak too. */
int64_t quorum_peak_room(const struct quorum *);

/* May start a transfer of the leadership, if this node lacks the room for the write. */
void quorum_hand_over(struct quorum *, struct space_write);
/* Call once per turn.  Starts a transfer if writes mostly wait for room on this node, and a quorum has far more. */
void quorum_note_waiting(struct quorum *, bool holds_writes, bool lacks_disk);
/* A message of this length has brought entries. */
void quorum_note_entries(struct quorum *, size_t len);
/* See space_is_unfit_to_lead. */
bool quorum_has_better_leader(const struct quorum *);
/* See space_lack_is_of_minority. */
bool quorum_lack_is_of_minority(struct quorum *, struct space_write);

#endif
