/*
 * alias: the names of clients, and the aliases that keep two clients of one name apart.
 *
 * A node addresses replies and watch events to the src of the request.  If such lines can still be due to one client
 * when another uses the same name, the second client's requests get the src NAME~TAG, and its replies get NAME back.
 * Each netfault on the path does this by itself, so the clients may be on different hosts.
 *
 * Invariant: only a client has a tag, and it keeps that tag until it leaves.
 */
#ifndef NETFAULT_ROUTER_ALIAS_H
#define NETFAULT_ROUTER_ALIAS_H

#include "cmd/netfault/router/ends.h"

struct aliases {
	struct ends *ends;
	bool has_held_requests;         /* requests wait outside the router, so the clients' counts omit them */
	uint64_t tags;                  /* issued so far */
	struct router_end former;       /* stands for all clients that have left; always down */
	char name[WIRE_NAME_BYTES_MAX + 1];     /* the alias that was computed last */
	struct buf request, reply;      /* with an alias as src; with the client's own name as dest */
};

/* Gives `src`, now `owner`'s, to `from`, unless it is not a client's name.  Returns false if there are too many names. */
bool alias_learn(struct aliases *, struct router_end *from, struct wire_text src, const struct router_end *owner);
/* As alias_learn.  If the name is in conflict, *line becomes `request`, which is valid until the next call. */
bool alias_claim(struct aliases *, struct router_end *from, const char **line, size_t len, struct wire_text src);
/* True if the client's line has a msg_id.  Raises the client's `reach` to cover it. */
bool alias_track_request(struct router_end *from, const char *line, size_t len, const char *dest_end);
/* Returns the recipient of a line for a name of `to`, which has a tag. */
struct router_end *alias_recipient(struct aliases *, struct router_end *to, struct wire_text dest, const char *line, size_t len);
/* Returns the line with the client's own name as dest.  It is valid until the next call. */
const char *alias_restore(struct aliases *, const struct router_end *to, const char *line, size_t *len);
/* Returns the client's `reach` if a reply or an event can still arrive for it, else 0. */
uint64_t alias_owed(const struct aliases *, const struct router_end *client);
/* Releases the names of a client that has left. */
void alias_forget(struct aliases *, const struct router_end *client);

#endif
