/*
 * unread_input: closes the clients whose input waits in the kernel while the host has no headroom.
 *
 * Version 2 of cgroups counts the bytes that wait in a TCP socket, and only closing the socket frees them.
 */
#ifndef NETFAULT_REALTIME_ENDS_UNREAD_INPUT_H
#define NETFAULT_REALTIME_ENDS_UNREAD_INPUT_H

#include "cmd/netfault/realtime/ends/slots.h"

struct unread_input {
	struct slots *slots;
	struct timer *timer;            /* runs under a memory limit, while many connections are open */
	int64_t checked_headroom;       /* at the last check of the sockets, and at most 0 */
};

/* Call for each new connection. */
void unread_input_watch(struct unread_input *);
void unread_input_close(struct unread_input *);

#endif
