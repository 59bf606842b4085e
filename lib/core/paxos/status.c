/* status: the queries of paxos.h.  They change nothing. */
#include "lib/core/paxos/extensions/roles.h"
#include "lib/core/paxos/instance.h"
#include "lib/core/paxos/registers/requests.h"
#include "lib/core/paxos/registers/table.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/quorum.h"

/* --- Leadership --- */

enum paxos_role paxos_role(const struct paxos *px)
{
	const struct paxos_server *s = &px->server;

	if (paxos_is_leader(s))
		return PAXOS_IS_LEADER;
	if (s->state != PAXOS_FOLLOWER)
		return PAXOS_IS_CANDIDATE;
	return s->self.is_learner && !s->self.is_voter ? PAXOS_IS_LEARNER : PAXOS_IS_FOLLOWER;
}

struct paxos_ballot paxos_ballot(const struct paxos *px)
{
	return px->server.ballot;
}

struct paxos_ballot paxos_promised(const struct paxos *px)
{
	return px->server.promised;
}

const char *paxos_leader(const struct paxos *px)
{
	return px->server.leader;
}

uint64_t paxos_reserved_round(const struct paxos *px)
{
	return px->server.rounds.low.reserved;
}

bool paxos_would_read(const struct paxos *px, uint64_t now_ns)
{
	return paxos_read_is_local(&px->reads, now_ns);
}

bool paxos_progress(const struct paxos *px, const char *name, struct paxos_progress *progress)
{
	const struct paxos_server *s = &px->server;

	for (uint32_t i = 0; i < s->peer_count && paxos_is_leader(s); i++) {
		const struct paxos_peer *p = &s->peer[i];

		if (!p->is_member || !paxos_name_is(p->name, name))
			continue;
		*progress = (struct paxos_progress){
			.accepted_upto = p->accepted_upto,
			.next = p->replication.next_slot,
			.inflight = p->replication.inflight.count,
			.votes = p->is_voter,
			.stays_learner = p->roles.abstains && p->membership.catch_up.is_caught_up,
			.chosen_upto = p->chosen_upto,
			.heard_ns = p->replied_ns,
		};
		return true;
	}
	return false;
}

/* --- The log --- */

paxos_slot paxos_chosen_upto(const struct paxos *px)
{
	return px->server.chosen_upto;
}

paxos_slot paxos_first_slot(const struct paxos *px)
{
	return px->server.slots.first;
}

paxos_slot paxos_last_slot(const struct paxos *px)
{
	return px->server.slots.contiguous_upto;
}

uint64_t paxos_bytes_after(const struct paxos *px, paxos_slot slot)
{
	const struct paxos_slots *slots = &px->server.slots;

	if (slot >= slots->contiguous_upto)
		return 0;
	if (slot + 1 < slots->first)
		return UINT64_MAX;
	return paxos_slots_bytes(slots, slot + 1, slots->contiguous_upto);
}

paxos_slot paxos_snapshot_index(const struct paxos *px)
{
	return px->server.snapshot.index;
}

struct paxos_ballot paxos_ballot_at(const struct paxos *px, paxos_slot slot)
{
	return *paxos_slots_ballot(&px->server.slots, slot);
}

/* --- Configurations --- */

const struct paxos_config *paxos_config_latest(const struct paxos *px)
{
	return paxos_config_last(&px->server);
}

const struct paxos_config *paxos_config_chosen(const struct paxos *px)
{
	return paxos_config_in_force(&px->server);
}

const struct paxos_config *paxos_config_at(const struct paxos *px, paxos_slot slot)
{
	const struct paxos_configs *all = &px->server.configs;
	size_t at = all->count - 1;

	while (at > 0 && all->entry[at].slot > slot)
		at--;
	return all->entry[at].config;
}

const struct paxos_quorums *paxos_quorums_now(const struct paxos *px)
{
	return paxos_quorums_in_force(&px->server);
}

const struct paxos_quorums *paxos_quorums_base(const struct paxos *px)
{
	return &px->server.configs.base;
}

const char *paxos_quorums_conflict(const struct paxos *px)
{
	const struct paxos_server *s = &px->server;
	const struct paxos_peer *peer = paxos_readmission_conflicting_peer(&px->readmission);

	if (!peer && s->self.requested_quorums && s->self.is_voter && !paxos_roles_options_are_in_force(s))
		return s->self.name;
	return peer ? peer->name : nullptr;
}

bool paxos_conflict_is_size(const struct paxos *px)
{
	const struct paxos_peer *peer = paxos_readmission_conflicting_peer(&px->readmission);

	return peer && peer->hello_reply.has_other_size;
}

bool paxos_suffices(const struct paxos *px, uint64_t members)
{
	return paxos_is_quorum(&px->server, paxos_config_chosen(px), PAXOS_PHASE_1, members);
}

bool paxos_can_choose(const struct paxos *px, uint64_t members)
{
	return paxos_is_quorum(&px->server, paxos_config_chosen(px), PAXOS_PHASE_2, members);
}

bool paxos_never_leads(const struct paxos *px, const char *name)
{
	const struct paxos_peer *p = paxos_peer_find(&px->server, name);

	return p && p->roles.never_leads;
}

/* --- Incarnations --- */

bool paxos_votes(const struct paxos *px)
{
	return paxos_self_may_vote(&px->server);
}

bool paxos_forgot(const struct paxos *px)
{
	return paxos_needs_readmission(&px->server);
}

const char *paxos_unheard(const struct paxos *px, size_t at)
{
	return paxos_readmission_awaited_voter(&px->readmission, at);
}

bool paxos_counted_at(const struct paxos *px, size_t at, struct paxos_member *member)
{
	if (at >= px->server.incarnations.count)
		return false;
	*member = px->server.incarnations.item[at].member;
	return true;
}

/* --- Registers --- */

uint64_t paxos_synced_epoch(const struct paxos *px)
{
	return px->server.self.synced_epoch;
}

uint64_t paxos_reserved_register_round(const struct paxos *px)
{
	return px->server.rounds.high.reserved;
}

bool paxos_register_at(const struct paxos *px, size_t at, struct paxos_register *description)
{
	if (at >= px->registers.table.count)
		return false;
	*description = paxos_table_describe(&px->registers.table.item[at]);
	return true;
}

uint64_t paxos_phase_age(struct paxos *px, uint64_t number)
{
	const struct paxos_request *request = paxos_request_find(&px->registers, number);

	if (!request || !paxos_request_awaits_quorum(request))
		return UINT64_MAX;
	return px->server.now_ns - request->tally.started_ns;
}
