/*
 * connector: a child process that connects to one Unix socket on behalf of its parent.
 *
 * An isolated process (confinement.h) cannot connect by itself, because a seccomp filter cannot compare paths.  It sends
 * one byte to the connector, and receives an errno and, on success, the connected socket.  The connector ignores the
 * byte's value, so the parent has no influence on the address.  The connector exits when the parent does.
 */
#ifndef KV_CONNECTOR_H
#define KV_CONNECTOR_H

#include "lib/base/os/address.h"

/* Starts the process's only connector, or exits with status 4.  The connector inherits all open descriptors. */
void connector_start(const struct address *);

/* Returns a connected socket that does not block, or -1 and sets errno.  Exits with status 4 if the connector is gone. */
[[nodiscard]]
int connector_connect(void);

#endif
