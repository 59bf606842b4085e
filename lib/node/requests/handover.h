/*
 * handover: a node that differs from a majority (apply/outvoted.h) keeps its state out of the replies to clients.
 *
 * It forwards the reads that have passed the barrier, and ends its watches.  As a leader, it holds reads, writes and keeps back,
 * and transfers the leadership to a voter that is not outvoted.  The writes that it has already proposed fail as indefinite.
 * Stale reads and backups still use its state.
 *
 * The other voters may lack the role to lead.  If the leader finds no successor to try for a few election timeouts, it therefore
 * serves all requests again.  The heartbeats cause enough turns at a leader, so the class needs no deadline.
 */
#ifndef NODE_REQUESTS_HANDOVER_H
#define NODE_REQUESTS_HANDOVER_H

#include "lib/node/requests/wait_class.h"

#define ERROR_OUTVOTED "this node's state differs from that of a majority"

/* True while no reply may come from this node's state, except to a stale read or a backup. */
bool handover_distrusts_state(const struct requests *);

#endif
