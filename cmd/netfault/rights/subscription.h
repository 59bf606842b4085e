/*
 * subscription: keeps the messages of other clients from slowing down a connection's watch of WIRE_MESSAGES_KEY.
 *
 * All clients publish through that key, and the guard removes the messages that a client may not read.  A node sends only
 * 1 MiB between two renewals of a watch, and kv-redis renews by the bytes that it receives.  Two measures close that gap:
 *
 * - The request gets the field `channels`, so that a node skips the changes without a message for this client.
 * - The guard renews the watch itself after it has removed many bytes.  That happens with changes that mix the channels
 *   of several clients, and with more rules than fit into the field.
 *
 * Invariant: the guard renews only while the client has received less than a node would send without a renewal.
 */
#ifndef NETFAULT_RIGHTS_SUBSCRIPTION_H
#define NETFAULT_RIGHTS_SUBSCRIPTION_H

#include "cmd/netfault/rights/rules.h"

/* All zero is a connection without such a watch.  kv-redis has one at most. */
struct subscription {
	struct buf channels;            /* the field, as it is added to each request */
	bool has_channels;              /* that field is computed; it is empty if it would select everything */
	struct buf fields, msg_id;      /* of the last request, as the node receives it; empty: there is none to renew */
	size_t removed;                 /* bytes of events since the last renewal by either side */
	size_t delivered;               /* bytes of events since the client's last request */
};

/* Also call it when the rules have changed. */
void subscription_release(struct subscription *);

/* Gets each allowed request.  `out` ends with its new body, which starts at `body_start`, and which may get the field. */
void subscription_request(struct subscription *, const struct grants *, const struct wire_line *, struct buf *out, size_t body_start);
/* Gets each event with messages, and its length before and after the guard.  May append a renewal to `to_nodes`. */
void subscription_event(struct subscription *, const struct wire_line *, size_t received, size_t delivered, struct buf *to_nodes);

#endif
