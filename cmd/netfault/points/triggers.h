/*
 * triggers: the faults that wait for a call, from a plan, a replayed trace or the nemesis.
 *
 *     WAITING  -> BOUND    its N-th matching call starts
 *     BOUND    -> STOPPED  that call reaches the trigger's moment, and the host ends its turn there
 *     STOPPED  -> removed  the run's clock reaches the host's, and the fault starts
 *
 * If the host dies in between, the trigger waits for the next matching call.  A waiting trigger has no effect on the run, not
 * even at its `at`.  So the triggers that have fired are enough to repeat a run.
 */
#ifndef POINTS_TRIGGERS_H
#define POINTS_TRIGGERS_H

#include "lib/format/call_report.h"
#include "cmd/netfault/points/calls.h"

struct trigger {
	enum { TRIGGER_WAITING, TRIGGER_BOUND, TRIGGER_STOPPED } state;
	struct fault_order order;       /* its nodes are resolved */
	const struct net_place *place;  /* its line of a plan; or nullptr */
	uint64_t *matches;              /* so far, by node */
	/* From BOUND on: */
	size_t node;
	uint64_t call_id;
	char *point;
	struct point_kind *kind;
};

struct triggers {
	const char *const *nodes;
	size_t node_count;
	struct trigger *trigger;        /* those that have not fired, by their `at` */
	size_t count, room;
};

/* Returns the nodes of a planned order, with "*" and "?" resolved.  The caller frees them. */
char *triggers_resolve_nodes(struct fault_net *, uint64_t seed, const struct fault_order *);
/* Takes over the order's nodes. */
void triggers_add(struct triggers *, const struct fault_order *, const struct net_place *);
/* True if the order's trigger selects this call of this node.  Here and below, a call that can stall needs no host_calls. */
bool triggers_is_match(const struct fault_order *, const char *name, const struct host_calls *, const struct file_call *);
/* Counts a call that starts.  If it is a trigger's, sets `follows` and `tears`. */
void triggers_match(struct triggers *, const struct host_calls *, const struct file_call *, struct call_verdict *);
/* Sets `stops` and `error` if the report's moment is a trigger's. */
void triggers_reach(struct triggers *, size_t node, const struct call_report *, struct call_verdict *);
/* Removes the node's STOPPED triggers, which the caller fires and releases. */
struct triggers triggers_remove_stopped(struct triggers *, size_t node);
/* Call when the node's processes have ended. */
void triggers_unbind(struct triggers *, size_t node);
bool triggers_any_stopped(const struct triggers *);
bool triggers_await_send(const struct triggers *);

void triggers_release(struct triggers *);

#endif
