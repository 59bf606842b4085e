/*
 * channel: the two directions of a byte stream, which are two descriptors, one socket, or TLS on one socket.
 *
 * Closing a TCP socket takes tens of microseconds.  So only some are closed per turn, or thousands would stall the nodes.
 */
#ifndef NETFAULT_REALTIME_PORT_CHANNEL_H
#define NETFAULT_REALTIME_PORT_CHANNEL_H

#include "cmd/netfault/realtime/port/watch.h"
#include "cmd/netfault/realtime/tls/tls.h"
#include "lib/base/sharing.h"

/* A connected socket that the event loop does not watch. */
struct socket {
	int fd;
	struct tls_stream *tls;         /* nullptr: it is not encrypted */
};

struct channel {
	struct watch *in, *out;         /* nullptr: closed */
	struct tls_stream *tls;         /* or nullptr */
	enum sharing in_sharing, out_sharing;   /* of the inherited standard input and output */
	bool is_narrowed;               /* see headroom_fit_socket */
};

/* The sockets that wait to be closed. */
struct closer {
	uv_loop_t *loop;
	struct buf backlog;             /* of struct socket */
	size_t closed;                  /* in this turn */
	struct timer *next_turn;
};

/* Takes ownership of the socket.  `out` is another descriptor for writing, or -1. */
void channel_open(struct channel *, uv_loop_t *, struct socket, int out, watch_ready *on_readable, watch_ready *on_writable, void *owner);
/* Accepts a channel that is partly or wholly closed. */
void channel_close(struct channel *, struct closer *);
/* As tls_read and tls_write, for any channel. */
ssize_t channel_read(const struct channel *, char *bytes, size_t len);
size_t channel_write(const struct channel *, const char *bytes, size_t len);

/* Closes the socket now, or in one of the next turns. */
void closer_discard(struct closer *, struct socket);
void closer_turn(struct closer *);
/* Closes the whole backlog. */
void closer_finish(struct closer *);

#endif
