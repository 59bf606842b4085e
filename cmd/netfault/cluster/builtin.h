/*
 * builtin: the ends inside netfault, which are Maelstrom's services and the clients of a workload.
 *
 * Invariant: they send only in builtins_turn, and so never while another line is being routed.  Until then, their lines
 * wait in an inbox.
 */
#ifndef NETFAULT_CLUSTER_BUILTIN_H
#define NETFAULT_CLUSTER_BUILTIN_H

#include "cmd/netfault/cluster/faults.h"

#include <stdio.h>

struct builtins {
	struct run *run;
	struct router *router;
	struct faults *faults;
	const struct handshake *handshake;
	struct maelstrom *workload;     /* or nullptr */
	FILE *history;                  /* of the workload; or nullptr */
	uint64_t server_messages;       /* between nodes and services since all were ready, for the workload's report */
	struct builtin *builtin;
	size_t count;
};

void builtins_open(struct builtins *, struct router *, struct faults *, const struct handshake *);
/* Exits if the history could not be written. */
void builtins_close(struct builtins *);
/* Returns the time of the next turn, or FAULT_NEVER. */
uint64_t builtins_deadline(const struct builtins *);
void builtins_turn(struct builtins *);

#endif
