/*
 * handover: a node that differs from a majority (apply/outvoted.h) keeps its state out of the replies to clients.
 *
 * It forwards the reads that have passed the barrier, and ends its watches.  local_state.h covers stale reads and backups.
 *
 * The node can be the leader when it is found to differ, or be elected because it has the longest log.  It then holds reads, writes
 * and keeps back, and transfers the leadership to a voter that is not outvoted.  The writes that it has already proposed fail as
 * indefinite.  If it still leads after a few election timeouts, it refuses those requests, and keeps looking for a successor.
 *
 * The node sends no snapshot.  A Paxos peer may need one only to learn which of its own values are chosen, and would wait forever.
 * So after refusing snapshots for a while, the node withdraws: it ignores its peers for long enough that they can elect a leader
 * without it.  To the protocol, that is a loss of messages.
 *
 * The heartbeats cause enough turns at a leader, so the class needs no deadline.
 */
#ifndef NODE_REQUESTS_HANDOVER_H
#define NODE_REQUESTS_HANDOVER_H

#include "lib/node/requests/wait_class.h"

#define ERROR_OUTVOTED "this node is outvoted: its state differs from that of a majority"

/* True if this node is outvoted, and has withdrawn or has failed to pass on the leadership in time. */
bool handover_is_overdue(const struct requests *);
/* Refuses the request, and returns true, in that case. */
bool handover_refuse_if_overdue(struct requests *, const struct origin *);

#endif
