/* voters: finds the sources of a salvage that stand for the voters of a configuration.  sources.h declares the functions. */
#include "lib/node/salvage/sources.h"

#include <string.h>

/* True if the nodes have counted the votes of another incarnation of this name. */
static bool has_predecessor(const struct sources *all, const struct source *s, const char *name)
{
	for (uint32_t i = 0; i < all->met.count; i++)
		if (!strcmp(all->met.member[i].name, name) && all->met.member[i].incarnation != s->incarnation)
			return true;
	return false;
}

/* The incarnation that the other nodes know, for a directory that has lost its own record. */
static bool has_only_incarnation(const struct sources *all, const struct member *member)
{
	return !has_predecessor(all, &(struct source){ .incarnation = member->incarnation }, member->name);
}

static bool source_is_voter(const struct sources *all, const struct source *s, const struct member *member)
{
	if (!member->voter || !source_has_name(all, s, member->name))
		return false;
	if (member->incarnation && s->incarnation)
		return member->incarnation == s->incarnation;
	if (member->incarnation)
		return !s->is_former && !s->is_rejoining && s->facts->holes && has_only_incarnation(all, member);
	if (s->vote != VOTE_UNRECORDED)
		return s->vote == VOTE_YES;
	/* The record is damaged, or the directory is from a release without incarnations. */
	if (s->is_rejoining)
		return false;
	return !s->incarnation || (s->facts->holes && !has_predecessor(all, s, member->name));
}

const struct source *sources_find_voter(const struct sources *all, const struct member *member)
{
	for (const struct source *s = all->source; s < all->source + all->count; s++)
		if (source_is_voter(all, s, member))
			return s;
	return nullptr;
}

bool sources_lack_voter(const struct sources *all, const struct members *config)
{
	for (uint32_t m = 0; m < config->count; m++)
		if (config->member[m].voter && !sources_find_voter(all, &config->member[m]))
			return true;
	return false;
}

bool source_may_be_old_copy(const struct sources *all, const struct source *s, const struct members *config)
{
	return s->highest < all->committed && sources_lack_voter(all, config);
}

uint64_t sources_voters(const struct sources *all, const struct members *config, const bool *passes)
{
	uint64_t voters = 0;

	for (const struct source *s = all->source; s < all->source + all->count; s++) {
		if (!passes[s->number] || s->is_uncertain || source_may_be_old_copy(all, s, config))
			continue;
		for (uint32_t m = 0; m < config->count; m++)
			voters |= (uint64_t)source_is_voter(all, s, &config->member[m]) << m;
	}
	return voters;
}

uint64_t sources_lagging_voters(const struct sources *all, const struct members *config)
{
	bool lags[SOURCES_MAX] = { false };

	for (size_t i = 0; i < all->count; i++)
		lags[i] = all->source[i].highest < all->committed;
	return sources_voters(all, config, lags);
}
