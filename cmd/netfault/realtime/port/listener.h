/*
 * listener: a listening socket, and the set of those at which clients and peers connect.
 *
 * Invariant: a listener has a watch exactly while it is bound.
 */
#ifndef NETFAULT_REALTIME_PORT_LISTENER_H
#define NETFAULT_REALTIME_PORT_LISTENER_H

#include "cmd/netfault/realtime/port/once.h"
#include "cmd/netfault/realtime/port/ports.h"

/* At a listener of this name, a certificate or --hand-over names the client of each connection. */
#define LISTENER_ANY_CLIENT "*"

struct listener_overflow {
	uint64_t count;
	uint64_t warn_ms;               /* the earliest time for the next warning */
};

struct listener {
	struct address address;
	char bound[ADDRESS_BYTES_MAX + 1];      /* the address, with the port that was chosen */
	struct watch *watch;            /* nullptr: closed, or not bound yet */
	dev_t dev;                      /* of a Unix socket's file */
	ino_t ino;

	/* In a struct listeners: */
	enum access access;
	char client[WIRE_NAME_BYTES_MAX + 1];   /* its connections have this client's rights; empty: all rights */
	const char *relay;              /* the path to which its connections are relayed, or nullptr */
	bool manages;                   /* its clients may add and remove proxies */
	size_t connections;
	struct budget_holder holder;    /* of its connections without a client's name */
	struct listener_overflow refused, displaced, delayed;
	struct linked_queue callers;    /* with unfinished handshakes, the oldest first */
	size_t caller_count;
	struct once errors;             /* of callers */
	void *owner;
};

struct listeners {
	struct listener listener[NET_LISTENS_MAX];
	size_t count;                   /* the open ones, which come first */
	struct timer *retry;
};

/* Listens at the listener's address, without accepting yet.  Returns nullptr, or why that failed, with errno or 0. */
const char *listener_open(struct listener *, uv_loop_t *, void (*on_connection)(void *owner), void *owner);
/* Also removes a Unix socket's file, unless another file has replaced it. */
void listener_close(struct listener *);

static inline bool listener_is_for_any_client(const struct listener *l)
{
	return !strcmp(l->client, LISTENER_ANY_CLIENT);
}

/* Accepts connections at all listeners. */
void listeners_resume(struct listeners *);
/* Stops accepting at one of them for a moment, or until listeners_resume. */
void listeners_postpone(struct listeners *, struct listener *, uv_loop_t *);
/* True if the connected socket leads to one of them. */
bool listeners_are_target(const struct listeners *, int fd);
void listeners_close_all(struct listeners *);

#endif
