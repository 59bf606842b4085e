/* See table.h. */
#include "cmd/paxos-node/registers/table.h"
#include "lib/base/err.h"
#include "lib/node/keys/records.h"
#include "cmd/paxos-node/codec/entry.h"

#include <assert.h>
#include <stdlib.h>

enum { LINE_OVERHEAD_BYTES = 16 };      /* an upper bound for a record's checksum and newline */

void register_table_init(struct register_table *table, uint64_t seed)
{
	*table = (struct register_table){};
	memcpy(table->seed, &seed, sizeof(seed));
	table_init(&table->by_name);
}

void register_table_release(struct register_table *table)
{
	struct stored_register *next;

	for (struct stored_register *reg = table->oldest; reg; reg = next) {
		next = reg->newer;
		free(reg->text);
		free(reg);
	}
	table_release(&table->by_name);
}

static bool has_name(const void *item, const void *instance)
{
	const struct stored_register *reg = item;

	return strcmp(reg->instance, instance) == 0;
}

struct stored_register *register_table_find(const struct register_table *table, const char *instance)
{
	return table_find(&table->by_name, records_hash(table->seed, instance, strlen(instance)), has_name, instance);
}

struct wire_text register_table_value(const struct register_table *table, const char *instance)
{
	const struct stored_register *reg = register_table_find(table, instance);

	assert(reg);
	assert(reg->text);
	return (struct wire_text){ reg->text, reg->len };
}

static void list_remove(struct register_table *table, struct stored_register *reg)
{
	if (reg->older)
		reg->older->newer = reg->newer;
	else
		table->oldest = reg->newer;
	if (reg->newer)
		reg->newer->older = reg->older;
	else
		table->newest = reg->older;
}

static void list_append(struct register_table *table, struct stored_register *reg)
{
	reg->older = table->newest;
	reg->newer = nullptr;
	if (table->newest)
		table->newest->newer = reg;
	else
		table->oldest = reg;
	table->newest = reg;
}

struct stored_register *register_table_put(struct register_table *table, const char *instance, struct store_pos pos)
{
	struct stored_register *reg = register_table_find(table, instance);

	if (reg) {
		list_remove(table, reg);
	} else {
		size_t len = strlen(instance);

		reg = must_calloc(1, sizeof(*reg) + len + 1);
		memcpy(reg->instance, instance, len + 1);
		table_add(&table->by_name, records_hash(table->seed, instance, len), reg);
		table->count++;
	}
	list_append(table, reg);
	reg->pos = pos;
	return reg;
}

void register_table_set_record_bytes(struct register_table *table, struct stored_register *reg, size_t json_len)
{
	assert(table->record_bytes >= reg->record_bytes);
	table->record_bytes -= reg->record_bytes;
	reg->record_bytes = json_len + LINE_OVERHEAD_BYTES;
	table->record_bytes += reg->record_bytes;
	if (reg->record_bytes > table->largest_bytes)
		table->largest_bytes = reg->record_bytes;
}

void stored_register_set_value(struct stored_register *reg, struct wire_text value)
{
	char *copy = must_malloc(value.len + 1);

	memcpy(copy, value.p, value.len);
	free(reg->text);
	reg->text = copy;
	reg->len = value.len;
}

void stored_register_write_prefix(const struct stored_register *reg, struct buf *b)
{
	buf_puts(b, "{\"instance\":");
	wire_put_string(b, reg->instance, strlen(reg->instance));
	buf_puts(b, ",\"promised\":");
	paxos_ballot_write(b, &reg->promised);
	buf_puts(b, ",\"accepted\":");
	paxos_ballot_write(b, &reg->accepted);
	if (reg->change)
		buf_puts(b, ",\"change\":true");
	if (reg->chosen)
		buf_puts(b, ",\"chosen\":true");
	if (reg->text)
		buf_puts(b, ",\"value\":");
}

/* --- Backups --- */

static bool supersedes(const struct paxos_register *candidate, const struct stored_register *best)
{
	if (!candidate->accepted.round && !candidate->chosen)
		return false;
	if (!best)
		return true;
	if (best->chosen)
		return false;
	return candidate->chosen || paxos_ballot_cmp(&candidate->accepted, &best->accepted) > 0;
}

void register_table_merge(struct register_table *found, const struct paxos_register *candidate, struct wire_text value)
{
	struct stored_register *reg;

	if (!supersedes(candidate, register_table_find(found, candidate->instance)))
		return;
	reg = register_table_put(found, candidate->instance, (struct store_pos){});
	reg->accepted = candidate->accepted;
	reg->change = candidate->change;
	reg->chosen = candidate->chosen;
	stored_register_set_value(reg, value);
}

void stored_register_write_backup(struct stored_register *reg, struct buf *records)
{
	static const struct paxos_ballot restored_ballot = { .round = 1, .node = "backup" };

	/* Round 1 is reserved, so that no member's first ballot has the round of the restored registers. */
	if (!reg->older)
		buf_puts(records, "{\"reserved\":1}\n");
	reg->promised = restored_ballot;
	reg->accepted = restored_ballot;
	stored_register_write_prefix(reg, records);
	buf_add(records, reg->text, reg->len);
	buf_puts(records, "}\n");
}
