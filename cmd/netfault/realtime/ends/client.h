/*
 * client: the lifecycle that all kinds of clients share.  The kinds are in stdio_client.c, accepted.c and hub.c.
 *
 *     open -> (end of input) -> draining, until its requests have replies or --drain has passed -> gone
 *
 * The run ends when the client on stdin is gone and nothing listens.
 *
 * Invariant: a client that is gone owns no name and no descriptor, and is freed at the end of the turn.
 */
#ifndef NETFAULT_REALTIME_ENDS_CLIENT_H
#define NETFAULT_REALTIME_ENDS_CLIENT_H

#include "cmd/netfault/realtime/ends/child.h"
#include "cmd/netfault/realtime/ends/peer.h"
#include "cmd/netfault/realtime/ends/slots.h"

struct clients {
	struct run *run;
	struct cluster *cluster;
	struct ports *ports;
	struct listeners *listeners;
	struct restrictions *restrictions;
	const struct children *children;
	const struct peers *peers;
	struct slots *slots;
};

struct client {
	struct port port;
	struct clients *all;
	struct slot slot;               /* zeroed unless a listener has accepted it */
	struct tenant *tenant;          /* nullptr: it has no client's name */
	uint64_t peer_id;               /* of the peer that its certificate names; or 0 */
	struct restricted *restricted;  /* or nullptr */
	struct hub_link *hub;           /* nullptr unless it is, or may yet become, the node of a hub */
	bool gone;
	struct timer *drain;
	uint64_t drain_ends_ms;
	bool drain_late;                /* that time had passed at the last check */
};

/* The `end` of each client's kind. */
#define CLIENT_END_OPS { .put = port_put, .throttle = port_throttle }

/* Takes ownership of the label.  The caller opens the port. */
struct client *client_new(struct clients *, const struct port_kind *, char *label);
/* The port must be that of a client. */
struct client *client_of(struct port *);
/* Reads no more from it, and closes it once it has its replies. */
void client_drain(struct client *);
void client_close(struct client *);
/* The `turn_ended` of each client's kind, or its last step.  It may free the client. */
void client_end_turn(struct port *);
/* Explains missing replies.  Call before the nodes are stopped. */
void clients_before_shutdown(const struct clients *);
/* Closes all clients and listeners. */
void clients_close(struct clients *);

#endif
