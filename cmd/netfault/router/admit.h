/*
 * admit: applies the access rules (cmd/netfault/rights/access.h) of the connection that a line arrived on.
 *
 * A refusal is sent on the sender's own connection, whatever src the line has.
 */
#ifndef NETFAULT_ROUTER_ADMIT_H
#define NETFAULT_ROUTER_ADMIT_H

#include "cmd/netfault/router/deliver.h"

struct admission {
	const struct ends *ends;
	struct losses *losses;
	struct delivery *delivery;
	bool warned[ACCESS_WHYS];
};

/* True if the line is accepted.  A refused line gets an error reply, or is counted as lost. */
bool admit_line(struct admission *, struct router_end *from, const char *line, size_t len, struct wire_text src, struct wire_text dest);
/* Replies to a connection's request for an unknown dest with the list of nodes.  Returns false if it sent no reply. */
bool admit_reject_unknown_dest(struct admission *, struct router_end *from, const char *line, size_t len, struct wire_text dest);
/* Examines the first lines of a peer.  Warns if they are the hello of a node with another name. */
void admit_check_peer_name(struct admission *, const struct router_end *peer, const char *lines, const char *end);

#endif
