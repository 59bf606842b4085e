/* See slot_sender.h. */
#include "cmd/paxos-node/log/slot_sender.h"
#include "cmd/paxos-node/codec/entry.h"
#include "cmd/paxos-node/log/diverge.h"
#include "cmd/paxos-node/state/outgoing.h"

#include <assert.h>

/* These are the subjects of labels.  A snapshot adds its index. */
enum { SUBJECT_LOG = 1, SUBJECT_PROBE, SUBJECT_SNAPSHOT };

void slot_sender_init(struct slot_sender *sender, const struct voter *voter, const struct slot_store *store, struct rollback *rollback)
{
	*sender = (struct slot_sender){ .node = store->node, .core = store->core, .voter = voter, .store = store, .rollback = rollback };
}

void slot_sender_release(struct slot_sender *sender)
{
	buf_release(&sender->list);
}

/* --- Lists --- */

void slot_sender_invalidate(struct slot_sender *sender, paxos_slot from)
{
	if (from < sender->cached_slot + sender->cached_count)
		sender->cached_slot = 0;
}

/* Returns false if the value is damaged. */
static bool write_item(struct slot_sender *sender, const struct paxos_message *m, uint32_t index)
{
	paxos_slot slot = paxos_message_slot(m, index);
	struct wire_text value = slot_store_value(sender->store, slot);

	if (!value.p)
		return false;
	if (m->type != PAXOS_PROMISE) {
		buf_add(&sender->list, value.p, value.len);
		return true;
	}
	paxos_entry_write_prefix(&sender->list, slot, &m->values[index].ballot);
	buf_add(&sender->list, value.p, value.len);
	buf_putc(&sender->list, '}');
	return true;
}

/*
 * Fills sender->list with as many of the message's items as fit, and returns their number.  Returns 0 if one is damaged.  The
 * whole message must then be dropped: a promise without a slot would claim that this acceptor has accepted nothing there.
 */
static uint32_t build_list(struct slot_sender *sender, const struct paxos_message *m)
{
	/* The items of a promise include ballots, so its list is not cached. */
	paxos_slot first = m->type == PAXOS_PROMISE ? 0 : paxos_message_slot(m, 0);
	struct buf *list = &sender->list;
	uint32_t count;

	if (first && first == sender->cached_slot && m->count == sender->cached_count)
		return m->count;
	list->len = 0;
	for (count = 0; count < m->count; count++) {
		size_t previous_len = list->len;

		if (count)
			buf_putc(list, ',');
		if (!write_item(sender, m, count)) {
			sender->cached_slot = 0;
			return 0;
		}
		if (count && list->len > PAXOS_TEXT_BYTES_MAX) {
			list->len = previous_len;
			break;
		}
	}
	sender->cached_slot = first;
	sender->cached_count = count;
	return count;
}

/* Sends the message with the list that was built last.  Without a shipment, the message is urgent. */
static void send_with_list(struct slot_sender *sender, const struct paxos_message *m, const struct shipment *shipment)
{
	struct buf *line = outgoing_begin(sender->voter, m);

	if (m->type == PAXOS_PROMISE)
		buf_puts(line, ",\"accepted\":[");
	else
		buf_puts(line, ",\"values\":[");
	buf_add(line, sender->list.at, sender->list.len);
	buf_putc(line, ']');
	diverge_write_lineage(sender->node, sender->core, line, m);
	node_send_end(sender->node, shipment);
}

static void send_unless_in_transit(struct slot_sender *sender, const struct paxos_message *m, struct flow_label label)
{
	struct shipment shipment = { .lane = LANE_ENTRIES, .label = label, .tracked = true };
	struct paxos_message part = *m;
	uint32_t count;

	if (outgoing_is_in_transit(sender->node, m->peer, &shipment))
		return;
	count = build_list(sender, m);
	if (m->count && !count)
		return;
	if (count < m->count)
		part.more = true;
	send_with_list(sender, &part, &shipment);
}

/* --- The two phases --- */

static void send_promise(struct slot_sender *sender, const struct paxos_message *m)
{
	if (m->count) {
		send_unless_in_transit(sender, m, outgoing_label(m));
		return;
	}
	build_list(sender, m);
	send_with_list(sender, m, nullptr);
}

/* After a rewind the core repeats slots that may still be in transit, as proposals or as chosen values. */
static void send_accept(struct slot_sender *sender, const struct paxos_message *m)
{
	paxos_slot end = m->slot + m->count;
	struct paxos_message part = *m;

	part.slot = node_in_transit(sender->node, m->peer, LANE_TRANSFERS, SUBJECT_LOG, part.slot).end;
	part.slot = node_in_transit(sender->node, m->peer, LANE_ENTRIES, SUBJECT_LOG, part.slot).end;
	if (part.slot >= end || !node_may_send_entries(sender->node, m->peer))
		return;
	while (part.slot < end) {
		struct shipment shipment = { .lane = LANE_ENTRIES, .has_commit = true };
		paxos_slot next;

		part.count = (uint32_t)(end - part.slot);
		next = part.slot + build_list(sender, &part);
		if (next == part.slot)
			return;
		shipment.label = (struct flow_label){ .subject = SUBJECT_LOG, .first = part.slot, .end = next };
		send_with_list(sender, &part, &shipment);
		part.slot = next;
	}
}

static bool has_chosen_values_in_transit(const struct slot_sender *sender, const char *peer, paxos_slot from)
{
	struct flow_transit transit = node_in_transit(sender->node, peer, LANE_TRANSFERS, SUBJECT_LOG, from);

	return transit.end > from || transit.later;
}

/*
 * An accept without values refers to those before it, so it must not overtake them.  Chosen values travel in another lane, so
 * a probe is left out until they have arrived.  The peer would report them as missing, and get all later slots again.
 */
static void send_empty_accept(struct slot_sender *sender, const struct paxos_message *m)
{
	if (!m->has_in.round) {
		if (!has_chosen_values_in_transit(sender, m->peer, m->from))
			send_unless_in_transit(sender, m, (struct flow_label){ .subject = SUBJECT_PROBE, .first = 0, .end = 1 });
		return;
	}
	build_list(sender, m);
	send_with_list(sender, m, &(struct shipment){ .lane = LANE_ENTRIES });
}

static void send_urgent(struct slot_sender *sender, const struct paxos_message *m)
{
	struct buf *line = outgoing_begin(sender->voter, m);
	uint64_t read_confirmation = m->round;

	diverge_write_lineage(sender->node, sender->core, line, m);
	rollback_put_fields(sender->rollback, line, m);
	if (m->type == PAXOS_CHOSEN && !read_confirmation)
		node_send_end_commit_notice(sender->node);
	else
		node_send_end(sender->node, nullptr);
}

static void send_accepted(struct slot_sender *sender, const struct paxos_message *m)
{
	struct paxos_message reply = *m;

	/* A leader whose disk hangs must not hand over to another node whose disk hangs. */
	if (node_disk_is_stuck(sender->node))
		reply.passive = true;
	send_urgent(sender, &reply);
}

/* --- Catch-up --- */

/* The runtime sends ahead of the peer's requests.  Each piece is a copy of the core's reply with another position. */
struct catchup_reply {
	struct slot_sender *sender;
	const struct paxos_message *message;
};

static void send_chosen_values(void *context, uint64_t from)
{
	const struct catchup_reply *reply = context;
	struct paxos_message part = *reply->message;
	struct shipment shipment = { .lane = LANE_TRANSFERS, .label = { .subject = SUBJECT_LOG, .first = from }, .tracked = true };
	uint64_t remaining = part.slot + 1 - from;

	part.from = from;
	if (part.count > remaining)
		part.count = (uint32_t)remaining;
	shipment.label.end = from + build_list(reply->sender, &part);
	if (shipment.label.end > from || !part.count)
		send_with_list(reply->sender, &part, &shipment);
}

static void send_chunk(void *context, uint64_t offset)
{
	const struct catchup_reply *reply = context;
	struct slot_sender *sender = reply->sender;
	struct paxos_message chunk = *reply->message;
	struct flow_label label = { .subject = SUBJECT_SNAPSHOT + chunk.last_included_index, .first = offset };
	struct buf *line;

	chunk.offset = offset;
	line = outgoing_begin(sender->voter, &chunk);
	label.end = node_send_chunk(sender->node, line, chunk.last_included_index, offset);
	diverge_write_lineage(sender->node, sender->core, line, &chunk);
	node_send_end(sender->node, &(struct shipment){ .lane = LANE_TRANSFERS, .label = label, .tracked = true });
}

static void transfer_chosen_values(struct slot_sender *sender, const struct paxos_message *m)
{
	if (!node_may_send_entries(sender->node, m->peer))
		return;
	node_transfer(sender->node, &(struct transfer){
		.peer = m->peer,
		.lane = LANE_TRANSFERS,
		.subject = SUBJECT_LOG,
		.position = m->from,
		.end = m->slot + 1,
		.send = send_chosen_values,
		.context = &(struct catchup_reply){ sender, m },
	});
}

static void transfer_snapshot(struct slot_sender *sender, const struct paxos_message *m)
{
	if (!node_may_send_snapshot(sender->node, m->peer))
		return;
	node_transfer(sender->node, &(struct transfer){
		.peer = m->peer,
		.lane = LANE_TRANSFERS,
		.subject = SUBJECT_SNAPSHOT + m->last_included_index,
		.position = m->offset,
		.end = UINT64_MAX,
		.send = send_chunk,
		.context = &(struct catchup_reply){ sender, m },
	});
}

/* A peer that has the values can win the election instead of this node, unless it lacks the role. */
static void send_catchup(struct slot_sender *sender, const struct paxos_message *m)
{
	if (node_may_fetch_entries(sender->node) || paxos_never_leads(sender->core, m->peer))
		send_urgent(sender, m);
}

/* --- Any message --- */

void slot_sender_send(struct slot_sender *sender, const struct paxos_message *m)
{
	assert(!m->instance);
	if (m->type == PAXOS_ACCEPT && m->count)
		send_accept(sender, m);
	else if (m->type == PAXOS_ACCEPT)
		send_empty_accept(sender, m);
	else if (m->type == PAXOS_ACCEPTED)
		send_accepted(sender, m);
	else if (m->type == PAXOS_PROMISE)
		send_promise(sender, m);
	else if (m->type == PAXOS_CHOSEN_VALUES)
		transfer_chosen_values(sender, m);
	else if (m->type == PAXOS_INSTALL_SNAPSHOT)
		transfer_snapshot(sender, m);
	else if (m->type == PAXOS_CATCHUP)
		send_catchup(sender, m);
	else
		send_urgent(sender, m);
}
