/*
 * leader: tracks which node leads, so that requests need not be forwarded.  It never waits for a reply.
 *
 * A `status` for any node names a candidate.  The candidate counts only after it has replied to its own name, because a
 * router may reach a node through "*" and yet not know that name.
 */
#ifndef KV_REDIS_LEADER_H
#define KV_REDIS_LEADER_H

#include "lib/client/client.h"

struct leader {
	struct client *client;
	char name[WIRE_NAME_BYTES_MAX + 1];     /* of the candidate, or empty */
	bool confirmed;
	bool probed_by_name;            /* the last probe went to the candidate */
	uint64_t probe_id, due_ns;
};

/* Becomes the client's observer. */
void leader_init(struct leader *, struct client *);
/* Sends a probe if one is due and the link is open. */
void leader_probe(struct leader *, uint64_t deadline_ns);
/* Returns nullptr if the leader is not known. */
const char *leader_name(const struct leader *);
void leader_forget(struct leader *);

/* The client's observer, as leader_init sets it.  Any other observer must call it. */
void leader_observe(void *leader, const struct wire_line *);

#endif
