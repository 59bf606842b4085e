/* notify: reports the node's start-up to its supervisor. */
#ifndef NODE_STARTUP_NOTIFY_H
#define NODE_STARTUP_NOTIFY_H

#include "lib/node/kit/env.h"

void notify_loading(const struct node_env *, const char *progress);
void notify_ready(const struct node_env *);

#endif
