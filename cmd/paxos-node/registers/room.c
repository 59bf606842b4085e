/* See room.h. */
#include "cmd/paxos-node/registers/room.h"

#include <sys/param.h>

enum {
	RECORD_OVERHEAD_BYTES = 128 + 2 * PAXOS_NAME_BYTES_MAX, /* the fields of a record, with two ballots */
	ESCAPE_BYTES_MAX = 6,                                   /* per byte of a name */
};

static size_t record_bytes(const char *instance, size_t value_len)
{
	return RECORD_OVERHEAD_BYTES + ESCAPE_BYTES_MAX * strlen(instance) + value_len;
}

static size_t current_len(const struct register_table *table, const char *instance)
{
	const struct stored_register *reg = register_table_find(table, instance);

	return reg ? reg->len : 0;
}

/* --- Messages --- */

/* A value's growth counts twice, because a larger value also needs more room to be rewritten later. */
static size_t update_bytes(const struct register_table *table, const char *instance, size_t value_len)
{
	size_t current = current_len(table, instance);
	size_t growth = value_len > current ? value_len - current : 0;

	return record_bytes(instance, current + 2 * growth);
}

/* A reply logs nothing, and neither does a repeated or outdated request. */
static bool is_logged(const struct stored_register *reg, const struct paxos_message *m)
{
	if (m->type == PAXOS_PREPARE)
		return !reg || paxos_ballot_cmp(&m->ballot, &reg->promised) > 0;
	if (m->type == PAXOS_ACCEPT)
		return !reg || paxos_ballot_cmp(&m->ballot, &reg->accepted) > 0;
	return m->type == PAXOS_CHOSEN;
}

static size_t message_bytes(const struct register_table *table, const struct paxos_message *m, size_t value_len)
{
	const struct stored_register *reg = register_table_find(table, m->instance);

	if (!is_logged(reg, m))
		return 0;
	if (m->type == PAXOS_PREPARE)
		return update_bytes(table, m->instance, 0);
	/* A smaller value must get through, because it frees the room of the current one. */
	if (reg && !reg->chosen && value_len < reg->len)
		return record_bytes(m->instance, value_len);
	return update_bytes(table, m->instance, value_len);
}

static bool is_newer(const struct register_table *table, const struct paxos_register *received)
{
	const struct stored_register *reg = register_table_find(table, received->instance);

	if (!reg || (received->chosen && !reg->chosen))
		return true;
	return paxos_ballot_cmp(&received->promised, &reg->promised) > 0 ||
	       paxos_ballot_cmp(&received->accepted, &reg->accepted) > 0;
}

static size_t page_bytes(const struct register_table *table, const struct paxos_payload *page)
{
	size_t bytes = 0;

	for (size_t i = 0; i < page->count; i++)
		if (is_newer(table, &page->registers[i]))
			bytes += update_bytes(table, page->registers[i].instance, page->text[i].len);
	return bytes;
}

bool register_room_admits_message(const struct register_store *store, const struct paxos_message *m,
				  const struct paxos_payload *payload)
{
	size_t bytes = 0;
	bool grows = true;

	if (m->instance) {
		size_t value_len = payload->count ? payload->text[0].len : 0;

		bytes = message_bytes(&store->table, m, value_len);
		grows = value_len > current_len(&store->table, m->instance) || !register_table_find(&store->table, m->instance);
	} else if (m->type == PAXOS_SYNC_OK) {
		bytes = page_bytes(&store->table, payload);
	}
	return !bytes || node_admit_register(store->node, bytes, grows);
}

/* --- Requests --- */

/* A request logs a promise with the current value, and an acceptance.  `propose` also logs that the value is chosen. */
struct request_cost register_room_request_cost(const struct register_table *table, struct wire_text type, struct wire_text body)
{
	enum { INSTANCE, VALUE, TO, FIELDS };
	char instance[PAXOS_INSTANCE_BYTES_MAX + 1];
	struct wire_value field[FIELDS];
	const struct stored_register *reg;
	struct request_cost cost;
	size_t current, next;

	wire_body(WIRE_NAMES("instance", "value", "to"), body, field);
	if (!wire_string(&field[INSTANCE], instance, PAXOS_INSTANCE_BYTES_MAX))
		return (struct request_cost){};
	reg = register_table_find(table, instance);
	if (reg && reg->chosen)
		return (struct request_cost){};
	current = record_bytes(instance, reg ? reg->len : 0);
	next = record_bytes(instance, field[VALUE].json.len + field[TO].json.len);
	if (wire_text_is(type, "propose"))
		cost = (struct request_cost){ .bytes = current + 2 * MAX(current, next), .grows = true };
	else
		cost = (struct request_cost){ .bytes = current + (field[TO].kind == WIRE_ABSENT ? current : next), .grows = next > current };
	cost.creates = !reg;
	cost.growth = MAX((int64_t)next - (reg ? (int64_t)current : 0), 0);
	return cost;
}

/* The value may have come from another acceptor, and so be larger than the request's cost assumed. */
bool register_room_admits_value(struct node *node, const struct proposal *p)
{
	size_t records = p->kind == PROPOSAL_SYNOD ? 2 : 1;

	return node_admit_register(node, records * record_bytes(p->instance, proposal_value(p).len), false);
}

/* Any step can start a new ballot, which logs a promise, for each proposal that is not in one of its two phases. */
size_t register_room_count_fitting(const struct register_store *store, const struct proposals *proposals)
{
	const struct register_table *table = &store->table;
	size_t promise_bytes = 0;

	if (node_register_fits(store->node, proposals->count * (table->largest_bytes + RECORD_OVERHEAD_BYTES)))
		return proposals->count;
	for (size_t i = 0; i < proposals->count; i++) {
		const struct proposal *p = &proposals->at[i];
		/* Of the proposals on one register only one runs at a time, so no register is logged twice. */
		size_t bytes_max = table->record_bytes + (i + 1) * RECORD_OVERHEAD_BYTES;

		if (paxos_phase_age(store->core, p->number) != UINT64_MAX)
			continue;
		promise_bytes += record_bytes(p->instance, current_len(table, p->instance));
		if (!node_admit_register(store->node, MIN(promise_bytes, bytes_max), false))
			return i;
	}
	return proposals->count;
}
