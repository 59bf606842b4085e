/* long_promise: see long_promise.h. */
#include "lib/core/paxos/rules/long_promise.h"

enum { PERIOD_TIMEOUTS = 4, DOUBLINGS_MAX = 16 };

/* Returns the number of whole periods for which this server has waited for the candidate of its promised ballot. */
static uint64_t periods_waited(struct paxos_server *s)
{
	struct paxos_candidate_wait *wait = &s->candidate_wait;
	uint64_t periods;

	if (!paxos_ballot_is(&wait->ballot, &s->promised)) {
		wait->ballot = s->promised;
		wait->since_ns = s->now_ns;
		wait->doublings += wait->is_overdue && wait->doublings < DOUBLINGS_MAX;
	}
	periods = (s->now_ns - wait->since_ns) / s->options.election_max_ns / PERIOD_TIMEOUTS >> wait->doublings;
	wait->is_overdue = periods > 0;
	return periods;
}

void paxos_wait_for_candidate(struct paxos_server *s)
{
	if (periods_waited(s) == 0)
		election_timer_reset(&s->timer, s->now_ns);
}

void paxos_protect_long_promise(struct paxos_server *s)
{
	if (s->state == PAXOS_CANDIDATE || periods_waited(s) < 2)
		s->long_promise_until_ns = s->now_ns + election_timer_quiet_ns(&s->timer);
}
