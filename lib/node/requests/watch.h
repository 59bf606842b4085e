/* watch: sends the changes of keys to clients.  watch.c has the rules. */
#ifndef NODE_REQUESTS_WATCH_H
#define NODE_REQUESTS_WATCH_H

#include "lib/node/requests/wait_class.h"

/* Ends all watches with an error, because a snapshot or a restore has left a gap in the changes. */
void watch_end_all(struct requests *);

#endif
