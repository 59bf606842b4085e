/*
 * reload: applies the files of --rights and --certificate again, for the request `rights`.
 *
 * Invariant: all files take effect in the same turn, or none does.
 */
#ifndef NETFAULT_REALTIME_RELOAD_H
#define NETFAULT_REALTIME_RELOAD_H

#include "lib/netfault/realtime/ends/acceptor.h"
#include "lib/netfault/realtime/ends/probation.h"

struct reload {
	struct acceptor *acceptor;
	struct probation *probation;
	struct host_report *report;
	struct buf why;
};

/* Returns NULL, or why nothing has changed.  The text is valid until the next call. */
const char *reload_files(struct reload *);

#endif
