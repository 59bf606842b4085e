/*
 * request: clients' requests to `net`, and its replies. A request without msg_id gets no reply.
 *
 *     nodes -> nodes_ok {nodes, down}
 *     exits -> exits_ok {exits, unreachable, mute, log}       why local nodes and peers do not reply
 *     links -> links_ok {faults}                      the active faults
 *     faults -> faults_ok {faults}                    the same with those of --link, and each with its id
 *     proxy {node, listen, server} -> proxy_ok        adds a TCP proxy; unproxy {node} removes it; proxies lists them
 *     peer {node, address} -> peer_ok                 adds a remote node at that address
 *     forget {node} -> forget_ok                      removes a remote node, and frees its name
 *     start {node} -> start_ok                        starts one more node, which is not an initial member
 *     crash {node} -> crash_ok                        SIGKILL; the reply follows when the node is down
 *     restart {node} -> restart_ok                    starts a new process, after killing a running one
 *     partition, heal, pause, ... -> partition_ok {id}  other faults (lib/format/plan); a lasting one has an id
 *
 * Invariant: `left` of a deferred reply counts its outstanding calls of request_complete.  The last one frees it.
 */
#ifndef NETFAULT_CLUSTER_REQUEST_H
#define NETFAULT_CLUSTER_REQUEST_H

#include "cmd/netfault/cluster/faults.h"
#include "cmd/netfault/cluster/stores.h"

struct requests {
	struct run *run;
	struct network *network;
	const struct ends *ends;
	struct delivery *delivery;
	const struct members *members;
	struct faults *faults;
	const struct stores *stores;
	const struct engine *engine;
	struct deferred_reply *current; /* while a client's crash or restart is being applied; else nullptr */
};

void request_handle(struct requests *, struct router_end *from, struct wire_text line);

/*
 * The reply to a crash or a restart waits until all named nodes are down or up.  An `apply_fault` that finishes later
 * calls request_defer, and passes the result, which may be nullptr, to request_complete.  `why` is 0 or an errno value.
 */
struct deferred_reply *request_defer(struct requests *);
void request_complete(struct requests *, struct deferred_reply *, int why);

#endif
