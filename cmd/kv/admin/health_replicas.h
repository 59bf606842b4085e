/* health_replicas: the part of `kv health` that reports the replicas which the nodes have found to differ. */
#ifndef KV_ADMIN_HEALTH_REPLICAS_H
#define KV_ADMIN_HEALTH_REPLICAS_H

#include "cmd/kv/admin/census.h"

/* Returns true, and describes it, if entries, states or the replies of --machine programs differ. */
bool health_replicas_find_defect(const struct census *, struct buf *line);
/* Appends the members that are outvoted, and sets the JSON fields. */
void health_replicas_report(const struct census *, struct buf *line, json_t *object);

#endif
