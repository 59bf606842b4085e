/*
 * disk_damage: applies cmd/netfault/damage to a node's disk, and decides whether a damaged node may stay down.
 *
 * Invariant: a file is changed only while its node has no running program.
 */
#ifndef NETFAULT_LOCKSTEP_PROCESS_DISK_DAMAGE_H
#define NETFAULT_LOCKSTEP_PROCESS_DISK_DAMAGE_H

#include "cmd/netfault/damage/files.h"
#include "cmd/netfault/lockstep/process/disk.h"

/* Lists the files that the order can damage, and warns if there is none.  The caller releases the list. */
struct host_files disk_list_files(const struct disk *, const struct fault_order *);
/* Damages one of the listed files, and traces that.  Ends the run if the machine fails. */
void disk_damage(struct disk *, const struct fault_order *, const struct host_files *);
/* Returns true if the node's exit is a correct reaction to damage, and a majority of the nodes remains. */
bool disk_excuse_refusal(struct disk *, int status);
/* Call at the end.  Warns of each node that has stayed down after its damage, or fails the run if no majority remains. */
void disks_check_refusals(const struct disks *);

#endif
