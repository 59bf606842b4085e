/*
 * flight: pipelines several requests over the client's connection, and returns the replies in request order.
 *
 * Changes are applied in that order too, and only once: their sequence numbers are consecutive, and a node accepts none
 * out of turn.  If a reply is missing or inconclusive, all requests without a final reply are retried.
 */
#ifndef KV_FLIGHT_H
#define KV_FLIGHT_H

#include "lib/kv/command.h"

/* The limit of requests in flight: fewer than the 16 replies that a session keeps. */
enum { FLIGHT_MOST = 8 };

struct flight;

struct flight *flight_new(struct command *);
void flight_free(struct flight *);

bool flight_empty(const struct flight *);
/* True at the limit of requests or bytes in flight.  The caller must then take a reply before it sends. */
bool flight_full(const struct flight *);

/* Sends the request, and takes ownership of its members. */
void flight_send(struct flight *, struct request);

/* Waits for the reply to the oldest request, valid until the next call.  NULL: no reply within the time of -t. */
const struct wire_line *flight_hear(struct flight *);

/* The same, but exits with status 4 if there is no reply. */
const struct wire_line *flight_take(struct flight *);

#endif
