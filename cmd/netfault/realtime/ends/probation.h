/*
 * probation: keeps a new host without rules from giving all keys to the clients that the other hosts restrict (--await-rights).
 *
 * While the option's file exists, named clients get only the status, and this module polls the status of the peers:
 *
 *     a peer serves without rules                            the probation ends, and the file is removed
 *     a peer has rules, or knows of some                     the file records that, and only the first case ends the probation
 *     all peers are new too, or a majority with a leader     the cluster is new, and the probation ends
 *
 * A reload also ends it, if this host has got rules or the file is gone.  Invariant: it never starts again in the same run.
 */
#ifndef NETFAULT_REALTIME_ENDS_PROBATION_H
#define NETFAULT_REALTIME_ENDS_PROBATION_H

#include "cmd/netfault/realtime/ends/client.h"

struct probation {
	struct router_end end;          /* the client that polls */
	struct clients *clients;
	struct host_report *report;
	const char *path;
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct names new_peers;         /* that are on probation too */
	struct timer *poll;
	struct thread_pool *worker;     /* nullptr before the first change of the file */
};

/* Call before the report is opened. */
void probation_open(struct probation *, struct clients *, struct host_report *);
/* Call after the rules were loaded again. */
void probation_reload(struct probation *);
void probation_close(struct probation *);

#endif
