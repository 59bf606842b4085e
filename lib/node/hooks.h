/* hooks: connects each module to the modules above it. */
#ifndef NODE_HOOKS_H
#define NODE_HOOKS_H

#include "lib/node/runtime.h"

extern const struct storage_hooks node_storage_hooks;
extern const struct outbox_hooks node_outbox_hooks;
extern const struct consensus_hooks node_consensus_hooks;
extern const struct apply_hooks node_apply_hooks;

#endif
