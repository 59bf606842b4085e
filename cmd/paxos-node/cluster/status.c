/* See status.h. */
#include "cmd/paxos-node/cluster/status.h"
#include "cmd/paxos-node/codec/config.h"

static_assert((int)IS_LEARNER == (int)PAXOS_IS_LEARNER && (int)IS_LEADER == (int)PAXOS_IS_LEADER,
	       "the runtime and the core number the roles alike");

static json_t *ballot_json(struct paxos_ballot ballot)
{
	if (!ballot.round)
		return json_null();
	return json_pack("[I,s]", (json_int_t)ballot.round, ballot.node);
}

static bool is_voter(const struct member *member)
{
	return member && member->voter;
}

/* `latest` and `chosen` are this node in those two configurations, or nullptr. */
static bool awaits_vote(const struct voter *voter, const struct member *latest, const struct member *chosen)
{
	if (!voter->is_acceptor || !latest)
		return false;
	if (!is_voter(latest) || !is_voter(chosen) || !paxos_votes(voter->core))
		return true;
	if (chosen->incarnation && chosen->incarnation != voter->incarnation)
		return true;
	if (!chosen->incarnation && !voter->may_vote)
		return true;
	/* A voter that was just promoted must first fetch the registers from the other voters. */
	return paxos_synced_epoch(voter->core) != paxos_config_chosen(voter->core)->epoch;
}

static json_t *acceptor_json(const struct voter *voter, const struct member *latest, size_t register_count)
{
	const struct paxos_quorums *quorums = paxos_quorums_now(voter->core);
	const struct member *chosen;
	struct members members;
	json_t *fields;
	bool votes;

	paxos_config_to_members(paxos_config_chosen(voter->core), &members);
	chosen = members_find(&members, node_id(voter->node));
	/* A re-admitted voter does not replace another one before its promotion is chosen. */
	votes = paxos_votes(voter->core) && (voter->may_vote || is_voter(chosen));
	fields = json_pack("{s:b,s:I}", "votes", votes, "registers", (json_int_t)register_count);
	if (awaits_vote(voter, latest, chosen))
		json_object_set_new(fields, "awaits_vote", json_true());
	if (!paxos_quorums_are_majorities(quorums))
		json_object_set_new(fields, "quorums", paxos_quorums_json(quorums));
	return fields;
}

static void describe_followers(const struct paxos *core, struct standing *s)
{
	for (uint32_t i = 0; i < s->members.count; i++) {
		struct paxos_progress progress;

		if (!paxos_progress(core, s->members.member[i].name, &progress))
			continue;
		s->match[i] = progress.accepted_upto + 1;
		/* A follower may lack slots before those that it has accepted. */
		s->complete[i] = progress.chosen_upto;
		s->backlog[i] = paxos_bytes_after(core, progress.chosen_upto);
		s->heard_ns[i] = progress.heard_ns;
	}
}

void cluster_status(const struct voter *voter, size_t register_count, struct standing *s)
{
	const struct paxos *core = voter->core;
	const struct member *self;

	paxos_config_to_members(paxos_config_latest(core), &s->members);
	self = members_find(&s->members, node_id(voter->node));
	s->role = (enum role)paxos_role(core);
	if (s->role == IS_FOLLOWER && !is_voter(self))
		s->role = IS_LEARNER;
	s->commit = paxos_chosen_upto(core);
	s->first = paxos_first_slot(core);
	s->last = paxos_last_slot(core);
	s->last_term = s->last >= s->first ? paxos_ballot_at(core, s->last).round : 0;
	s->snapshot = paxos_snapshot_index(core);
	s->own = json_pack("{s:o,s:o}", "ballot", ballot_json(paxos_ballot(core)), "promised", ballot_json(paxos_promised(core)));
	s->more = acceptor_json(voter, self, register_count);
	describe_followers(core, s);
}
