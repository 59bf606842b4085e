/* table: see table.h. */
#include "lib/core/paxos/registers/table.h"
#include "lib/core/kit/splitmix.h"
#include "lib/core/paxos/state/output.h"

#include <stdlib.h>

struct paxos_register_state *paxos_table_find(struct paxos_registers *r, const char *name)
{
	struct index_probe probe = index_probe(&r->table.by_name, paxos_digest(PAXOS_DIGEST_EMPTY, name));
	uint32_t at;

	while (index_next(&probe, &at))
		if (strcmp(r->table.item[at].name, name) == 0)
			return &r->table.item[at];
	return nullptr;
}

static struct paxos_register_state *add(struct paxos_registers *r, const char *name, size_t length)
{
	uint32_t at = (uint32_t)r->table.count;
	uint64_t previous_digest = at > 0 ? r->table.item[at - 1].names_digest : PAXOS_DIGEST_EMPTY;
	struct paxos_register_state *reg = PAXOS_APPEND(&r->memory, r->table);

	*reg = (struct paxos_register_state){ .name = malloc(length + 1), .names_digest = paxos_digest(previous_digest, name) };
	assert(reg->name);
	memcpy(reg->name, name, length + 1);
	paxos_require_memory(index_add(&r->table.by_name, &r->memory, paxos_digest(PAXOS_DIGEST_EMPTY, name), at));
	return reg;
}

struct paxos_register_state *paxos_table_open(struct paxos_registers *r, const char *name, size_t limit)
{
	struct paxos_register_state *reg = paxos_table_find(r, name);
	size_t length = strnlen(name, PAXOS_INSTANCE_BYTES_MAX + 1);

	if (!reg && r->table.count < limit && length > 0 && length <= PAXOS_INSTANCE_BYTES_MAX)
		reg = add(r, name, length);
	return reg;
}

void paxos_table_release(struct paxos_registers *r)
{
	for (size_t i = 0; i < r->table.count; i++)
		free(r->table.item[i].name);
}

struct paxos_register paxos_table_describe(const struct paxos_register_state *reg)
{
	return (struct paxos_register){
		.instance = reg->name, .promised = reg->promised, .accepted = reg->accepted,
		.change = reg->is_mutable, .chosen = reg->is_chosen,
	};
}

/* --- The summary --- */

static uint64_t mix_ballot(uint64_t hash, const struct paxos_ballot *ballot)
{
	return splitmix_mix(splitmix_mix(hash + ballot->round) + paxos_digest(0, ballot->round ? ballot->node : ""));
}

/* A ballot determines its value, so the hash need not cover the text. */
static void update_summary(struct paxos_register_table *table, struct paxos_register_state *reg)
{
	uint64_t flags = (uint64_t)reg->is_mutable << 1 | reg->is_chosen;
	uint64_t hash = splitmix_mix(paxos_digest(0, reg->name) << 2 | flags);

	table->summary -= reg->summary;
	reg->summary = mix_ballot(mix_ballot(hash, &reg->promised), &reg->accepted);
	table->summary += reg->summary;
}

uint64_t paxos_table_summary(const struct paxos_registers *r)
{
	return r->table.summary % (PAXOS_SLOT_MAX / 2) + 1;
}

/* --- Stable storage --- */

void paxos_table_restore(struct paxos_registers *r, const struct paxos_register *record)
{
	struct paxos_register_state *reg = paxos_table_open(r, record->instance, SIZE_MAX);

	if (!reg)
		return;
	if (paxos_ballot_cmp(&record->promised, &reg->promised) > 0)
		reg->promised = record->promised;
	if (paxos_ballot_cmp(&record->accepted, &reg->accepted) >= 0) {
		reg->accepted = record->accepted;
		reg->is_mutable = record->change;
	}
	reg->is_chosen |= record->chosen;
	update_summary(&r->table, reg);
}

struct paxos_register_out *paxos_register_event(struct paxos_registers *r, enum paxos_register_kind kind,
						const struct paxos_register_state *reg, uint64_t request)
{
	struct paxos_register_out *event = PAXOS_APPEND(&r->memory, r->events);

	*event = (struct paxos_register_out){ .kind = kind, .instance = reg->name, .request = request };
	return event;
}

struct paxos_register_out *paxos_register_persist(struct paxos_registers *r, struct paxos_register_state *reg)
{
	struct paxos_register_out *event = paxos_register_event(r, PAXOS_REGISTER_PERSIST, reg, 0);

	paxos_request_persist(r->server);
	update_summary(&r->table, reg);
	event->promised = reg->promised;
	event->accepted = reg->accepted;
	event->change = reg->is_mutable;
	event->chosen = reg->is_chosen;
	return event;
}
