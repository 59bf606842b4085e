/*
 * unicast: chooses one node for requests that would otherwise go to "*".
 *
 * A broadcast network gives a line for "*" to every node, and each node runs it.  That is harmless for a read, and a
 * session applies a change once.  Any other request must name a node.
 *
 * A server that ignores the probes cannot be distinguished from a cluster that is down.  So after a silence the request goes
 * to "*" with the field "unprobed":true.  Such a server ignores the field too, while a node refuses the request with error 11.
 */
#ifndef KV_UNICAST_H
#define KV_UNICAST_H

#include "lib/client/request.h"

struct unicast {
	uint64_t probes;                /* the number of probes sent by name */
	char last[WIRE_NAME_BYTES_MAX + 1];     /* the node that unicast_find chose last, or empty */
	bool unprobed;                  /* the current attempt has that field */

	/* For changes with a session */
	uint64_t read_id;               /* a read for "*" that passed no ring; 0: none */
	char reader[WIRE_NAME_BYTES_MAX + 1];   /* the first node that replied to that read */
	bool broadcast;                 /* a second node replied to that read */
	char writer[WIRE_NAME_BYTES_MAX + 1];   /* a node that has confirmed a change since then, or empty */
};

struct client;

/*
 * Probes with status requests, and returns a node that replies to its name.  Returns "*" if the server rejects or ignores
 * the probes.  If the nodes are known to be unavailable or down, an idempotent request gets "*" after half of the time, and
 * any other gets nullptr at the deadline: it must not be sent.  Other messages are dropped meanwhile.  The link may be closed.
 */
const char *unicast_find(struct client *, const struct request *, uint64_t deadline_ns);
/* Looks at each message after an attempt.  True once it is certain that no node runs that attempt, even if it was lost. */
bool unicast_is_refused(const struct unicast *, const struct wire_line *);

/* Notes the first reply to a read for "*" that passed no ring.  A second reply proves a broadcast network. */
void unicast_expect(struct unicast *, const struct wire_line *reply);
/* Looks at each message that the client receives. */
void unicast_observe(struct unicast *, const struct wire_line *);
/* Returns the dest of a change with a session.  Naming a node saves log entries.  A retry goes to "*". */
const char *unicast_writer(struct unicast *, const struct request *);

#endif
