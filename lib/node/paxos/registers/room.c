/*
 * paxos_room: counts what a message or a request will log, where its length does not show that.
 *
 * A register's record always has the whole value.  So a short prepare, or a read, can log megabytes.
 */
#include "lib/node/paxos/inside.h"

#include <sys/param.h>

enum {
	SLOT_EXTRA_BYTES = 64,
	REGISTER_EXTRA_BYTES = 128 + 2 * PAXOS_NAME_BYTES_MAX,  /* the fields of a record, with two ballots */
	ESCAPE_BYTES = 6,                                       /* at most, per byte of a name */
};

size_t paxos_register_bytes(const char *instance, size_t value_len)
{
	return REGISTER_EXTRA_BYTES + ESCAPE_BYTES * strlen(instance) + value_len;
}

static size_t current_len(const struct paxos_driver *d, const char *instance)
{
	const struct stored_register *r = register_table_find(&d->regs, instance);

	return r ? r->len : 0;
}

/* --- Messages --- */

/* A slot beyond a gap is written in full when it is accepted again. */
static size_t gap_bytes(const struct paxos_driver *d, const struct paxos_message *m)
{
	bool wins = m->type == PAXOS_PROMISE;
	size_t bytes = 0;

	for (size_t i = d->gaps.first; i < d->gaps.count; i++) {
		const struct gap *gap = &d->gaps.gap[i];
		struct paxos_ballot ballot = paxos_ballot_at(d->core, gap->slot);

		if (wins || (gap->slot < m->slot + m->count && !paxos_ballot_cmp(&ballot, &m->has_in)))
			bytes += gap->len + SLOT_EXTRA_BYTES;
	}
	return bytes;
}

static size_t received_len(const struct paxos_driver *d, size_t i)
{
	return i < d->in.count ? d->in.text[i].len : 0;
}

/* A value that is larger than the current one also needs more room to be moved later. */
static size_t update_bytes(const struct paxos_driver *d, const char *instance, size_t len)
{
	size_t current = current_len(d, instance);

	return paxos_register_bytes(instance, len > current ? 2 * len - current : current);
}

static size_t register_bytes(const struct paxos_driver *d, const struct paxos_message *m)
{
	const struct stored_register *r = register_table_find(&d->regs, m->instance);

	/* A repeated or outdated message logs nothing. */
	if (r && m->type != PAXOS_CHOSEN && paxos_ballot_cmp(&m->ballot, m->type == PAXOS_PREPARE ? &r->promised : &r->accepted) <= 0)
		return 0;
	if (m->type == PAXOS_PREPARE)
		return update_bytes(d, m->instance, 0);
	if (m->type != PAXOS_ACCEPT && m->type != PAXOS_CHOSEN)
		return 0;
	/* A smaller value must get through, because it frees the room of the current one. */
	if (r && !r->chosen && received_len(d, 0) < r->len)
		return paxos_register_bytes(m->instance, received_len(d, 0));
	return update_bytes(d, m->instance, received_len(d, 0));
}

static bool is_news(const struct paxos_driver *d, const struct paxos_register *received)
{
	const struct stored_register *r = register_table_find(&d->regs, received->instance);

	return !r || (received->chosen && !r->chosen) || paxos_ballot_cmp(&received->promised, &r->promised) > 0 ||
	       paxos_ballot_cmp(&received->accepted, &r->accepted) > 0;
}

static size_t page_bytes(const struct paxos_driver *d, const struct paxos_message *m)
{
	size_t bytes = 0;

	for (uint32_t i = 0; i < m->count; i++)
		if (is_news(d, &m->registers[i]))
			bytes += update_bytes(d, m->registers[i].instance, received_len(d, i));
	return bytes;
}

bool paxos_driver_has_room(struct paxos_driver *d, const struct paxos_message *m)
{
	size_t bytes;

	/* A page with a round is for a backup, and is not logged. */
	if (m->instance || (m->type == PAXOS_SYNC_OK && !m->round)) {
		bool grows = !m->instance || received_len(d, 0) > current_len(d, m->instance);

		bytes = m->instance ? register_bytes(d, m) : page_bytes(d, m);
		return !bytes || node_admit_register(d->node, bytes, grows);
	}
	bytes = m->type == PAXOS_PROMISE || m->type == PAXOS_ACCEPT ? gap_bytes(d, m) : 0;
	return !bytes || node_log_fits(d->node, bytes);
}

/* --- Requests --- */

/* A promise with the current value, an acceptance, and for `propose` the record that the value is chosen. */
struct request_cost paxos_driver_request_cost(void *driver, struct wire_text type, struct wire_text body)
{
	enum { INSTANCE, VALUE, TO, FIELDS };
	const struct paxos_driver *d = driver;
	char instance[PAXOS_INSTANCE_BYTES_MAX + 1];
	struct wire_value field[FIELDS];
	const struct stored_register *r;
	size_t current, next;

	wire_body(WIRE_NAMES("instance", "value", "to"), body, field);
	if (!wire_string(&field[INSTANCE], instance, PAXOS_INSTANCE_BYTES_MAX))
		return (struct request_cost){ 0 };
	r = register_table_find(&d->regs, instance);
	if (r && r->chosen)
		return (struct request_cost){ 0 };
	current = paxos_register_bytes(instance, r ? r->len : 0);
	next = paxos_register_bytes(instance, field[VALUE].json.len + field[TO].json.len);
	if (wire_text_is(type, "propose"))
		return (struct request_cost){ .bytes = current + 2 * MAX(current, next), .grows = true };
	return (struct request_cost){ .bytes = current + (field[TO].kind ? next : current), .grows = next > current };
}

/* Any step can start a new ballot, which logs a promise, for each proposal that is not in one of its two phases. */
size_t paxos_driver_proposals_that_fit(struct paxos_driver *d)
{
	size_t count = d->proposals.count, bytes = 0;

	if (!count || node_register_fits(d->node, count * (d->regs.largest_bytes + REGISTER_EXTRA_BYTES)))
		return count;
	for (size_t i = 0; i < count; i++) {
		const char *instance = d->proposals.at[i].instance;

		if (paxos_phase_age(d->core, d->proposals.at[i].number) != UINT64_MAX)
			continue;
		bytes += paxos_register_bytes(instance, current_len(d, instance));
		/* Of the proposals on one register, only one runs at a time. */
		if (!node_admit_register(d->node, MIN(bytes, d->regs.record_bytes + (i + 1) * REGISTER_EXTRA_BYTES), false))
			return i;
	}
	return count;
}

struct registers_extent paxos_driver_registers(void *driver)
{
	const struct register_table *all = &((const struct paxos_driver *)driver)->regs;

	if (!all->oldest)
		return (struct registers_extent){ 0 };
	return (struct registers_extent){
		.bytes = all->record_bytes, .largest_bytes = all->largest_bytes, .oldest_bytes = all->oldest->record_bytes,
		.oldest = all->oldest->pos,
	};
}
