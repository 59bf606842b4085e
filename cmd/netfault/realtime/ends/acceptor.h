/*
 * acceptor: opens the listeners of the options, and turns their connections into clients and relays.
 *
 * Only its handshake reveals a caller's name, so unfinished handshakes have their own limit per listener.  At that limit,
 * a further caller waits in the kernel's backlog, or displaces one that has been silent for 2 s.
 *
 * Invariant: names and revocations are checked when a handshake has ended, against the state of that moment.
 */
#ifndef NETFAULT_REALTIME_ENDS_ACCEPTOR_H
#define NETFAULT_REALTIME_ENDS_ACCEPTOR_H

#include "cmd/netfault/realtime/ends/client.h"
#include "cmd/netfault/realtime/ends/relay.h"
#include "cmd/netfault/realtime/ends/unread_input.h"

struct acceptor {
	struct ports *ports;
	struct listeners *listeners;
	struct slots *slots;
	struct clients *clients;
	struct relays *relays;
	struct unread_input unread_input;
	struct timer *rebind;           /* while an address is missing */
};

/* Binds the addresses, or exits.  Connections are accepted from listeners_resume on. */
void acceptor_open(struct acceptor *, struct clients *, struct relays *);
/* Call after a reload.  Each error of a caller is logged once more. */
void acceptor_forget_errors(struct acceptor *);
/* Cancels the handshakes. */
void acceptor_close(struct acceptor *);

#endif
