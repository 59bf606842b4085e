/*
 * upgrade_wait: raises an older store to NODE_BASE_VERSION, and holds the commands that need a later version meanwhile.
 *
 * The leader proposes the mark (consensus/upgrade.c), and dispatches the commands again once that is applied.  Later requests
 * of their clients wait here too, so that they keep their order.
 */
#ifndef NODE_REQUESTS_UPGRADE_WAIT_H
#define NODE_REQUESTS_UPGRADE_WAIT_H

#include "lib/node/requests/wait_class.h"

void upgrade_wait_push(struct requests *, const struct origin *, struct wire_text body);
/* True if a write of this client may be waiting here. */
bool upgrade_wait_has_write_of(const struct requests *, const struct origin *);

#endif
