/*
 * health: whether the cluster serves linearizable reads, for INFO.
 *
 * Probes are sent only while an INFO waits, and never block.  So INFO replies within a second even during a stalled round.
 */
#ifndef KV_REDIS_HEALTH_H
#define KV_REDIS_HEALTH_H

#include "lib/base/json/wire.h"

struct backend;

/* All zero is unknown. */
struct cluster_health {
	bool is_reachable;              /* the last verdict */
	uint64_t valid_until_ns;
	uint64_t wanted_ns;             /* since when an INFO has waited; 0: none does */
	uint64_t probe_id, sent_ns;     /* the id is 0 once its reply has arrived */
	bool has_reconnected;
};

/* Returns true if there is a recent verdict.  Otherwise it requests one, and the caller must call again. */
bool health_is_known(struct cluster_health *);
/* Call this between rounds. */
void health_probe(struct cluster_health *, struct backend *);
/* Gets each line from the cluster.  Returns true if it has brought a verdict. */
bool health_observe(struct cluster_health *, const struct wire_line *);

#endif
