/*
 * tunnel: the Unix socket DIR/to-NAME of --tunnels.  Each connection to it gets its own TLS connection to the peer NAME.
 *
 * Invariant: the socket and its connections exist only while the peer is connected.
 */
#ifndef NETFAULT_REALTIME_ENDS_TUNNEL_H
#define NETFAULT_REALTIME_ENDS_TUNNEL_H

#include "cmd/netfault/realtime/ends/relay.h"

struct tunnel {
	struct listener listener;
	char text[ADDRESS_BYTES_MAX + 1];       /* of the listener's address; empty: the run has no tunnels */
	struct relays *relays;
	const struct port *peer;
	struct timer *pause;            /* after a lack of descriptors */
};

/* Also removes the socket of a netfault that was killed. */
void tunnel_init(struct tunnel *, struct relays *, const struct port *peer);
/* Call when the peer has connected with TLS.  Logs a failure. */
void tunnel_open(struct tunnel *);
/* Accepts a tunnel that is closed. */
void tunnel_close(struct tunnel *);

#endif
