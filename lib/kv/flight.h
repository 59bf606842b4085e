/*
 * flight: several requests under way at once over the client's connection, with their answers in the order of the requests.
 *
 * Changes are done in that order, too, and once: their numbers in the session grow by one, and a node takes none before its turn.
 * Where an answer does not come, or leaves open what happened, all that have none are sent again.
 */
#ifndef KV_FLIGHT_H
#define KV_FLIGHT_H

#include "lib/kv/command.h"

/* Under way at most: fewer than the 16 answers that a session keeps. */
enum { FLIGHT_MOST = 8 };

struct flight;

struct flight *flight_new(struct command *);
void flight_free(struct flight *);

bool flight_empty(const struct flight *);
/* There are as many under way as may be, or as many bytes: first take an answer. */
bool flight_full(const struct flight *);

/* Takes the request and its members. */
void flight_send(struct flight *, struct request);

/* Waits for the answer to the oldest: valid until the next one is taken.  NULL: nothing answers for as long as -t says. */
const struct wire_line *flight_hear(struct flight *);

/* The same, but it exits with status 4 if there is no answer. */
const struct wire_line *flight_take(struct flight *);

#endif
