/* paxos_status: reports the role, the log and the members of a Paxos node to the runtime. */
#include "lib/node/paxos/inside.h"

void paxos_driver_members(void *p, struct members *all)
{
	memcpy(all, paxos_config_chosen(((struct paxos_driver *)p)->core), sizeof(*all));
}

static json_t *ballot_or_null(struct paxos_ballot b)
{
	return b.round ? json_pack("[I,s]", (json_int_t)b.round, b.node) : json_null();
}

/*
 * True for an acceptor that is a member and does not vote yet.  A voter that was just promoted also waits for the
 * registers, because it fetches them from the other voters.
 */
static bool awaits_vote(const struct paxos_driver *d, const struct member *latest, const struct member *chosen)
{
	if (!d->acceptor || !latest)
		return false;
	if (!latest->voter || !chosen || !chosen->voter || !paxos_votes(d->core))
		return true;
	if (chosen->incarnation ? chosen->incarnation != d->incarnation : !d->may_vote)
		return true;
	return paxos_synced_epoch(d->core) != paxos_config_chosen(d->core)->epoch;
}

void paxos_driver_standing(void *p, struct standing *s)
{
	const struct paxos_driver *d = p;
	const struct paxos *core = d->core;
	const struct member *self;
	struct members chosen;

	memcpy(&s->members, paxos_config_latest(core), sizeof(s->members));
	s->role = (enum role)paxos_role(core);
	/* A follower that is not a voter of the newest configuration is reported as a learner. */
	self = members_find(&s->members, node_id(d->node));
	if (s->role == IS_FOLLOWER && !(self && self->voter))
		s->role = IS_LEARNER;
	s->commit = paxos_chosen_upto(core);
	s->first = paxos_first_slot(core);
	s->last = paxos_last_slot(core);
	s->last_term = s->last >= s->first ? paxos_ballot_at(core, s->last).round : 0;
	s->snapshot = paxos_snapshot_index(core);
	s->own = json_pack("{s:o,s:o}", "ballot", ballot_or_null(paxos_ballot(core)),
			   "promised", ballot_or_null(paxos_promised(core)));
	/* A re-admitted voter does not replace another one before its promotion is chosen. */
	paxos_driver_members(p, &chosen);
	self = members_find(&chosen, node_id(d->node));
	s->more = json_pack("{s:b,s:I}", "votes", paxos_votes(core) && (d->may_vote || (self && self->voter)),
			    "registers", (json_int_t)d->regs.count);
	if (awaits_vote(d, members_find(&s->members, node_id(d->node)), self))
		json_object_set_new(s->more, "awaits_vote", json_true());
	if (!paxos_quorums_are_majorities(paxos_quorums_now(core)))
		json_object_set_new(s->more, "quorums", paxos_quorums_json(paxos_quorums_now(core)));
	for (uint32_t i = 0; i < s->members.count; i++) {
		struct paxos_progress progress;

		if (!paxos_progress(core, s->members.member[i].name, &progress))
			continue;
		s->match[i] = progress.accepted_upto + 1;
		s->complete[i] = progress.chosen_upto;  /* it may lack slots before those that it accepted */
		s->backlog[i] = paxos_bytes_after(core, progress.chosen_upto);
		s->heard_ns[i] = progress.heard_ns;
	}
}
