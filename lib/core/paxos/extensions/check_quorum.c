/* check_quorum: see check_quorum.h. */
#include "lib/core/paxos/extensions/check_quorum.h"
#include "lib/core/paxos/state/progress.h"
#include "lib/core/paxos/state/quorum.h"

static uint64_t alive_ns_of(const struct paxos_server *s, const struct paxos_peer *p)
{
	return p ? paxos_peer_alive_ns(p) : s->now_ns;
}

bool paxos_check_quorum_has_failed(const struct paxos_server *s)
{
	uint64_t quorum_ns = paxos_quorum_value(s, PAXOS_PHASE_2, alive_ns_of);

	assert(paxos_is_leader(s));
	/* Just after the election, a voter may not count yet, because its incarnation is not durable here. */
	return s->now_ns > paxos_max(quorum_ns, s->leadership.elected_ns) + s->options.election_max_ns;
}

/* The protection also holds against a ballot that is already promised: an inherited promise (rules/learner.h) was not a vote. */
bool paxos_check_quorum_protects_leader(const struct paxos_server *s, const struct paxos_message *m)
{
	/* A leader that hands over gives up its own lease, but not that of a later leader. */
	if (m->transfer && !paxos_has_promised_above(s, &m->promised))
		return false;
	if (paxos_is_leader(s))
		return true;
	/* A leader that campaigns again has stepped down. */
	return election_timer_is_quiet(&s->timer, s->now_ns) && !paxos_name_is(s->leader, m->peer);
}
