/*
 * tls_client: forwards each connection to a Unix socket to one host, with a client's certificate.  `faultline-host connect` uses it.
 *
 * Each connection has its own process, and so continues if the listener exits.  A change of the files applies to the next
 * connection, unless it makes them unusable.
 */
#ifndef NETFAULT_REALTIME_TLS_CLIENT_H
#define NETFAULT_REALTIME_TLS_CLIENT_H

#include "cmd/netfault/kit/settings.h"

/* The options must have one listener and one peer.  It runs until a signal arrives. */
[[noreturn]] void tls_client_run(const struct net_options *);

#endif
