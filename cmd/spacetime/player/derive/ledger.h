/*
 * ledger: every log entry that the messages of one cluster have mentioned, and which of them each node holds.
 *
 * In both protocols, an index and an epoch identify one command.  The ledger has a column only for the indexes that were
 * mentioned, so the cost of a range of indexes does not depend on how large its numbers are.
 */
#ifndef SPACETIME_PLAYER_LEDGER_H
#define SPACETIME_PLAYER_LEDGER_H

#include "cmd/spacetime/player/derive/epoch.h"

/* The texts are nullptr until a message carries the command. */
struct command {
	const char *summary;            /* such as "x=1" */
	const char *excerpt;            /* of its JSON */
	uint64_t hash;                  /* of all its JSON */
};

struct entry {
	struct column *column;
	struct epoch epoch;
	struct command command;
	struct entry *previous;         /* Raft: in every log that has this entry; nullptr if unknown */
	struct entry *rival;            /* the next entry of the column */
};

/* Raft: the leader of this term has that entry. */
struct leader_entry {
	uint64_t term;
	struct entry *entry;
	struct leader_entry *next;
};

struct cell {
	struct entry *entry;            /* nullptr: unknown */
	bool is_proven;
	bool is_durable;
};

struct column {
	uint64_t index;
	struct entry *entries;
	struct entry *committed;        /* nullptr: unknown */
	struct leader_entry *leaders;
	struct cell *cell;              /* by member */
	uint32_t cell_count, cell_room;
};

/* All memory belongs to the scene.  Columns and entries never move. */
struct ledger {
	struct scene *scene;
	struct column **column;         /* by increasing index */
	struct replica **member;
	uint32_t column_count, column_room, member_count, member_room;
};

/* Returns the position of the first column with at least this index. */
uint32_t ledger_position(const struct ledger *, uint64_t index);
/* Returns nullptr if the index was never mentioned. */
struct column *ledger_column(const struct ledger *, uint64_t index);
/* Returns nullptr if the entry was never mentioned. */
struct entry *ledger_find(const struct column *, struct epoch);
/* Finds or adds an entry.  Returns nullptr if the index or the epoch cannot occur in a log. */
struct entry *ledger_entry(struct ledger *, uint64_t index, struct epoch);
/* The result is valid until the next call for this column. */
struct cell *ledger_cell(struct ledger *, struct column *, uint32_t member);

struct command ledger_parse_command(struct scene *, struct wire_value);

/* Visits the columns from one index to another, inclusive.  The loop must not add a column. */
#define LEDGER_FOR_EACH(each, ledger, first, last) \
	for (uint32_t position = ledger_position(ledger, first); \
	     position < (ledger)->column_count && ((each) = (ledger)->column[position])->index <= (last); position++)

#endif
