/*
 * paxos_send: writes the core's messages as lines, adding the values that the core does not hold.
 *
 * The core knows the sizes of slots only roughly, and those of registers not at all, so the size limit is enforced
 * here.  A message has fields of bounded size, and at most one text, chunk or list.  A list has a single item, or at
 * most PAXOS_TEXT_BYTES_MAX bytes.  A longer accept is sent as several messages.  Any other list is shortened, and its
 * receiver requests the rest.
 */
#include "lib/core/kit/knob.h"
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
		paxos_record_entry(&d->text, slot, &m->values[i].ballot);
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
	const struct reg *r = p ? NULL : regs_find(&d->regs, m->instance);
	struct wire_text text;

	assert(p || (r && r->text));
	text = p ? paxos_driver_proposal_text(p) : (struct wire_text){ r->text, r->len };
	buf_puts(b, ",\"value\":");
	buf_add(b, text.p, text.len);
}

static void send_line(struct paxos_driver *d, const struct paxos_message *m, const char *list)
{
	/* A crash would replace an incarnation that is not durable, and the others would count the wrong one. */
	bool after_persist = m->after_persist || node_records_durable(d->node) < d->named_records;
	struct buf *b = node_send(d->node, m->peer, after_persist);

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
		node_send_chunk(d->node, b, m->last_included_index, m->offset);
	} else if (m->type == PAXOS_HELLO || m->type == PAXOS_HELLO_OK) {
		node_put_version(b);
	}
	paxos_driver_put_lineage(d, b, m);
	node_send_end(d->node, b);
}

void paxos_driver_send(struct paxos_driver *d, const struct paxos_message *m)
{
	const char *list = list_field(m);
	struct paxos_message part = *m;

	if (list && m->count && (m->type == PAXOS_ACCEPT || m->type == PAXOS_CHOSEN_VALUES) &&
	    !node_may_send_entries(d->node, m->peer))
		return;
	/* A leader whose disk hangs must not hand over to another node whose disk hangs. */
	if (m->type == PAXOS_ACCEPTED && node_disk_is_stuck(d->node))
		part.passive = true;
	do {
		uint32_t left = list ? part.count - write_list(d, &part) : 0;

		part.more = m->more || left > 0;
		send_line(d, &part, list);
		part.slot += part.count - left;
		part.count = left;
	} while (part.count > 0 && m->type == PAXOS_ACCEPT);
}
