/* load: loads the newest snapshot, then the log, into the state machine and the protocol. */
#ifndef NODE_STARTUP_LOAD_H
#define NODE_STARTUP_LOAD_H

#include "lib/node/runtime.h"

/* Opens the protocol, and sets node->loading.  The directory and the state machine must be open. */
void load_begin(struct node *, const struct machine *, void *machine_state);
/*
 * Loads a slice, or a larger one if this is the first call.  Returns true, and clears node->loading, at the end.
 * Damage clears it too, and sets node->damaged.
 */
bool load_some(struct node *, bool first);
void load_release(struct node *);

enum { LOAD_TEXT_BYTES = 64 };
/* Describes how much is loaded. */
void load_progress(const struct node *, char text[LOAD_TEXT_BYTES]);

#endif
