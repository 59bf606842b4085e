/*
 * paxos_accept: writes accepted values to the log.
 *
 * A new leader re-proposes every value that it found, which may be the whole log.  So a slot that accepts its current
 * value again gets no copy of it: one record gives the range of such slots and the ballot.
 *
 * An occasional record states up to which slot all is chosen, so that a restarted node has little to re-propose.
 */
#include "lib/node/command.h"
#include "lib/node/paxos/inside.h"

#include <assert.h>

enum { ENTRY_BYTES = 64 };       /* the overhead per entry that counts toward CHOSEN_EVERY_BYTES */
#define CHOSEN_EVERY_BYTES KNOB(CHOSEN_EVERY_BYTES, 64 << 10)

void paxos_driver_fill(struct paxos_driver *d)
{
	struct gap *gap;

	while ((gap = gaps_front(&d->gaps)) && gap->slot <= d->last + 1) {
		if (gap->slot == d->last + 1)
			node_place(d->node, ++d->last, (struct wire_text){ gap->text, gap->len }, gap->pos);
		gaps_pop(&d->gaps);
	}
}

static struct wire_text text_of(struct paxos_driver *d, const struct paxos_in *in, const struct paxos_acceptance *a, uint32_t i)
{
	const struct paxos_payload *texts = in->kind == PAXOS_PROPOSE ? &d->own : &d->in;

	switch (a->kind) {
	case PAXOS_ACCEPT_INPUT:
		return texts->text[a->at + i];
	case PAXOS_ACCEPT_OWN:
		return paxos_driver_text(d, a->slot + i);
	case PAXOS_ACCEPT_NOOP:
		return (struct wire_text){ "{\"type\":\"noop\"}", 15 };
	case PAXOS_ACCEPT_CONFIG:
		d->answer.len = 0;
		paxos_config_write(&d->answer, a->config);
		return (struct wire_text){ d->answer.at, d->answer.len };
	}
	assert(false);
	return (struct wire_text){ 0 };
}

/* --- Values accepted again --- */

static void end_again(struct paxos_driver *d)
{
	if (d->again.from)
		paxos_record_again(d, d->again.from, d->again.upto, &d->again.ballot);
	d->again.from = 0;
}

static void put_again(struct paxos_driver *d, paxos_slot from, paxos_slot upto, const struct paxos_ballot *ballot)
{
	if (d->again.from && (from != d->again.upto + 1 || paxos_ballot_cmp(ballot, &d->again.ballot)))
		end_again(d);
	if (!d->again.from) {
		d->again.from = from;
		d->again.ballot = *ballot;
	}
	d->again.upto = upto;
}

static bool has_text(struct paxos_driver *d, paxos_slot slot, struct wire_text text)
{
	return slot <= d->last && wire_text_equal(node_entry(d->node, slot), text);
}

/* --- Slots --- */

static void put_slot(struct paxos_driver *d, paxos_slot slot, const struct paxos_ballot *ballot, struct wire_text text)
{
	bool is_next = slot == d->last + 1 && !gaps_find(&d->gaps, slot);
	struct store_pos pos, was = { 0 };

	if (command_is_mark(text))
		node_marked(d->node, text);
	paxos_entry_write_prefix(&d->text, slot, ballot);
	if (is_next) {
		struct store_part part[3] = { { d->text.at, d->text.len }, { text.p, text.len }, { "}", 1 } };

		node_append(d->node, slot, part, 3, 1);
		d->last = slot;
		return;
	}
	pos = paxos_driver_record(d, &d->text, text);
	if (slot > d->last) {
		gaps_put(&d->gaps, slot, text, pos, &was);
		if (was.segment)
			paxos_driver_hold(d, was);
		return;
	}
	node_place(d->node, slot, text, pos);
}

static void accept(struct paxos_driver *d, const struct paxos_in *in, const struct paxos_acceptance *a)
{
	paxos_slot end = a->slot + a->count, slot = a->slot;

	if (a->kind == PAXOS_ACCEPT_OWN && slot <= d->last) {
		slot = end <= d->last ? end : d->last + 1;
		put_again(d, a->slot, slot - 1, &a->ballot);
	}
	for (; slot < end; slot++) {
		struct wire_text text = text_of(d, in, a, (uint32_t)(slot - a->slot));

		d->accepted_bytes += text.len + ENTRY_BYTES;
		/* Equal texts prove nothing: another client may have sent the same request to another leader. */
		if (slot <= d->last)
			node_proposal_replaced(d->node, slot);
		if (has_text(d, slot, text)) {
			put_again(d, slot, slot, &a->ballot);
			continue;
		}
		/* A slot's records are in the order of its ballots. */
		end_again(d);
		put_slot(d, slot, &a->ballot, text);
		paxos_driver_fill(d);
	}
	/* The cached list of the last message may include a slot whose value has just changed. */
	if (a->slot < d->values_slot + d->values_count)
		d->values_count = 0;
}

void paxos_driver_accept(struct paxos_driver *d, const struct paxos_in *in, const struct paxos_out *out)
{
	for (size_t i = 0; i < out->accepted_count; i++)
		accept(d, in, &out->accepted[i]);
	end_again(d);
	assert(d->last == paxos_last_slot(d->core));
	/* Record the chosen slot only when this step needs a flush anyway. */
	if (!out->epoch && (!out->accepted_count || d->accepted_bytes < CHOSEN_EVERY_BYTES))
		return;
	if (out->chosen_upto == d->chosen_recorded)
		return;
	paxos_record_chosen(d, out->chosen_upto);
	d->chosen_recorded = out->chosen_upto;
	d->accepted_bytes = 0;
}
