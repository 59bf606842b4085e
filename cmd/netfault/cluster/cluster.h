/*
 * cluster: all that real and virtual time share.  It connects the network and the router to the nodes' lifecycle, the
 * faults, the pseudo-node `net` and the built-in ends.
 *
 * An engine (cmd/netfault/realtime or cmd/netfault/lockstep) owns the processes and the I/O.  It passes each line to the
 * router, reports starts and exits here, and runs three kinds of events when they are due: faults_apply_due, cluster_turn
 * and router_arrival.
 *
 * Invariant: for each node, cluster_node_started precedes cluster_node_exited.  The parts point to each other, and never move.
 */
#ifndef NETFAULT_CLUSTER_CLUSTER_H
#define NETFAULT_CLUSTER_CLUSTER_H

#include "cmd/netfault/cluster/builtin.h"
#include "cmd/netfault/cluster/request.h"
#include "cmd/netfault/cluster/stamp.h"

struct cluster {
	struct run *run;
	struct engine engine;
	struct members members;
	struct advice advice;
	struct stamp stamp;
	struct handshake handshake;
	struct stores stores;
	struct faults faults;
	struct requests requests;
	struct builtins builtins;
	struct router router;
	struct network network;
};

/* Call before any process starts.  Exits if the plan or the trace is invalid.  The cluster must not move afterwards. */
void cluster_open(struct cluster *, struct run *, struct engine);
/* Frees the copies of a long line.  Call it while no line is being routed. */
void cluster_trim(struct cluster *);
/* Reports lost lines, and closes the trace.  If the trace could not be written, the run's status becomes EXIT_SYSTEM. */
void cluster_close(struct cluster *);

/* Call when a node's process has started, and when it has exited, with the status of waitpid. */
void cluster_node_started(struct cluster *, struct member *);
void cluster_node_exited(struct cluster *, struct member *, int status, bool requested);
/*
 * Call when an end has gone down.  Sends peer_down {node} to the local nodes of its group.  If the end is local, or in a hub, the
 * peers get it too.
 */
void cluster_announce_down(struct cluster *, const struct router_end *);
/*
 * Call instead during the shutdown.  If one local node of the group is left, it gets peer_down for all others, so that it does not
 * wait to transfer its leadership.  Returns that node, or nullptr.
 */
struct router_end *cluster_announce_to_last(struct cluster *, const struct router_group *);

/* Returns the time of the next cluster_turn, or FAULT_NEVER. */
uint64_t cluster_deadline(const struct cluster *);
/* Runs the built-in ends, and checks the deadlines of init and of the stores' queries. */
void cluster_turn(struct cluster *);

#endif
