/*
 * config: the configurations of the cluster that the log contains.
 *
 * Raft 6: the newest configuration in the log is in force, and need not be committed.  So a configuration takes effect when it is
 * appended, and a truncation rolls it back.  Older ones stay for as long as a snapshot may need them.
 *
 * Invariants: there is at least one.  The first is that of the snapshot, or the initial one.  Their indexes increase.
 */
#ifndef RAFT_STATE_CONFIG_H
#define RAFT_STATE_CONFIG_H

#include "lib/core/raft/raft.h"

struct raft_config_entry {
	raft_index index;
	struct raft_config *config;
};

struct raft_configs {
	struct raft_config_entry *entry;
	size_t count, room;
	size_t committed;               /* the position of the newest one that is committed */
};

/* Returns nullptr if the configuration has no member of this name. */
const struct raft_member *raft_config_find(const struct raft_config *, const char *name);
uint32_t raft_config_count_voters(const struct raft_config *);

/* All these functions copy the configuration. */
void raft_configs_init(struct raft_configs *, const struct raft_config *initial);
void raft_configs_release(struct raft_configs *);
void raft_configs_append(struct raft_configs *, raft_index, const struct raft_config *);
/* Replaces all configurations by that of a snapshot. */
void raft_configs_reset(struct raft_configs *, raft_index, const struct raft_config *);
/* Replaces only those up to the snapshot's index. */
void raft_configs_install(struct raft_configs *, raft_index, const struct raft_config *);

/* Removes the configurations from this index on.  Returns false if there is none. */
bool raft_configs_truncate(struct raft_configs *, raft_index from);
/* Removes the configurations that a committed one has replaced by this index. */
void raft_configs_compact(struct raft_configs *, raft_index);
/* Marks one more configuration as committed.  Returns false if there is no other up to the commit index. */
bool raft_configs_commit_next(struct raft_configs *, raft_index commit_index);

/* Returns the configuration that is in force at this index. */
const struct raft_config *raft_configs_at(const struct raft_configs *, raft_index);

static inline const struct raft_config *raft_configs_latest(const struct raft_configs *all)
{
	return all->entry[all->count - 1].config;
}

static inline raft_index raft_configs_latest_index(const struct raft_configs *all)
{
	return all->entry[all->count - 1].index;
}

static inline const struct raft_config *raft_configs_committed(const struct raft_configs *all)
{
	return all->entry[all->committed].config;
}

static inline size_t raft_configs_uncommitted(const struct raft_configs *all)
{
	return all->count - 1 - all->committed;
}

#endif
