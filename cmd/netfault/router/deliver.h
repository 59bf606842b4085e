/*
 * deliver: passes lines to an end whose name is resolved, and sends netfault's own lines, which bypass the faults.
 *
 * Invariant: an end's `put` gets only whole lines, and only while the end is up.
 */
#ifndef NETFAULT_ROUTER_DELIVER_H
#define NETFAULT_ROUTER_DELIVER_H

#include "cmd/netfault/router/alias.h"
#include "cmd/netfault/router/losses.h"

struct delivery {
	struct ends *ends;
	struct losses *losses;
	struct aliases *aliases;
	struct buf line;                /* netfault's own line, while it is built and sent */
	/* Rewrites the lines for a local node.  The result is valid until the next call.  May be nullptr. */
	const char *(*stamp)(void *owner, const char *lines, size_t *len);
	void *owner;
};

/* Delivers a batch to an end that is up and has no alias.  The caller counts a loss. */
enum router_loss deliver_lines(struct delivery *, struct router_end *to, struct router_end *from, const char *lines, size_t len);
/* Delivers one line, whose newline is line[len].  A loss is counted and, unless the link is nullptr, traced. */
enum router_loss deliver_line(struct delivery *, struct traffic_link *, struct router_end *to, struct router_end *from,
			      const char *line, size_t len);
/* Traces a line that bypasses the faults.  Returns its link, or nullptr if there is no trace. */
struct traffic_link *deliver_trace(struct delivery *, struct wire_text src, struct wire_text dest, const char *line, size_t len);

/* Starts `line`, and returns it for the fields of the body. */
struct buf *deliver_begin(struct delivery *, const char *src, struct wire_text dest);
/* Completes `line`, and sends it to a node or a peer. */
void deliver_notice(struct delivery *, const char *src, struct router_end *to);
/* Completes `line`, and sends it as the reply of `net` to the client that used this name last. */
void deliver_reply(struct delivery *, struct wire_text client);
/* Sends such a client an error, unless msg_id is empty. */
void deliver_error(struct delivery *, struct wire_text client, struct wire_text msg_id, enum wire_code, const char *text);

#endif
