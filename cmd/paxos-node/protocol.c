/* The table through which the runtime calls the driver.  Each query goes to the module that owns the state. */
#include "cmd/paxos-node/cluster/status.h"
#include "cmd/paxos-node/codec/config.h"
#include "cmd/paxos-node/codec/entry.h"
#include "cmd/paxos-node/driver.h"
#include "cmd/paxos-node/events.h"
#include "cmd/paxos-node/force_new_cluster.h"
#include "cmd/paxos-node/instance.h"
#include "cmd/paxos-node/registers/room.h"
#include "cmd/paxos-node/replay.h"
#include "cmd/paxos-node/salvage/salvage.h"
#include "cmd/paxos-node/state/outgoing.h"

#include <stdio.h>

/* --- Storage --- */

static bool entry_of(struct wire_text json, uint64_t *index, struct wire_text *command)
{
	struct paxos_ballot ballot;

	return paxos_entry_parse(json, index, &ballot, command);
}

static bool snapshot_header(void *driver, uint64_t index, struct buf *b)
{
	const struct paxos_driver *d = driver;
	const struct paxos_config *config = paxos_config_at(d->core, index);

	paxos_header_write(b, index, config);
	return config->count > 0;
}

static struct store_pos keep_from(void *driver)
{
	const struct paxos_driver *d = driver;
	struct store_pos oldest = recorder_oldest_retained(&d->recorder);

	oldest = store_pos_older(oldest, gaps_oldest(&d->slots.gaps));
	return store_pos_older(oldest, register_store_extent(&d->registers.store).oldest);
}

/* --- Registers --- */

static struct request_cost request_cost(void *driver, struct wire_text type, struct wire_text body)
{
	const struct paxos_driver *d = driver;

	return register_room_request_cost(&d->registers.store.table, type, body);
}

static struct registers_extent registers_extent(void *driver)
{
	const struct paxos_driver *d = driver;

	return register_store_extent(&d->registers.store);
}

static struct wire_text register_value(void *driver, const struct wire_value *name)
{
	const struct paxos_driver *d = driver;
	char instance[PAXOS_INSTANCE_BYTES_MAX + 1];
	const struct stored_register *reg = nullptr;

	if (wire_string(name, instance, PAXOS_INSTANCE_BYTES_MAX))
		reg = register_table_find(&d->registers.store.table, instance);
	return reg ? (struct wire_text){ reg->text, reg->len } : (struct wire_text){};
}

static void move_registers(void *driver, uint32_t segment)
{
	struct paxos_driver *d = driver;

	register_store_move(&d->registers.store, segment);
}

static bool back_up_registers(void *driver, uint64_t since, struct buf *records)
{
	struct paxos_driver *d = driver;

	return register_collector_backup(&d->registers.collector, since, records);
}

/* --- Members --- */

static bool same_cluster(void *driver, bool from_member, bool from_leader)
{
	struct paxos_driver *d = driver;

	return cluster_filter_may_adopt_id(&d->filter, from_member, from_leader);
}

static void request_readmission(void *driver, const char *leader)
{
	const struct paxos_driver *d = driver;
	struct paxos_message hello = { .type = PAXOS_HELLO, .incarnation = d->voter.incarnation, .fresh = true, .known = true };

	snprintf(hello.peer, sizeof(hello.peer), "%s", leader);
	outgoing_send_hello(&d->voter, &hello);
}

static const char *unheard(void *driver, size_t position)
{
	const struct paxos_driver *d = driver;

	return paxos_unheard(d->core, position);
}

static bool may_retire(void *driver, const char *name)
{
	struct paxos_driver *d = driver;

	return register_collector_may_retire(&d->registers.collector, name);
}

static bool stays_learner(void *driver, const char *name)
{
	const struct paxos_driver *d = driver;
	struct paxos_progress progress;

	if (paxos_progress(d->core, name, &progress))
		return progress.stays_learner;
	return strcmp(paxos_leader(d->core), name) == 0;
}

static bool can_elect(void *driver, uint64_t members)
{
	const struct paxos_driver *d = driver;

	return paxos_suffices(d->core, members);
}

static bool can_commit(void *driver, uint64_t members)
{
	const struct paxos_driver *d = driver;

	return paxos_can_choose(d->core, members);
}

static void chosen_members(void *driver, struct members *members)
{
	const struct paxos_driver *d = driver;

	paxos_config_to_members(paxos_config_chosen(d->core), members);
}

static void status(void *driver, struct standing *standing)
{
	const struct paxos_driver *d = driver;

	cluster_status(&d->voter, d->registers.store.table.count, standing);
}

const struct protocol paxos_protocol = {
	.name = "paxos",
	.term_name = "ballot",
	.founding_advice = PAXOS_FOUNDING_ADVICE,
	.transfer_type = "prepare_now",
	.record_end = ",\"reserved\":0}",
	.own_requests = { "propose", "change" },
	.own_request_cost = request_cost,
	.salvage = &paxos_salvage_rules,
	.open = paxos_driver_open,
	.close = paxos_driver_close,
	.load_snapshot = paxos_driver_load_snapshot,
	.load_record = paxos_driver_load_record,
	.load_commit = paxos_driver_load_commit,
	.entry_of = entry_of,
	.event = paxos_driver_event,
	.alone = paxos_driver_force_new_cluster,
	.same_cluster = same_cluster,
	.request_readmission = request_readmission,
	.unheard = unheard,
	.snapshot_header = snapshot_header,
	.keep_from = keep_from,
	.registers = registers_extent,
	.register_value = register_value,
	.move_registers = move_registers,
	.beside = back_up_registers,
	.may_retire = may_retire,
	.stays_learner = stays_learner,
	.can_elect = can_elect,
	.can_commit = can_commit,
	.members = chosen_members,
	.standing = status,
};
