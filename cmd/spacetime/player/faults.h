/*
 * faults: publishes the active faults, the state of each link, and which processes are down or paused.
 *
 * The diagram's model already tracks when each fault ends.  The cost of an event does not depend on the number of active faults.
 */
#ifndef SPACETIME_PLAYER_FAULTS_H
#define SPACETIME_PLAYER_FAULTS_H

#include "lib/core/kit/linked.h"
#include "cmd/spacetime/player/links.h"

/* All zero, except for the first two fields, means no fault. */
struct faults {
	struct spacetime *model;
	struct derivation *nodes;
	struct linked_queue active;
	struct active_fault **of_span;                  /* by the index of a fault's span; nullptr unless it is active */
	size_t span_room;
	int pauses[SCENE_PROCESSES_MAX];
	const char *death[SCENE_PROCESSES_MAX];         /* such as "crashed"; nullptr while the process runs */
	struct links links;
	int matched_lanes;                              /* the number of processes that `links` covers */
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
