/* backoff: see backoff.h. */
#include "lib/core/paxos/registers/backoff.h"

enum {
	DOUBLINGS_MAX = 4,
	LONG_DUEL_PHASES = 64,
	GUESS_NS_MAX = 250000000,       /* up to which a long duel raises the estimate of a phase */
	SPREAD_NS = 2000000000,
	EXTENSION_DUELS_MAX = 8,        /* a pause is extended by at most this multiple of the duel's length */
};

void paxos_backoff_start(struct paxos_registers *r, struct paxos_request *request)
{
	struct paxos_server *s = r->server;
	struct paxos_duel *duel = &paxos_request_register(r, request)->duel;
	uint64_t doublings = paxos_min(duel->defeats, DOUBLINGS_MAX), duel_ns, range_ns;

	if (duel->defeats++ == 0)
		duel->started_ns = s->now_ns;
	duel_ns = s->now_ns - duel->started_ns;
	/*
	 * With slow disks, rivals may never let a phase finish, so the estimate also grows with the duel.  It is bounded, because
	 * that time may have been a partition, and later requests wait for the pause too.
	 */
	if (r->phase_ns < GUESS_NS_MAX && duel_ns > LONG_DUEL_PHASES * r->phase_ns)
		r->phase_ns *= 2;
	range_ns = paxos_min(2 * r->phase_ns << doublings, 4 * r->phase_ns + SPREAD_NS);

	request->state = PAXOS_BACKING_OFF;
	request->pause_ns = r->phase_ns + election_timer_random(&s->timer, range_ns);
	duel->pause_until_ns = s->now_ns + request->pause_ns;
	request->pause_limit_ns = duel->pause_until_ns + EXTENSION_DUELS_MAX * duel_ns;
	paxos_request_set_deadline(r, request, duel->pause_until_ns);
}

/*
 * A rival's value may need much longer than a pause, and each new ballot would queue another copy of it.  So the pauses start
 * again.  The data may belong to another request, so the length of the duel limits that.
 */
void paxos_backoff_extend(struct paxos_registers *r)
{
	for (size_t i = 0; i < r->requests.count; i++) {
		struct paxos_request *request = &r->requests.item[i];
		uint64_t end_ns = paxos_min(r->server->now_ns + request->pause_ns, request->pause_limit_ns);

		if (request->state == PAXOS_BACKING_OFF)
			request->deadline_ns = paxos_max(request->deadline_ns, end_ns);
	}
}

/* The time includes the flushes, because a shorter pause would let no rival finish.  One long phase may be a partition. */
void paxos_backoff_measure(struct paxos_registers *r, const struct paxos_request *request)
{
	uint64_t sample_ns = paxos_min(r->server->now_ns - request->tally.started_ns, 5 * r->phase_ns);

	r->phase_ns = (3 * r->phase_ns + sample_ns) / 4 + 1;
}
