/*
 * tcp: a TCP proxy that injects faults in each direction: `--tcp 6380=localhost:6379`.
 *
 * Worker processes (worker.c) forward the bytes. The proxy can therefore use all processors and exceed one process's
 * descriptor limit. The main process (proxies.c) accepts connections, distributes them round-robin, and sends the workers
 * the active faults:
 *
 *     main process -> worker    struct tcp_command, with the connection's descriptor
 *     worker -> main process    struct tcp_event, for the trace
 */
#ifndef TCP_TCP_H
#define TCP_TCP_H

#include "lib/base/os/address.h"
#include "lib/core/fault/fault.h"
#include "cmd/netfault/kit/settings.h"

#include <netdb.h>

enum tcp_direction { TCP_UP, TCP_DOWN, TCP_DIRS };    /* UP: from the client to the server */

enum {
	TCP_COMMANDS_FD = 3,            /* a worker's socket to the main process */
	TCP_EVENT_BYTES_MAX = 1 << 15,
	TCP_NAME_BYTES_MAX = 40,        /* of a server; its clients are named SERVER.NUMBER */
};

/* Identifies a listening socket, however its address is written: by host and port, or by device and inode. */
struct tcp_place { struct in6_addr host; uint64_t port, device, inode; };

struct tcp_state {
	char name[TCP_NAME_BYTES_MAX + 1];
	struct address server;          /* `text` is not valid in a worker */
	struct tcp_place own;           /* where the proxy listens */
	bool silent[TCP_DIRS];          /* no bytes pass; they wait */
	bool down;                      /* crashed or removed: existing connections are reset */
};

/* Consecutive link orders of one direction, merged. An order with a share of its own stays alone. */
struct tcp_fault {
	enum tcp_direction dir;
	uint64_t id;                    /* of an order that is alone; or 0 */
	uint64_t reset_since_ns;        /* monotonic_ns when the order with the reset started */
	uint64_t limit_order;           /* identifies the order with the limit */
	struct fault_settings settings;
};

static inline void tcp_fault_add(struct tcp_fault *f, const struct tcp_fault *over)
{
	fault_settings_add(&f->settings, &over->settings);
	f->reset_since_ns = (over->settings.set & FAULT_SET_RESET ? over : f)->reset_since_ns;
	f->limit_order = (over->settings.set & FAULT_SET_LIMIT ? over : f)->limit_order;
}

/* A STATE replaces the proxy's faults with the FAULTs that precede it.  A later fault overrides an earlier one. */
struct tcp_command {
	enum { TCP_ADD, TCP_FAULT, TCP_STATE } what;
	uint32_t server;                /* below NET_TCPS_MAX */
	union {
		uint64_t connection;    /* ADD: from 1 */
		struct tcp_fault fault;
		struct tcp_state state;
	};
};

/* The cause of a close or reset: the direction's sender, or a fault. */
enum tcp_by { TCP_BY_SENDER, TCP_BY_LIMIT, TCP_BY_RESET, TCP_BY_CRASH };

struct tcp_event {
	enum tcp_event_kind { TCP_SENT, TCP_DELIVERED, TCP_CONNECTED, TCP_CLOSED, TCP_RESET, TCP_FAILED } kind;
	enum tcp_direction dir;
	char server[TCP_NAME_BYTES_MAX + 1];    /* a name, because the proxy may be removed before the event is read */
	uint64_t connection, seq, at_ns;        /* at: monotonic_ns */
	int why;                        /* FAILED: see tcp_error_text; CLOSED, RESET: enum tcp_by */
	size_t len;                     /* SENT: bytes that follow */
};

/* The configuration of a worker. */
struct tcp_worker_options {
	uint64_t seed;
	struct tcp_place control[NET_LISTENS_MAX];      /* the sockets that manage proxies */
	size_t controls;
	size_t held_bytes_max;          /* of all its connections; above it, a direction queues one small read */
	bool traces;                    /* send events for the trace */
};

/* The main function of a worker. It exits when the main process closes the socket. */
[[noreturn]] void tcp_worker_run(const struct tcp_worker_options *);

/* --- target.c: where a proxy must not connect --- */

enum { TCP_TO_ITSELF = 1 << 16, TCP_TO_CONTROL };       /* above each errno */

struct tcp_place tcp_place_of(const struct address *, int listener);
/* Returns 0, TCP_TO_ITSELF or TCP_TO_CONTROL for one address of the server.  `host` is nullptr for a Unix socket. */
int tcp_forbidden(const struct tcp_worker_options *, const struct tcp_state *, const struct addrinfo *host);
/* Describes one of those two, an errno, or an error of getaddrinfo, which is negative. */
const char *tcp_error_text(int why);

#endif
