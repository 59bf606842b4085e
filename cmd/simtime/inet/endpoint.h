/*
 * endpoint: an IP address with a port, and its forms in the socket API.
 *
 * An IPv4 address is always stored in its IPv4-mapped form, and so is its wildcard.  One comparison therefore serves
 * both families.
 */
#ifndef SIMTIME_INET_ENDPOINT_H
#define SIMTIME_INET_ENDPOINT_H

#include "cmd/simtime/inet/inet.h"

#include <netinet/in.h>

struct endpoint {
	struct in6_addr ip;
	uint16_t port;                  /* in host byte order */
};

/* Returns the wildcard address with port 0. */
struct endpoint endpoint_any(bool v4);
struct endpoint endpoint_loopback(bool v4);
/* Returns the address of a host's Ethernet interface.  Hosts count from 1. */
struct endpoint endpoint_of_host(unsigned number, bool v4);

bool endpoint_is_v4(const struct endpoint *);
bool endpoint_is_any(const struct endpoint *);
bool endpoint_is_loopback(const struct endpoint *);
/* True if the address is in the hosts' network, whether or not a host has it. */
bool endpoint_is_on_link(const struct endpoint *);
bool endpoint_equal(const struct endpoint *, const struct endpoint *);
/* Returns the number of the host that has the address, or 0. */
unsigned endpoint_host(const struct endpoint *);
/* True if the address is this host's.  Without --hosts, that holds for every address. */
bool endpoint_is_own(const struct endpoint *);

/* Returns AF_INET or AF_INET6. */
int endpoint_family(const struct endpoint *);
struct in_addr endpoint_ipv4(const struct endpoint *);
struct endpoint endpoint_from_sockaddr(const void *sockaddr);
/* Returns the length of the address.  For AF_NETLINK, the port is the port id. */
socklen_t endpoint_to_sockaddr(struct sockaddr_storage *, int family, const struct endpoint *);

#endif
