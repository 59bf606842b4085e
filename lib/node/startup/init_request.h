/* init_request: validates the `init` request, which gives a node its name and the initial members, and starts the node with it. */
#ifndef NODE_STARTUP_INIT_REQUEST_H
#define NODE_STARTUP_INIT_REQUEST_H

#include "lib/node/runtime.h"

/* Returns nullptr, or why the request is refused.  Exits if the node's first `init` contradicts its options or its data. */
const char *init_request_accept(struct node *, const struct wire_line *);

#endif
