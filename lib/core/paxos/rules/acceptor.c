/* acceptor: see acceptor.h. */
#include "lib/core/paxos/rules/acceptor.h"
#include "lib/core/paxos/rules/learner.h"
#include "lib/core/paxos/rules/long_promise.h"
#include "lib/core/paxos/state/identity.h"
#include "lib/core/paxos/state/log.h"
#include "lib/core/paxos/state/missing.h"

static void send_promise(struct paxos_server *, const struct paxos_message *prepare);
static void accept_proposals(struct paxos_server *, const struct paxos_message *accept);

/*
 * Phase 1b: the acceptor promises a ballot that exceeds all its earlier promises.  From then on it refuses the proposals of lower
 * ballots.  Its reply reports what it has accepted so far: in each slot, the proposal with the highest ballot, if there is one.
 *
 * A request with the ballot that is already promised gets a reply too: it may request the next part of a long promise.
 */
void paxos_receive_prepare(struct paxos_server *s, const struct paxos_message *m)
{
	if (paxos_has_promised_above(s, &m->ballot)) {
		paxos_send_nack(s, m);
		return;
	}
	paxos_raise_promise(s, &m->ballot);
	send_promise(s, m);
}

/*
 * Phase 2b, which is P1a: a promise for a higher ballot forbids the acceptance of a proposal, and nothing else does.
 *
 * The acceptor may have missed the prepare request.  It promises the ballot now, so that no lower one replaces this proposal.
 */
void paxos_receive_accept(struct paxos_server *s, const struct paxos_message *m)
{
	if (paxos_has_promised_above(s, &m->ballot)) {
		paxos_send_nack(s, m);
		return;
	}
	paxos_raise_promise(s, &m->ballot);
	accept_proposals(s, m);
}

/* Section 2.2: a nack tells the proposer that it is outbid, so that it need not wait.  Safety does not depend on that. */
struct paxos_message *paxos_send_nack(struct paxos_server *s, const struct paxos_message *m)
{
	struct paxos_message *reply = paxos_send(s, m->peer, PAXOS_NACK);

	reply->ballot = m->ballot;
	reply->promised = s->promised;
	reply->passive = !paxos_has_role(s, PAXOS_PROPOSER);
	if (m->type == PAXOS_PREPARE)
		reply->from = m->from;
	else
		reply->slot = m->slot ? m->slot : s->chosen_upto + 1;
	return reply;
}

/* --- The promise --- */

enum { PROMISE_VALUES_MAX = 4096 };

/*
 * The candidate has accepted the slots up to `has` in the ballot `has_in`.  A ballot has one value per slot, so reporting the
 * same proposals would add nothing.  A promise is therefore usually small, however long the log is.
 */
static paxos_slot skip_shared_proposals(const struct paxos_server *s, const struct paxos_message *m, paxos_slot from)
{
	if (m->has_in.round == 0 || m->has < from)
		return from;
	return paxos_min(paxos_slots_upto(&s->slots, from, &m->has_in), m->has) + 1;
}

/* Adds the accepted proposal of each slot from this one on, as far as they fit into one message. */
static void report_accepted_proposals(struct paxos_server *s, struct paxos_message *promise, paxos_slot from)
{
	paxos_slot slot = paxos_slots_next_accepted(&s->slots, from), last;

	if (slot > s->slots.last)
		return;
	assert(s->output.promise_values.count == 0);
	last = paxos_slots_cut(&s->slots, slot, s->options.message_bytes);
	while (slot <= last && promise->count < PROMISE_VALUES_MAX) {
		struct paxos_value *proposal = PAXOS_APPEND(&s->memory, s->output.promise_values);

		*proposal = (struct paxos_value){ .slot = slot, .ballot = *paxos_slots_ballot(&s->slots, slot) };
		promise->count++;
		slot = paxos_slots_next_accepted(&s->slots, slot + 1);
	}
	promise->values = s->output.promise_values.item;
	promise->more = slot <= s->slots.last;
}

static void send_promise(struct paxos_server *s, const struct paxos_message *m)
{
	struct paxos_message *promise = paxos_send(s, m->peer, PAXOS_PROMISE);

	promise->ballot = m->ballot;
	/* Compacted slots cannot be reported.  The candidate sees that from `from`, and does not count this promise. */
	promise->from = paxos_max(m->from, s->slots.first);
	promise->upto = s->chosen_upto;
	promise->after_persist = paxos_has_unflushed_records(s);
	paxos_sign_vote(s, promise);
	report_accepted_proposals(s, promise, skip_shared_proposals(s, m, promise->from));
	if (promise->more)
		paxos_protect_long_promise(s);
}

/* --- The acceptance --- */

/* With a count of 0, the reply is not a vote, and `first` is the first missing slot or 0. */
static struct paxos_message *send_accepted(struct paxos_server *s, const struct paxos_message *m, paxos_slot first, uint32_t count)
{
	struct paxos_message *reply = paxos_send(s, m->peer, PAXOS_ACCEPTED);

	reply->ballot = m->ballot;
	reply->slot = first;
	reply->count = count;
	reply->upto = s->chosen_upto;
	reply->after_persist = count > 0 && paxos_has_unflushed_records(s);
	paxos_sign_accepted(s, reply);
	return reply;
}

/*
 * Skips the slots that are already accepted in this ballot, and those that are known as chosen.  The latter count as accepted:
 * this ballot is not below the one that chose them (learner.h), so it proposes the same values.
 */
static paxos_slot first_unaccepted(const struct paxos_server *s, const struct paxos_ballot *ballot, paxos_slot from)
{
	return paxos_slots_upto(&s->slots, paxos_max(from, s->chosen_upto + 1), ballot) + 1;
}

/*
 * The leader may state that it proposes the values of the earlier ballot `has_in`.  The slots that were accepted in that ballot
 * then keep their values.  Returns the slot after them.
 */
static paxos_slot accept_known_values(struct paxos_server *s, const struct paxos_message *m, paxos_slot first, paxos_slot last)
{
	uint32_t count;

	if (m->has_in.round == 0 || first > last)
		return first;
	count = paxos_slot_count(first, paxos_min(last, paxos_slots_upto(&s->slots, first, &m->has_in)));
	if (count > 0)
		paxos_accept_again(s, &m->ballot, first, count);
	return first + count;
}

/* A probe is an accept request for the slots from .. slot - 1 that carries no values: see replication.h. */
static void reply_to_probe(struct paxos_server *s, const struct paxos_message *m)
{
	paxos_slot missing;

	if (m->from == 0 || m->from > m->slot)
		return;
	accept_known_values(s, m, first_unaccepted(s, &m->ballot, m->from), m->slot - 1);
	missing = first_unaccepted(s, &m->ballot, m->from);
	if (missing < m->slot)
		send_accepted(s, m, missing, 0);
	else if (m->slot - m->from <= UINT32_MAX)
		send_accepted(s, m, m->from, (uint32_t)(m->slot - m->from));
}

static void accept_proposals(struct paxos_server *s, const struct paxos_message *m)
{
	paxos_slot first, last = m->slot + m->count - 1;

	if (m->count == 0) {
		reply_to_probe(s, m);
		return;
	}
	/* Section 2.2: dropping a request is always safe, like the loss of a message.  This limits the slots beyond a gap. */
	if (last > s->slots.contiguous_upto + PAXOS_GAP_MAX || last >= PAXOS_SLOT_MAX) {
		paxos_fetch_soon(s, m->slot - 1);
		return;
	}
	first = accept_known_values(s, m, first_unaccepted(s, &m->ballot, m->slot), last);
	if (first <= last)
		paxos_accept_values(s, &m->ballot, first, paxos_slot_count(first, last), m->values, (uint32_t)(first - m->slot));
	paxos_learn_from_leader(s, m);
	send_accepted(s, m, m->slot, m->count);
}

/* A heartbeat proposes nothing, but its ballot is treated like that of an accept request. */
struct paxos_message *paxos_receive_heartbeat(struct paxos_server *s, const struct paxos_message *m)
{
	if (paxos_has_promised_above(s, &m->ballot)) {
		paxos_send_nack(s, m);
		return nullptr;
	}
	paxos_raise_promise(s, &m->ballot);
	paxos_learn_from_leader(s, m);
	return send_accepted(s, m, 0, 0);
}
