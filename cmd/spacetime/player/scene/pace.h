/*
 * pace: assigns each step its time in the playback.
 *
 * No uniform scale can show a run: a timeout is a hundred times longer than a message's delay, and many delays are zero.  So the
 * playback keeps the order of the steps, shortens idle time, and waits until each message and each major caption can be read.
 */
#ifndef SPACETIME_PLAYER_PACE_H
#define SPACETIME_PLAYER_PACE_H

#include "cmd/spacetime/player/scene/scene.h"

/* How long a major caption of one sentence and a lost message stay visible. */
enum { PACE_CAPTION_MS = 1600, PACE_LOSS_MS = 600 };

void pace_steps(struct scene *);

#endif
