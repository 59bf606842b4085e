/*
 * any: chooses the node for a line that is addressed to "*" or to a group.
 *
 * The choice is sticky while the node is up and serving. For "*" each client has its own node. A group has one node for
 * all clients.  A barred node is never chosen: see cluster/stores.h.
 */
#ifndef NETFAULT_ROUTER_ANY_H
#define NETFAULT_ROUTER_ANY_H

#include "cmd/netfault/router/ends.h"

/* Returns the node for a client's line to "*", or nullptr if all are down or barred. */
struct router_end *any_node(struct ends *, struct router_end *client);
/* For a local group, returns the node that serves it, or an end that is down if none can.  Returns any other end itself. */
struct router_end *any_serving(struct router_end *);
/* Call if no node was chosen.  Returns the cause if a node of the group is up, and otherwise nullptr.  The group may be nullptr. */
const char *any_refusal(const struct router_group *);
/* Examines a reply from the node that serves the client.  After error 11, later requests go to another node. */
void any_examine_reply(struct router_end *client, struct router_end *by, const char *line, size_t len, const char *dest_end);
/* Examines a reply from a remote group.  If its node is not a member, the group uses its next address. */
void any_examine_group_reply(struct router_end *group, const char *line, size_t len, const char *dest_end);
/*
 * Returns a copy of a line for a group, with the dest "*".  Any node accepts that, and so does a netfault that does not
 * know the group's name.  A status request can select a `member` of a remote group instead.
 */
const char *any_readdress(struct buf *copy, const char *line, size_t *len, struct wire_text dest);

#endif
