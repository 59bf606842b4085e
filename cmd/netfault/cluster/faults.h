/*
 * faults: advances the fault model (lib/core/fault), and applies its orders to the ends that they name.
 *
 * Invariant: no order is issued while others are being applied, because the model reuses their memory.
 */
#ifndef NETFAULT_CLUSTER_FAULTS_H
#define NETFAULT_CLUSTER_FAULTS_H

#include "cmd/netfault/cluster/engine.h"
#include "cmd/netfault/cluster/handshake.h"

struct faults {
	struct run *run;
	struct network *network;
	const struct members *members;
	const struct handshake *handshake;
	const struct engine *engine;
	uint64_t origin_ns;             /* when the fault model's clock showed 0; not 0 only with --ready */
	size_t steps_left;              /* real time: how many more deadlines this turn may apply */
	bool has_started_any;
	bool is_applying;
};

/* Returns the time at which the next fault starts or ends, or FAULT_NEVER. */
uint64_t faults_deadline(const struct faults *);
void faults_apply_due(struct faults *);
/* Applies an order now.  Returns nullptr and sets *id, to 0 if the fault has none, or returns why the order failed. */
const char *faults_order(struct faults *, const struct fault_order *, uint64_t *id);

/* For --ready: no fault applies between these two calls.  The second one starts the fault model's clock. */
void faults_hold(struct faults *);
void faults_start(struct faults *);
bool faults_are_held(const struct faults *);

#endif
