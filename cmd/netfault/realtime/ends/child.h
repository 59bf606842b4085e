/*
 * child: the local nodes, which are processes with pipes for stdin, stdout and stderr.
 *
 * Each leads its own process group (spawn.h).  A node is down once its pipe closes or its process exits, whichever is
 * seen first.
 *
 * Invariant: a node that is up has a process, so up <= alive <= count.
 */
#ifndef NETFAULT_REALTIME_ENDS_CHILD_H
#define NETFAULT_REALTIME_ENDS_CHILD_H

#include "cmd/netfault/cluster/cluster.h"
#include "cmd/netfault/realtime/ends/host_report.h"

struct children {
	struct run *run;
	struct cluster *cluster;
	struct ports *ports;
	const struct host_report *report;
	struct child *child[NET_NODES_MAX];
	size_t count, alive, up;
	struct timer *grace;            /* between SIGTERM and SIGKILL */
};

void children_open(struct children *, struct cluster *, struct ports *, const struct host_report *);
/* Ends the run if a node cannot be started. */
void children_spawn(struct children *);
/* Adds and starts a node, as the engine's `start_node`. */
int children_add(struct children *, char *name);
/* Call after SIGCHLD.  Stops the event loop when the last process of a run that is over has exited. */
void children_reap(struct children *);
/* Sends SIGTERM, and SIGKILL after a grace period. */
void children_stop(struct children *);
void children_kill(struct children *);
void children_close(struct children *);

#endif
