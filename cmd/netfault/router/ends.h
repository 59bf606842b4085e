/*
 * ends: the registry of names, nodes, groups and proxies.
 *
 * Invariant: `node` and `listed` hold the same ends.  In `node`, the local nodes come first, each at its index.  Each of
 * these ends owns its name until it is removed.
 */
#ifndef NETFAULT_ROUTER_ENDS_H
#define NETFAULT_ROUTER_ENDS_H

#include "lib/base/buf.h"
#include "lib/base/os/address.h"
#include "cmd/netfault/kit/names.h"
#include "cmd/netfault/kit/run.h"
#include "cmd/netfault/network/network.h"
#include "cmd/netfault/router/end.h"

/* Local nodes that form one cluster: a --group, or all nodes that are in no group. */
struct router_group {
	struct router_end end;
	struct router_end **node;       /* a slice of ends.node */
	size_t count;
	size_t next;                    /* round-robin cursor for choosing a node */
	struct router_end *serves;      /* the node that gets the lines for the group's name */
	struct buf members;             /* node_ids for init: always the initial members */
	struct buf refusal;             /* a string: why all its stores are barred; empty if that is temporary */
};

struct router_proxy {
	struct router_end end;
	bool refuses;                   /* connections, because of a crash */
	const char *listen;             /* with the port that was chosen */
	char server[ADDRESS_BYTES_MAX + 1];
};

struct ends {
	struct run *run;
	struct network *network;
	struct names names;             /* maps names to ends */
	size_t nodes, here;             /* nodes and peers; the local nodes */
	struct router_group single;     /* the local nodes in no group, which come first; or the nodes of a hub */
	struct router_group *group;     /* as given */
	struct router_end *any;         /* the group that "*" means, if all nodes are in one */
	bool unclear;                   /* "*" could be any of several groups */
	struct router_end *node[FAULT_NODES_MAX];       /* local nodes, then peers, in the order given */
	struct router_end *listed[FAULT_NODES_MAX];     /* in init's order: sorted by name if there are peers */
	struct router_proxy *proxy[NET_TCPS_MAX];       /* the oldest first */
	size_t proxies;
};

void ends_open(struct ends *, struct run *, struct network *);
void ends_close(struct ends *);

/*
 * Adds a node or a peer of the options, which has `ops`, `role` and `name`.  Exits if the name is unusable.  A further node, where
 * net_can_grow allows it, is not an initial member.
 */
void ends_add(struct ends *, struct router_end *);
/* Adds a peer during the run.  Returns false if there are too many names. */
[[nodiscard]]
bool ends_add_peer(struct ends *, struct router_end *);
/* The caller frees the label.  If the peer sends more lines, the caller must call names_forget before freeing it. */
void ends_remove_peer(struct ends *, struct router_end *);
/* Records in the trace that a node or a peer was added or removed during the run. */
void ends_trace_change(const struct ends *, const char *name, bool is_removed);
/* Call when a peer is down, because the clients behind it may move to another host. */
void ends_keep_own_name(struct ends *, struct router_end *);
/* Returns false if there are too many names. */
[[nodiscard]]
bool ends_add_proxy(struct ends *, struct router_proxy *);
void ends_remove_proxy(struct ends *, const struct router_proxy *);

/* Returns a label such as "node 'n1'".  The caller frees it. */
char *ends_label(const char *what, const char *name);

/* Returns the owner of the name, or nullptr. */
static inline struct router_end *ends_find(const struct ends *ends, struct wire_text name)
{
	return names_find(&ends->names, name.p, name.len);
}

#endif
