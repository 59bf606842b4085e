/*
 * tcp: connections to servers that pass through here, with faults each way: `--tcp 6380=localhost:6379`.
 *
 * Processes of their own carry the bytes (tcp/carrier.c): so there are more connections than one process may have, on all
 * processors.  The network (tcp.c) takes the connections, hands them out in turn, and says what befalls them:
 *
 *     network  -> carrier     struct tcp_order, with the connection's descriptor
 *     carrier  -> network     struct tcp_event, where there is a trace
 */
#ifndef TCP_TCP_H
#define TCP_TCP_H

#include "lib/core/fault/fault.h"
#include "lib/netfault/net.h"

#include <netdb.h>

enum tcp_way { TCP_UP, TCP_DOWN, TCP_WAYS };    /* from the client to the server, and back */

/* What befalls the connections of a server from now on. */
struct tcp_state {
	struct fault_settings way[TCP_WAYS];
	bool silent[TCP_WAYS];          /* nothing passes: it waits */
	bool down;                      /* those that there are are reset */
};

struct tcp_order {
	enum { TCP_TAKE, TCP_STATE } what;
	uint32_t server;                /* of the options */
	uint64_t connection;            /* TAKE: from 1 */
	struct tcp_state state;         /* STATE */
};

enum {
	TCP_EVENT_BYTES_MAX = 1 << 15,
	TCP_NAME_BYTES_MAX = 40,        /* of a server: its clients have a number behind it */
};

/* Who closes or resets: the sender of that way, or a fault. */
enum tcp_by { TCP_BY_SENDER, TCP_BY_LIMIT, TCP_BY_RESET, TCP_BY_CRASH };

struct tcp_event {
	enum tcp_event_kind { TCP_SENT, TCP_DELIVERED, TCP_CONNECTED, TCP_CLOSED, TCP_RESET, TCP_FAILED } kind;
	enum tcp_way way;
	uint32_t server;
	uint64_t connection, seq, at_ns;        /* at: monotonic_ns */
	int why;                        /* FAILED: errno of the connection to the server; CLOSED, RESET: enum tcp_by */
	size_t len;                     /* SENT: bytes that follow */
};

/* What a carrier needs to know. */
struct tcp_carrier {
	const struct net_options *options;
	struct addrinfo **hosts;        /* of each server; NULL: a Unix socket */
	int orders;                     /* a socket */
	bool tells;                     /* events */
};

/* Of the process of its own: until the network has gone. */
_Noreturn void tcp_carry(const struct tcp_carrier *);

#endif
