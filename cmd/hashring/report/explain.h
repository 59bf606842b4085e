/* explain: how one key comes to its owner, for people or as a JSON line. */
#ifndef HASHRING_EXPLAIN_H
#define HASHRING_EXPLAIN_H

#include <stdio.h>

#include "cmd/hashring/layout/fleet.h"
#include "cmd/hashring/route/route.h"

/* route->replicas says how many owners to name. */
void explain_key(FILE *out, const struct fleet *, const struct route *, const struct ring_key *, bool json);

#endif
