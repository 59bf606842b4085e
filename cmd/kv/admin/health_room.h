/* health_room: the part of `kv health` that reports a lack of disk space, memory or leases.  `view` is the node whose members count. */
#ifndef KV_ADMIN_HEALTH_ROOM_H
#define KV_ADMIN_HEALTH_ROOM_H

#include "cmd/kv/admin/census.h"

/* Returns true, and describes it, if no client can get a lock or if a nearly full store refuses some clients. */
bool health_room_find_defect(const struct census_node *view, struct buf *line);
/* Appends how many clients have used up their share of the leases, while the others still get locks. */
void health_room_report_leases(const struct census_node *view, struct buf *line, json_t *object);
/* Appends the members that are low on memory. */
void health_room_report_memory(const struct census *, const struct census_node *view, struct buf *line, json_t *object);
/* Appends the least free space of any member, and the members that are low.  A node without a disk reports no space. */
void health_room_report_disks(const struct census *, const struct census_node *view, struct buf *line, json_t *object);

#endif
