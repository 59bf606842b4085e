/* See registers.h. */
#include "cmd/paxos-node/salvage/registers.h"
#include "lib/base/err.h"
#include "cmd/paxos-node/codec/entry.h"

/* The shortest line with a register's value, in the format of lib/format/log/store.h. */
#define REGISTER_BYTES_MIN (sizeof("00000000 {\"instance\":\"x\",\"promised\":null,\"accepted\":[1,\"n\"],\"value\":1}"))

enum { INSTANCE, ACCEPTED, CHANGE, CHOSEN, VALUE, FIELDS };

void salvaged_registers_init(struct salvaged_registers *r, uint64_t seed)
{
	register_table_init(&r->table, seed);
	for (size_t i = 0; i < SOURCES_MAX; i++)
		r->is_complete[i] = true;
}

void salvaged_registers_release(struct salvaged_registers *r)
{
	register_table_release(&r->table);
	free(r->damaged);
}

static bool parse(struct wire_text json, struct wire_value field[FIELDS], char *instance, struct paxos_ballot *accepted)
{
	struct json_scan scan;

	if (json_scan(&scan, json.p, json.len, nullptr, 0, nullptr))
		return false;
	wire_body(WIRE_NAMES("instance", "accepted", "change", "chosen", "value"), json, field);
	*accepted = (struct paxos_ballot){};
	return wire_string(&field[INSTANCE], instance, PAXOS_INSTANCE_BYTES_MAX) && *instance &&
	       paxos_ballot_parse_nullable(&field[ACCEPTED], accepted);
}

void salvaged_registers_record(struct salvaged_registers *r, struct wire_text json)
{
	char instance[PAXOS_INSTANCE_BYTES_MAX + 1];
	struct paxos_register candidate = { .instance = instance };
	struct wire_value field[FIELDS];

	if (!parse(json, field, instance, &candidate.accepted) || field[VALUE].kind == WIRE_ABSENT)
		return;
	candidate.change = wire_true(&field[CHANGE]);
	candidate.chosen = wire_true(&field[CHOSEN]);
	register_table_merge(&r->table, &candidate, field[VALUE].json);
}

void salvaged_registers_hole(struct salvaged_registers *r, const struct source *source, const struct remains_hole *hole)
{
	static const char value_field[] = ",\"value\":";
	struct damaged_register damaged = { .source = source->number };
	struct wire_value field[FIELDS];
	struct buf json = {};
	const char *value;

	if (hole->is_unneeded || hole->bytes < REGISTER_BYTES_MIN)
		return;
	r->is_complete[source->number] = false;
	value = hole->text.p ? memmem(hole->text.p, hole->text.len, value_field, strlen(value_field)) : nullptr;
	if (!value)
		return;
	buf_add(&json, hole->text.p, (size_t)(value - hole->text.p));
	buf_putc(&json, '}');
	if (*json.at == '{' && parse((struct wire_text){ json.at, json.len }, field, damaged.instance, &damaged.accepted)) {
		MUST_RESERVE(r->damaged, r->damaged_room, r->damaged_count + 1);
		r->damaged[r->damaged_count++] = damaged;
	}
	buf_release(&json);
}

void salvaged_registers_find_loss(const struct salvaged_registers *r, const char *instance, bool lacks[SOURCES_MAX])
{
	const struct stored_register *best = register_table_find(&r->table, instance);

	for (size_t i = 0; i < r->damaged_count; i++) {
		const struct damaged_register *d = &r->damaged[i];

		if (!strcmp(d->instance, instance) && (!best || (!best->chosen && paxos_ballot_cmp(&d->accepted, &best->accepted) > 0)))
			lacks[d->source] = true;
	}
}

bool salvaged_registers_put(struct salvaged_registers *r, struct buf *records)
{
	struct stored_register *next = r->written ? r->written->newer : r->table.oldest;

	if (!next)
		return false;
	stored_register_write_backup(next, records);
	r->written = next;
	return true;
}
