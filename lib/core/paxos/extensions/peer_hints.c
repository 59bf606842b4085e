/* peer_hints: see peer_hints.h. */
#include "lib/core/paxos/extensions/peer_hints.h"
#include "lib/core/paxos/rules/election.h"
#include "lib/core/paxos/rules/long_promise.h"
#include "lib/core/paxos/rules/phase1.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/progress.h"

static bool follows(const struct paxos_server *s, const char *name)
{
	return s->state == PAXOS_FOLLOWER && paxos_knows_leader(s) && paxos_name_is(s->leader, name);
}

static void abandon_leader(struct paxos_peer_hints *hints)
{
	struct paxos_server *s = hints->server;

	paxos_name_clear(s->leader);
	/* The hint may be false, and the leader's lease rests on the quiet period. */
	if (s->options.lease_reads)
		return;
	election_timer_end_quiet(&s->timer);
	hints->down_ballot = s->ballot;
	hints->down_until_ns = s->now_ns + s->options.election_min_ns / 4;
	paxos_expedite_election(s);
}

void paxos_hints_peer_down(struct paxos_peer_hints *hints, const char *name)
{
	struct paxos_server *s = hints->server;
	struct paxos_peer *p = paxos_peer_find(s, name);

	if (follows(s, name))
		abandon_leader(hints);
	else if (paxos_is_leader(s) && p)
		paxos_progress_pause(p);
}

bool paxos_hints_leader_is_down(const struct paxos_peer_hints *hints, const struct paxos_message *m)
{
	return hints->server->now_ns < hints->down_until_ns && paxos_ballot_is(&m->ballot, &hints->down_ballot);
}

/* A deposed leader acknowledges data too, so this hint means nothing to a follower. */
void paxos_hints_peer_receiving(struct paxos_peer_hints *hints, const char *name)
{
	struct paxos_server *s = hints->server;
	struct paxos_peer *p = paxos_peer_find(s, name);

	if (paxos_is_leader(s) && p)
		p->active_ns = s->now_ns;
}

void paxos_hints_peer_sending(struct paxos_peer_hints *hints, const char *name)
{
	if (follows(hints->server, name))
		paxos_postpone_election(hints->server);
	else
		paxos_hints_peer_receiving(hints, name);
}

/* Both ends of a long promise delay other elections: see rules/long_promise.h. */
void paxos_hints_promise_in_transit(struct paxos_peer_hints *hints, const char *name)
{
	struct paxos_server *s = hints->server;
	struct paxos_peer *p = paxos_peer_find(s, name);

	if (p && paxos_awaits_promise(s, p)) {
		paxos_promise_has_advanced(s, p);
	} else if (s->state != PAXOS_CANDIDATE && !paxos_knows_leader(s) && paxos_name_is(s->promised.node, name)) {
		paxos_wait_for_candidate(s);
		paxos_protect_long_promise(s);
	}
}
