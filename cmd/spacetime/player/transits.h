/* transits: passes every message to the derivation, and adds the selected ones to the scene, with their captions. */
#ifndef SPACETIME_PLAYER_TRANSITS_H
#define SPACETIME_PLAYER_TRANSITS_H

#include "cmd/spacetime/player/faults.h"

/* All fields are borrowed. */
struct transits {
	struct spacetime *model;
	struct scene *scene;
	struct derivation *derivation;
	struct faults *faults;
};

/* Returns the scene's process for a lane, or SCENE_HIDDEN for nullptr. */
int transits_process(const struct transits *, const struct lane *);

void transits_add_send(const struct transits *, const struct trace_event *);
/* The event delivers, drops, corrupts or duplicates a message. */
void transits_add_fate(const struct transits *, const struct trace_event *);
/* Adds the messages that were sent before the selection and are still in flight. */
void transits_show_in_flight(struct transits *);

#endif
