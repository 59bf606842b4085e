/* proxies: the main process of the TCP proxy (tcp.h).  It distributes connections and faults, and writes the trace. */
#ifndef NETFAULT_REALTIME_TCP_PROXIES_H
#define NETFAULT_REALTIME_TCP_PROXIES_H

#include "cmd/netfault/cluster/cluster.h"
#include "cmd/netfault/realtime/port/listener.h"

struct proxies;

/* Opens the proxies of --tcp.  Exits if an address cannot be used. */
struct proxies *proxies_open(struct cluster *, const struct ports *);
/* Starts the workers, which must not connect to the control sockets among these listeners. */
void proxies_start(struct proxies *, const struct listeners *);
/* The engine's `set_proxy`. */
const char *proxies_set(struct proxies *, const struct net_tcp *, enum wire_code *);
/* Sends the current faults to the workers. */
void proxies_send_faults(struct proxies *);
void proxies_close(struct proxies *);

#endif
