/*
 * census: the status of every node: of those that the addresses lead to, and of those that these name as members.
 *
 * A request for "*" may reach a node that has left or has not joined yet.  So only a leader's list of members is trusted, and
 * the other lists merely help to find the leader.
 */
#ifndef KV_CENSUS_H
#define KV_CENSUS_H

#include "cmd/kv/command/command.h"

#include <jansson.h>

enum { CENSUS_NODES_MAX = 128 };

struct census_node {
	char name[WIRE_NAME_BYTES_MAX + 1];
	json_t *status;                 /* what is in status_ok, but type and in_reply_to; NULL: it did not answer */
	uint64_t heard_ns;              /* when the status arrived */
	bool is_asked;                  /* this round has sent it a request */
	bool is_addressed;              /* an address leads to it, so it stays in the census even if it is not a member */
};

struct census {
	struct command *command;
	struct client *client;          /* one an address */
	size_t clients;
	struct census_node node[CENSUS_NODES_MAX];      /* in the order of their names, n2 before n10 */
	size_t nodes;
	const char *also;               /* a node to ask, a member or not; NULL: none */
	bool alone;                     /* the members that a node names are not asked */
	bool detects_group;             /* the next reply shows whether `to` is a remote group, which cancels `alone` */
	bool allows_router, is_router;  /* error 10 sets the second in place of an exit */
	const char *why;                /* nobody answered: a clause, or NULL */
};

/* How long a node may take to answer: it does so at once, whatever state it is in. */
#define CENSUS_PATIENCE_NS UINT64_C(1000000000)
#define CENSUS_PATIENCE "1s"

/* command: addresses, and `to` where a certain node is to be asked first. */
void census_init(struct census *, struct command *);
void census_release(struct census *);

/* Requests the status of every node again, and waits up to CENSUS_PATIENCE_NS for each.  Returns the number of replies. */
size_t census_ask(struct census *);

/* The same until one has answered; where none does within the timeout, the end: exit 4. */
void census_ask_until(struct census *, uint64_t deadline_ns);

/* Returns the request for the status of a member, or of the usual destination if that is NULL.  The caller frees its members. */
struct request census_request(const struct command *, const char *member);

/* Sets the command's `group` if this node has replied in place of `to`, and the router cannot reach the node by its name. */
void census_detect_group(struct command *, struct client *, const char *node);

/* Stores a reply to a status request.  Returns its node, or NULL for any other message.  A zeroed census will do. */
const struct census_node *census_take(struct census *, const struct wire_line *);
/* Returns the node with this name, or NULL. */
const struct census_node *census_find(const struct census *, const char *name);
/* Returns the i-th of the voters and learners that the node lists, or NULL. */
const char *census_member(const struct census_node *, size_t i);
bool census_lists(const struct census_node *, const char *member);
/* False if a leader has replied, and no leader lists this name. */
bool census_is_member(const struct census *, const char *name);
/* A leader outranks the other nodes.  Otherwise, as between a leader and a deposed one, the commit index decides. */
bool census_outranks(const struct census_node *, const struct census_node *);

/* A number of the status: 0 where there is none. */
json_int_t census_number(const struct census_node *, const char *name);

/* Does it lead? */
bool census_leads(const struct census_node *);

#endif
