/*
 * faults: publishes the active faults, the state of each link, and which processes are down or paused.
 *
 * The diagram's model already tracks when each fault ends, and the fault core knows which links a partition cuts.
 */
#ifndef SPACETIME_PLAYER_FAULTS_H
#define SPACETIME_PLAYER_FAULTS_H

#include "lib/spacetime/inside.h"
#include "lib/spacetime/player/derive/derive.h"

/* Bit `to` of row `from` stands for the link between these two processes. */
struct link_set {
	uint64_t row[SCENE_PROCESSES_MAX];
};

/* All zero, except for the first two fields, means no fault. */
struct faults {
	struct spacetime *model;
	struct derivation *nodes;
	struct active_fault *active;
	size_t count, room;
	const char *death[SCENE_PROCESSES_MAX];         /* such as "crashed"; NULL while the process runs */
	struct link_set cut;
	uint64_t explained_index[SCENE_PROCESSES_MAX];  /* by faults_explain_lost_entries */
};

/* The event is a fault, or the start or the death of a node. */
void faults_add_event(struct faults *, const struct trace_event *);
/* Call it after a process was added. */
void faults_publish_links(struct faults *);
/* Adds a caption, once per entry, if the sender is a leader that is cut off from the majority. */
void faults_explain_lost_entries(struct faults *, struct wire_text sender);
void faults_release(struct faults *);

#endif
