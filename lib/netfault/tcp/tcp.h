/*
 * tcp: a TCP proxy that injects faults in each direction: `--tcp 6380=localhost:6379`.
 *
 * Worker processes, the carriers (carrier.c), forward the bytes. The proxy can therefore use all processors and exceed
 * one process's descriptor limit. The main process (tcp.c) accepts connections, distributes them round-robin, and sends
 * the carriers the active faults:
 *
 *     main process -> carrier   struct tcp_order, with the connection's descriptor
 *     carrier -> main process   struct tcp_event, for the trace
 */
#ifndef TCP_TCP_H
#define TCP_TCP_H

#include "lib/core/fault/fault.h"
#include "lib/netfault/net.h"

#include <netdb.h>

enum tcp_direction { TCP_UP, TCP_DOWN, TCP_DIRS };    /* UP: from the client to the server */

/* The faults that currently apply to a server's connections. */
struct tcp_state {
	struct fault_settings dir[TCP_DIRS];
	bool silent[TCP_DIRS];          /* no bytes pass; they wait */
	bool down;                      /* existing connections are reset */
};

struct tcp_order {
	enum { TCP_TAKE, TCP_STATE } what;
	uint32_t server;                /* an index in options->tcp */
	uint64_t connection;            /* TAKE: from 1 */
	struct tcp_state state;         /* STATE */
};

enum {
	TCP_EVENT_BYTES_MAX = 1 << 15,
	TCP_NAME_BYTES_MAX = 40,        /* of a server; its clients are named SERVER.NUMBER */
};

/* The cause of a close or reset: the direction's sender, or a fault. */
enum tcp_by { TCP_BY_SENDER, TCP_BY_LIMIT, TCP_BY_RESET, TCP_BY_CRASH };

struct tcp_event {
	enum tcp_event_kind { TCP_SENT, TCP_DELIVERED, TCP_CONNECTED, TCP_CLOSED, TCP_RESET, TCP_FAILED } kind;
	enum tcp_direction dir;
	uint32_t server;
	uint64_t connection, seq, at_ns;        /* at: monotonic_ns */
	int why;                        /* FAILED: errno of the connection to the server; CLOSED, RESET: enum tcp_by */
	size_t len;                     /* SENT: bytes that follow */
};

/* The configuration of a carrier. */
struct tcp_carrier {
	const struct net_options *options;
	struct addrinfo **hosts;        /* of each server; NULL: a Unix socket */
	int orders;                     /* the socket to the main process */
	bool tells;                     /* send events for the trace */
};

/* The main function of a carrier. It exits when the main process closes the socket. */
_Noreturn void tcp_carry(const struct tcp_carrier *);

#endif
