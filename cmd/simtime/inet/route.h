/* route: finds out where a destination is, and which source address reaches it. */
#ifndef SIMTIME_INET_ROUTE_H
#define SIMTIME_INET_ROUTE_H

#include "cmd/simtime/inet/sock.h"

struct route {
	struct endpoint from, to;       /* a wildcard destination has become a local address */
	bool local;                     /* the destination is on this host, or without --hosts on this machine */
};

int route_find(struct route *, const struct sock *, const struct endpoint *to);

#endif
