/*
 * hand_over: gives an established connection to a running netfault, so that no process has to relay its data.
 *
 * The sender connects to a Unix socket of --listen-peers, and sends a newline with the descriptor.  The receiver replies with a
 * newline, and uses the descriptor in place of that connection, with the same rights and limits.
 * At a socket of --listen-clients '*=ADDR', a client's name precedes the first newline, and the descriptor gets its rights.
 */
#ifndef NETFAULT_REALTIME_HAND_OVER_H
#define NETFAULT_REALTIME_HAND_OVER_H

#include "cmd/netfault/realtime/port/port.h"

/* `text` is [NAME=]ADDR.  Exits on failure. */
void hand_over_stdin(const char *text);

/*
 * Call it before the first read of a Unix socket.  Returns true if the port now has the sender's descriptor.
 * With `needs_name`, `message` is then the client's name.
 */
bool hand_over_receive(struct port *, bool needs_name, char message[static WIRE_NAME_BYTES_MAX + 1]);

#endif
