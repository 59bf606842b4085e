/* config: see config.h. */
#include "lib/core/paxos/state/config.h"
#include "lib/core/paxos/state/cluster.h"

#include <stdlib.h>

const struct paxos_member *paxos_config_find(const struct paxos_config *config, const char *name)
{
	for (uint32_t i = 0; i < config->count; i++)
		if (paxos_name_is(config->member[i].name, name))
			return &config->member[i];
	return nullptr;
}

static bool is_successor(const struct paxos_config *config, const struct paxos_config *previous)
{
	if (config->version == 0)
		return previous->version == 0;
	return config->version == previous->version + 1;
}

/* Versions never decrease, so any other configuration is certain to be void. */
static bool may_come_into_force(const struct paxos_server *s, const struct paxos_config *config)
{
	const struct paxos_config *in_force = paxos_config_in_force(s);

	return config->version > in_force->version || is_successor(config, in_force);
}

/* --- The list --- */

static void insert(struct paxos_server *s, paxos_slot slot, const struct paxos_config *config)
{
	struct paxos_configs *all = &s->configs;
	struct paxos_config *copy = malloc(sizeof(*copy));
	size_t at = all->count;

	assert(copy);
	assert(config->count <= PAXOS_MEMBERS_MAX);
	*copy = *config;
	PAXOS_RESERVE(&s->memory, all->entry, all->room, all->count + 1);
	while (at > 0 && all->entry[at - 1].slot > slot)
		at--;
	memmove(&all->entry[at + 1], &all->entry[at], (all->count - at) * sizeof(*all->entry));
	all->entry[at] = (struct paxos_config_entry){ .slot = slot, .config = copy };
	all->count++;
}

static void remove_entries(struct paxos_configs *all, size_t at, size_t count)
{
	assert(at + count <= all->count);
	if (count == 0)
		return;
	for (size_t i = at; i < at + count; i++)
		free(all->entry[i].config);
	all->count -= count;
	memmove(&all->entry[at], &all->entry[at + count], (all->count - at) * sizeof(*all->entry));
}

/* Returns true if one of these slots had a pending configuration. */
static bool remove_pending(struct paxos_configs *all, paxos_slot first, paxos_slot last)
{
	size_t count_before = all->count;

	for (size_t i = all->count - 1; i > all->in_force && all->entry[i].slot >= first; i--)
		if (all->entry[i].slot <= last)
			remove_entries(all, i, 1);
	return all->count < count_before;
}

static void remove_void(struct paxos_server *s)
{
	for (size_t i = s->configs.count - 1; i > s->configs.in_force; i--)
		if (!may_come_into_force(s, s->configs.entry[i].config))
			remove_entries(&s->configs, i, 1);
}

void paxos_configs_compact(struct paxos_server *s, paxos_slot slot)
{
	size_t superseded = 0;

	while (superseded < s->configs.in_force && s->configs.entry[superseded + 1].slot <= slot)
		superseded++;
	remove_entries(&s->configs, 0, superseded);
	s->configs.in_force -= superseded;
}

void paxos_configs_release(struct paxos_server *s)
{
	remove_entries(&s->configs, 0, s->configs.count);
	s->configs.in_force = 0;
}

/* --- Changes --- */

static void update_members(struct paxos_server *s)
{
	paxos_cluster_update(s);
	s->hooks.members_changed(s->hooks.instance);
}

static void report_chosen(struct paxos_server *s, uint64_t previous_epoch)
{
	s->out->config_changed = true;
	s->hooks.config_chosen(s->hooks.instance, previous_epoch);
}

void paxos_configs_accept(struct paxos_server *s, paxos_slot first, uint32_t count, const struct paxos_value *values)
{
	bool has_changed = remove_pending(&s->configs, first, first + count - 1);

	for (uint32_t i = 0; values && i < count; i++) {
		if (values[i].config && may_come_into_force(s, values[i].config)) {
			insert(s, first + i, values[i].config);
			has_changed = true;
		}
	}
	if (has_changed)
		update_members(s);
}

static bool next_is_chosen(const struct paxos_server *s)
{
	return paxos_config_is_pending(s) && s->configs.entry[s->configs.in_force + 1].slot <= s->chosen_upto;
}

void paxos_configs_choose(struct paxos_server *s)
{
	struct paxos_configs *all = &s->configs;
	uint64_t previous_epoch = paxos_epoch(s);
	size_t previous = all->in_force;

	if (!next_is_chosen(s))
		return;
	while (next_is_chosen(s)) {
		if (is_successor(all->entry[all->in_force + 1].config, paxos_config_in_force(s)))
			all->in_force++;
		else
			remove_entries(all, all->in_force + 1, 1);
		remove_void(s);
	}
	update_members(s);
	if (all->in_force != previous)
		report_chosen(s, previous_epoch);
}

void paxos_configs_reset(struct paxos_server *s, paxos_slot slot, const struct paxos_config *config)
{
	paxos_configs_release(s);
	insert(s, slot, config);
	update_members(s);
}

void paxos_configs_install(struct paxos_server *s, paxos_slot slot, const struct paxos_config *config)
{
	uint64_t previous_epoch = paxos_epoch(s);
	size_t replaced = 0;

	while (replaced < s->configs.count && s->configs.entry[replaced].slot <= slot)
		replaced++;
	assert(replaced > s->configs.in_force);
	insert(s, slot, config);
	remove_entries(&s->configs, 0, replaced);
	s->configs.in_force = 0;
	remove_void(s);
	update_members(s);
	report_chosen(s, previous_epoch);
}
