/* validate: see validate.h. */
#include "lib/core/paxos/validate.h"

static bool needs_ballot(const struct paxos_message *m)
{
	switch (m->type) {
	case PAXOS_PREPARE:
	case PAXOS_PROMISE:
	case PAXOS_ACCEPT:
	case PAXOS_ACCEPTED:
	case PAXOS_NACK:
	case PAXOS_CHOSEN_VALUES:
	case PAXOS_INSTALL_SNAPSHOT:
		return true;
	case PAXOS_CHOSEN:
		return !m->instance;
	default:
		return false;
	}
}

static bool numbers_are_in_range(const struct paxos_message *m)
{
	const uint64_t max = PAXOS_SLOT_MAX;
	bool rounds_fit = m->ballot.round <= max && m->promised.round <= max && m->accepted.accepted.round <= max;
	bool slots_fit = m->from <= max - m->count && m->slot <= max - m->count && m->upto <= max && m->last_included_index < max;

	return rounds_fit && slots_fit && m->offset <= max && m->round <= max && m->incarnation <= max && m->epoch <= max;
}

bool paxos_message_is_valid(const struct paxos_server *s, const struct paxos_message *m)
{
	if (paxos_name_is_null(m->peer) || paxos_name_is(m->peer, s->self.name))
		return false;
	if (needs_ballot(m) && (m->ballot.round == 0 || paxos_name_is_null(m->ballot.node)))
		return false;
	return numbers_are_in_range(m);
}

bool paxos_promise_is_valid(const struct paxos_message *m)
{
	paxos_slot lowest = m->from;

	for (uint32_t i = 0; i < m->count; i++) {
		const struct paxos_value *proposal = &m->values[i];

		if (proposal->slot < lowest || proposal->slot > PAXOS_SLOT_MAX)
			return false;
		if (proposal->ballot.round == 0 || paxos_ballot_cmp(&proposal->ballot, &m->ballot) > 0)
			return false;
		lowest = proposal->slot + 1;
	}
	return m->count > 0 || !m->more;
}

bool paxos_leader_message_is_valid(const struct paxos_message *m)
{
	return m->ballot.round > 0 && (m->type != PAXOS_ACCEPT || m->slot > 0);
}
