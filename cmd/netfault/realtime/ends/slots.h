/*
 * slots: limits the number of accepted connections, and shares that limit among the clients.
 *
 * Each listener has a limit, and each kind of listener may use a part of the descriptors (access_quota).  On a host, the
 * headroom is a third limit.  One client can use all of each.
 * A client with at least two connections fewer then displaces the newest one of the largest holder.
 *
 * Invariant: the counts of listeners, tenants and descriptors are the sums over the slots that are taken.
 */
#ifndef NETFAULT_REALTIME_ENDS_SLOTS_H
#define NETFAULT_REALTIME_ENDS_SLOTS_H

#include "cmd/netfault/realtime/ends/tenants.h"
#include "cmd/netfault/realtime/port/listener.h"

/* The part of a connection that belongs to this module.  Its owner sets the first six fields. */
struct slot {
	struct listener *listener;
	int fd;                         /* the client's socket, if the listener has a TCP address */
	size_t descriptors;
	struct tls_identity identity;   /* its name is empty without a certificate */
	void (*evict)(void *owner, enum closing);       /* closes the connection, whose slot is already released */
	void *owner;

	bool is_taken;
	struct share *share;            /* nullptr unless the listener is for clients */
	struct linked_node link;
};

struct slots {
	struct ports *ports;
	struct tenants *tenants;
	size_t descriptors;
};

/* True if the listener has reached its own limit. */
bool slots_is_full(const struct listener *);
/* True if a listener with this many connections, or handshakes, must not add one for lack of memory. */
bool slots_lack_memory(size_t connections);
/* True if neither that limit, the descriptors nor the memory prevent another connection. */
bool slots_has_room(const struct slots *, const struct listener *);
/* As slots_has_room, after displacing other clients' connections if that is fair. */
bool slots_make_room(struct slots *, const struct listener *, const struct tenant *);
/* True if a connection may exceed the limits until its client is named, because it might then displace another. */
bool slots_can_await_name(const struct slots *, const struct listener *);
/* Counts and logs a connection that was closed for lack of a slot. */
void slots_refuse(struct slots *, struct listener *, struct tenant *);
/* Logs that a connection has to wait, if memory is the cause. */
void slots_note_wait(struct slots *, struct listener *);
/* Counts an event.  Returns true if it is to be logged. */
bool slots_count_overflow(const struct slots *, struct listener_overflow *);
void slots_evict_revoked(struct slots *, const struct revocations *);

/* A visitor may evict the slot that it is given. */
typedef void slot_visitor(struct slots *, struct slot *, void *context);
void slots_visit_clients(struct slots *, slot_visitor *, void *context);

void slot_take(struct slots *, struct slot *, struct tenant *);
/* Does nothing unless the slot is taken. */
void slot_release(struct slots *, struct slot *);
/* Releases a client's slot, and closes its connection. */
void slot_evict(struct slots *, struct slot *, enum closing);

#endif
