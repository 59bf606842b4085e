/*
 * step: runs the core on one input, and carries out its output.
 *
 * Invariants:
 *   The order is that of paxos.h: first the records, then the messages, and then the results for the runtime and the clients.
 *   Steps do not nest, because each step invalidates the output of the previous one.
 */
#ifndef NODE_PAXOS_STEP_H
#define NODE_PAXOS_STEP_H

#include "cmd/paxos-node/instance.h"

/*
 * The values of the input must be in the driver's payload.  Further steps follow for any register proposal that finishes
 * phase 1, so the caller must not use the arrays in `out`.
 */
void paxos_driver_step(struct paxos_driver *, struct paxos_in *, struct paxos_out *out);

#endif
