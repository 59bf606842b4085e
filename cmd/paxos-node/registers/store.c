/* See store.h. */
#include "cmd/paxos-node/registers/store.h"
#include "cmd/paxos-node/codec/entry.h"

#include <assert.h>

enum { MOVE_BYTES = 1 << 20 };          /* per turn */
/* A backup makes two more copies of each value.  A register also has an item in up to three tables. */
enum { COPIES = 3, REGISTER_BYTES = 1024 };

void register_store_init(struct register_store *store, struct paxos *core, struct recorder *recorder, size_t segment_bytes)
{
	assert(segment_bytes > 0);
	*store = (struct register_store){
		.node = recorder->node,
		.core = core,
		.recorder = recorder,
		.segment_bytes = segment_bytes,
	};
	register_table_init(&store->table, node_seed(store->node));
}

void register_store_release(struct register_store *store)
{
	register_table_release(&store->table);
}

/* --- Loading --- */

bool register_store_is_record(struct wire_text json)
{
	static const char prefix[] = "{\"instance\":";

	return json.len > strlen(prefix) && memcmp(json.p, prefix, strlen(prefix)) == 0;
}

const char *register_store_load(struct register_store *store, struct wire_text json, struct store_pos pos)
{
	enum { INSTANCE, PROMISED, ACCEPTED, CHANGE, CHOSEN, VALUE, FIELDS };
	char instance[PAXOS_INSTANCE_BYTES_MAX + 1];
	struct wire_value field[FIELDS];
	struct stored_register *reg;

	wire_body(WIRE_NAMES("instance", "promised", "accepted", "change", "chosen", "value"), json, field);
	if (!wire_string(&field[INSTANCE], instance, PAXOS_INSTANCE_BYTES_MAX) || !*instance)
		return "not a valid Paxos record";
	reg = register_table_put(&store->table, instance, pos);
	register_table_set_record_bytes(&store->table, reg, json.len);
	if (!paxos_ballot_parse_nullable(&field[PROMISED], &reg->promised) ||
	    !paxos_ballot_parse_nullable(&field[ACCEPTED], &reg->accepted))
		return "not a valid Paxos record";
	reg->change = wire_true(&field[CHANGE]);
	reg->chosen = wire_true(&field[CHOSEN]);
	if (field[VALUE].kind != WIRE_ABSENT)
		stored_register_set_value(reg, field[VALUE].json);
	if ((reg->accepted.round || reg->chosen) && !reg->text)
		return "the register's record has no value";
	paxos_load_register(store->core, reg->instance, &reg->promised, &reg->accepted, reg->change, reg->chosen);
	return nullptr;
}

/* --- Records --- */

static void record_register(struct register_store *store, struct stored_register *reg)
{
	struct wire_text value = { reg->text ? reg->text : "", reg->len };
	struct buf *prefix = recorder_begin(store->recorder);
	struct store_pos pos;

	stored_register_write_prefix(reg, prefix);
	register_table_set_record_bytes(&store->table, reg, prefix->len + value.len + strlen("}"));
	pos = recorder_end_with_value(store->recorder, value);
	recorder_retain(store->recorder, reg->pos);
	register_table_put(&store->table, reg->instance, pos);
}

void register_store_record_synced(struct register_store *store, uint64_t epoch)
{
	node_record_number(store->node, "{\"synced\":", epoch, "}");
}

static struct wire_text new_value(const struct paxos_register_out *update, const struct proposals *proposals,
				  const struct paxos_payload *payload)
{
	if (update->request)
		return proposal_value(proposals_get(proposals, update->request));
	assert(update->at < payload->count);
	return payload->text[update->at];
}

static void persist_register(struct register_store *store, const struct paxos_register_out *update,
			     const struct proposals *proposals, const struct paxos_payload *payload)
{
	struct stored_register *reg = register_table_find(&store->table, update->instance);

	if (!reg)
		reg = register_table_put(&store->table, update->instance, (struct store_pos){});
	if (update->take)
		stored_register_set_value(reg, new_value(update, proposals, payload));
	reg->promised = update->promised;
	reg->accepted = update->accepted;
	reg->change = update->change;
	reg->chosen = update->chosen;
	record_register(store, reg);
}

void register_store_persist(struct register_store *store, const struct paxos_out *out, const struct proposals *proposals,
			    const struct paxos_payload *payload)
{
	for (size_t i = 0; i < out->register_count; i++)
		if (out->registers[i].kind == PAXOS_REGISTER_PERSIST)
			persist_register(store, &out->registers[i], proposals, payload);
	if (out->synced) {
		register_store_record_synced(store, paxos_synced_epoch(store->core));
		store->synced_records = node_records(store->node);
	}
}

static bool needs_rewrite(const struct register_store *store, const struct stored_register *reg)
{
	return reg->pos.segment < store->recorder->segment && node_may_move_register(store->node, reg->pos, reg->record_bytes);
}

static void rewrite_oldest(struct register_store *store)
{
	const struct stored_register *oldest = store->table.oldest;

	store->rewrite_budget_bytes += store->segment_bytes / 4;
	/* The segments that would end during a wait would leave enough old records to start another pass. */
	if (node_claim_register_move(store->node) && oldest && oldest->record_bytes > store->rewrite_budget_bytes)
		store->rewrite_budget_bytes = oldest->record_bytes;
	while (store->table.oldest && needs_rewrite(store, store->table.oldest)) {
		struct stored_register *reg = store->table.oldest;

		/* The budget carries over to the next rotation only while a record waits for it. */
		if (reg->record_bytes > store->rewrite_budget_bytes)
			return;
		store->rewrite_budget_bytes -= reg->record_bytes;
		record_register(store, reg);
	}
	store->rewrite_budget_bytes = 0;
}

void register_store_rotated(struct register_store *store)
{
	uint64_t epoch = paxos_synced_epoch(store->core);

	if (epoch)
		register_store_record_synced(store, epoch);
	rewrite_oldest(store);
}

void register_store_move(struct register_store *store, uint32_t segment)
{
	for (size_t bytes = 0; bytes < MOVE_BYTES && store->table.oldest && store->table.oldest->pos.segment <= segment;) {
		struct stored_register *reg = store->table.oldest;

		if (!node_log_fits(store->node, reg->record_bytes))
			return;
		bytes += reg->record_bytes;
		record_register(store, reg);
	}
}

/* --- Queries --- */

bool register_store_is_synced(const struct register_store *store, uint64_t epoch)
{
	return paxos_synced_epoch(store->core) == epoch && node_records_durable(store->node) >= store->synced_records;
}

struct registers_extent register_store_extent(const struct register_store *store)
{
	const struct register_table *table = &store->table;

	if (!table->oldest)
		return (struct registers_extent){};
	return (struct registers_extent){
		.count = table->count,
		.bytes = table->record_bytes,
		.largest_bytes = table->largest_bytes,
		.memory_bytes = COPIES * table->record_bytes + table->count * REGISTER_BYTES,
		.oldest_bytes = table->oldest->record_bytes,
		.oldest = table->oldest->pos,
	};
}
