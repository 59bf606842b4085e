/*
 * signature: reduces an error message to the words that stay the same whenever one bug recurs.
 *
 * Times, ids, counts, keys, node names and temporary names vary, so they are dropped.  In doubt a word stays, because two
 * bugs with one signature would hide each other.
 */
#ifndef NETFAULT_KIT_SIGNATURE_H
#define NETFAULT_KIT_SIGNATURE_H

#include <stddef.h>

struct net_options;

/* Appends to a string, as far as it has room.  The options name the nodes and clients, and may be nullptr. */
void signature_append(char *to, size_t room, const char *message, const struct net_options *);

#endif
