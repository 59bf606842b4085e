/*
 * net_message: builds the messages that `net` itself sends: notices to nodes, and replies to clients.
 *
 *     init {node_id, node_ids}, peer_down {node}      to nodes; the router consumes the replies to init
 *     nodes -> nodes_ok {nodes, down}                 from clients
 *     links -> links_ok {faults}                      the active faults
 *     faults -> faults_ok {faults}                    the same with those of --link, and each with its id
 *     proxy {node, listen, server} -> proxy_ok        adds a TCP proxy; unproxy {node} removes it; proxies lists them
 *     peer {node, address} -> peer_ok                 adds a remote node at that address
 *     forget {node} -> forget_ok                      removes a remote node, and frees its name
 *     crash {node} -> crash_ok                        SIGKILL; the reply follows when the node is down
 *     restart {node} -> restart_ok                    starts a new process, after killing a running one
 *     partition, heal, pause, ... -> partition_ok {id}  other faults (lib/format/plan); a lasting one has an id
 *
 * Each function clears the buffer and writes one line with its newline. A request without msg_id gets no reply.
 */
#ifndef ROUTER_NET_MESSAGE_H
#define ROUTER_NET_MESSAGE_H

#include "lib/netfault/router/router.h"

/* --- To a node --- */

/* Builds the group's `members`, the node_ids of its init messages. */
void net_message_members(struct router_group *, const struct router *);
/* `restarted`: the node accepted the same member list before. Hosts may have been added or removed since. */
void net_message_init(struct buf *, const char *from, const struct router_end *node, bool restarted);
void net_message_peer_down(struct buf *, const char *node, const char *gone);
/* Returns the error text if the line rejects init, else NULL. The second of the names must be "text". */
const char *net_message_init_error(const struct wire_line *, char *text, size_t room);

/* --- To a client --- */

/* Writes TYPE_ok, with the fault's id unless it is 0. */
void net_message_ok(struct buf *, struct wire_text type, struct wire_text src, struct wire_text msg_id, uint64_t id);
void net_message_error(struct buf *, struct wire_text src, struct wire_text msg_id, enum wire_code, const char *text);
void net_message_nodes(struct buf *, const struct wire_line *asked, const struct router *);
/* Replies to links or faults with the result of fault_net_list. */
void net_message_links(struct buf *, const struct wire_line *asked, const struct fault_out *);
/* Lists the proxies. A reply to proxy also has the address of the newest one. */
void net_message_proxies(struct buf *, const struct wire_line *asked, const struct router *);

#endif
