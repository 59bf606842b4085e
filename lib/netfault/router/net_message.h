/*
 * net_message: the lines that `net` itself says: its messages to nodes, and its answers to clients.
 *
 *     init {node_id, node_ids}, peer_down {node}         to nodes; the answers to init end here
 *     nodes -> nodes_ok {nodes, down}                    from clients
 *     links -> links_ok {faults}                         what is in force
 *     peer {node, address} -> peer_ok                    that node is elsewhere, and reached there
 *     forget {node} -> forget_ok                         it has gone, and its name is free
 *     crash {node} -> crash_ok                           SIGKILL; answered when the node is down
 *     restart {node} -> restart_ok                       a new process, after a crash where it still runs
 *     partition, heal, pause, ... -> partition_ok {id}   the other faults, as lib/format/plan has them; id: of what lasts
 *
 * Each makes a line, with its newline, in a buffer that is emptied first.  A message without msg_id wants no answer.
 */
#ifndef ROUTER_NET_MESSAGE_H
#define ROUTER_NET_MESSAGE_H

#include "lib/netfault/router/router.h"

/* --- To a node --- */

/* The group's `members`, of which init is made. */
void net_message_members(struct router_group *, const struct router *);
/* `restarted`: it took the same list before.  Hosts may have come and gone since. */
void net_message_init(struct buf *, const char *from, const struct router_end *node, bool restarted);
void net_message_peer_down(struct buf *, const char *node, const char *gone);
/* What a node says that answers init with an error, in `text`; NULL: it does not.  The second of the names is `text`. */
const char *net_message_init_error(const struct wire_names *, const struct wire_line *, char *text, size_t room);

/* --- To a client --- */

/* TYPE_ok and the id of a fault; 0: it has none. */
void net_message_ok(struct buf *, struct wire_text type, struct wire_text src, struct wire_text msg_id, uint64_t id);
void net_message_error(struct buf *, struct wire_text src, struct wire_text msg_id, enum wire_code, const char *text);
void net_message_nodes(struct buf *, const struct wire_line *asked, const struct router *);
/* What is in force: the options' own settings first, as an order for all links, and then those faults. */
void net_message_links(struct buf *, const struct wire_line *asked, const struct net_options *, const struct fault_net *,
		       const struct fault_out *);

#endif
