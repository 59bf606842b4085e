/* identity: see identity.h. */
#include "lib/core/raft/state/identity.h"

#include <assert.h>

void raft_identity_init(struct raft_identity *self, const char *name)
{
	*self = (struct raft_identity){ .may_vote = true, .review_ns = UINT64_MAX };
	raft_name_set(self->name, name);
}

/* --- This server's status --- */

void raft_identity_configure(struct raft_identity *self, const struct raft_config *latest, uint64_t now_ns)
{
	const struct raft_member *member = raft_config_find(latest, self->name);
	bool is_listed_voter = member && member->voter;
	bool is_new_joiner = latest->count == 0 && self->incarnation != 0;

	self->configured_incarnation = member ? member->incarnation : 0;
	self->reported_incarnation = self->incarnation;
	if (self->may_vote && self->configured_incarnation == 0)
		self->reported_incarnation = 0;
	self->is_voter = is_listed_voter && self->reported_incarnation == self->configured_incarnation;
	self->is_unconfirmed = (is_listed_voter && !self->is_voter) || is_new_joiner;
	if (self->is_unconfirmed && self->configured_incarnation != 0)
		self->needs_readmission = true;
	if (self->incarnation != 0)
		self->review_ns = now_ns;
}

/*
 * A voter by incarnation stays one if a later configuration has no incarnations.  Only a committed
 * configuration gives that right, because another may be rolled back.  The server also adds itself to the known
 * incarnations: it then never vouches for an unknown directory, even after it has left and joined again.
 */
void raft_identity_commit(struct raft_identity *self, const struct raft_configs *configs, struct raft_out *out)
{
	const struct raft_member *member = raft_config_find(raft_configs_committed(configs), self->name);

	if (!member || !member->voter || member->incarnation != self->incarnation)
		return;
	if (!self->may_vote)
		out->votes = true;
	self->may_vote = true;
	self->needs_readmission = false;
	raft_identity_add_known(self, raft_configs_latest(configs), self->name, self->incarnation, out);
}

bool raft_identity_votes_in(const struct raft_identity *self, const struct raft_config *config)
{
	const struct raft_member *member = raft_config_find(config, self->name);

	if (!member || !member->voter)
		return false;
	return member->incarnation != 0 ? member->incarnation == self->incarnation : self->may_vote;
}

/*
 * An entry without incarnations, which has not arrived yet, may have promoted this learner.  That does not hold for a
 * learner with a recorded incarnation: its entry may be rolled back, and then the vote of the former directory counts.
 */
bool raft_identity_vote_counts_unrecorded(const struct raft_identity *self, const struct raft_config *latest)
{
	const struct raft_member *member = raft_config_find(latest, self->name);

	return self->may_vote || self->is_voter || (member && !member->voter && member->incarnation == 0);
}

/* --- Known incarnations --- */

const struct raft_member *raft_identity_find_known(const struct raft_identity *self, const char *name)
{
	for (uint32_t i = 0; i < self->known_count; i++)
		if (raft_name_is(self->known[i].name, name))
			return &self->known[i];
	return nullptr;
}

/* Returns the position for this name.  In a full table, that is the position of a former member. */
static uint32_t place_known(struct raft_identity *self, const struct raft_config *latest, const char *name)
{
	const struct raft_member *known = raft_identity_find_known(self, name);
	uint32_t i = 0;

	if (known)
		return (uint32_t)(known - self->known);
	if (self->known_count < RAFT_PEERS_MAX)
		return self->known_count++;
	while (raft_config_find(latest, self->known[i].name)) {
		i++;
		assert(i < RAFT_PEERS_MAX);
	}
	return i;
}

void raft_identity_load_known(struct raft_identity *self, const struct raft_config *latest, const char *name,
			      uint64_t incarnation)
{
	struct raft_member *known = &self->known[place_known(self, latest, name)];

	raft_name_set(known->name, name);
	known->incarnation = incarnation;
}

void raft_identity_add_known(struct raft_identity *self, const struct raft_config *latest, const char *name,
			     uint64_t incarnation, struct raft_out *out)
{
	if (incarnation == 0 || raft_identity_find_known(self, name))
		return;
	raft_identity_load_known(self, latest, name, incarnation);
	out->met = raft_identity_find_known(self, name);
}
