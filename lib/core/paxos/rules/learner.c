/*
 * learn: what is chosen, told by the leader or fetched ("Paxos made simple" 2.3).
 *
 * A leader tells up to where it is; who accepted these slots in its very ballot has their values, for a ballot proposes
 * one value a slot.  Who has not asks for them.
 *
 * Who knows a slot as chosen has promised no less than the ballot it was chosen in.  For what we say to know as chosen a
 * leader takes its own proposals there, and that is right only if none of a higher ballot was chosen: so one of a lower
 * ballot has to get a nack from us.  A leader's word comes with its ballot, and any other tells, with what it knows, what
 * it has promised: that we promise, too, before we know the same.
 */
#include "lib/core/kit/knob.h"
#include "lib/core/paxos/core.h"

#include <assert.h>

enum { WAIT_GROWTH_MAX = 16, FETCH_TIMEOUTS = 8 };
#define FAR_BEHIND KNOB(FAR_BEHIND, 1000)

void paxos_promise_as(struct paxos *c, const struct paxos_ballot *ballot)
{
	if (paxos_ballot_cmp(ballot, &c->promised) <= 0)
		return;
	/* What we run for is lost. */
	if (c->state != PAXOS_FOLLOWS)
		paxos_become_follower(c, "");
	paxos_raise_promise(c, ballot);
}

/* --- What we lack --- */

void paxos_behind(struct paxos *c, paxos_slot upto, const char *peer, bool now)
{
	uint64_t at = c->now_ns + (now ? 0 : paxos_moment_ns(c));

	if (upto <= c->chosen || c->incoming.loading)
		return;
	if (upto > c->behind.upto)
		c->behind.upto = upto;
	if (peer[0])
		paxos_name_set(c->behind.peer, peer);
	if (c->behind.at_ns == UINT64_MAX)
		c->behind.wait_ns = c->options.heartbeat_ns;
	else if (!now)
		return;
	if (at < c->behind.at_ns)
		c->behind.at_ns = at;
}

bool paxos_asks_in_vain(const struct paxos *c)
{
	return c->behind.wait_ns >= WAIT_GROWTH_MAX * c->options.heartbeat_ns;
}

static bool receives_snapshot(const struct paxos *c)
{
	return c->incoming.peer[0] && c->incoming.index > c->chosen;
}

void paxos_ask_any(struct paxos *c)
{
	if (c->peers && paxos_has_begun(c) && (!receives_snapshot(c) || paxos_asks_in_vain(c)))
		paxos_send(c, c->peer[c->behind.turn++ % c->peers].name, PAXOS_CATCHUP)->from = c->chosen + 1;
}

/*
 * From whom it was said to be had, else from who leads; asked in vain, from the leader from then on.  Who was sending a
 * snapshot may have lost it, with its disk, and is asked for what it has, too, if no more of it comes for long.
 */
static void ask(struct paxos *c)
{
	const char *peer = c->behind.peer[0] ? c->behind.peer : c->leader;
	bool in_vain = paxos_asks_in_vain(c);
	/* Without a leader each nack names another peer, whose snapshot would start from its first byte. */
	bool goes_on = receives_snapshot(c) && (!c->leader[0] || paxos_name_is(c->incoming.peer, peer));

	c->behind.at_ns = c->now_ns + c->behind.wait_ns;
	if (c->behind.wait_ns < WAIT_GROWTH_MAX * c->options.heartbeat_ns)
		c->behind.wait_ns *= 2;
	if (goes_on)
		paxos_ask_chunk(c);
	if (peer[0] && !paxos_name_is(peer, c->id) && (!goes_on || in_vain))
		paxos_send(c, peer, PAXOS_CATCHUP)->from = c->chosen + 1;
	c->behind.peer[0] = '\0';
}

void paxos_behind_tick(struct paxos *c)
{
	if (c->chosen >= c->behind.upto || c->state == PAXOS_LEADS)
		c->behind.at_ns = UINT64_MAX;
	else if (c->incoming.loading)
		c->behind.at_ns = c->now_ns + c->options.heartbeat_ns;
	else
		ask(c);
}

/* --- chosen --- */

void paxos_take_chosen(struct paxos *c, paxos_slot upto, const struct paxos_ballot *ballot)
{
	paxos_slot have;

	if (upto <= c->chosen || c->incoming.loading)
		return;
	have = paxos_slots_upto(&c->slots, c->chosen + 1, ballot);
	if (have > upto)
		have = upto;
	if (have > c->slots.in_order)
		have = c->slots.in_order;
	if (have > c->chosen)
		paxos_choose(c, have);
	/* The rest may be on its way. */
	if (upto > c->chosen)
		paxos_behind(c, upto, "", upto - c->chosen > FAR_BEHIND && c->behind.at_ns == UINT64_MAX);
}

void paxos_recv_chosen(struct paxos *c, const struct paxos_message *m)
{
	if (!paxos_obey(c, m))
		return;
	paxos_take_chosen(c, m->upto, &m->ballot);
	/* A lease rests on a durable promise.  The reply does not wait, or a slow disk would depose the leader. */
	paxos_answer(c, m, 0, 0)->round = c->options.lease_reads && c->promise_record > c->durable ? 0 : m->round;
}

/* --- catchup --- */

/* The last slot to give.  A leader leaves out what it proposes to that peer anyway, unless that is little. */
static paxos_slot last_to_give(struct paxos *c, const struct paxos_message *m)
{
	const struct paxos_peer *p = c->state == PAXOS_LEADS ? paxos_peer_find(c, m->peer) : NULL;
	paxos_slot proposed;

	if (!p || paxos_is_little(paxos_slots_bytes(&c->slots, m->from, c->chosen)))
		return c->chosen;
	proposed = paxos_first_proposed(c, p);
	return proposed <= c->chosen ? proposed - 1 : c->chosen;
}

/*
 * A node that has just started asks any peer, although the leader is about to send it the same slots.  So a follower
 * gives much only to a node that keeps asking.
 */
static bool defers_to_leader(struct paxos *c, const struct paxos_message *m)
{
	struct paxos_peer *p = paxos_peer_find(c, m->peer);
	uint64_t bytes = m->from < c->slots.first ? c->snapshot.bytes : paxos_slots_bytes(&c->slots, m->from, c->chosen);

	if (!p || c->state != PAXOS_FOLLOWS || !c->leader[0] || c->now_ns >= c->quiet_until_ns || paxos_is_little(bytes))
		return false;
	if (c->now_ns >= p->fetches_until_ns)
		p->deferred_until_ns = c->now_ns + c->options.election_min_ns;
	p->fetches_until_ns = c->now_ns + FETCH_TIMEOUTS * c->options.election_max_ns;
	return c->now_ns < p->deferred_until_ns;
}

/* Anybody gives what it knows as chosen; what its log has no more, as a snapshot. */
void paxos_recv_catchup(struct paxos *c, const struct paxos_message *m)
{
	struct paxos_message *reply;
	paxos_slot last, until;

	if (m->from == 0 || m->from > c->chosen || defers_to_leader(c, m))
		return;
	if (m->from < c->slots.first) {
		paxos_send_snapshot(c, m->peer);
		return;
	}
	until = last_to_give(c, m);
	if (m->from > until)
		return;
	last = paxos_slots_cut(&c->slots, m->from, c->options.message_bytes);
	if (last > until)
		last = until;
	if (last - m->from >= UINT32_MAX)
		last = m->from + UINT32_MAX - 1;
	reply = paxos_send(c, m->peer, PAXOS_CHOSEN_VALUES);
	reply->ballot = c->promised;
	reply->from = m->from;
	reply->slot = until;
	reply->count = (uint32_t)(last - m->from + 1);
	reply->upto = c->chosen;
}

void paxos_adopt(struct paxos *c, paxos_slot slot, const struct paxos_ballot *ballot, const struct paxos_value *values,
		 uint32_t at)
{
	if (slot <= c->chosen ||
	    (slot <= c->slots.last && paxos_ballot_cmp(paxos_slots_run(&c->slots, slot, NULL), ballot) >= 0))
		return;
	paxos_keep(c, slot, 1, ballot, PAXOS_ACCEPT_INPUT, values, at);
}

/*
 * Kept in the ballot of who told it, which is not lower than the one it was chosen in.  So where ours is not lower, our
 * value is the same.
 */
void paxos_recv_chosen_values(struct paxos *c, const struct paxos_message *m)
{
	paxos_slot last = m->from + m->count - 1;

	if (m->count == 0 || m->from == 0 || m->from > c->chosen + 1 || last <= c->chosen || c->state == PAXOS_LEADS ||
	    c->incoming.loading || last >= PAXOS_SLOT_MAX)
		return;
	paxos_promise_as(c, &m->ballot);
	for (paxos_slot slot = c->chosen + 1; slot <= last; slot++)
		paxos_adopt(c, slot, &m->ballot, m->values, (uint32_t)(slot - m->from));
	paxos_choose(c, last);
	c->behind.wait_ns = c->options.heartbeat_ns;
	if (m->upto > c->behind.upto)
		c->behind.upto = m->upto;
	if (c->chosen >= c->behind.upto) {
		c->behind.at_ns = UINT64_MAX;
		return;
	}
	/* The rest comes from the same node, unless there is a leader, which leaves out what it proposes. */
	c->incoming.peer[0] = '\0';
	paxos_name_set(c->behind.peer, c->leader[0] ? c->leader : m->peer);
	ask(c);
}
