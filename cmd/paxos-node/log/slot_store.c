/* See slot_store.h. */
#include "cmd/paxos-node/log/slot_store.h"
#include "lib/core/kit/knob.h"
#include "lib/node/command.h"
#include "cmd/paxos-node/codec/config.h"
#include "cmd/paxos-node/codec/entry.h"

#include <assert.h>

enum { ENTRY_OVERHEAD_BYTES = 64 };     /* an estimate of an entry's record without its value */
#define CHOSEN_EVERY_BYTES KNOB(CHOSEN_EVERY_BYTES, 64 << 10)

static const char noop[] = "{\"type\":\"noop\"}";

/* Consecutive slots that have accepted their current values again, and whose common record is not written yet. */
struct reaccepted {
	paxos_slot from, upto;
	const struct paxos_ballot *ballot;      /* nullptr if there are none */
};

void slot_store_init(struct slot_store *store, struct paxos *core, struct recorder *recorder)
{
	*store = (struct slot_store){ .node = recorder->node, .core = core, .recorder = recorder };
}

void slot_store_release(struct slot_store *store)
{
	gaps_release(&store->gaps);
	buf_release(&store->config_text);
	paxos_payload_release(&store->loading);
}

/* --- Values --- */

struct wire_text slot_store_value(const struct slot_store *store, paxos_slot slot)
{
	const struct gap *gap;

	if (slot <= store->last)
		return node_entry(store->node, slot);
	gap = gaps_find(&store->gaps, slot);
	assert(gap);
	return (struct wire_text){ gap->text, gap->len };
}

static bool has_entry(const struct slot_store *store, paxos_slot slot, struct wire_text value)
{
	struct wire_text entry = slot <= store->last ? node_entry(store->node, slot) : (struct wire_text){};

	return entry.p && wire_text_equal(entry, value);
}

static struct wire_text config_value(struct slot_store *store, const struct paxos_config *config)
{
	store->config_text.len = 0;
	paxos_config_write(&store->config_text, config);
	return (struct wire_text){ store->config_text.at, store->config_text.len };
}

/* Makes this slot the last entry.  The slots that then no longer follow a gap move into the runtime's log. */
static void advance_last(struct slot_store *store, paxos_slot slot)
{
	assert(slot > store->last);
	store->last = slot;
	while (store->gaps.count) {
		const struct gap *gap = gaps_front(&store->gaps);

		if (gap->slot > store->last + 1)
			break;
		if (gap->slot == store->last + 1) {
			store->last = gap->slot;
			node_place(store->node, gap->slot, (struct wire_text){ gap->text, gap->len }, gap->pos);
		}
		gaps_pop(&store->gaps);
	}
}

void slot_store_install_snapshot(struct slot_store *store, paxos_slot index)
{
	if (index <= store->last)
		return;
	node_reset(store->node, index);
	advance_last(store, index);
}

/* --- Records --- */

static struct store_pos record_entry(struct slot_store *store, paxos_slot slot, const struct paxos_ballot *ballot,
				     struct wire_text value)
{
	paxos_entry_write_prefix(recorder_begin(store->recorder), slot, ballot);
	return recorder_end_with_value(store->recorder, value);
}

static void record_chosen(struct slot_store *store, paxos_slot upto)
{
	node_record_number(store->node, "{\"chosen\":", upto, "}");
	store->recorded_chosen = upto;
	store->accepted_bytes = 0;
}

void slot_store_record_last(struct slot_store *store)
{
	if (store->last)
		node_record_number(store->node, "{\"last\":", store->last, "}");
}

static void record_reaccepted(struct slot_store *store, struct reaccepted *range)
{
	struct buf *b;

	if (!range->ballot)
		return;
	assert(range->upto <= store->last);
	b = recorder_begin(store->recorder);
	buf_printf(b, "{\"from\":%ju,\"upto\":%ju,\"ballot\":", (uintmax_t)range->from, (uintmax_t)range->upto);
	paxos_ballot_write(b, range->ballot);
	recorder_end(store->recorder);
	range->ballot = nullptr;
}

/* --- Acceptances --- */

/* A slot beyond a gap is written in full when it is accepted again. */
bool slot_store_has_room(const struct slot_store *store, const struct paxos_message *m)
{
	size_t bytes = 0;

	if (m->type != PAXOS_PROMISE && m->type != PAXOS_ACCEPT)
		return true;
	for (size_t i = store->gaps.first; i < store->gaps.count; i++) {
		const struct gap *gap = &store->gaps.gap[i];
		struct paxos_ballot ballot = paxos_ballot_at(store->core, gap->slot);
		bool is_reproposed = gap->slot < m->slot + m->count && paxos_ballot_cmp(&ballot, &m->has_in) == 0;

		/* A promise may complete phase 1, after which this node re-proposes all of its slots. */
		if (m->type == PAXOS_PROMISE || is_reproposed)
			bytes += gap->len + ENTRY_OVERHEAD_BYTES;
	}
	return !bytes || node_log_fits(store->node, bytes);
}

static void reaccept(struct slot_store *store, struct reaccepted *range, struct reaccepted next)
{
	if (range->ballot && next.from == range->upto + 1 && paxos_ballot_cmp(next.ballot, range->ballot) == 0) {
		range->upto = next.upto;
		return;
	}
	record_reaccepted(store, range);
	*range = next;
}

static void write_slot(struct slot_store *store, paxos_slot slot, const struct paxos_ballot *ballot, struct wire_text value)
{
	struct store_pos pos;

	if (command_is_mark(value))
		node_marked(store->node, value);
	if (slot == store->last + 1) {
		paxos_entry_write_prefix(recorder_begin(store->recorder), slot, ballot);
		recorder_end_as_entry(store->recorder, slot, value);
		advance_last(store, slot);
		return;
	}
	pos = record_entry(store, slot, ballot, value);
	if (slot <= store->last) {
		node_place(store->node, slot, value, pos);
	} else {
		struct store_pos replaced = gaps_put(&store->gaps, slot, value, pos);

		recorder_retain(store->recorder, replaced);
	}
}

static struct wire_text accepted_value(struct slot_store *store, const struct paxos_acceptance *acceptance, paxos_slot slot,
				       const struct paxos_payload *payload)
{
	switch (acceptance->kind) {
	case PAXOS_ACCEPT_INPUT:
		return payload->text[acceptance->at + (slot - acceptance->slot)];
	case PAXOS_ACCEPT_OWN:
		return slot_store_value(store, slot);
	case PAXOS_ACCEPT_NOOP:
		return wire_text_of(noop);
	case PAXOS_ACCEPT_CONFIG:
		return config_value(store, acceptance->config);
	}
	assert(false);
	return (struct wire_text){};
}

static void persist_acceptance(struct slot_store *store, const struct paxos_acceptance *acceptance,
			       const struct paxos_payload *payload, struct reaccepted *range)
{
	const struct paxos_ballot *ballot = &acceptance->ballot;
	paxos_slot slot = acceptance->slot;
	paxos_slot end = slot + acceptance->count;

	/* These entries keep their values, so they need not be read and compared. */
	if (acceptance->kind == PAXOS_ACCEPT_OWN && slot <= store->last) {
		paxos_slot upto = end <= store->last ? end - 1 : store->last;

		reaccept(store, range, (struct reaccepted){ slot, upto, ballot });
		slot = upto + 1;
	}
	for (; slot < end; slot++) {
		struct wire_text value = accepted_value(store, acceptance, slot, payload);

		store->accepted_bytes += value.len + ENTRY_OVERHEAD_BYTES;
		/* Equal texts prove nothing: another client may have sent the same request to another leader. */
		if (slot <= store->last)
			node_proposal_replaced(store->node, slot);
		if (has_entry(store, slot, value)) {
			reaccept(store, range, (struct reaccepted){ slot, slot, ballot });
			continue;
		}
		/* The range may include this slot in a lower ballot, so its record comes first. */
		record_reaccepted(store, range);
		write_slot(store, slot, ballot, value);
	}
}

/* The chosen slot is recorded only in a step that needs a flush anyway. */
static bool is_chosen_record_due(const struct slot_store *store, const struct paxos_out *out)
{
	if (out->chosen_upto == store->recorded_chosen)
		return false;
	return out->epoch || (out->accepted_count && store->accepted_bytes >= CHOSEN_EVERY_BYTES);
}

void slot_store_persist(struct slot_store *store, const struct paxos_out *out, const struct paxos_payload *payload)
{
	struct reaccepted range = {};

	for (size_t i = 0; i < out->accepted_count; i++)
		persist_acceptance(store, &out->accepted[i], payload, &range);
	record_reaccepted(store, &range);
	assert(store->last == paxos_last_slot(store->core));
	assert(!store->gaps.count || gaps_front(&store->gaps)->slot > store->last + 1);
	if (is_chosen_record_due(store, out))
		record_chosen(store, out->chosen_upto);
}

/* --- Loading --- */

void slot_store_load_snapshot(struct slot_store *store, const struct paxos_snapshot *snapshot, const struct paxos_config *config)
{
	assert(store->gaps.count == 0);
	paxos_load_snapshot(store->core, snapshot, config);
	store->last = snapshot->index;
}

void slot_store_load_entry(struct slot_store *store, paxos_slot slot, const struct paxos_ballot *ballot, struct wire_text value,
			   struct store_pos pos)
{
	struct paxos_value *accepted;

	if (slot <= paxos_snapshot_index(store->core))
		return;
	paxos_payload_clear(&store->loading);
	accepted = paxos_payload_add(&store->loading, value);
	accepted->slot = slot;
	accepted->ballot = *ballot;
	if (!paxos_load_accepted(store->core, slot, accepted))
		return;
	if (accepted->config && slot > store->loaded_config)
		store->loaded_config = slot;
	if (slot == store->last + 1) {
		node_loaded(store->node, slot, value, pos);
		advance_last(store, slot);
	} else if (slot <= store->last) {
		node_place(store->node, slot, value, pos);
	} else {
		gaps_put(&store->gaps, slot, value, pos);
	}
}

void slot_store_load_chosen(struct slot_store *store, paxos_slot upto)
{
	assert(upto <= store->last);
	paxos_load_chosen(store->core, upto);
	if (upto > store->loaded_chosen)
		store->loaded_chosen = upto;
}

/* --- Forcing a new cluster --- */

static void force_noop(struct slot_store *store, paxos_slot slot, const struct paxos_ballot *ballot)
{
	struct wire_text value = wire_text_of(noop);
	struct store_pos pos = record_entry(store, slot, ballot, value);

	slot_store_load_entry(store, slot, ballot, value, pos);
}

void slot_store_force_noops(struct slot_store *store, const struct paxos_ballot *ballot)
{
	/* The accepted values are replaced first, because filling a gap would turn them into entries. */
	for (size_t i = store->gaps.first; i < store->gaps.count; i++)
		force_noop(store, store->gaps.gap[i].slot, ballot);
	while (store->gaps.count)
		force_noop(store, store->last + 1, ballot);
}

void slot_store_force_config(struct slot_store *store, paxos_slot slot, const struct paxos_ballot *ballot,
			     const struct paxos_config *config)
{
	record_entry(store, slot, ballot, config_value(store, config));
	record_chosen(store, slot);
}
