/*
 * instance: one driver, which owns the core and the state of every module.
 *
 * Only the files at the top of cmd/paxos-node see this struct.  A module keeps pointers to the lower modules that it needs,
 * and never steps the core.
 */
#ifndef NODE_PAXOS_INSTANCE_H
#define NODE_PAXOS_INSTANCE_H

#include "cmd/paxos-node/cluster/filter.h"
#include "cmd/paxos-node/cluster/warnings.h"
#include "cmd/paxos-node/codec/message.h"
#include "cmd/paxos-node/log/slot_sender.h"
#include "cmd/paxos-node/registers/registers.h"

struct paxos_driver {
	struct node *node;
	struct paxos *core;
	bool has_stepped;
	struct paxos_parser *parser;
	struct paxos_payload payload;   /* the values of the current event */
	struct recorder recorder;
	struct voter voter;
	struct slot_store slots;
	struct rollback rollback;
	struct slot_sender slot_sender;
	struct cluster_filter filter;
	struct vote_warnings warnings;
	struct node_registers registers;
};

/* These implement `open` and `close` of protocol.h. */
void *paxos_driver_open(struct node *, const struct node_options *, const struct members *, const char **why);
void paxos_driver_close(void *driver);

#endif
