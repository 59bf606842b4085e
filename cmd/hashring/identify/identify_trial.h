/* identify_trial: one layout over one list of nodes, whose owners are compared with observed owners. */
#ifndef HASHRING_IDENTIFY_TRIAL_H
#define HASHRING_IDENTIFY_TRIAL_H

#include "cmd/hashring/layout/state.h"

/* Owners are always positions in `nodes`, whatever the order of the list. */
struct trial_conf {
	const struct ring_node *nodes;          /* must outlive the trial */
	uint32_t n;
	const uint32_t *order;                  /* the node at each place of the list; nullptr: as in `nodes` */
	struct ring_conf ring;                  /* without a numbering in ring.state, the list's order is used */
};

/* The ring points into the trial, so a trial must not be moved. */
struct trial {
	struct state state;
	struct ring *ring;
	uint32_t *position;                     /* in trial_conf.nodes, of each node of the ring */
};

/* True if the layout's table grows with the weights, and would be too large to build beside all the others. */
bool trial_too_large(const struct ring_algo *, const struct trial_conf *);

/* Returns false, with nothing to release, if the layout does not accept the nodes or is too large. */
bool trial_init(struct trial *, const struct ring_algo *, const struct trial_conf *);
void trial_release(struct trial *);

void trial_owners(const struct trial *, const struct ring_key *, size_t n, uint32_t *owner);

/* Counts the keys that the layout assigns to their observed owner.  An observed RING_NONE never counts. */
size_t trial_explained(const struct trial *, const struct ring_key *, const uint32_t *observed, size_t n);

#endif
