/*
 * table: finds registers by name, and reports their changes to the shell.
 *
 * Invariant: the table only grows, and keeps its order while the server runs.
 */
#ifndef PAXOS_REGISTERS_TABLE_H
#define PAXOS_REGISTERS_TABLE_H

#include "lib/core/paxos/registers/registers.h"

struct paxos_register_state *paxos_table_find(struct paxos_registers *, const char *name);
/* Adds the register if it is missing.  nullptr if the name is invalid, or the table already has `limit` registers. */
struct paxos_register_state *paxos_table_open(struct paxos_registers *, const char *name, size_t limit);
/* Merges a record from stable storage. */
void paxos_table_restore(struct paxos_registers *, const struct paxos_register *);
void paxos_table_release(struct paxos_registers *);

struct paxos_register paxos_table_describe(const struct paxos_register_state *);
/* Equal on two servers whose registers have the same state, in any order.  It is in 1 .. 2^52. */
uint64_t paxos_table_summary(const struct paxos_registers *);

/* Both add an event to the output.  The caller sets its other fields before the next call. */
struct paxos_register_out *paxos_register_event(struct paxos_registers *, enum paxos_register_kind, const struct paxos_register_state *,
						uint64_t request);
struct paxos_register_out *paxos_register_persist(struct paxos_registers *, struct paxos_register_state *);

#endif
