/*
 * relay: copies the bytes of an accepted connection to and from a Unix socket, for --relay, or to and from a peer.
 *
 * {client} in the socket's path selects a server with the client's rights.  It becomes the name of a client that has rules,
 * RESTRICTED_UNLISTED for any other client, and RELAY_UNRESTRICTED only on a host without rules.
 *
 * Invariant: a direction holds at most one read, and is not read until that is written.  The directions never wait for each
 * other, so a client may send a whole pipeline before it reads a reply.
 */
#ifndef NETFAULT_REALTIME_ENDS_RELAY_H
#define NETFAULT_REALTIME_ENDS_RELAY_H

#include "cmd/netfault/realtime/ends/background.h"
#include "cmd/netfault/realtime/ends/restricted.h"
#include "cmd/netfault/realtime/ends/slots.h"

#define RELAY_UNRESTRICTED "_all"

struct relays {
	struct ports *ports;
	struct slots *slots;
	const struct restrictions *restrictions;
	struct background *background;
	struct linked_list list;
	size_t bytes;                   /* that wait in all directions */
};

/* Takes ownership of the socket.  The listener must have room. */
void relay_open(struct relays *, struct listener *, struct socket, struct tenant *, const struct tls_identity *);
/* Takes ownership of the socket, and relays it over a new TLS connection to the connected peer.  Logs a failure. */
void relay_open_to_peer(struct relays *, struct listener *, int fd, const struct port *peer);
/* Closes the connections that this listener has accepted. */
void relays_close_at(struct relays *, const struct listener *);
/* Call after the rules have changed.  Drains and closes the connections whose shared server has the wrong rights. */
void relays_update(struct relays *);
void relays_close(struct relays *);

#endif
