/*
 * faults: publishes the active faults, the state of each link, and which processes are down or paused.
 *
 * The diagram's model already tracks when each fault ends, and the fault core knows which links a partition cuts.
 */
#ifndef SPACETIME_PLAYER_FAULTS_H
#define SPACETIME_PLAYER_FAULTS_H

#include "lib/spacetime/inside.h"
#include "lib/spacetime/player/derive/derive.h"

/* All zero, except for the first two fields, means no fault. */
struct faults {
	struct spacetime *model;
	struct derivation *nodes;
	struct active_fault *active;
	size_t count, room;
	const char *death[SCENE_PROCESSES_MAX];         /* such as "crashed"; NULL while the process runs */
};

/* The event is a fault, or the start or the death of a node. */
void faults_add_event(struct faults *, const struct trace_event *);
void faults_release(struct faults *);

#endif
