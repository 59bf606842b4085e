/*
 * register_table: registers with their values, indexed by name and ordered by the age of their records.
 *
 * Invariants:
 *   The list from `oldest` to `newest` has every register once, in the order in which they were last put.
 *   The table's `record_bytes` is the sum over its registers.
 *   A register is never removed, so a pointer to it is valid until the table is released.
 */
#ifndef NODE_PAXOS_REGISTERS_TABLE_H
#define NODE_PAXOS_REGISTERS_TABLE_H

#include "lib/base/json/wire.h"
#include "lib/core/paxos/paxos.h"
#include "lib/format/log/store.h"
#include "lib/node/keys/table.h"

struct stored_register {
	struct stored_register *older, *newer;
	struct store_pos pos;           /* the position of its current record */
	size_t record_bytes;
	struct paxos_ballot promised, accepted;
	bool change;                    /* the value was written by `change` (CASPaxos), not by `propose` */
	bool chosen;
	char *text;                     /* the value, or nullptr if the register has none */
	size_t len;
	char instance[];
};

struct register_table {
	struct table by_name;
	struct stored_register *oldest, *newest;
	size_t count;
	uint64_t record_bytes;
	uint64_t largest_bytes;         /* the size of the largest record so far, even if it was replaced */
	uint8_t seed[16];
};

void register_table_init(struct register_table *, uint64_t seed);
void register_table_release(struct register_table *);
/* Returns nullptr if the register does not exist. */
struct stored_register *register_table_find(const struct register_table *, const char *instance);
/* Finds or creates the register, and makes it the newest, with its record at this position. */
struct stored_register *register_table_put(struct register_table *, const char *instance, struct store_pos);
void register_table_set_record_bytes(struct register_table *, struct stored_register *, size_t json_len);
/* Returns the value of a register, which must have one. */
struct wire_text register_table_value(const struct register_table *, const char *instance);

/* Stores a copy of the value. */
void stored_register_set_value(struct stored_register *, struct wire_text);
/* Appends the start of the register's record.  The caller adds the value, if there is one, and the closing brace. */
void stored_register_write_prefix(const struct stored_register *, struct buf *);

/* Stores the candidate if it is chosen, or has a higher ballot than a register that is not chosen. */
void register_table_merge(struct register_table *, const struct paxos_register *candidate, struct wire_text value);
/* Resets the register's ballots, and appends its line of a backup.  Call it for all registers of a table, the oldest first. */
void stored_register_write_backup(struct stored_register *, struct buf *records);

#endif
