/*
 * fallback: decides whether the shard router may pass a request without an owner to the group of --else.
 *
 * That group can answer for its own nodes and leases, but not for the keys of the other groups.  A request about those keys is
 * refused as it is without --else, so that the client covers all groups or names one.
 */
#ifndef HASHRING_FALLBACK_H
#define HASHRING_FALLBACK_H

#include "cmd/hashring/layout/place.h"

/* Call it after place_find has found no owner.  It may change the place's owner, but leaves no slots. */
bool fallback_can_serve(const char *group, const struct request *, struct place *);

#endif
