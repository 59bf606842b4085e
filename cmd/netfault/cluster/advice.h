/* advice: suggests one remedy per run for a node that does not flush its output, or that seems to need --maelstrom. */
#ifndef NETFAULT_CLUSTER_ADVICE_H
#define NETFAULT_CLUSTER_ADVICE_H

#include "cmd/netfault/cluster/member.h"

#define ADVICE_QUESTION "does it flush its output after each line?"
/* Follows the label of a process. */
#define ADVICE_FLUSH "has written nothing: " ADVICE_QUESTION

struct advice {
	const struct members *members;
	bool is_settled;                /* the advice was printed, or the failure has another known cause */
};

/* Call in virtual time, before the first lines of a node are routed. */
void advice_on_first_output(struct advice *, const struct member *, size_t bytes);
/* Call when a client's replies are overdue. */
void advice_on_silence(struct advice *);
/* Call if a client still lacks replies when the run ends, before the nodes exit and thereby flush their output. */
void advice_on_end(struct advice *);
/* Call when a node has exited by itself, with the status of waitpid. */
void advice_on_exit(struct advice *, const struct member *, int status);

#endif
