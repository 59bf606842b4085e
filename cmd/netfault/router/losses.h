/*
 * losses: counts the lines that were not delivered, and logs the first ones.
 *
 * Invariant: each malformed line counts both for its end and in the total.  Only the first one of an end is logged.
 */
#ifndef NETFAULT_ROUTER_LOSSES_H
#define NETFAULT_ROUTER_LOSSES_H

#include "cmd/netfault/router/ends.h"

struct losses {
	const struct ends *ends;
	uint64_t count[LOSSES];
	uint64_t malformed_clients;     /* clients that have sent a malformed line */
	bool warned_partial;            /* of any node */
	bool closing;                   /* during the shutdown, lines for unknown names do not count */
};

/* Counts the end's last line as malformed. */
void losses_malformed(struct losses *, struct router_end *from, const char *why);
/* Counts a further line, which the end has not completed. */
void losses_incomplete(struct losses *, struct router_end *from);
/* Counts a line for an unknown name.  Returns a description of the name if the line is to be logged, else nullptr. */
const char *losses_unknown_dest(struct losses *, struct wire_text dest);
/* Logs that a node's last output lacks a newline.  Call it when the output ends or a reply is overdue. */
void losses_warn_partial_line(struct losses *, struct router_end *from);
/* Logs the totals at the end of the run. */
void losses_report(struct losses *);

#endif
