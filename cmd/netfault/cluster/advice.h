/* advice: suggests --maelstrom, at most once, if a node seems to be written for Maelstrom and runs without that option. */
#ifndef NETFAULT_CLUSTER_ADVICE_H
#define NETFAULT_CLUSTER_ADVICE_H

#include "cmd/netfault/cluster/member.h"

struct advice {
	const struct members *members;
	bool is_settled;                /* the advice was printed, or the failure has another known cause */
};

/* Call when a client's replies are overdue. */
void advice_on_silence(struct advice *);
/* Call when a node has exited by itself, with the status of waitpid. */
void advice_on_exit(struct advice *, const struct member *, int status);

#endif
