/* state_log: logs each change of a node's state on stderr.  With --quiet, node.state_log stays NULL. */
#ifndef NODE_STATE_LOG_H
#define NODE_STATE_LOG_H

#include "lib/node/protocol.h"

void state_log_step(struct node *, const struct stepped *);     /* before the node's fields take its results */
void state_log_turn(struct node *);                             /* if there is a log, before the next flush starts */
void state_log_close(struct node *);                            /* prints the held lines */

#endif
