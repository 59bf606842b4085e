/*
 * accepted: the two kinds of clients that a listener accepts.  A plain connection has the access of its listener.  A restricted
 * one also has only the rights of a named client.
 *
 * Invariant: while restrictions apply, a plain connection of a listener that names clients is never read.
 */
#ifndef NETFAULT_REALTIME_ENDS_ACCEPTED_H
#define NETFAULT_REALTIME_ENDS_ACCEPTED_H

#include "cmd/netfault/realtime/ends/client.h"

/* Takes ownership of the socket, and of `out` as channel_open does.  The listener must have room. */
struct client *accepted_open(struct clients *, struct listener *, struct socket, int out, struct tenant *);
/* Dismisses the newest connection that has been silent or incomplete for 2 s, if the listener can use its slot. */
bool accepted_dismiss_silent(struct clients *, const struct listener *);
/* Applies changed restrictions to the open connections. */
void accepted_update_rights(struct clients *, bool has_first_rule);
/* Dismisses the TLS connections of the peers that were removed, have moved or are revoked. */
void accepted_update_peers(struct clients *);

#endif
