/*
 * renewal: applies changes of the watched TLS files without a reload.  Once the certificate has expired, it watches all files.
 *
 * The files form two *groups*: the clients' authority, and the other three.  Each group is renewed as a whole and by itself,
 * so that a broken revocation list cannot let the host's certificate expire.  A thread makes each *attempt*, because the event
 * loop never waits for the file system.
 *
 * Invariant: a group is applied only if its files have not changed for a second, and if it adds no defect.  Otherwise the
 * reason is logged once.  A renewal never ends a revocation, because a tool may write a stale or incomplete file.
 */
#ifndef NETFAULT_REALTIME_RENEWAL_H
#define NETFAULT_REALTIME_RENEWAL_H

#include "cmd/netfault/realtime/reload.h"

struct renewal;

/* Also logs each flaw when it starts to apply.  Returns nullptr in a run without TLS. */
struct renewal *renewal_start(struct reload *);
void renewal_stop(struct renewal *);            /* accepts nullptr */

#endif
