/* fetch: see fetch.h. */
#include "lib/core/paxos/rules/fetch.h"
#include "lib/core/paxos/rules/learner.h"
#include "lib/core/paxos/rules/phase1.h"
#include "lib/core/paxos/rules/replication.h"
#include "lib/core/paxos/rules/snapshot.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/identity.h"
#include "lib/core/paxos/state/log.h"
#include "lib/core/paxos/state/missing.h"
#include "lib/core/paxos/state/progress.h"

/* A peer's requests form one series until it pauses for so many election timeouts. */
enum { SERIES_TIMEOUTS = 8 };

/* --- The learner --- */

static void send_catchup(struct paxos_server *s, const char *peer)
{
	paxos_send(s, peer, PAXOS_CATCHUP)->from = s->chosen_upto + 1;
}

static bool is_receiving_snapshot(const struct paxos_server *s)
{
	return !paxos_name_is_null(s->incoming.sender) && s->incoming.index > s->chosen_upto;
}

void paxos_poll_next_peer(struct paxos_server *s)
{
	if (s->peer_count == 0 || !paxos_has_joined(s))
		return;
	if (!is_receiving_snapshot(s) || paxos_fetch_is_stalled(s))
		send_catchup(s, s->peer[s->missing.polls++ % s->peer_count].name);
}

/* A known source gets one request, and the leader gets the retries. */
static void request_missing(struct paxos_server *s)
{
	const char *source = paxos_name_is_null(s->missing.source) ? s->leader : s->missing.source;
	bool has_source = !paxos_name_is_null(source) && !paxos_name_is(source, s->self.name);
	/* Without a leader, each nack names another source, whose snapshot would start from its first byte. */
	bool continues_snapshot = is_receiving_snapshot(s) && (!paxos_knows_leader(s) || paxos_name_is(s->incoming.sender, source));

	if (continues_snapshot)
		paxos_request_chunk(s);
	/* The sender of a stalled snapshot may have lost it with its disk. */
	if (has_source && (!continues_snapshot || paxos_fetch_is_stalled(s)))
		send_catchup(s, source);
	paxos_name_clear(s->missing.source);
	paxos_fetch_schedule_retry(s);
}

void paxos_fetch_tick(struct paxos_server *s)
{
	if (s->now_ns < s->missing.request_ns)
		return;
	if (s->chosen_upto >= s->missing.upto || paxos_is_leader(s))
		paxos_fetch_cancel(s);
	else if (s->incoming.is_loading)
		s->missing.request_ns = s->now_ns + s->options.heartbeat_ns;
	else
		request_missing(s);
}

void paxos_receive_chosen_values(struct paxos_server *s, const struct paxos_message *m)
{
	paxos_slot next = s->chosen_upto + 1, last = m->from + m->count - 1;
	bool has_next_slot = m->from > 0 && m->from <= next && next <= last;

	if (!has_next_slot || last >= PAXOS_SLOT_MAX || paxos_is_leader(s) || s->incoming.is_loading)
		return;
	paxos_inherit_promise(s, &m->ballot);
	/* By P2b, a slot that already has this ballot or a higher one has the chosen value. */
	for (paxos_slot slot = next; slot <= last; slot++)
		paxos_adopt_if_higher(s, slot, &m->ballot, m->values, (uint32_t)(slot - m->from));
	paxos_mark_chosen(s, last);

	paxos_fetch_advanced(s, m->upto);
	if (s->chosen_upto >= s->missing.upto) {
		paxos_fetch_cancel(s);
		return;
	}
	/* A leader is the best source for the rest, because it omits the slots that it replicates anyway. */
	paxos_name_clear(s->incoming.sender);
	paxos_name_set(s->missing.source, paxos_knows_leader(s) ? s->leader : m->peer);
	request_missing(s);
}

/* --- The source --- */

static bool reply_is_cheap(const struct paxos_server *s, paxos_slot from)
{
	if (from < s->slots.first)
		return paxos_is_cheap_to_resend(s->snapshot.bytes);
	return paxos_is_cheap_to_resend(paxos_slots_bytes(&s->slots, from, s->chosen_upto));
}

/*
 * A server that has just started polls any peer, although the leader is about to send it the same slots.  So a follower sends a
 * large reply only to a server that keeps requesting it.
 */
static bool defers_to_leader(const struct paxos_server *s, struct paxos_peer *p, paxos_slot from)
{
	bool has_leader = s->state == PAXOS_FOLLOWER && paxos_knows_leader(s) && election_timer_is_quiet(&s->timer, s->now_ns);

	if (!p || !has_leader || reply_is_cheap(s, from))
		return false;
	if (s->now_ns >= p->fetch.series_until_ns)
		p->fetch.deferred_until_ns = s->now_ns + s->options.election_min_ns;
	p->fetch.series_until_ns = s->now_ns + SERIES_TIMEOUTS * s->options.election_max_ns;
	return s->now_ns < p->fetch.deferred_until_ns;
}

static void send_chosen_values(struct paxos_server *s, const struct paxos_peer *p, const struct paxos_message *m)
{
	paxos_slot last = s->chosen_upto;
	struct paxos_message *reply;

	if (p && paxos_is_leader(s) && !reply_is_cheap(s, m->from))
		last = paxos_min(last, paxos_first_replicated_slot(s, p) - 1);
	if (m->from > last)
		return;
	reply = paxos_send(s, m->peer, PAXOS_CHOSEN_VALUES);
	reply->ballot = s->promised;
	reply->from = m->from;
	reply->count = paxos_slot_count(m->from, paxos_min(last, paxos_slots_cut(&s->slots, m->from, s->options.message_bytes)));
	reply->slot = last;
	reply->upto = s->chosen_upto;
}

void paxos_receive_catchup(struct paxos_server *s, const struct paxos_message *m)
{
	struct paxos_peer *p = paxos_peer_find(s, m->peer);

	if (m->from == 0 || m->from > s->chosen_upto || defers_to_leader(s, p, m->from))
		return;
	if (m->from < s->slots.first)
		paxos_send_snapshot(s, m->peer);
	else
		send_chosen_values(s, p, m);
}
