/*
 * pipeline: pipelines several requests over the client's connection, and returns the replies in request order.
 *
 * Changes are applied in that order too, and only once: their sequence numbers are consecutive, and a node accepts none
 * out of turn.  If a reply is missing or inconclusive, all requests without a final reply are retried.
 */
#ifndef KV_PIPELINE_H
#define KV_PIPELINE_H

#include "cmd/kv/command/command.h"

/* The limit of requests in flight: fewer than the 16 replies that a session keeps. */
enum { PIPELINE_MAX = 8 };

struct pipeline;

struct pipeline *pipeline_new(struct command *);
void pipeline_free(struct pipeline *);

bool pipeline_empty(const struct pipeline *);
/* True at the limit of requests or bytes in flight.  The caller must then receive a reply before it sends. */
bool pipeline_full(const struct pipeline *);

/* Sends the request, and takes ownership of its members. */
void pipeline_send(struct pipeline *, struct request);

/* Waits for the reply to the oldest request, valid until the next call.  nullptr: no reply within the time of -t. */
const struct wire_line *pipeline_receive(struct pipeline *);

/* The same, but exits with status 4 if there is no reply. */
const struct wire_line *pipeline_must_receive(struct pipeline *);

/* After no reply: returns the error if a full store has refused every try of the oldest request.  No later change has run either. */
const char *pipeline_refusal(struct pipeline *);

#endif
