/*
 * raft: lib/core/raft as the runtime drives it: its messages and records as JSON, its outputs as effects.
 */
#ifndef NODE_RAFT_DRIVER_H
#define NODE_RAFT_DRIVER_H

#include "lib/node/protocol.h"

extern const struct protocol raft_protocol;

#endif
