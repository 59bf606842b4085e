/* replication: see replication.h. */
#include "lib/core/paxos/rules/replication.h"
#include "lib/core/kit/knob.h"
#include "lib/core/paxos/state/output.h"
#include "lib/core/paxos/state/progress.h"

/* Per peer and step.  Encoding more would delay the heartbeats. */
enum { BURST_BYTES = 1 << 20 };
/* Slots beyond its log that a learner is sent while it fetches older ones. */
#define LEARNER_GAP_MAX KNOB(LEARNER_GAP_MAX, 1024)

static bool has_requests_in_flight(const struct paxos_peer *p)
{
	return p->replication.inflight.count > 0;
}

/* --- Messages --- */

static struct paxos_message *send_as_leader(struct paxos_server *s, struct paxos_peer *p, enum paxos_message_type type)
{
	struct paxos_message *m = paxos_send(s, p->name, type);

	assert(paxos_is_leader(s));
	m->ballot = s->ballot;
	m->upto = s->chosen_upto;
	m->incarnation = s->options.incarnation;
	p->replication.chosen_sent = s->chosen_upto;
	return m;
}

static struct paxos_message *send_accept(struct paxos_server *s, struct paxos_peer *p, paxos_slot first, uint32_t count)
{
	struct paxos_message *m = send_as_leader(s, p, PAXOS_ACCEPT);

	m->slot = first;
	m->count = count;
	return m;
}

static struct paxos_message *send_probe(struct paxos_server *s, struct paxos_peer *p, paxos_slot first, paxos_slot last)
{
	struct paxos_message *m = send_accept(s, p, last + 1, 0);

	m->from = first;
	return m;
}

void paxos_send_chosen(struct paxos_server *s, struct paxos_peer *p)
{
	struct paxos_message *m = send_as_leader(s, p, PAXOS_CHOSEN);

	if (p->is_voter)
		m->round = s->leadership.confirmation;
}

/* --- The pipeline --- */

/* An empty server drops all values until it has a snapshot, so they would have to be sent twice. */
static bool awaits_first_snapshot(const struct paxos_server *s, const struct paxos_peer *p)
{
	bool seems_empty = p->chosen_upto == 0 && (p->identity.is_unproven || !p->is_voter);

	if (!seems_empty || s->slots.first == 1 || s->slots.last <= s->snapshot.index)
		return false;
	/* After a miss, each heartbeat would repeat the values. */
	return p->replication.lowest_missing || !paxos_is_cheap_to_resend(paxos_slots_bytes(&s->slots, s->snapshot.index + 1, s->slots.last));
}

/* A peer accepts only a limited number of slots beyond a gap. */
static paxos_slot last_sendable_slot(const struct paxos_server *s, const struct paxos_peer *p)
{
	paxos_slot complete_upto = paxos_peer_complete_upto(s, p), lead_max = PAXOS_GAP_MAX / 2;
	bool is_fetching = complete_upto + 1 < paxos_max(s->leadership.first_slot, s->slots.first);

	if (awaits_first_snapshot(s, p))
		return 0;
	if (p->chosen_upto == 0)
		return s->slots.last;
	if (is_fetching && !p->is_voter)
		lead_max = LEARNER_GAP_MAX;
	return paxos_min(complete_upto + lead_max, s->slots.last);
}

/*
 * Most acceptors already have the values that phase 1 found.  For a long run of them, the leader sends only the ballot in which
 * it found them.  Returns false if the next slots need their values.
 */
static bool send_by_reference(struct paxos_server *s, struct paxos_peer *p)
{
	paxos_slot first = p->replication.next_slot, missing = p->replication.lowest_missing, last;
	const struct paxos_ballot *origin;

	/* After one miss the peer gets the values, because each further miss would repeat all later probes. */
	if (first > s->leadership.recovered_upto || (missing && first >= missing))
		return false;
	origin = paxos_slots_run(&s->leadership.recovered, first, &last);
	if (missing)
		last = paxos_min(last, missing - 1);
	last = first + paxos_slot_count(first, last) - 1;
	if (origin->round == 0 || paxos_slots_bytes(&s->slots, first, last) <= s->options.message_bytes)
		return false;
	send_probe(s, p, first, last)->has_in = *origin;
	paxos_progress_sent(p, last, 0);
	return true;
}

/* A former leader may have clients that wait for these slots.  It can reply only if it recognizes its own proposals. */
static void add_origin(const struct paxos_server *s, struct paxos_message *m)
{
	const struct paxos_ballot *origin;
	paxos_slot run_last;

	if (m->slot > s->leadership.recovered_upto)
		return;
	origin = paxos_slots_run(&s->leadership.recovered, m->slot, &run_last);
	if (run_last >= m->slot + m->count - 1 && paxos_name_is(origin->node, m->peer))
		m->has_in = *origin;
}

/* Sends one message with the next slots, and returns the bytes of its values. */
static uint64_t send_values(struct paxos_server *s, struct paxos_peer *p)
{
	paxos_slot first = p->replication.next_slot;
	uint32_t count = paxos_slot_count(first, paxos_slots_cut(&s->slots, first, s->options.message_bytes));
	paxos_slot last = first + count - 1;
	uint64_t bytes = paxos_slots_bytes(&s->slots, first, last);

	add_origin(s, send_accept(s, p, first, count));
	paxos_progress_sent(p, last, bytes);
	return bytes;
}

static void fill_window(struct paxos_server *s, struct paxos_peer *p)
{
	struct paxos_replication *replication = &p->replication;
	paxos_slot last = last_sendable_slot(s, p);
	uint64_t bytes = 0;

	/* The peer fetches compacted slots as a snapshot, which also includes some slots that are still in the log. */
	if (replication->next_slot < s->slots.first)
		replication->next_slot = s->snapshot.index + 1;
	while (replication->next_slot <= last && !inflight_is_full(&replication->inflight) && bytes < BURST_BYTES)
		if (!send_by_reference(s, p))
			bytes += send_values(s, p);
}

void paxos_replicate(struct paxos_server *s, struct paxos_peer *p)
{
	if (p->replication.is_paused)
		return;
	fill_window(s, p);
	/* chosen_upto travels with the next values.  An idle peer gets it now, so that it can apply the slots. */
	if (!has_requests_in_flight(p) && p->replication.chosen_sent < s->chosen_upto)
		paxos_send_chosen(s, p);
}

void paxos_replicate_all(struct paxos_server *s)
{
	for (uint32_t i = 0; i < s->peer_count; i++)
		paxos_replicate(s, &s->peer[i]);
}

void paxos_start_replication(struct paxos_server *s)
{
	paxos_schedule_heartbeat(s);
	paxos_replicate_all(s);
	/* A peer that got no proposal must still learn who leads. */
	for (uint32_t i = 0; i < s->peer_count; i++)
		if (!has_requests_in_flight(&s->peer[i]))
			paxos_send_chosen(s, &s->peer[i]);
}

paxos_slot paxos_first_replicated_slot(const struct paxos_server *s, const struct paxos_peer *p)
{
	if (p->replication.is_paused)
		return UINT64_MAX;
	/* The next heartbeat detects any gap before the slots in flight. */
	if (has_requests_in_flight(p))
		return paxos_max(p->accepted_upto + 1, s->slots.first);
	if (last_sendable_slot(s, p) < p->replication.next_slot)
		return UINT64_MAX;
	return paxos_max(p->replication.next_slot, s->slots.first);
}

/* --- Lost messages --- */

void paxos_send_heartbeat(struct paxos_server *s, struct paxos_peer *p)
{
	if (!p->replication.is_paused && s->now_ns >= paxos_peer_alive_ns(p) + s->options.election_min_ns)
		paxos_progress_pause(p);
	p->replication.repaired_slot = 0;
	paxos_send_chosen(s, p);
	if (has_requests_in_flight(p))
		send_probe(s, p, p->accepted_upto + 1, p->replication.next_slot - 1);
	else
		paxos_replicate(s, p);
}

/* The number of requests up to the last acknowledged one.  0 if it is necessary, or cheap, to send everything again. */
static uint32_t requests_worth_keeping(const struct paxos_server *s, const struct inflight *window, paxos_slot missing)
{
	uint64_t acknowledged_bytes = 0;
	uint32_t count = 0;

	if (window->count == 0 || missing < inflight_at(window, 0)->first_index || missing <= s->leadership.recovered_upto)
		return 0;
	for (uint32_t i = 0; i < window->count; i++) {
		const struct inflight_message *request = inflight_at(window, i);

		if (!request->is_acknowledged || request->last_index < missing)
			continue;
		if (request->first_index <= missing)
			return 0;
		acknowledged_bytes += request->bytes;
		count = i + 1;
	}
	return paxos_is_cheap_to_resend(acknowledged_bytes) ? 0 : count;
}

/* Repeats the unacknowledged ones among the oldest `count` requests. */
static void resend_gaps(struct paxos_server *s, struct paxos_peer *p, paxos_slot missing, uint32_t count)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < count && bytes < BURST_BYTES; i++) {
		const struct inflight_message *request = inflight_at(&p->replication.inflight, i);
		paxos_slot first = paxos_max(request->first_index, missing);

		if (request->is_acknowledged || request->last_index < missing)
			continue;
		send_accept(s, p, first, paxos_slot_count(first, request->last_index));
		bytes += request->bytes;
	}
}

void paxos_resend_missing(struct paxos_server *s, struct paxos_peer *p, paxos_slot missing)
{
	struct paxos_replication *replication = &p->replication;
	uint32_t count;

	if (missing <= p->accepted_upto || missing >= replication->next_slot)
		return;
	/* Several probes may report the same slot.  The peer fetches a compacted slot as part of a snapshot. */
	if (missing == replication->repaired_slot || missing < s->slots.first)
		return;
	replication->repaired_slot = missing;
	if (replication->lowest_missing == 0 || missing < replication->lowest_missing)
		replication->lowest_missing = missing;
	count = requests_worth_keeping(s, &replication->inflight, missing);
	if (count > 0)
		resend_gaps(s, p, missing, count);
	else
		paxos_progress_rewind(p, missing);
}
