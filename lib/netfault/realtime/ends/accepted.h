/*
 * accepted: the listeners of the options, and the two kinds of clients that they accept.  A plain connection has the access
 * of its listener.  A restricted one also has only the rights of a named client.
 *
 * Invariant: while there are rules, a plain connection of a listener that names clients is never read.
 */
#ifndef NETFAULT_REALTIME_ENDS_ACCEPTED_H
#define NETFAULT_REALTIME_ENDS_ACCEPTED_H

#include "lib/netfault/realtime/ends/client.h"

/* Binds the addresses, or exits.  Connections are accepted from listeners_resume on. */
void accepted_listen(struct clients *);
/* The engine's `reload_rights`. */
const char *accepted_reload_rights(struct clients *);

#endif
