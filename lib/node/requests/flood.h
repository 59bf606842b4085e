/*
 * flood: followers refuse the writes that their leader would refuse anyway.
 *
 * A flood is a quick succession of forwarded writes that the leader refuses because of its backlog (backlog.h).  The replies would
 * take much of the link that the entries need.  So the leader announces the length of those writes in the field `links`
 * (slow_leader.h), and each follower briefly refuses most writes of a similar length itself.
 */
#ifndef NODE_REQUESTS_FLOOD_H
#define NODE_REQUESTS_FLOOD_H

#include "lib/node/requests/wait_class.h"

/* At a leader: it has refused a forwarded write of this length. */
void flood_note_refusal(struct requests *, size_t len);
/* The length to announce, or 0. */
uint64_t flood_announced_len(const struct requests *);

/* At a follower: the leader has announced this length. */
void flood_receive(struct requests *, uint64_t len);
/* Refuses a write of the flood, and returns true.  Returns false for any other write. */
bool flood_refuse(struct requests *, const struct origin *, size_t len);

#endif
