/*
 * damage: chooses a file, an offset and a kind of damage, and changes the file.
 *
 * The first damage that a server detects usually stops it, and hides what it would have missed.  So most seeds repeat one kind of
 * damage in one kind of file (cmd/netfault/points/kinds.h).
 *
 * Invariant: a choice depends only on the seed, the host, the time and the files.  So it survives a replay.
 */
#ifndef NETFAULT_DAMAGE_DAMAGE_H
#define NETFAULT_DAMAGE_DAMAGE_H

#include "lib/core/fault/fault.h"
#include "cmd/netfault/damage/files.h"

/* Returns the smallest size of a file that can get this damage. */
uint64_t damage_size_min(const struct fault_file_damage *);
/* Fills in all that the damage leaves open, and returns its file.  The list must not be empty. */
const struct host_file *damage_choose(struct fault_file_damage *, const struct host_files *, uint64_t seed, uint64_t at_ns);
/* Returns 0 or an errno value. */
int damage_apply(const struct fault_file_damage *, const struct host_file *, struct inodes *);

#endif
