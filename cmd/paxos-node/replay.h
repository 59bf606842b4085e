/*
 * replay: loads the directory, by passing the snapshot's header and then each record to the module that owns it.
 *
 * Invariant: a record that refers to accepted slots follows their records.  If it does not, the log is damaged.
 */
#ifndef NODE_PAXOS_REPLAY_H
#define NODE_PAXOS_REPLAY_H

#include "lib/node/protocol.h"

/* These implement the functions with the same names in protocol.h. */
const char *paxos_driver_load_snapshot(void *driver, struct wire_text header, uint64_t bytes);
const char *paxos_driver_load_record(void *driver, struct wire_text json, struct store_pos);
void paxos_driver_load_commit(void *driver, uint64_t index);

#endif
