/* caveat: warnings for nodes, options and keys that a layout accepts, but that mean something else to its program. */
#ifndef HASHRING_CAVEAT_H
#define HASHRING_CAVEAT_H

#include "cmd/hashring/nodes/nodes.h"

/* Warns about ignored weights, misnumbered partitions and replicas of partitions.  Each warning is printed once. */
void caveat_layout(const struct ring_algo *, const struct nodes *, uint32_t replicas);

/*
 * Warns once about a key that the program does not hash as it is: an empty one, or a uuid.  The layout may be nullptr.
 * Thread-safe.
 */
void caveat_keys(const struct ring_algo *, const struct ring_key *, size_t n);

#endif
