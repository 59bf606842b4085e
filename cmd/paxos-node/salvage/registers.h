/*
 * registers: merges the registers of all directories for a salvage.  A chosen value wins, and otherwise the highest ballot.
 *
 * A lost record of a register leaves no gap.  Only a damaged line that is still legible shows that a value is lost.
 */
#ifndef NODE_PAXOS_SALVAGE_REGISTERS_H
#define NODE_PAXOS_SALVAGE_REGISTERS_H

#include "cmd/paxos-node/registers/table.h"
#include "lib/node/salvage/sources.h"

/* What a damaged line appears to have recorded. */
struct damaged_register {
	size_t source;
	char instance[PAXOS_INSTANCE_BYTES_MAX + 1];
	struct paxos_ballot accepted;
};

struct salvaged_registers {
	struct register_table table;
	struct damaged_register *damaged;
	size_t damaged_count, damaged_room;
	bool is_complete[SOURCES_MAX];          /* no hole of this source can hide a register */
	struct stored_register *written;        /* the last one that salvaged_registers_put has appended */
};

void salvaged_registers_init(struct salvaged_registers *, uint64_t seed);
void salvaged_registers_release(struct salvaged_registers *);
void salvaged_registers_record(struct salvaged_registers *, struct wire_text json);
void salvaged_registers_hole(struct salvaged_registers *, const struct source *, const struct remains_hole *);

/* Sets `lacks` for each source with a damaged line whose value of this register is newer than every intact one. */
void salvaged_registers_find_loss(const struct salvaged_registers *, const char *instance, bool lacks[SOURCES_MAX]);
/* As put_registers in lib/node/salvage/rules.h. */
bool salvaged_registers_put(struct salvaged_registers *, struct buf *records);

#endif
