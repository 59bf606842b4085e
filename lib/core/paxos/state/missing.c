/* missing: see missing.h. */
#include "lib/core/paxos/state/missing.h"

enum { TIMEOUT_HEARTBEATS_MAX = 16 };

/* Returns false if nothing needs to be requested. */
static bool schedule(struct paxos_server *s, paxos_slot upto)
{
	if (upto <= s->chosen_upto || s->incoming.is_loading)
		return false;
	s->missing.upto = paxos_max(s->missing.upto, upto);
	if (!paxos_fetch_is_scheduled(s)) {
		s->missing.timeout_ns = s->options.heartbeat_ns;
		s->missing.request_ns = s->now_ns + paxos_round_trip_ns(s);
	}
	return true;
}

void paxos_fetch_soon(struct paxos_server *s, paxos_slot upto)
{
	schedule(s, upto);
}

void paxos_fetch_now(struct paxos_server *s, paxos_slot upto, const char *source)
{
	if (!schedule(s, upto))
		return;
	s->missing.request_ns = paxos_min(s->missing.request_ns, s->now_ns);
	if (!paxos_name_is_null(source))
		paxos_name_set(s->missing.source, source);
}

void paxos_fetch_advanced(struct paxos_server *s, paxos_slot upto)
{
	s->missing.upto = paxos_max(s->missing.upto, upto);
	s->missing.timeout_ns = s->options.heartbeat_ns;
	s->missing.request_ns = s->now_ns + s->missing.timeout_ns;
}

void paxos_fetch_schedule_retry(struct paxos_server *s)
{
	s->missing.request_ns = s->now_ns + s->missing.timeout_ns;
	if (!paxos_fetch_is_stalled(s))
		s->missing.timeout_ns *= 2;
}

bool paxos_fetch_is_stalled(const struct paxos_server *s)
{
	return s->missing.timeout_ns >= TIMEOUT_HEARTBEATS_MAX * s->options.heartbeat_ns;
}
