/* state_log: logs each change of a node's state on stderr.  With --quiet, these functions do nothing. */
#ifndef NODE_STATE_LOG_H
#define NODE_STATE_LOG_H

#include "lib/node/protocol.h"

void state_log_step(struct node *, const struct stepped *);     /* before the consensus view changes */
void state_log_turn(struct node *);                             /* before the next flush starts */
uint64_t state_log_deadline(const struct node *);               /* when held lines are examined again, or UINT64_MAX */
void state_log_close(struct node *);                            /* prints the held lines */

#endif
