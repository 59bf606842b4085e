/*
 * paxos_send: messages as lines: what the core says of one, and the texts that go with it.
 *
 * The core knows the sizes of slots only roughly, and those of registers not at all.  The limit is enforced here: a
 * message has a single text, or texts of at most PAXOS_TEXT_BYTES_MAX together.  An accept with more is sent as several
 * messages.  Any other message is shortened, and its receiver requests the rest.
 */
#include "lib/base/knob.h"
#include "lib/node/paxos_inside.h"

#include <assert.h>

#define PAXOS_TEXT_BYTES_MAX KNOB(PAXOS_TEXT_BYTES_MAX, 1 << 20)

static void add_values(struct paxos_driver *d, struct buf *b, paxos_slot first, uint32_t count)
{
	struct buf *v = &d->values;

	if (!count || d->values_count != count || d->values_slot != first) {
		v->len = 0;
		for (uint32_t i = 0; i < count; i++) {
			struct wire_text text = paxos_driver_text(d, first + i);

			if (i)
				buf_putc(v, ',');
			buf_add(v, text.p, text.len);
		}
		d->values_slot = first;
		d->values_count = count;
	}
	buf_puts(b, ",\"values\":[");
	buf_add(b, v->at, v->len);
	buf_putc(b, ']');
}

static void add_found(struct paxos_driver *d, struct buf *b, const struct paxos_message *m)
{
	buf_puts(b, ",\"accepted\":[");
	for (uint32_t i = 0; i < m->count; i++) {
		struct wire_text text = paxos_driver_text(d, m->values[i].slot);

		buf_puts(b, i ? ",{\"slot\":" : "{\"slot\":");
		buf_u64(b, m->values[i].slot);
		buf_puts(b, ",\"ballot\":");
		paxos_ballot_write(b, &m->values[i].ballot);
		buf_puts(b, ",\"value\":");
		buf_add(b, text.p, text.len);
		buf_putc(b, '}');
	}
	buf_putc(b, ']');
}

/* What `request` proposes; one that is over proposed what the register has. */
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

static void add_registers(struct paxos_driver *d, struct buf *b, const struct paxos_message *m)
{
	buf_puts(b, ",\"registers\":[");
	for (uint32_t i = 0; i < m->count; i++) {
		const struct paxos_register *r = &m->registers[i];

		buf_puts(b, i ? ",{\"instance\":" : "{\"instance\":");
		wire_put_string(b, r->instance, strlen(r->instance));
		buf_puts(b, ",\"promised\":");
		paxos_ballot_write(b, &r->promised);
		buf_puts(b, ",\"accepted\":");
		paxos_driver_register_write(d, b, r->instance, r);
		buf_puts(b, r->chosen ? ",\"chosen\":true}" : "}");
	}
	buf_putc(b, ']');
}

static void send_line(struct paxos_driver *d, const struct paxos_message *m)
{
	struct buf *b = node_send(d->node, m->peer, m->after_persist);

	paxos_body_write(b, m);
	switch (m->type) {
	case PAXOS_PROMISE:
		if (m->instance) {
			buf_puts(b, ",\"accepted\":");
			paxos_driver_register_write(d, b, m->instance, &m->accepted);
		} else {
			add_found(d, b, m);
		}
		break;
	case PAXOS_ACCEPT:
	case PAXOS_CHOSEN:
		if (m->instance)
			add_value(d, b, m);
		else if (m->type == PAXOS_ACCEPT)
			add_values(d, b, m->slot, m->count);
		break;
	case PAXOS_CHOSEN_VALUES:
		add_values(d, b, m->from, m->count);
		break;
	case PAXOS_INSTALL_SNAPSHOT:
		node_send_chunk(d->node, b, m->last_included_index, m->offset);
		break;
	case PAXOS_SYNC_OK:
		add_registers(d, b, m);
		break;
	case PAXOS_HELLO:
	case PAXOS_HELLO_OK:
		node_put_version(b);
		break;
	default:
		break;
	}
	node_send_end(d->node, b);
}

/* How many of its values or registers fit into one line. */
static uint32_t count_that_fits(struct paxos_driver *d, const struct paxos_message *m)
{
	size_t bytes = 0;

	for (uint32_t i = 0; i < m->count && m->type != PAXOS_ACCEPTED; i++) {
		const struct reg *r = m->type == PAXOS_SYNC_OK ? regs_find(&d->regs, m->registers[i].instance) : NULL;
		paxos_slot slot = paxos_message_slot(m, i);

		bytes += r ? r->len : slot ? paxos_driver_text(d, slot).len : 0;
		if (i > 0 && bytes > PAXOS_TEXT_BYTES_MAX)
			return i;
	}
	return m->count;
}

void paxos_driver_send(struct paxos_driver *d, const struct paxos_message *m)
{
	struct paxos_message part = *m;
	uint32_t left = m->count;

	do {
		part.count = left;
		part.count = count_that_fits(d, &part);
		left -= part.count;
		part.more = m->more || left > 0;
		send_line(d, &part);
		part.slot += part.count;
	} while (left > 0 && m->type == PAXOS_ACCEPT);
}
