/* log: see log.h. */
#include "lib/core/paxos/state/log.h"
#include "lib/core/paxos/state/ballots.h"
#include "lib/core/paxos/state/config.h"

enum { MEMBER_BYTES = 16 };             /* in the text of a configuration: an estimate, for flow control */

void paxos_raise_promise(struct paxos_server *s, const struct paxos_ballot *ballot)
{
	if (paxos_ballot_is(ballot, &s->promised))
		return;
	assert(!paxos_has_promised_above(s, ballot));
	s->promised = *ballot;
	s->out->promise = true;
	s->promise_record = paxos_request_persist(s);
	paxos_reserve_ahead(s);
}

/* --- Acceptances --- */

static bool continues(const struct paxos_acceptance *previous, const struct paxos_acceptance *next)
{
	return previous->kind == PAXOS_ACCEPT_INPUT && next->kind == PAXOS_ACCEPT_INPUT &&
	       previous->slot + previous->count == next->slot && previous->at + previous->count == next->at &&
	       previous->gap == next->gap && paxos_ballot_is(&previous->ballot, &next->ballot);
}

/* Call it before the slots change. */
static struct paxos_acceptance *persist(struct paxos_server *s, enum paxos_accept_kind kind, const struct paxos_ballot *ballot,
					paxos_slot first, uint32_t count, uint32_t at)
{
	struct paxos_acceptance *added = PAXOS_APPEND(&s->memory, s->output.acceptances);

	assert(first > s->chosen_upto);
	assert(paxos_ballot_cmp(ballot, &s->promised) <= 0);
	paxos_request_persist(s);
	*added = (struct paxos_acceptance){
		.slot = first, .count = count, .at = at, .kind = kind, .ballot = *ballot,
		.gap = first > s->slots.contiguous_upto + 1,
	};
	if (s->output.acceptances.count == 1 || !continues(added - 1, added))
		return added;
	added[-1].count += count;
	s->output.acceptances.count--;
	return added - 1;
}

static void replace_values(struct paxos_server *s, const struct paxos_ballot *ballot, paxos_slot first, uint32_t count,
			   const struct paxos_value *values)
{
	paxos_slots_set(&s->slots, first, count, ballot, values, PAXOS_NOOP_BYTES);
	paxos_configs_accept(s, first, count, values);
}

void paxos_accept_values(struct paxos_server *s, const struct paxos_ballot *ballot, paxos_slot first, uint32_t count,
			 const struct paxos_value *values, uint32_t at)
{
	persist(s, PAXOS_ACCEPT_INPUT, ballot, first, count, at);
	replace_values(s, ballot, first, count, values ? values + at : nullptr);
}

void paxos_accept_again(struct paxos_server *s, const struct paxos_ballot *ballot, paxos_slot first, uint32_t count)
{
	persist(s, PAXOS_ACCEPT_OWN, ballot, first, count, 0);
	paxos_slots_set_ballot(&s->slots, first, first + count - 1, ballot);
}

void paxos_accept_noops(struct paxos_server *s, const struct paxos_ballot *ballot, paxos_slot first, uint32_t count)
{
	persist(s, PAXOS_ACCEPT_NOOP, ballot, first, count, 0);
	replace_values(s, ballot, first, count, nullptr);
}

void paxos_accept_config(struct paxos_server *s, const struct paxos_ballot *ballot, const struct paxos_config *config)
{
	struct paxos_value value = { .bytes = PAXOS_NOOP_BYTES + config->count * MEMBER_BYTES, .config = config };
	paxos_slot slot = s->slots.last + 1;
	struct paxos_acceptance *acceptance = persist(s, PAXOS_ACCEPT_CONFIG, ballot, slot, 1, 0);

	replace_values(s, ballot, slot, 1, &value);
	acceptance->config = paxos_config_last(s);
}

bool paxos_mark_chosen(struct paxos_server *s, paxos_slot upto)
{
	if (upto <= s->chosen_upto || s->incoming.is_loading)
		return false;
	assert(upto <= s->slots.contiguous_upto);
	s->chosen_upto = upto;
	paxos_configs_choose(s);
	return true;
}

/* --- The leader's own vote --- */

void paxos_own_acceptances_written(struct paxos_server *s)
{
	struct paxos_unflushed *queue = &s->leadership.unflushed;

	assert(paxos_is_leader(s));
	assert(s->out->record != 0);
	if (queue->first > queue->end / 2) {
		queue->end -= queue->first;
		memmove(queue->item, queue->item + queue->first, queue->end * sizeof(*queue->item));
		queue->first = 0;
	}
	PAXOS_RESERVE(&s->memory, queue->item, queue->room, queue->end + 1);
	queue->item[queue->end++] = (struct paxos_unflushed_slots){ s->out->record, s->slots.last };
}

void paxos_own_acceptances_flushed(struct paxos_server *s)
{
	struct paxos_unflushed *queue = &s->leadership.unflushed;

	assert(paxos_is_leader(s));
	while (queue->first < queue->end && paxos_is_durable(s, queue->item[queue->first].record))
		s->leadership.accepted_upto = queue->item[queue->first++].last;
}
