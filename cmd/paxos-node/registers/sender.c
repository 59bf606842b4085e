/* See sender.h. */
#include "cmd/paxos-node/registers/sender.h"
#include "cmd/paxos-node/codec/entry.h"
#include "cmd/paxos-node/state/outgoing.h"

#include <assert.h>

void register_sender_init(struct register_sender *sender, const struct voter *voter, const struct register_table *table,
			  const struct proposals *proposals)
{
	*sender = (struct register_sender){ .node = voter->node, .voter = voter, .table = table, .proposals = proposals };
}

void register_sender_release(struct register_sender *sender)
{
	buf_release(&sender->page);
}

static void write_value(struct buf *b, struct wire_text value)
{
	buf_puts(b, ",\"value\":");
	buf_add(b, value.p, value.len);
}

/* Appends the field `accepted` of a promise or of an item in a page. */
static void write_accepted(struct buf *b, const struct stored_register *stored, const struct paxos_register *reg)
{
	bool has_value = stored && stored->text;

	if (!reg->accepted.round && !(reg->chosen && has_value)) {
		buf_puts(b, ",\"accepted\":null");
		return;
	}
	assert(has_value);
	buf_puts(b, ",\"accepted\":{\"ballot\":");
	paxos_ballot_write(b, &reg->accepted);
	write_value(b, (struct wire_text){ stored->text, stored->len });
	if (reg->change)
		buf_puts(b, ",\"change\":true");
	buf_putc(b, '}');
}

/* --- Pages --- */

static void write_page_item(struct register_sender *sender, const struct paxos_register *reg)
{
	struct buf *b = &sender->page;

	buf_puts(b, "{\"instance\":");
	wire_put_string(b, reg->instance, strlen(reg->instance));
	buf_puts(b, ",\"promised\":");
	paxos_ballot_write(b, &reg->promised);
	write_accepted(b, register_table_find(sender->table, reg->instance), reg);
	if (reg->chosen)
		buf_puts(b, ",\"chosen\":true");
	buf_putc(b, '}');
}

/* Fills sender->page with as many of the message's registers as fit, and returns their number. */
static uint32_t build_page(struct register_sender *sender, const struct paxos_message *m)
{
	struct buf *page = &sender->page;

	page->len = 0;
	for (uint32_t count = 0; count < m->count; count++) {
		size_t previous_len = page->len;

		if (count)
			buf_putc(page, ',');
		write_page_item(sender, &m->registers[count]);
		if (count && page->len > PAXOS_TEXT_BYTES_MAX / 4) {
			page->len = previous_len;
			return count;
		}
	}
	return m->count;
}

static void send_page(struct register_sender *sender, const struct paxos_message *m)
{
	struct shipment shipment = { .lane = LANE_TRANSFERS, .label = outgoing_label(m), .tracked = true };
	struct paxos_message part = *m;
	struct buf *line;

	if (outgoing_is_in_transit(sender->node, m->peer, &shipment))
		return;
	if (build_page(sender, m) < m->count)
		part.more = true;
	if (!node_may_send_register(sender->node, m->peer, sender->page.len))
		return;
	line = outgoing_begin(sender->voter, &part);
	buf_puts(line, ",\"registers\":[");
	buf_add(line, sender->page.at, sender->page.len);
	buf_putc(line, ']');
	node_send_end(sender->node, &shipment);
}

/* --- Single registers --- */

/* Returns the value of the message's proposal or, if that proposal has finished, the register's value. */
static struct wire_text proposed_value(const struct register_sender *sender, const struct paxos_message *m)
{
	const struct proposal *p = proposals_find(sender->proposals, m->request);

	if (p)
		return proposal_value(p);
	return register_table_value(sender->table, m->instance);
}

static size_t value_len(const struct register_sender *sender, const struct paxos_message *m)
{
	const struct stored_register *stored;

	if (m->type != PAXOS_PROMISE)
		return proposed_value(sender, m).len;
	stored = register_table_find(sender->table, m->instance);
	return stored ? stored->len : 0;
}

static void send_with_value(struct register_sender *sender, const struct paxos_message *m)
{
	struct shipment shipment = { .lane = LANE_OTHER, .label = outgoing_label(m), .tracked = true, .expires = true };
	struct buf *line;

	assert(m->instance);
	if (outgoing_is_in_transit(sender->node, m->peer, &shipment) || !node_may_send_register(sender->node, m->peer, value_len(sender, m)))
		return;
	line = outgoing_begin(sender->voter, m);
	if (m->type == PAXOS_PROMISE)
		write_accepted(line, register_table_find(sender->table, m->instance), &m->accepted);
	else
		write_value(line, proposed_value(sender, m));
	node_send_end(sender->node, &shipment);
}

void register_sender_send(struct register_sender *sender, const struct paxos_message *m)
{
	if (m->type == PAXOS_SYNC_OK) {
		send_page(sender, m);
	} else if (m->type == PAXOS_PROMISE || m->type == PAXOS_ACCEPT || m->type == PAXOS_CHOSEN) {
		send_with_value(sender, m);
	} else {
		outgoing_begin(sender->voter, m);
		node_send_end(sender->node, nullptr);
	}
}
