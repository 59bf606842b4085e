/*
 * register_room: estimates what a message or a request will log, and checks that the disk has room for it.
 *
 * A register's record always has the whole value.  So a short prepare, or a read, can log megabytes.  The records of a step
 * cannot be refused, so every check comes before the step.  This module has no state.
 */
#ifndef NODE_PAXOS_REGISTERS_ROOM_H
#define NODE_PAXOS_REGISTERS_ROOM_H

#include "cmd/paxos-node/registers/store.h"

/* Returns false if the message, which is about registers, must be dropped. */
bool register_room_admits_message(const struct register_store *, const struct paxos_message *, const struct paxos_payload *);
/* Returns what a request will log if it needs only one ballot. */
struct request_cost register_room_request_cost(const struct register_table *, struct wire_text type, struct wire_text body);
/* Returns true if the local acceptor has room for the value that is about to be proposed. */
bool register_room_admits_value(struct node *, const struct proposal *);
/* Returns how many of the proposals, oldest first, have room for their next record. */
size_t register_room_count_fitting(const struct register_store *, const struct proposals *);

#endif
