/*
 * clients: keeps a client that fills the store from using up the last of the room, if the rights name several writers.
 *
 * A growing write of a named client has to leave as much room as that client has recently added (growers.h), up to the
 * shared room (capacity.h).  So the client that fills the store is refused first, and each further one leaves about half of
 * the rest.  The usual rules then judge the write as if the room were smaller by that amount.
 *
 * Only the leader sees who sent a write.  The next leader starts without that knowledge, and gives each client half of the
 * room that is left.
 *
 * Invariant: no write has to leave more than the shared room, and a write of an unnamed client has to leave none.
 */
#ifndef NODE_SPACE_CLIENTS_H
#define NODE_SPACE_CLIENTS_H

#include "lib/node/space/quorum.h"

struct clients;

struct clients *clients_new(const struct capacity *, const struct quorum *);
/* Call once per turn, after quorum_update. */
void clients_update(struct clients *);

/* True while the store is nearly full.  The other functions of this group are those of space.h with similar names. */
bool clients_follow_growth(const struct clients *);
void clients_note_applied(struct clients *, uint64_t client);
void clients_note_growth(struct clients *, uint64_t client, int64_t bytes);
bool clients_have_added(const struct clients *, uint64_t client);
struct space_write clients_write_of(const struct clients *, uint64_t client, size_t len, bool grows);

/* False if dropping replies is not worth it for a client that has to leave room. */
bool clients_drop_helps(const struct clients *, struct space_write, int64_t droppable);
void clients_note_verdict(struct clients *, struct space_write, enum space_verdict);
/* True while this leader refuses the usual writes of some named client. */
bool clients_are_refused(const struct clients *);

#endif
