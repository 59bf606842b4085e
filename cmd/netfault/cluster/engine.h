/* engine: the operations on a whole run that real or virtual time provides.  Those that it lacks are nullptr. */
#ifndef NETFAULT_CLUSTER_ENGINE_H
#define NETFAULT_CLUSTER_ENGINE_H

#include "cmd/netfault/kit/settings.h"

struct engine {
	/*
	 * Sets the address of a remote node or group; a null address removes it.  The name and the address are valid.
	 * Returns nullptr, or the reason for a refusal.
	 */
	const char *(*set_peer)(void *owner, const struct net_peer *);
	/* Adds a node with the common command, and starts it.  The name is free.  Returns 0, or the errno of the start. */
	int (*start_node)(void *owner, char *name);
	/* Adds a proxy or, without `server`, removes it.  Returns nullptr, or the reason for a refusal and its code. */
	const char *(*set_proxy)(void *owner, const struct net_tcp *, enum wire_code *);
	/* Reads the files of --rights and --certificate again.  Returns nullptr, or the reason for a refusal. */
	const char *(*reload_rights)(void *owner);
	/* Called after these orders have started or ended faults. */
	void (*faults_applied)(void *owner, const struct fault_out *);
	/* During a replay: true if the trace has the fault that a client requests.  If nullptr, the fault is applied. */
	bool (*find_replayed)(void *owner, enum fault_kind, uint64_t *id);
	void *owner;
};

#endif
