/*
 * host_report: the message `rights`, which gives the local nodes this host's state for their status and their metrics.
 *
 * Invariant: each running node has the last report.  A run without rules and without TLS sends none.
 */
#ifndef NETFAULT_REALTIME_ENDS_HOST_REPORT_H
#define NETFAULT_REALTIME_ENDS_HOST_REPORT_H

#include "cmd/netfault/realtime/ends/restricted.h"
#include "cmd/netfault/realtime/port/listener.h"

struct host_report {
	struct ports *ports;
	const struct restrictions *restrictions;
	const struct listeners *listeners;
	struct buf fields;              /* of the last report */
	struct timer *timer;
};

void host_report_open(struct host_report *, const struct restrictions *, const struct listeners *);
void host_report_close(struct host_report *);
/* Sends a new report if the state has changed.  That also happens once per second. */
void host_report_update(struct host_report *);
/* Sends the last report to a node that has started. */
void host_report_send(const struct host_report *, struct port *node);

#endif
