/*
 * netlink: the kernel's side of the emulated netlink sockets, as netlink(7) describes it.
 *
 * A request is handled during the call that sends it.  The reply waits in the socket's datagram queue.
 */
#ifndef SIMTIME_INET_NETLINK_H
#define SIMTIME_INET_NETLINK_H

#include "cmd/simtime/inet/sock.h"

#include <linux/netlink.h>

struct netlink_request {
	const struct process *sender;
	struct nlmsghdr header;
	const char *payload;            /* not aligned */
	size_t payload_len;             /* at least 1 */
};

/* A datagram of messages that is being written. */
struct netlink_reply {
	struct sock *sock;
	struct buf datagram;
	struct nlmsghdr header;         /* of the last message */
	size_t header_offset;
};

/* --- netlink.c --- */

void netlink_request(struct sock *, const struct process *sender, const char *data, size_t len);

/* Starts a message.  Attributes are added to the last message. */
void netlink_put_message(struct netlink_reply *, uint16_t type, const void *payload, size_t len);
void netlink_put_attribute(struct netlink_reply *, uint16_t type, const void *value, size_t len);
/* `error` is -errno. */
void netlink_put_error(struct netlink_reply *, const struct netlink_request *, int error);
/* These two enclose the messages of a dump. */
void netlink_begin_dump(struct netlink_reply *);
void netlink_end_dump(struct netlink_reply *);

/* --- netlink_route.c and netlink_diag.c --- */

void netlink_route_request(struct netlink_reply *, const struct netlink_request *);
void netlink_diag_request(struct netlink_reply *, const struct netlink_request *);

#endif
