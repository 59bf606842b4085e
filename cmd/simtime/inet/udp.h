/*
 * udp: datagram sockets, as udp(7) describes them.  Netlink sockets use the same queues.
 *
 * The tracer keeps the datagrams and emulates every read.  The pair has a token while a datagram or an error waits.
 */
#ifndef SIMTIME_INET_UDP_H
#define SIMTIME_INET_UDP_H

#include "cmd/simtime/inet/sock.h"

enum { UDP_BUFFER_BYTES = 1 << 16 };    /* more than any datagram has */

/* A received datagram.  In the queue, its data follows. */
struct udp_datagram {
	struct packet packet;
	uint64_t arrival_us;            /* on the wall clock */
};

/* --- udp.c --- */

void udp_input(const struct packet *, const char *data);
bool udp_queue_is_full(const struct sock *);
/* Appends a datagram to the socket's queue.  A UDP socket drops it if the queue is full. */
void udp_enqueue(struct sock *, const struct packet *, const char *data);
/* Returns the length of the first queued datagram, or 0. */
size_t udp_next_len(const struct sock *);
long udp_sendmsg(struct sock *, struct thread *, const struct message *);
/* Sends the datagram that MSG_MORE or UDP_CORK has held back, if there is one. */
int udp_push_pending(struct sock *);
/* Never waits: it returns -EAGAIN if the queue is empty. */
long udp_recvmsg(struct sock *, struct thread *, const struct message *);

/* --- udp_cmsg.c --- */

/* Sets the hop limit, the traffic class and the source address from the options and the control messages. */
void udp_cmsg_send(const struct sock *, const struct thread *, const struct message *, struct packet *);
/* Stores the control messages that the socket's options request, and msg_flags. */
void udp_cmsg_recv(const struct sock *, const struct thread *, const struct message *, const struct udp_datagram *);

#endif
