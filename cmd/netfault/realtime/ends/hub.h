/*
 * hub: nodes that connect to netfault.  A hub is a run with --listen that has no nodes, peers or proxies of its own.
 *
 * Each connection of --listen starts as a *newcomer*, and its first lines decide what it is:
 *
 *     newcomer -> node     hello, a reply, another message that only nodes send, or any line under the name of a node
 *     newcomer -> client   any other line, except a `status` request, which both send
 *
 * A silent newcomer gets a *probe*: one `status` request, to which a node replies.  A node whose name is in use is a *rival*.
 * The first node then gets a probe, and loses the name unless it sends a line in time.
 *
 * For the router, a node is a peer, whose end outlasts its connections.  The connection keeps its struct client and its slot.
 *
 * Invariant: a node is up exactly while it and one connection point to each other.
 */
#ifndef NETFAULT_REALTIME_ENDS_HUB_H
#define NETFAULT_REALTIME_ENDS_HUB_H

#include "cmd/netfault/realtime/ends/client.h"

/* Makes an accepted connection a newcomer.  As a client, it gets its present kind back. */
void hub_admit(struct client *);
/* The hub's `set_peer`: removes a node that is down.  Returns nullptr, or the reason for a refusal. */
const char *hub_forget(struct clients *, const struct net_peer *);
/* Call after the cluster is closed. */
void hub_free(struct ends *);

#endif
