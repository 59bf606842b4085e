/*
 * end: an endpoint of the network, such as a local node, a peer (a remote node) or a client.
 *
 * The owner of an end embeds it in its own struct, and gives it a table of operations.  `role` only selects the rules of
 * routing.  It does not identify the outer struct: a client can be a socket, a process or a built-in load generator.
 */
#ifndef NETFAULT_ROUTER_END_H
#define NETFAULT_ROUTER_END_H

#include "cmd/netfault/kit/settings.h"

enum router_role {
	ROUTER_NODE,
	ROUTER_PEER,                    /* a remote node, the node of a hub or, with `is_group`, a remote group */
	ROUTER_GROUP,                   /* the name of a group of local nodes */
	ROUTER_CLIENT,
	ROUTER_SERVICE,                 /* a server that is built into netfault */
	ROUTER_TCP,                     /* a server behind the TCP proxy; it receives no lines */
};

/* Why a line was not delivered. */
enum router_loss {
	ROUTER_DELIVERED,               /* not lost */
	LOSS_UNKNOWN_DEST,              /* its dest is neither a node nor a client */
	LOSS_LEFT,                      /* the client disconnected before the reply */
	LOSS_DOWN,                      /* the node does not run */
	LOSS_QUEUE,                     /* the queue is full */
	LOSS_NO_MESSAGE,                /* it has no src or no dest, or is too long */
	LOSS_REFUSED,                   /* it broke an access rule (access.h) and was not a request */
	LOSS_REPORTED,                  /* stdout failed; that was reported, so the lines are not */
	LOSSES,
};

#define END_ECHO_ADVICE "echoes its input, as a terminal does: start it without one, as with ssh -T"

struct router_end;

struct end_ops {
	/* Accepts whole lines while the end is up.  `from` is nullptr for netfault itself, or for a sender that has left. */
	enum router_loss (*put)(struct router_end *to, struct router_end *from, const char *lines, size_t len);
	/* Local nodes and TCP servers: applies a fault such as a crash or a pause.  It must not issue another order. */
	void (*apply_fault)(struct router_end *, const struct fault_order *);
	/* Local nodes: returns why a client's request for a crash or a restart is refused, or nullptr. */
	const char *(*refuse)(struct router_end *, enum fault_kind);
	/* Stops reading from the sender until the receiver has caught up.  nullptr if the sender never waits. */
	void (*throttle)(struct router_end *sender, struct router_end *receiver);
	/* Remote groups: continues with the next address, if there are several. */
	void (*fail_over)(struct router_end *);
};

/* The part of a client that belongs to alias.c. */
struct end_alias {
	uint64_t reach;                 /* above each msg_id that it has used; UINT64_MAX: unknown, or it has a watch */
	uint64_t tag;                   /* of its aliases; 0: none of its names was in conflict */
	uint64_t rival;                 /* the tag of the last client that found one of its names taken */
	bool has_other_name;            /* a --client that has sent a line under another name than its own */
	char long_name[WIRE_NAME_BYTES_MAX + 1];        /* the one name that its alias does not contain */
};

struct router_end {
	const struct end_ops *ops;      /* never nullptr for the owner of a name */
	enum router_role role;
	enum access access;             /* the rules that apply to its lines */
	const char *name;               /* nullptr for a client that is not a process */
	char *label;                    /* in messages: "node 'n1'", "stdin" */
	bool up;                        /* lines can be delivered to it */
	uint64_t lines, malformed;      /* lines that it wrote; how many of them were malformed */

	/* Nodes, peers and groups: */
	size_t index;                   /* of a local node, in the order of the options */
	bool is_group;                  /* the name stands for several nodes; one gets each line */
	struct router_group *stands_for;        /* those nodes, if they are local */
	struct router_group *in;        /* nullptr: the end is a group itself */
	bool outside;                   /* --members does not list it */
	bool has_peers;                 /* it has sent a line to another node, which a node that waits to join does not */
	bool is_barred;                 /* it may belong to another cluster, so it gets only the lines that name it */
	bool was_chosen;                /* it has got a line for "*" or for its group */
	bool warned_partial;            /* its missing final newline has been reported */
	bool echoes;                    /* it has returned a line that it received */

	/* Clients: */
	bool is_guarded;                /* the check of rights has written each of its lines */
	bool manages;                   /* it came through a Unix or loopback listener that allows control */
	struct router_end *preferred;   /* the node that gets its lines to "*" */
	uint64_t requests, replies;     /* requests that reached a node; replies that reached the client */
	struct end_alias alias;
};

/* True if the name is the end's own, and not that of a client behind it. */
static inline bool end_owns(const struct router_end *e, struct wire_text name)
{
	return e->role != ROUTER_CLIENT && wire_text_is(name, e->name);
}

/* Returns how a line is lost if this end is down. */
static inline enum router_loss end_loss(const struct router_end *e)
{
	return e->role == ROUTER_CLIENT ? LOSS_LEFT : LOSS_DOWN;
}

/* Classifies a name for the access rules.  `owner` may be nullptr. */
static inline enum access_name end_classify(const struct router_end *owner, struct wire_text name)
{
	if (owner && end_owns(owner, name))
		return owner->role == ROUTER_PEER ? ACCESS_PEER : ACCESS_NODE;
	if (wire_text_is(name, "net"))
		return ACCESS_NET;
	return wire_text_is(name, "*") ? ACCESS_ANY_NODE : ACCESS_CLIENT;
}

/*
 * Returns the class of the sender for the access rules. A remote group has its own namespace, so a reply from one of
 * its nodes to a client is accepted even if a local node has the same name.
 */
static inline enum access_name end_sender_class(const struct router_end *from, enum access_name src_is, enum access_name dest_is)
{
	return from->is_group && dest_is == ACCESS_CLIENT && src_is != ACCESS_NET ? ACCESS_PEER : src_is;
}

#endif
