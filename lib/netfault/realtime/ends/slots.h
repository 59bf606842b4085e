/*
 * slots: limits the number of accepted connections.  Each kind of listener has its own limit (access_quota).
 *
 * No connection is closed only for being idle or slow.  When slots are short, the newest connection that has sent nothing,
 * or only part of a line, is closed.
 */
#ifndef NETFAULT_REALTIME_ENDS_SLOTS_H
#define NETFAULT_REALTIME_ENDS_SLOTS_H

#include "lib/netfault/realtime/ends/client.h"

/* True if the listener may accept another connection.  It may dismiss a silent one for that. */
bool slots_admit(struct clients *, const struct listener *);
/* Counts and logs a connection that was closed for lack of a slot. */
void slots_refuse(struct clients *, struct listener *);

#endif
