/*
 * reclaim: keeps the buffers of connections within their budget.  It first shrinks buffers, and then closes connections
 * of the largest holder.
 */
#ifndef NETFAULT_REALTIME_PORT_RECLAIM_H
#define NETFAULT_REALTIME_PORT_RECLAIM_H

#include "cmd/netfault/realtime/port/ports.h"

/* As budget_update, and closes connections if a limit is exceeded. */
void reclaim_enforce(struct port *);
/* Appends to the port's `partial` or `queue`.  It may close any connection for that, and returns false if it closed this one. */
bool reclaim_append(struct port *, struct buf *, const char *bytes, size_t len);

#endif
