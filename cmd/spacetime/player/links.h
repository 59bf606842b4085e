/* links: counts the faults on each link, so that a fault is matched with the links when it starts, and not at each later event. */
#ifndef SPACETIME_PLAYER_LINKS_H
#define SPACETIME_PLAYER_LINKS_H

#include "lib/core/fault/fault.h"
#include "cmd/spacetime/inside.h"
#include "cmd/spacetime/player/derive/derive.h"

/* The links of one fault.  Bit `to` of row `from` stands for the link between these two processes. */
struct link_set {
	uint64_t row[SCENE_PROCESSES_MAX];
	bool is_cut;                    /* no message passes */
};

/* The numbers of faults, by sender and destination.  All zero means no fault. */
struct links {
	int cut[SCENE_PROCESSES_MAX][SCENE_PROCESSES_MAX];
	int faulty[SCENE_PROCESSES_MAX][SCENE_PROCESSES_MAX];
};

/* Finds the links of a partition, an isolation or a link fault, among the processes that the model has now. */
void link_set_find(struct link_set *, const struct fault_order *, const struct spacetime *model, const struct derivation *nodes);

void links_add(struct links *, const struct link_set *);
void links_remove(struct links *, const struct link_set *);
void links_publish(const struct links *, const struct spacetime *model, struct scene *);

#endif
