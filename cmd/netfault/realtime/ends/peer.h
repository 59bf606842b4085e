/*
 * peer: the remote nodes.  netfault connects to each, and reconnects for ever.
 *
 * The other side is a netfault that listens there, or the node itself behind socat(1).  Lines for the peer's name leave
 * on its connection, and are lost while there is none.  Replies to local clients return on the same connection.
 *
 *     resolving the host's name -> connecting -> TLS handshake -> up -> (lost) -> waiting, 50 ms to 1 s -> ...
 *
 * A peer can be removed in any of these states, even by its own request.  It loses its name immediately, and its connection
 * at the end of the turn.  Invariant: its memory is freed only when no lookup refers to it.
 */
#ifndef NETFAULT_REALTIME_ENDS_PEER_H
#define NETFAULT_REALTIME_ENDS_PEER_H

#include "cmd/netfault/cluster/cluster.h"
#include "cmd/netfault/realtime/ends/relay.h"

struct peers {
	struct run *run;
	struct cluster *cluster;
	struct ports *ports;
	const struct listeners *listeners;
	struct relays *relays;
	size_t count;
	uint64_t last_id;
};

/* Returns why a run with these options cannot connect to the peer, or nullptr. */
const char *peers_obstacle(const struct net_peer *, const struct net_options *);
/* Adds the peers of the options, and runs the event loop briefly for their first attempts. */
void peers_open(struct peers *, struct cluster *, struct ports *, const struct listeners *, struct relays *);
/* The engine's `set_peer`.  A peer with a new address is a new peer. */
const char *peers_set(struct peers *, const struct net_peer *);
/* Returns the id of the peer that a certificate names, or 0.  No id is used twice. */
uint64_t peers_identify(const struct peers *, const struct tls_stream *);
bool peers_has_id(const struct peers *, uint64_t id);
/* Closes the outgoing connections to the peers whose certificates are revoked. */
void peers_drop_revoked(const struct peers *);
void peers_close(struct peers *);
/* Call after the event loop was closed. */
void peers_free(struct peers *);

#endif
