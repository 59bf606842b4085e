/*
 * relay: warns users of carbon-c-relay, "the relay".  Its hash types have the names of Python carbon's, which hashring
 * reproduces, but they place keys differently.  These functions do nothing for other layouts, or for nullptr.
 */
#ifndef HASHRING_RELAY_H
#define HASHRING_RELAY_H

#include "cmd/hashring/nodes/nodes.h"

/* Warns once if the text of a list or file has the relay's syntax.  Call it before the parser, which may refuse the text. */
void relay_check_syntax(const struct ring_algo *, struct wire_text);

/* Warns once if fnv1a_ch gets nodes without distinct instances. */
void relay_check_instances(const struct ring_algo *, const struct nodes *);

#endif
