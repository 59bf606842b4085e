/*
 * quorum: the room of the quorum that has the most, according to the peers' reports.
 *
 * A leader without the room that it needs transfers its leadership if others have that room.  It also decides which of the
 * peers with little room are dispensable.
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
/* May start a transfer of the leadership, if this node has less than the needed room. */
void quorum_update(struct quorum *, struct room needed);
/* The room at the last update, without regard to this node's own. */
struct room quorum_room(const struct quorum *);
/* See space_lack_is_of_minority. */
bool quorum_lack_is_of_minority(struct quorum *, struct space_write);

#endif
