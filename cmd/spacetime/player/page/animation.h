/* animation: writes a scene as a looping SVG: the processes and messages on the left, their state on the right, and a caption below. */
#ifndef SPACETIME_PLAYER_ANIMATION_H
#define SPACETIME_PLAYER_ANIMATION_H

#include "cmd/spacetime/player/scene/layout.h"

#include <stdio.h>

void animation_write(const struct scene *, const struct layout *, FILE *);

#endif
