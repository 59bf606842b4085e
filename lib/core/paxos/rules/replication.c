/*
 * replicate: what a leader sends to each acceptor, and when: phase 2, pipelined.
 *
 * Nothing here waits for our disk, nor an acceptor for what is missing before.  next runs ahead of match by what is in
 * flight, as far as the window lets it; what is lost on the way shows when a heartbeat asks for it.  What was chosen
 * before we led is not sent: who lacks it fetches it (learn.c).
 */
#include "lib/core/kit/knob.h"
#include "lib/core/paxos/core.h"

#include <assert.h>

enum {
	LEAVING_HEARTBEATS_MAX = 20,    /* for which a removed node is told so, once that is chosen */
	BURST_BYTES = 1 << 20,          /* sent to one in a step: who makes more at once is not heard for too long */
};
/* Slots beyond its log that a learner is sent while it fetches older ones. */
#define LEARNER_GAP_MAX KNOB(LEARNER_GAP_MAX, 1024)
#define LITTLE_BYTES KNOB(LINK_SMALL_BYTES, 8 << 10)

bool paxos_is_little(uint64_t bytes)
{
	return bytes <= LITTLE_BYTES;
}

/* --- The window --- */

static bool window_is_open(const struct paxos *c, const struct paxos_peer *p)
{
	return p->flights < c->options.window_messages &&
	       (p->flights == 0 || p->flight_bytes < c->options.window_bytes);
}

static struct paxos_flight *flight_at(const struct paxos *c, const struct paxos_peer *p, uint32_t i)
{
	return &p->flight[(p->flight_first + i) % c->options.window_messages];
}

void paxos_landed(struct paxos *c, struct paxos_peer *p)
{
	while (p->flights > 0) {
		const struct paxos_flight *f = flight_at(c, p, 0);

		if (f->last > p->match && !(f->landed && f->first <= p->match + 1))
			break;
		if (f->last > p->match)
			p->match = f->last;
		p->flight_bytes -= f->bytes;
		p->flight_first = (p->flight_first + 1) % c->options.window_messages;
		p->flights--;
	}
	if (p->next <= p->match)
		p->next = p->match + 1;
}

void paxos_rewind(struct paxos *c, struct paxos_peer *p, paxos_slot next)
{
	while (p->flights > 0) {
		const struct paxos_flight *f = flight_at(c, p, p->flights - 1);

		if (f->last < next)
			break;
		/* In the midst of one: it goes again as a whole. */
		if (f->first < next)
			next = f->first;
		p->flight_bytes -= f->bytes;
		p->flights--;
	}
	p->next = next > p->match ? next : p->match + 1;
}

/* --- accept --- */

static struct paxos_message *send_accept(struct paxos *c, struct paxos_peer *p, paxos_slot slot, uint32_t count)
{
	struct paxos_message *m = paxos_send(c, p->name, PAXOS_ACCEPT);

	m->ballot = c->ballot;
	m->slot = slot;
	m->count = count;
	m->upto = c->chosen;
	m->incarnation = c->options.incarnation;
	p->chosen_sent = c->chosen;
	return m;
}

/* An empty node drops all values until it has a snapshot, so they would have to be sent twice. */
static bool awaits_first_snapshot(const struct paxos *c, const struct paxos_peer *p)
{
	return p->chosen == 0 && (p->unborn || !p->voter) && c->slots.first > 1 && c->slots.last > c->snapshot.index &&
	       !paxos_is_little(paxos_slots_bytes(&c->slots, c->snapshot.index + 1, c->slots.last));
}

/* How far it may be sent: not for ever into a gap that it cannot close. */
static paxos_slot limit(const struct paxos *c, const struct paxos_peer *p)
{
	paxos_slot has = paxos_has(c, p);
	bool fetches = has + 1 < c->from || has + 1 < c->slots.first;
	paxos_slot far = has + (fetches && !p->voter ? LEARNER_GAP_MAX : PAXOS_GAP_MAX / 2);

	if (awaits_first_snapshot(c, p))
		return 0;
	return p->chosen == 0 || far > c->slots.last ? c->slots.last : far;
}

static void take_off(struct paxos *c, struct paxos_peer *p, paxos_slot last, uint64_t bytes)
{
	p->flights++;
	*flight_at(c, p, p->flights - 1) = (struct paxos_flight){ p->next, last, bytes, false };
	p->flight_bytes += bytes;
	p->next = last + 1;
}

/*
 * Much of what was found was mostly found everywhere.  Who has accepted a run of slots in the ballot that we found them in has
 * the same values, and accepts them again without being sent them; who has not says which is the first that it lacks.
 */
static bool propose_again(struct paxos *c, struct paxos_peer *p)
{
	const struct paxos_ballot *in;
	struct paxos_message *m;
	paxos_slot last;

	/* After a miss it gets the values: each further miss would repeat all the later questions. */
	if (p->next > c->found || (p->lacks && p->next >= p->lacks))
		return false;
	in = paxos_slots_run(&c->before, p->next, &last);
	if (p->lacks && last >= p->lacks)
		last = p->lacks - 1;
	if (last - p->next >= UINT32_MAX)
		last = p->next + UINT32_MAX - 1;
	if (in->round == 0 || paxos_slots_bytes(&c->slots, p->next, last) <= c->options.message_bytes)
		return false;
	m = send_accept(c, p, last + 1, 0);
	m->from = p->next;
	m->has_in = *in;
	take_off(c, p, last, 0);
	return true;
}

/* A former leader may have clients that wait for these slots.  It can reply only if it recognizes its own proposals. */
static void name_origin(const struct paxos *c, struct paxos_message *m)
{
	const struct paxos_ballot *in;
	paxos_slot end;

	if (m->slot > c->found)
		return;
	in = paxos_slots_run(&c->before, m->slot, &end);
	if (end >= m->slot + m->count - 1 && paxos_name_is(in->node, m->peer))
		m->has_in = *in;
}

/* The number of flights up to the last that has landed; 0 if repeating all from the slot on is necessary, or cheap. */
static uint32_t flights_with_gaps(const struct paxos *c, const struct paxos_peer *p, paxos_slot missing)
{
	uint64_t landed_bytes = 0;
	uint32_t count = 0;

	if (p->flights == 0 || missing < flight_at(c, p, 0)->first || missing <= c->found)
		return 0;
	for (uint32_t i = 0; i < p->flights; i++) {
		const struct paxos_flight *f = flight_at(c, p, i);

		if (!f->landed || f->last < missing)
			continue;
		if (f->first <= missing)
			return 0;
		landed_bytes += f->bytes;
		count = i + 1;
	}
	return paxos_is_little(landed_bytes) ? 0 : count;
}

void paxos_repair(struct paxos *c, struct paxos_peer *p, paxos_slot missing)
{
	uint32_t count = flights_with_gaps(c, p, missing);
	uint64_t sent = 0;

	if (count == 0)
		paxos_rewind(c, p, missing);
	for (uint32_t i = 0; i < count && sent < BURST_BYTES; i++) {
		const struct paxos_flight *f = flight_at(c, p, i);
		paxos_slot first = f->first > missing ? f->first : missing;

		if (f->landed || f->last < missing)
			continue;
		send_accept(c, p, first, (uint32_t)(f->last - first + 1));
		sent += f->bytes;
	}
}

static void pipeline(struct paxos *c, struct paxos_peer *p)
{
	paxos_slot until = limit(c, p);
	uint64_t sent = 0;

	/* The peer fetches compacted slots as a snapshot, which also includes some slots that are still in the log. */
	if (p->next < c->slots.first)
		p->next = c->snapshot.index + 1;
	while (p->next <= until && window_is_open(c, p) && sent < BURST_BYTES) {
		paxos_slot last;
		uint64_t bytes;

		if (propose_again(c, p))
			continue;
		last = paxos_slots_cut(&c->slots, p->next, c->options.message_bytes);
		if (last - p->next >= UINT32_MAX)
			last = p->next + UINT32_MAX - 1;
		bytes = paxos_slots_bytes(&c->slots, p->next, last);
		name_origin(c, send_accept(c, p, p->next, (uint32_t)(last - p->next + 1)));
		take_off(c, p, last, bytes);
		sent += bytes;
	}
}

void paxos_replicate(struct paxos *c, struct paxos_peer *p)
{
	if (p->silent)
		return;
	pipeline(c, p);
	/* What is chosen goes with the next values; where none come, on its own, so that it is applied soon. */
	if (p->flights == 0 && p->chosen_sent < c->chosen)
		paxos_ping(c, p);
}

/* A gap before the slots in flight is found by the next heartbeat, which rewinds to it. */
paxos_slot paxos_first_proposed(const struct paxos *c, const struct paxos_peer *p)
{
	paxos_slot first = p->flights > 0 ? p->match + 1 : p->next;

	if (p->silent || (p->flights == 0 && limit(c, p) < p->next))
		return UINT64_MAX;
	return first > c->slots.first ? first : c->slots.first;
}

void paxos_replicate_all(struct paxos *c)
{
	for (uint32_t i = 0; i < c->peers; i++)
		paxos_replicate(c, &c->peer[i]);
}

void paxos_ping(struct paxos *c, struct paxos_peer *p)
{
	struct paxos_message *m = paxos_send(c, p->name, PAXOS_CHOSEN);

	m->ballot = c->ballot;
	m->upto = c->chosen;
	m->round = p->voter ? paxos_read_round(c) : 0;
	m->incarnation = c->options.incarnation;
	p->chosen_sent = c->chosen;
}

/* --- Heartbeats --- */

/* A long message may delay the replies.  Its progress shows only that some process of that name is running. */
static uint64_t heard_of(const struct paxos *c, const struct paxos_peer *p)
{
	if (!p)
		return c->now_ns;
	return p->heard_ns > p->alive_ns ? p->heard_ns : p->alive_ns;
}

bool paxos_is_silent(const struct paxos *c, const struct paxos_peer *p)
{
	return c->now_ns >= (p ? p->heard_ns : c->now_ns) + c->options.election_min_ns;
}

static void heartbeat_to(struct paxos *c, struct paxos_peer *p)
{
	if (!p->silent && c->now_ns >= heard_of(c, p) + c->options.election_min_ns) {
		p->silent = true;
		paxos_rewind(c, p, p->match + 1);
	}
	p->rewound = 0;
	paxos_ping(c, p);
	/* What is in flight, or its answer, may have been lost. */
	if (p->flights > 0)
		send_accept(c, p, p->next, 0)->from = p->match + 1;
	else
		paxos_replicate(c, p);
}

/* A node that was removed, and is not to be reached, is given up. */
static bool is_gone(const struct paxos *c, struct paxos_peer *p)
{
	return p->leaving_slot > 0 && p->leaving_slot <= c->chosen && p->leaving_heartbeats++ >= LEAVING_HEARTBEATS_MAX;
}

/* Whoever hears no quorum can choose nothing, and its clients look for another. */
static bool lost_its_quorum(const struct paxos *c)
{
	uint64_t heard = paxos_reach(c, paxos_in_force(c), PAXOS_PHASE_2, heard_of);

	/* Who counts only once that is durable may not yet. */
	return c->now_ns > (heard > c->campaign_ns ? heard : c->campaign_ns) + c->options.election_max_ns;
}

void paxos_heartbeat(struct paxos *c)
{
	if (lost_its_quorum(c)) {
		paxos_become_follower(c, "");
		return;
	}
	c->heartbeat_at_ns = c->now_ns + c->options.heartbeat_ns;
	paxos_read_heartbeat(c);
	for (uint32_t i = c->peers; i-- > 0;) {
		if (is_gone(c, &c->peer[i]))
			paxos_peer_drop(c, &c->peer[i]);
		else
			heartbeat_to(c, &c->peer[i]);
	}
	paxos_tend(c);
	paxos_adjust(c);
	paxos_transfer_heartbeat(c);
}
