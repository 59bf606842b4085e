/*
 * lookup: resolves a host's name on a thread of its own.
 *
 * Invariant: nothing waits for a name server.  libuv's pool would run only two lookups at a time, and delay the exit.
 */
#ifndef NETFAULT_REALTIME_PORT_LOOKUP_H
#define NETFAULT_REALTIME_PORT_LOOKUP_H

#include "lib/base/os/address.h"
#include "cmd/netfault/realtime/port/watch.h"

struct lookup;

/* Receives either the addresses, which are valid during the call, or the error. */
typedef void lookup_done(void *owner, const struct addrinfo *hosts, const char *error);

/* Calls `done` in a later turn, and then frees the lookup.  Returns nullptr, with errno set, if it cannot start. */
struct lookup *lookup_start(uv_loop_t *, const struct address *, lookup_done *, void *owner);
/* Sets the pointer to nullptr.  It may be nullptr already. */
void lookup_cancel(struct lookup **);

#endif
