/*
 * connection: the I/O of one client, on a socket or on standard input and output.  Nothing here blocks.
 *
 * Input is read while few commands wait, whether or not the client reads its replies: many clients write a whole
 * pipeline first.  Commands pause while a client is busy reading many replies.  A client that does not read at all is
 * served up to the limit of unread replies, and then disconnected.
 */
#ifndef KV_REDIS_CONNECTION_H
#define KV_REDIS_CONNECTION_H

#include "cmd/kv-redis/commands/session.h"
#include "lib/base/sharing.h"

enum connection_status {
	CONNECTION_IDLE,                /* it waits for an event */
	CONNECTION_READY,               /* its next command needs the store */
	CONNECTION_TIMED,               /* it waits for an event, or for time to pass */
	CONNECTION_FINISHED,
};

struct redis_connection {
	struct redis_session session;   /* first, so that a session leads to its connection */
	int epoll, in, out;             /* a socket is both `in` and `out` */
	enum sharing in_sharing, out_sharing;
	uint32_t in_events, out_events; /* as registered; a socket has only the former */
	bool must_read;                 /* standard input may be readable without an event */
	bool output_failed, is_stopping;
	bool is_narrowed;               /* see headroom_fit_socket */
	uint64_t output_moved_ns;       /* when a write last left replies unsent after sending some */
	uint64_t linger_until_ns;       /* not 0: the last reply is sent, and input is discarded */

	/* For the server */
	struct linked_node link, ready_link;
	bool is_ready, is_executing, is_finished;
	uint64_t ready_ns;
	size_t buffer_bytes, spare_bytes;
};

/* The connection owns the descriptors: a non-blocking socket, or two from own_descriptor.  Its events point to it. */
struct redis_connection *connection_new(int epoll, int in, int out, uint64_t id, struct call_statistics *, struct scripts *);
void connection_free(struct redis_connection *);

/* Reads once, if there is room. */
void connection_read(struct redis_connection *);
/* Sends final replies, and registers the events to wait for.  This is safe while a round uses the session. */
void connection_flush(struct redis_connection *);
/* Also executes the commands that do not need the store. */
enum connection_status connection_advance(struct redis_connection *);

/* Executes no further command.  The connection finishes after it has sent its replies. */
void connection_stop(struct redis_connection *);

/* True if connection_read is to be called without waiting for an event. */
bool connection_must_read(const struct redis_connection *);

#endif
