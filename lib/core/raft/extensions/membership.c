/* membership: see membership.h. */
#include "lib/core/raft/extensions/membership.h"
#include "lib/core/raft/rules/replication.h"
#include "lib/core/raft/state/entries.h"
#include "lib/core/raft/state/progress.h"

#include <assert.h>

enum { REMOVED_HEARTBEATS_MAX = 20 };   /* to a removed server, after its removal is committed */

static enum raft_refusal may_change(const struct raft_membership *membership)
{
	const struct raft_server *s = membership->server;

	if (!raft_is_leader(s))
		return RAFT_NOT_LEADER;
	if (transfer_is_running(membership->transfer))
		return RAFT_TRANSFERRING;
	if (!raft_has_committed_in_term(s))
		return RAFT_TOO_EARLY;
	if (raft_configs_uncommitted(&s->configs) > 0)
		return RAFT_CHANGE_PENDING;
	return RAFT_TAKEN;
}

static enum raft_refusal change_to(struct raft_server *s, const struct raft_config *config)
{
	assert(raft_configs_uncommitted(&s->configs) == 0);
	if (!raft_entries_append_config(s, config))
		return RAFT_LOG_FULL;
	raft_replicate_all(s);
	return RAFT_TAKEN;
}

/* --- Joining --- */

/* Dissertation 4.2.1: an added server is a learner at first, and has no vote. */
enum raft_refusal raft_membership_join(struct raft_membership *membership, const char *name)
{
	struct raft_config config = *raft_configs_latest(&membership->server->configs);
	enum raft_refusal refusal = may_change(membership);
	struct raft_member learner = { .voter = false };

	if (raft_name_is_null(name))
		return RAFT_NO_SUCH_MEMBER;
	if (refusal != RAFT_TAKEN)
		return refusal;
	if (raft_config_find(&config, name))
		return RAFT_ALREADY;
	if (config.count == RAFT_MEMBERS_MAX)
		return RAFT_TOO_MANY;
	raft_name_set(learner.name, name);
	config.member[config.count++] = learner;
	return change_to(membership->server, &config);
}

void raft_membership_catch_up(struct raft_membership *membership, struct raft_peer *p)
{
	const struct raft_server *s = membership->server;

	if (p->is_voter || !catch_up_round_is_complete(&p->catch_up, p->match_index))
		return;
	catch_up_next_round(&p->catch_up, s->log.last, s->now_ns, s->options.election_min_ns);
	/* Under load, a learner that keeps up with the majority would not delay commitment either. */
	if (p->match_index < s->log.last && p->match_index >= s->commit_index)
		p->catch_up.is_caught_up = true;
}

/* The peer replies from a new directory that has requested readmission, and no configuration records that yet. */
static bool awaits_readmission(const struct raft_peer *p)
{
	const struct raft_peer_identity *identity = &p->identity;

	return identity->unadmitted_incarnation != 0 && identity->unadmitted_incarnation == identity->reported_incarnation &&
	       identity->unadmitted_incarnation != identity->configured_incarnation;
}

static bool needs_new_role(const struct raft_server *s, const struct raft_peer *p)
{
	if (!p->is_member || raft_peer_is_silent(s, p))
		return false;
	return awaits_readmission(p) || (!p->is_voter && p->catch_up.is_caught_up);
}

static void change_role(struct raft_server *s, const struct raft_peer *p)
{
	struct raft_config config = *raft_configs_latest(&s->configs);

	for (uint32_t i = 0; i < config.count; i++) {
		if (!raft_name_is(config.member[i].name, p->name))
			continue;
		config.member[i].voter = !awaits_readmission(p);
		config.member[i].incarnation = p->identity.reported_incarnation;
	}
	change_to(s, &config);
}

void raft_membership_adjust(struct raft_membership *membership)
{
	struct raft_server *s = membership->server;

	if (may_change(membership) != RAFT_TAKEN)
		return;
	for (uint32_t i = 0; i < s->peer_count; i++) {
		if (needs_new_role(s, &s->peer[i])) {
			change_role(s, &s->peer[i]);
			return;
		}
	}
}

/* --- Leaving --- */

/*
 * The remaining voters must have a majority that is available now.  A voter that has not replied may be unable to vote, and
 * one with a new directory needs the present majority for its readmission.
 */
static enum raft_refusal check_remaining_voters(struct raft_server *s, const struct raft_config *config)
{
	uint32_t available = s->self.is_voter && raft_config_find(config, s->self.name);
	bool awaits_change = false;

	for (uint32_t i = 0; i < s->peer_count; i++) {
		const struct raft_peer *p = &s->peer[i];

		if (!p->is_voter || !raft_config_find(config, p->name))
			continue;
		if (!raft_acknowledgments_count(&p->identity))
			awaits_change = true;
		else if (p->match_index == 0 || raft_peer_is_silent(s, p))
			s->out->missing = p->name;
		else
			available++;
	}
	if (available > raft_config_count_voters(config) / 2)
		return RAFT_TAKEN;
	if (awaits_change)
		return RAFT_CHANGE_PENDING;
	/* A new leader has not had all replies yet. */
	return s->now_ns - s->leadership.elected_ns < s->options.election_min_ns ? RAFT_TOO_EARLY : RAFT_MISSING;
}

static void remove_member(struct raft_config *config, const struct raft_member *member)
{
	size_t at = (size_t)(member - config->member);

	config->count--;
	memmove(&config->member[at], &config->member[at + 1], (config->count - at) * sizeof(*member));
}

enum raft_refusal raft_membership_leave(struct raft_membership *membership, const char *name)
{
	struct raft_server *s = membership->server;
	struct raft_config config = *raft_configs_latest(&s->configs);
	const struct raft_member *member = raft_config_find(&config, name);
	enum raft_refusal refusal = may_change(membership);
	bool is_voter = member && member->voter;

	if (refusal != RAFT_TAKEN)
		return refusal;
	if (!member)
		return RAFT_NO_SUCH_MEMBER;
	if (is_voter && raft_config_count_voters(&config) == 1)
		return RAFT_LAST_VOTER;
	remove_member(&config, member);
	if (is_voter)
		refusal = check_remaining_voters(s, &config);
	if (refusal != RAFT_TAKEN)
		return refusal;
	return change_to(s, &config);
}

/*
 * Dissertation 4.2.2: a leader that removes itself stays in office until that change is committed.  Meanwhile it still sends
 * entries, but its own copy counts for no majority.
 */
bool raft_membership_must_resign(const struct raft_membership *membership)
{
	const struct raft_server *s = membership->server;

	assert(raft_is_leader(s));
	return !s->self.is_voter && raft_has_committed_in_term(s) && raft_configs_uncommitted(&s->configs) == 0;
}

bool raft_membership_is_informed(const struct raft_peer *p)
{
	return p->removed_index > 0 && p->match_index >= p->removed_index && p->replication.commit_sent >= p->removed_index;
}

bool raft_membership_gives_up(const struct raft_membership *membership, struct raft_peer *p)
{
	if (p->removed_index == 0 || p->removed_index > membership->server->commit_index)
		return false;
	return p->heartbeats_since_removal++ >= REMOVED_HEARTBEATS_MAX;
}
