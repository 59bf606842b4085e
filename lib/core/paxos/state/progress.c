/* progress: see progress.h. */
#include "lib/core/paxos/state/progress.h"
#include "lib/core/kit/knob.h"

#define CHEAP_BYTES KNOB(LINK_SMALL_BYTES, 8 << 10)

bool paxos_is_cheap_to_resend(uint64_t bytes)
{
	return bytes <= CHEAP_BYTES;
}

void paxos_progress_clear(const struct paxos_server *s, struct paxos_peer *p)
{
	assert(paxos_is_leader(s));
	p->accepted_upto = s->leadership.first_slot - 1;
	p->chosen_upto = 0;
	p->replication.next_slot = s->leadership.first_slot;
	inflight_clear(&p->replication.inflight);
	p->confirmation = (struct read_confirmation){};
	p->membership.catch_up.is_caught_up = false;
}

void paxos_progress_start(const struct paxos_server *s, struct paxos_peer *p)
{
	paxos_progress_clear(s, p);
	p->replied_ns = s->now_ns;
	catch_up_start(&p->membership.catch_up, s->slots.last, s->now_ns);
}

void paxos_progress_restart(const struct paxos_server *s, struct paxos_peer *p)
{
	paxos_progress_start(s, p);
	p->has_replied = false;
	p->replication.chosen_sent = s->chosen_upto;
	p->replication.lowest_missing = 0;
	p->replication.is_paused = false;
	p->identity.needs_review = true;
	p->membership.applicant = 0;
	p->roles.requested_quorums = 0;
}

/* --- The window --- */

void paxos_progress_sent(struct paxos_peer *p, paxos_slot last, uint64_t bytes)
{
	assert(last >= p->replication.next_slot);
	inflight_add(&p->replication.inflight, last, bytes)->first_index = p->replication.next_slot;
	p->replication.next_slot = last + 1;
}

void paxos_progress_acknowledge(struct paxos_peer *p, paxos_slot first, paxos_slot last)
{
	struct inflight *window = &p->replication.inflight;

	assert(first <= last);
	if (first <= p->accepted_upto + 1)
		p->accepted_upto = paxos_max(p->accepted_upto, last);
	for (uint32_t i = 0; i < window->count; i++) {
		struct inflight_message *request = inflight_at(window, i);
		bool follows_gap = request->first_index > p->accepted_upto + 1;

		if (follows_gap && request->first_index > last)
			break;
		if (request->first_index >= first && request->last_index <= last)
			request->is_acknowledged = true;
		if (request->is_acknowledged && !follows_gap)
			p->accepted_upto = paxos_max(p->accepted_upto, request->last_index);
	}
	inflight_free_upto(window, p->accepted_upto);
	p->replication.next_slot = paxos_max(p->replication.next_slot, p->accepted_upto + 1);
}

/* The values before a missing slot have arrived.  If they are large, repeating them could fill the link's queue each time. */
static bool has_useful_start(const struct paxos_peer *p, const struct inflight_message *request, paxos_slot missing)
{
	return !paxos_is_cheap_to_resend(request->bytes) && !request->is_acknowledged &&
	       missing > paxos_max(request->first_index, p->accepted_upto + 1);
}

void paxos_progress_rewind(struct paxos_peer *p, paxos_slot slot)
{
	struct inflight *window = &p->replication.inflight;

	while (window->count > 0) {
		struct inflight_message *newest = inflight_at(window, window->count - 1);

		if (newest->last_index < slot)
			break;
		if (has_useful_start(p, newest, slot)) {
			newest->last_index = slot - 1;
			break;
		}
		slot = paxos_min(slot, newest->first_index);
		inflight_free_newest(window);
	}
	p->replication.next_slot = paxos_max(slot, p->accepted_upto + 1);
}

void paxos_progress_pause(struct paxos_peer *p)
{
	p->replication.is_paused = true;
	paxos_progress_rewind(p, p->accepted_upto + 1);
}

/* --- Queries --- */

paxos_slot paxos_peer_complete_upto(const struct paxos_server *s, const struct paxos_peer *p)
{
	if (p->chosen_upto + 1 < s->leadership.first_slot)
		return p->chosen_upto;
	return paxos_max(p->accepted_upto, p->chosen_upto);
}

bool paxos_peer_is_silent(const struct paxos_server *s, const struct paxos_peer *p)
{
	return s->now_ns >= p->replied_ns + s->options.election_min_ns;
}
