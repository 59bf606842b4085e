/* label: the few words and the colour that identify a moving message. */
#ifndef SPACETIME_PLAYER_LABEL_H
#define SPACETIME_PLAYER_LABEL_H

#include "cmd/spacetime/inside.h"
#include "cmd/spacetime/player/derive/fieldset.h"
#include "cmd/spacetime/player/scene/scene.h"

/* Sets the transit's label, colour, is_heartbeat and is_reply. */
void label_transit(struct scene *, struct transit *, const struct message *, const struct fieldset *body);

#endif
