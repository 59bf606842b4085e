/* stdio_client: the client on netfault's own stdin and stdout. */
#ifndef NETFAULT_REALTIME_ENDS_STDIO_CLIENT_H
#define NETFAULT_REALTIME_ENDS_STDIO_CLIENT_H

#include "cmd/netfault/realtime/ends/client.h"

/* Does nothing in a run that has a workload, or only proxies.  Exits if a descriptor is unusable. */
void stdio_client_open(struct clients *);

#endif
