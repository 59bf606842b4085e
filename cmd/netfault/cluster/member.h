/*
 * member: the state of a local node or a client process that is the same with either clock, and outlasts a restart.
 *
 * Invariant: the nodes come first, each at the index of its end.
 */
#ifndef NETFAULT_CLUSTER_MEMBER_H
#define NETFAULT_CLUSTER_MEMBER_H

#include "cmd/netfault/router/router.h"

/* How a node's last process has ended. */
struct member_exit {
	bool has_happened, was_requested;
	int status;                     /* of waitpid */
	char *message;                  /* its last line on standard error, or nullptr */
};

/* What a node's command shows. */
enum member_command {
	COMMAND_STORE,                  /* it runs raft-node or paxos-node, or names a store; or it was not inspected */
	COMMAND_OPAQUE,                 /* an expansion or a compiled program may hide a store */
	COMMAND_PLAIN,                  /* nothing does */
};

struct member {
	struct run *run;
	struct router_end *end;
	char **argv;
	const char *directory;          /* where its process starts; nullptr: here */
	uint64_t started_ns;            /* of this incarnation */

	/* Written by handshake.c: */
	bool initialized;               /* some incarnation has replied to init */
	bool ready;                     /* with --maelstrom: this incarnation has replied, or has exited */
	uint64_t init_by_ns;            /* with --maelstrom: the run ends if it is not ready by then */

	/* Written by siblings.c: */
	enum member_command command;
	bool has_started;               /* this incarnation has replied to init, or has exited */
	bool was_running;               /* at the last check, this incarnation was past any wrapper */
	bool is_silent;                 /* it has not replied to init by the next check */
	bool holds_data, is_empty;      /* as the node has last reported */
	bool has_lists;                 /* the last report of its siblings has named some */

	/* For exits.c and advice.c: */
	struct member_exit last_exit;
	uint64_t restart_ms;            /* --restart: the last delay */
	uint64_t peer_down_ns;          /* when this incarnation first got peer_down, or FAULT_NEVER */
};

struct members {
	struct run *run;
	struct router *router;
	struct member *member;
	size_t count, nodes;
};

void members_open(struct members *, struct router *);
void members_close(struct members *);
/* Registers the end, which has `ops`, `role` and `name`.  Takes ownership of argv.  Exits if the name is unusable. */
struct member *members_register(struct members *, struct router_end *, char **argv, const char *directory);
/* Returns the member of a local node. */
struct member *members_get(const struct members *, const struct router_end *);

#endif
