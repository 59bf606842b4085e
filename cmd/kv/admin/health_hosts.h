/* health_hosts: the part of `kv health` that compares the members' hosts.  `view` is the node whose members count. */
#ifndef KV_ADMIN_HEALTH_HOSTS_H
#define KV_ADMIN_HEALTH_HOSTS_H

#include "cmd/kv/admin/census.h"

/* Returns true, and describes it, if a host lacks a revocation or if all hosts refuse remote clients. */
bool health_hosts_find_defect(const struct census *, const struct census_node *view, struct buf *line);
/* Appends the hosts that have other `allow` lines than the view's, and those that refuse remote clients. */
void health_hosts_report(const struct census *, const struct census_node *view, struct buf *line, json_t *object);

#endif
