/*
 * paxos_send: writes the core's messages as lines, adding the values that the core does not hold.
 *
 * The core knows the sizes of slots only roughly, and those of registers not at all, so the size limit is enforced
 * here.  A message has fields of bounded size, and at most one text, chunk or list.  A list has a single item, or at
 * most PAXOS_TEXT_BYTES_MAX bytes.  A longer accept is sent as several messages.  Any other list is shortened, and its
 * receiver requests the rest.
 *
 * The core repeats a message on a timer, and cannot know that the link is slow.  So data that is still in transit to
 * the peer is left out here.
 */
#include "lib/core/kit/knob.h"
#include "lib/core/kit/splitmix.h"
#include "lib/node/paxos/inside.h"

#include <assert.h>

#define PAXOS_TEXT_BYTES_MAX KNOB(PAXOS_TEXT_BYTES_MAX, 1 << 20)

/* --- Lists --- */

/* The field of a message's list, with its opening bracket.  NULL: it has none. */
static const char *list_field(const struct paxos_message *m)
{
	static const char *const field[PAXOS_SYNC_OK + 1] = {
		[PAXOS_PROMISE] = ",\"accepted\":[", [PAXOS_ACCEPT] = ",\"values\":[",
		[PAXOS_CHOSEN_VALUES] = ",\"values\":[", [PAXOS_SYNC_OK] = ",\"registers\":[",
	};

	return m->instance ? NULL : field[m->type];
}

static void add_register(struct paxos_driver *d, struct buf *b, const struct paxos_register *r)
{
	buf_puts(b, "{\"instance\":");
	wire_put_string(b, r->instance, strlen(r->instance));
	buf_puts(b, ",\"promised\":");
	paxos_ballot_write(b, &r->promised);
	buf_puts(b, ",\"accepted\":");
	paxos_driver_register_write(d, b, r->instance, r);
	buf_puts(b, r->chosen ? ",\"chosen\":true}" : "}");
}

/* A promise lists slots in the form of their records. */
static void add_slot(struct paxos_driver *d, struct buf *b, const struct paxos_message *m, uint32_t i)
{
	paxos_slot slot = paxos_message_slot(m, i);
	struct wire_text text = paxos_driver_text(d, slot);

	if (m->type == PAXOS_PROMISE) {
		paxos_entry_write_prefix(&d->text, slot, &m->values[i].ballot);
		buf_add(b, d->text.at, d->text.len);
	}
	buf_add(b, text.p, text.len);
	if (m->type == PAXOS_PROMISE)
		buf_putc(b, '}');
}

/* Writes the items that fit to d->values, and returns their number. */
static uint32_t write_list(struct paxos_driver *d, const struct paxos_message *m)
{
	paxos_slot first = m->type == PAXOS_PROMISE ? 0 : paxos_message_slot(m, 0);
	struct buf *v = &d->values;
	uint32_t count;

	if (first && first == d->values_slot && m->count == d->values_count)
		return m->count;
	v->len = 0;
	for (count = 0; count < m->count; count++) {
		size_t before = v->len;

		if (count)
			buf_putc(v, ',');
		if (m->type == PAXOS_SYNC_OK)
			add_register(d, v, &m->registers[count]);
		else
			add_slot(d, v, m, count);
		if (count && v->len > PAXOS_TEXT_BYTES_MAX / (m->type == PAXOS_SYNC_OK ? 4 : 1)) {
			v->len = before;
			break;
		}
	}
	d->values_slot = first;
	d->values_count = count;
	return count;
}

/* --- Lines --- */

/* Appends the value of the proposal m->request or, if that proposal has finished, the register's value. */
static void add_value(struct paxos_driver *d, struct buf *b, const struct paxos_message *m)
{
	const struct proposal *p = paxos_driver_proposal(d, m->request);
	const struct stored_register *r = p ? NULL : register_table_find(&d->regs, m->instance);
	struct wire_text text;

	assert(p || (r && r->text));
	text = p ? paxos_driver_proposal_text(p) : (struct wire_text){ r->text, r->len };
	buf_puts(b, ",\"value\":");
	buf_add(b, text.p, text.len);
}

/* The list of the message is in d->values.  A NULL shipment is urgent.  A chunk completes its own label. */
static void send_line(struct paxos_driver *d, const struct paxos_message *m, struct shipment *shipment)
{
	/* A crash would replace an incarnation that is not durable, and the others would count the wrong one. */
	bool after_persist = m->after_persist || node_records_durable(d->node) < d->incarnation_records;
	struct buf *b = node_send(d->node, m->peer, after_persist);
	const char *list = list_field(m);

	paxos_body_write(b, m);
	if (list) {
		buf_puts(b, list);
		buf_add(b, d->values.at, d->values.len);
		buf_putc(b, ']');
	} else if (m->type == PAXOS_PROMISE) {
		buf_puts(b, ",\"accepted\":");
		paxos_driver_register_write(d, b, m->instance, &m->accepted);
	} else if (m->instance && (m->type == PAXOS_ACCEPT || m->type == PAXOS_CHOSEN)) {
		add_value(d, b, m);
	} else if (m->type == PAXOS_INSTALL_SNAPSHOT) {
		assert(shipment);
		shipment->label.end = node_send_chunk(d->node, b, m->last_included_index, m->offset);
	} else if (m->type == PAXOS_HELLO || m->type == PAXOS_HELLO_OK) {
		node_put_version(b);
	}
	paxos_driver_put_lineage(d, b, m);
	if (m->type == PAXOS_CHOSEN && !m->instance && !m->round)
		node_send_end_commit_notice(d->node);
	else
		node_send_end(d->node, shipment);
}

/* --- Lanes --- */

/* The subjects of labels.  A snapshot adds its index, and any other message a digest. */
enum { SUBJECT_LOG = 1, SUBJECT_PROBE, SUBJECT_SNAPSHOT };

static uint64_t mix_text(uint64_t digest, const char *text)
{
	for (; text && *text; text++)
		digest = splitmix_mix(digest + (unsigned char)*text);
	return splitmix_mix(digest + 1);
}

/*
 * The label is equal for the messages that a timer repeats, or that reply to a repeated request.  The subject leaves out
 * the ballot, so that a register's message replaces the one for an earlier ballot, which its receiver no longer needs.
 */
static struct flow_label label_of(const struct paxos_message *m)
{
	const uint64_t number[] = { m->ballot.round, m->from, m->epoch, m->round };
	uint64_t subject = mix_text(splitmix_mix(m->type), m->instance) | UINT64_C(1) << 63;
	uint64_t digest = mix_text(mix_text(0, m->after), m->ballot.node);

	for (size_t i = 0; i < sizeof(number) / sizeof(*number); i++)
		digest = splitmix_mix(digest + number[i]);
	return (struct flow_label){ subject, digest / 2, digest / 2 + 1 };
}

static void send_unless_in_transit(struct paxos_driver *d, const struct paxos_message *m, enum lane lane,
				   struct flow_label label)
{
	struct paxos_message part = *m;

	if (node_in_transit(d->node, m->peer, lane, label.subject, label.first).end > label.first)
		return;
	if (list_field(m) && write_list(d, m) < m->count)
		part.more = true;
	send_line(d, &part, &(struct shipment){ lane, label, .tracked = true, .expires = m->instance != NULL });
}

/* After a rewind the core repeats slots that may still be in transit, as proposals or as chosen values. */
static void send_accept(struct paxos_driver *d, const struct paxos_message *m)
{
	paxos_slot end = m->slot + m->count;
	struct paxos_message part = *m;

	part.slot = node_in_transit(d->node, m->peer, LANE_TRANSFERS, SUBJECT_LOG, part.slot).end;
	part.slot = node_in_transit(d->node, m->peer, LANE_ENTRIES, SUBJECT_LOG, part.slot).end;
	if (part.slot >= end || !node_may_send_entries(d->node, m->peer))
		return;
	while (part.slot < end) {
		paxos_slot next;

		part.count = (uint32_t)(end - part.slot);
		next = part.slot + write_list(d, &part);
		send_line(d, &part, &(struct shipment){
			.lane = LANE_ENTRIES, .label = { SUBJECT_LOG, part.slot, next }, .has_commit = true,
		});
		part.slot = next;
	}
}

/* An accept without values refers to those before it, so it must not overtake them. */
static void send_empty_accept(struct paxos_driver *d, const struct paxos_message *m)
{
	if (!m->has_in.round) {
		send_unless_in_transit(d, m, LANE_ENTRIES, (struct flow_label){ SUBJECT_PROBE, 0, 1 });
		return;
	}
	write_list(d, m);
	send_line(d, m, &(struct shipment){ .lane = LANE_ENTRIES });
}

/* --- Transfers --- */

struct request {
	struct paxos_driver *driver;
	const struct paxos_message *reply;
};

static void send_values(void *context, uint64_t slot)
{
	const struct request *request = context;
	struct paxos_message part = *request->reply;
	struct shipment shipment = { LANE_TRANSFERS, { SUBJECT_LOG, slot, 0 }, .tracked = true };

	part.from = slot;
	if (part.count > part.slot + 1 - slot)
		part.count = (uint32_t)(part.slot + 1 - slot);
	shipment.label.end = slot + write_list(request->driver, &part);
	send_line(request->driver, &part, &shipment);
}

static void send_chunk(void *context, uint64_t offset)
{
	const struct request *request = context;
	struct paxos_message chunk = *request->reply;
	struct flow_label label = { .subject = SUBJECT_SNAPSHOT + chunk.last_included_index, .first = offset };

	chunk.offset = offset;
	send_line(request->driver, &chunk, &(struct shipment){ LANE_TRANSFERS, label, .tracked = true });
}

static void transfer_values(struct paxos_driver *d, const struct paxos_message *m)
{
	if (node_may_send_entries(d->node, m->peer))
		node_transfer(d->node, &(struct transfer){
			.peer = m->peer, .lane = LANE_TRANSFERS, .subject = SUBJECT_LOG, .position = m->from,
			.end = m->slot + 1, .send = send_values, .context = &(struct request){ d, m },
		});
}

static void transfer_snapshot(struct paxos_driver *d, const struct paxos_message *m)
{
	node_transfer(d->node, &(struct transfer){
		.peer = m->peer, .lane = LANE_TRANSFERS, .subject = SUBJECT_SNAPSHOT + m->last_included_index,
		.position = m->offset, .end = UINT64_MAX, .send = send_chunk, .context = &(struct request){ d, m },
	});
}

/* --- Any message --- */

static void send_urgent(struct paxos_driver *d, const struct paxos_message *m)
{
	struct paxos_message copy = *m;

	/* A leader whose disk hangs must not hand over to another node whose disk hangs. */
	if (m->type == PAXOS_ACCEPTED && node_disk_is_stuck(d->node))
		copy.passive = true;
	if (list_field(m))
		write_list(d, m);
	send_line(d, &copy, NULL);
}

void paxos_driver_send(struct paxos_driver *d, const struct paxos_message *m)
{
	if (m->instance && (m->type == PAXOS_PROMISE || m->type == PAXOS_ACCEPT || m->type == PAXOS_CHOSEN))
		send_unless_in_transit(d, m, LANE_OTHER, label_of(m));
	else if (m->type == PAXOS_ACCEPT && m->count)
		send_accept(d, m);
	else if (m->type == PAXOS_ACCEPT)
		send_empty_accept(d, m);
	else if (m->type == PAXOS_PROMISE && m->count)
		send_unless_in_transit(d, m, LANE_ENTRIES, label_of(m));
	else if (m->type == PAXOS_SYNC_OK)
		send_unless_in_transit(d, m, LANE_TRANSFERS, label_of(m));
	else if (m->type == PAXOS_CHOSEN_VALUES)
		transfer_values(d, m);
	else if (m->type == PAXOS_INSTALL_SNAPSHOT)
		transfer_snapshot(d, m);
	else
		send_urgent(d, m);
}
