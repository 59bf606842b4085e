/* listener: a listening socket, and the set of those at which clients and peers connect. */
#ifndef NETFAULT_REALTIME_PORT_LISTENER_H
#define NETFAULT_REALTIME_PORT_LISTENER_H

#include "lib/netfault/realtime/port/ports.h"

struct listener {
	struct address address;
	char bound[ADDRESS_BYTES_MAX + 1];      /* the address, with the port that was chosen */
	struct watch *watch;            /* NULL: closed */
	dev_t dev;                      /* of a Unix socket's file */
	ino_t ino;

	/* In a struct listeners: */
	enum access access;
	char client[WIRE_NAME_BYTES_MAX + 1];   /* its connections have this client's rights; empty: all rights */
	bool manages;                   /* its clients may add and remove proxies */
	size_t connections;
	struct budget_holder holder;    /* of its connections without a client's name */
	uint64_t refused, warn_ms;      /* connections refused so far; the earliest time for the next warning */
	void *owner;
};

struct listeners {
	struct listener listener[NET_LISTENS_MAX];
	size_t count;                   /* the open ones, which come first */
	struct timer *retry;
};

/* Listens at the listener's address, without accepting yet.  Returns NULL, or why that failed. */
const char *listener_open(struct listener *, uv_loop_t *, void (*on_connection)(void *owner), void *owner);
/* Also removes a Unix socket's file, unless another file has replaced it. */
void listener_close(struct listener *);

/* Accepts connections at all listeners. */
void listeners_resume(struct listeners *);
/* Stops accepting at one of them for a moment, or until listeners_resume. */
void listeners_postpone(struct listeners *, struct listener *, uv_loop_t *);
/* True if the connected socket leads to one of them. */
bool listeners_are_target(const struct listeners *, int fd);
void listeners_close_all(struct listeners *);

#endif
