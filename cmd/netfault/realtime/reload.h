/*
 * reload: applies the files of --rights and --certificate again, for the request `rights`.
 *
 * Invariant: all files take effect in the same turn, or none does.
 */
#ifndef NETFAULT_REALTIME_RELOAD_H
#define NETFAULT_REALTIME_RELOAD_H

#include "cmd/netfault/realtime/ends/acceptor.h"
#include "cmd/netfault/realtime/ends/probation.h"

struct reload {
	struct acceptor *acceptor;
	struct probation *probation;
	struct host_report *report;
	struct buf why;
	struct buf logged;              /* for flaws_log */
};

/* Returns nullptr, or why nothing has changed.  The text is valid until the next call. */
const char *reload_files(struct reload *);
/* Takes ownership of the credentials, and closes the connections that they revoke. */
void reload_use_credentials(struct reload *, struct tls_credentials *);
/* Logs the flaws about the credentials in use that are new. */
void reload_log_flaws(struct reload *);
void reload_close(struct reload *);

#endif
