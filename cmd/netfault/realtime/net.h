/*
 * net: a run in real time.
 *
 * In one turn of the event loop, each readable port is read once, and the router appends its lines to the queues of other
 * ports.  Before the loop waits again, the scheduler runs the events that are due, and each queue is written.  Lines that
 * arrive together therefore leave in one write per port, and a single line leaves immediately.
 */
#ifndef NETFAULT_REALTIME_NET_H
#define NETFAULT_REALTIME_NET_H

#include "cmd/netfault/kit/settings.h"

/*
 * Runs until stdin has ended and nothing listens, or until a signal arrives, and then stops the nodes.
 * Returns the exit status, or dies of the signal.
 */
enum exit_status net_run(const struct net_options *);

#endif
