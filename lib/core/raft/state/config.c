/* config: see config.h. */
#include "lib/core/raft/state/config.h"
#include "lib/core/raft/state/log.h"
#include "lib/core/raft/state/name.h"

#include <assert.h>
#include <stdlib.h>

const struct raft_member *raft_config_find(const struct raft_config *config, const char *name)
{
	for (uint32_t i = 0; i < config->count; i++)
		if (raft_name_is(config->member[i].name, name))
			return &config->member[i];
	return nullptr;
}

uint32_t raft_config_count_voters(const struct raft_config *config)
{
	uint32_t voters = 0;

	for (uint32_t i = 0; i < config->count; i++)
		voters += config->member[i].voter;
	return voters;
}

void raft_configs_init(struct raft_configs *all, const struct raft_config *initial)
{
	*all = (struct raft_configs){};
	raft_configs_append(all, 0, initial);
}

void raft_configs_release(struct raft_configs *all)
{
	for (size_t i = 0; i < all->count; i++)
		free(all->entry[i].config);
	free(all->entry);
	*all = (struct raft_configs){};
}

void raft_configs_append(struct raft_configs *all, raft_index index, const struct raft_config *config)
{
	struct raft_config *copy = malloc(sizeof(*copy));

	assert(copy);
	assert(config->count <= RAFT_MEMBERS_MAX);
	*copy = *config;
	RAFT_RESERVE(all->entry, all->room, all->count + 1);
	all->entry[all->count++] = (struct raft_config_entry){ index, copy };
}

static void remove_oldest(struct raft_configs *all, size_t count)
{
	assert(count < all->count);
	for (size_t i = 0; i < count; i++)
		free(all->entry[i].config);
	all->count -= count;
	memmove(all->entry, all->entry + count, all->count * sizeof(*all->entry));
}

static void replace_oldest(struct raft_configs *all, size_t count, raft_index index, const struct raft_config *config)
{
	assert(count > 0);
	assert(config->count <= RAFT_MEMBERS_MAX);
	all->entry[count - 1].index = index;
	*all->entry[count - 1].config = *config;
	remove_oldest(all, count - 1);
	all->committed = 0;
}

void raft_configs_reset(struct raft_configs *all, raft_index index, const struct raft_config *config)
{
	replace_oldest(all, all->count, index, config);
}

void raft_configs_install(struct raft_configs *all, raft_index index, const struct raft_config *config)
{
	size_t included = 0;

	while (included < all->count && all->entry[included].index <= index)
		included++;
	replace_oldest(all, included, index, config);
}

bool raft_configs_truncate(struct raft_configs *all, raft_index from)
{
	if (raft_configs_latest_index(all) < from)
		return false;
	while (all->count > 1 && raft_configs_latest_index(all) >= from)
		free(all->entry[--all->count].config);
	assert(all->committed < all->count);
	return true;
}

void raft_configs_compact(struct raft_configs *all, raft_index index)
{
	size_t replaced = 0;

	while (replaced < all->committed && all->entry[replaced + 1].index <= index)
		replaced++;
	remove_oldest(all, replaced);
	all->committed -= replaced;
}

bool raft_configs_commit_next(struct raft_configs *all, raft_index commit_index)
{
	if (raft_configs_uncommitted(all) == 0 || all->entry[all->committed + 1].index > commit_index)
		return false;
	all->committed++;
	return true;
}

const struct raft_config *raft_configs_at(const struct raft_configs *all, raft_index index)
{
	size_t i = all->count - 1;

	while (i > 0 && all->entry[i].index > index)
		i--;
	return all->entry[i].config;
}
