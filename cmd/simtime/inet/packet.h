/*
 * packet: the packets of TCP and UDP, and their delivery.
 *
 * Sending never calls the receiving code.  A packet for this host waits in the loopback queue until
 * packet_run_loopback, so no protocol function is entered twice.
 */
#ifndef SIMTIME_INET_PACKET_H
#define SIMTIME_INET_PACKET_H

#include "cmd/simtime/inet/endpoint.h"

enum packet_type {
	PACKET_SYN,
	PACKET_SYN_ACK,
	PACKET_DATA,
	PACKET_ACK,
	PACKET_PROBE,                   /* a keepalive or window probe */
	PACKET_FIN,
	PACKET_RST,
	PACKET_UDP,
	PACKET_UNREACHABLE,             /* ICMP's "port unreachable" */
	PACKET_TYPES,
};

struct packet {
	enum packet_type type;
	struct endpoint from, to;
	size_t len;                     /* of the data */
	uint64_t owner;                 /* see VIRTUAL_OWNER_KEY; 0: none */

	/* TCP. */
	uint64_t id;                    /* of the connection, since a restarted host may use the same ports again */
	uint64_t seq, ack, window;
	uint64_t tsval_us, tsecr_us;    /* the timestamp of RFC 7323 and its echo; 0: none */
	uint64_t urgent;                /* the seq after the urgent byte */
	bool delayed;                   /* an acknowledgment that no sender is likely to wait for */

	/* UDP within the host. */
	int hops, tos;                  /* hops 0: the default */
};

void packet_send(const struct packet *, const char *data);
/* Delivers the packets that were sent within the host, and the replies to them. */
void packet_run_loopback(void);
/* Sends a record of tcp_orphans.c to the host's next simtime. */
void packet_send_orphan(const char *record, size_t len);

#endif
